package dev.keelraft.multiraft;

import static java.nio.charset.StandardCharsets.UTF_8;

import java.io.DataInputStream;
import java.io.DataOutputStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.UUID;
import java.util.function.BiConsumer;
import java.util.function.Supplier;
import java.util.random.RandomGenerator;

/** Counters, as a state machine and as a database with a journal in memory, with one planted mistake. */
@SuppressWarnings("NullAway") // One mistake is a null.
final class PlantedStore {
    enum Mistake {
        NONE,
        THROWS,
        NULL_RESULT,
        NOT_DETERMINISTIC,
        CHANGES_COMMAND,
        REUSES_RESULT,
        SHARES_RESULTS,
        QUERY_WRITES,
        NO_CAPTURE,
        LATE_CAPTURE,
        PARTIAL_CAPTURE,
        TRUSTS_AVAILABLE,
        SWALLOWS_FAILURE,
        SHARED_BY_GROUP,
        STAGE_INSTALLS,
        DISCARD_ERASES,
        INSTALL_MERGES,
        NO_FLUSH,
        INDEX_APART,
        FIRST_INDEX,
        LOAD_WITHOUT_INDEX,
        BLIND_BATCH,
        NO_NAMES,
        NAMES_NEED_INDEX,
        NO_DELETE,
        DELETES_NEIGHBOUR,
        NEGATIVE_SIZE
    }

    private static final String INDEX = "index";

    final Map<Path, Journal> journals = new HashMap<>();

    /** The machines, databases, captures and staged states that were not freed. */
    int open;

    long calls;

    /** The call that is refused while a capture or a staged state holds the only connection for it. */
    String pooledCall = "";

    boolean refusesDeletedNames;
    int refusals;
    int maxCaptures;
    private int captures;
    private int stagedStates;
    private final byte[] buffer = new byte[64];
    private final Mistake mistake;
    private final Map<Long, Map<String, Long>> byGroup = new HashMap<>();

    PlantedStore(Mistake mistake) {
        this.mistake = mistake;
    }

    /** A capital letter deletes its counter, and a small one increments it. */
    private byte[] execute(byte[] command, Map<String, Long> read, Map<String, Long> written) {
        calls++;
        String key = Character.toString(Character.toLowerCase(command[0]));
        long value = read.getOrDefault(key, 0L) + (mistake == Mistake.NOT_DETERMINISTIC ? calls : 1);
        written.compute(key, (same, old) -> Character.isUpperCase(command[0]) ? null : value);
        if (mistake == Mistake.CHANGES_COMMAND) {
            command[0] = 0;
        } else if (mistake == Mistake.THROWS) {
            throw new IllegalArgumentException(key);
        }
        byte[] result = Long.toString(value).getBytes(UTF_8);
        return mistake == Mistake.NULL_RESULT ? null : reusedIf(Mistake.SHARES_RESULTS, result);
    }

    private void borrow(String call, int ownConnections) {
        if (call.equals(pooledCall) && captures + stagedStates > ownConnections) {
            refusals++;
            throw new IllegalStateException("no connection is free");
        }
    }

    private byte[] reusedIf(Mistake habit, byte[] result) {
        if (mistake != habit) {
            return result;
        }
        System.arraycopy(Arrays.copyOf(result, buffer.length), 0, buffer, 0, buffer.length);
        return buffer;
    }

    private byte[] answer(byte[] query, Map<String, Long> rows) {
        borrow("query", 0);
        String key = new String(query, UTF_8);
        if (key.equals("f")) {
            throw new IllegalArgumentException("a correct refusal, number " + calls);
        } else if (mistake == Mistake.QUERY_WRITES) {
            rows.remove(key, 2L);
        }
        return rows.getOrDefault(key, 0L).toString().getBytes(UTF_8);
    }

    private StateMachine.Capture pin(Supplier<Map<String, Long>> rows) {
        borrow("capture", 0);
        if (mistake == Mistake.NO_CAPTURE) {
            throw new UnsupportedOperationException();
        }
        maxCaptures = Math.max(maxCaptures, ++captures);
        Map<String, Long> copy = new TreeMap<>(rows.get());
        open++;
        return new StateMachine.Capture() {
            @Override
            public void writeTo(OutputStream snapshot) throws IOException {
                borrow("writeTo", 1);
                DataOutputStream out = new DataOutputStream(snapshot);
                out.writeLong(calls++); // Equal states have different captures.
                for (Map.Entry<String, Long> row : (mistake == Mistake.LATE_CAPTURE ? rows.get() : copy).entrySet()) {
                    if (!row.getKey().equals(INDEX)
                            && !(mistake == Mistake.PARTIAL_CAPTURE
                                    && row.getKey().equals("a"))) {
                        out.writeBoolean(true);
                        out.writeUTF(row.getKey());
                        out.writeLong(row.getValue());
                    }
                }
                out.writeBoolean(false);
            }

            @Override
            public void close() {
                open--;
                captures--;
            }
        };
    }

    private void decode(InputStream snapshot, BiConsumer<String, Long> rows) throws IOException {
        borrow("decode", 0);
        DataInputStream in = new DataInputStream(snapshot);
        try {
            in.readLong();
            while (in.readBoolean() && (mistake != Mistake.TRUSTS_AVAILABLE || in.available() > 0)) {
                rows.accept(in.readUTF(), in.readLong());
            }
        } catch (IOException e) {
            if (mistake != Mistake.SWALLOWS_FAILURE) {
                throw e;
            }
        }
    }

    StateMachine newMachine(long group) {
        Map<String, Long> rows = mistake == Mistake.SHARED_BY_GROUP
                ? byGroup.computeIfAbsent(group, same -> new TreeMap<>())
                : new TreeMap<>();
        open++;
        return new StateMachine() {
            @Override
            public byte[] apply(long index, byte[] command) {
                return execute(command, rows, rows);
            }

            @Override
            public byte[] query(byte[] query) {
                return reusedIf(Mistake.REUSES_RESULT, answer(query, rows));
            }

            @Override
            public Capture capture() {
                return pin(() -> rows);
            }

            @Override
            public Staged stage(InputStream snapshot) throws IOException {
                Map<String, Long> staged = new TreeMap<>();
                decode(snapshot, staged::put);
                if (mistake == Mistake.STAGE_INSTALLS) {
                    rows.putAll(staged);
                }
                open++;
                stagedStates++;
                return new Staged() {
                    @Override
                    public void install() {
                        open--;
                        stagedStates--;
                        if (mistake != Mistake.INSTALL_MERGES) {
                            rows.clear();
                        }
                        rows.putAll(staged);
                    }

                    @Override
                    public void discard() {
                        open--;
                        stagedStates--;
                        (mistake == Mistake.DISCARD_ERASES ? rows : staged).clear();
                    }
                };
            }

            @Override
            public void delete() {
                open--;
                rows.clear();
            }
        };
    }

    Journal openDatabase(Path directory) throws IOException {
        Files.writeString(directory.resolve("file"), "");
        open++;
        return journals.computeIfAbsent(directory, same -> new Journal());
    }

    final class Journal implements Database {
        /** The versions of each state since the last flush. Each state loses its own number of them. */
        private final Map<UUID, List<Map<String, Long>>> versions = new TreeMap<>();

        private final Set<UUID> deleted = new HashSet<>();

        void losePower(RandomGenerator random) {
            versions.values()
                    .forEach(all -> all.subList(1 + random.nextInt(all.size()), all.size())
                            .clear());
            close();
        }

        private Map<String, Long> rows(UUID name) {
            List<Map<String, Long>> all =
                    versions.computeIfAbsent(name, same -> new ArrayList<>(List.of(new TreeMap<>())));
            return all.get(all.size() - 1);
        }

        /** Begins an atomic write. */
        private Map<String, Long> write(UUID name) {
            Map<String, Long> next = new TreeMap<>(rows(name));
            versions.get(name).add(next);
            return next;
        }

        @Override
        public List<UUID> names() {
            return versions.keySet().stream()
                    .filter(name -> mistake != Mistake.NO_NAMES && !rows(name).isEmpty())
                    .filter(name ->
                            mistake != Mistake.NAMES_NEED_INDEX || rows(name).containsKey(INDEX))
                    .toList();
        }

        @Override
        public void delete(UUID name) {
            borrow("delete", 0);
            deleted.add(name);
            if (mistake != Mistake.NO_DELETE) {
                rows(name).keySet().forEach(key -> write(name).remove(key));
            }
            if (mistake == Mistake.DELETES_NEIGHBOUR) {
                write(new UUID(name.getMostSignificantBits(), name.getLeastSignificantBits() + 1))
                        .clear();
            }
        }

        @Override
        public void flush() {
            borrow("flush", 0);
            if (mistake != Mistake.NO_FLUSH) {
                versions.values().forEach(all -> all.subList(0, all.size() - 1).clear());
            }
        }

        @Override
        public void close() {
            open--;
        }

        @Override
        public State open(long group, UUID given) {
            if (refusesDeletedNames && deleted.contains(given)) {
                refusals++;
                throw new IllegalArgumentException("a deleted name never returns");
            }
            UUID name = mistake == Mistake.SHARED_BY_GROUP ? new UUID(0, group) : given;
            return new State() {
                @Override
                public long lastIndex() {
                    return rows(name).getOrDefault(INDEX, 0L);
                }

                @Override
                public List<byte[]> apply(List<Command> commands) {
                    Map<String, Long> before = rows(name);
                    Map<String, Long> next = write(name);
                    List<byte[]> results = commands.stream()
                            .map(command ->
                                    execute(command.bytes(), mistake == Mistake.BLIND_BATCH ? before : next, next))
                            .toList();
                    Command last = commands.get(mistake == Mistake.FIRST_INDEX ? 0 : commands.size() - 1);
                    (mistake == Mistake.INDEX_APART ? write(name) : next).put(INDEX, last.index());
                    return results;
                }

                @Override
                public byte[] query(byte[] query) {
                    return reusedIf(Mistake.REUSES_RESULT, answer(query, rows(name)));
                }

                @Override
                public StateMachine.Capture capture() {
                    return pin(() -> rows(name));
                }

                @Override
                public void load(InputStream capture, long index) throws IOException {
                    decode(capture, (key, value) -> write(name).put(key, value));
                    if (mistake != Mistake.LOAD_WITHOUT_INDEX) {
                        write(name).put(INDEX, index);
                    }
                }

                @Override
                public long estimatedBytes() {
                    borrow("estimatedBytes", 0);
                    return mistake == Mistake.NEGATIVE_SIZE ? -1 : 0;
                }
            };
        }
    }
}
