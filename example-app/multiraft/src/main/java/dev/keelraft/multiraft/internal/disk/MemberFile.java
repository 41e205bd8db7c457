package dev.keelraft.multiraft.internal.disk;

import static java.nio.file.StandardOpenOption.CREATE;
import static java.nio.file.StandardOpenOption.WRITE;

import dev.keelraft.multiraft.internal.model.Events;
import dev.keelraft.multiraft.internal.model.Ids;
import dev.keelraft.wal.Wal;
import dev.keelraft.wal.files.FileNames;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.Executor;
import java.util.function.Consumer;
import java.util.stream.Stream;

/**
 * The file {@code MEMBERS}, which says what the hashed keys of the log stand for: group and member do not fit into one
 * key. It has 16 bytes for each such member that this store has ever started, and for each group that was removed everywhere. A record that no key matches does no harm.
 */
public final class MemberFile {
    private static final String NAME = "MEMBERS";
    private static final int RECORD_BYTES = 2 * Long.BYTES;

    public record Name(long group, long member) {
        long key() {
            return Ids.key(group, member);
        }
    }

    private final Path file;
    private final Path directory;
    private final Executor onDisk;
    private final Executor onLoop;
    private final Events events;
    private Map<Name, Consumer<Boolean>> waiting = new LinkedHashMap<>();
    private boolean isWriting;
    private boolean hasFailed;

    public MemberFile(Path directory, Executor onDisk, Executor onLoop, Events events) {
        this.directory = directory;
        this.onDisk = onDisk;
        this.onLoop = onLoop;
        this.events = events;
        file = directory.resolve(NAME);
    }

    /** Returns the members that the log of a store has. */
    public static List<Name> membersOf(Wal wal, long store) {
        Set<Long> keys = Set.copyOf(wal.groups());
        Map<Long, Name> hashed = new HashMap<>();
        read(wal).filter(name -> keys.contains(name.key())).forEach(name -> hashed.put(name.key(), name));
        List<Name> members = new ArrayList<>();
        for (long key : wal.groups()) {
            if (!wal.storage(key).isNew()) { // The log always names group 0.
                Name name = key >= 0 ? new Name(key, store) : hashed.get(key);
                if (name == null) {
                    throw new IllegalStateException(
                            "the file MEMBERS is missing or damaged: treat this directory as lost");
                }
                members.add(name);
            }
        }
        return members;
    }

    /** Returns the names whose keys have a tombstone. */
    public static Stream<Name> deletedOf(Wal wal) {
        return read(wal).filter(name -> wal.isRemoved(name.key()));
    }

    private static Stream<Name> read(Wal wal) {
        Path file = Founders.directoryOf(wal).resolve(NAME);
        try {
            ByteBuffer in = ByteBuffer.wrap(Files.exists(file) ? Files.readAllBytes(file) : new byte[0]);
            return Stream.generate(() -> new Name(in.getLong(), in.getLong())).limit(in.remaining() / RECORD_BYTES);
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    /** Tells the loop when a name is durable, or that it cannot be stored. An earlier call for this name fails. */
    public void add(Name name, Consumer<Boolean> then) {
        Consumer<Boolean> earlier = waiting.put(name, then);
        if (earlier != null) {
            earlier.accept(false);
        }
    }

    public void flush() {
        if (isWriting || waiting.isEmpty()) {
            return;
        }
        Map<Name, Consumer<Boolean>> round = waiting;
        waiting = new LinkedHashMap<>();
        isWriting = true;
        ByteBuffer records = ByteBuffer.allocate(RECORD_BYTES * round.size());
        round.keySet().forEach(name -> records.putLong(name.group()).putLong(name.member()));
        onDisk.execute(() -> {
            boolean isDurable = append(records.flip());
            onLoop.execute(() -> {
                isWriting = false;
                round.values().forEach(then -> then.accept(isDurable));
            });
        });
    }

    private boolean append(ByteBuffer records) {
        try (FileChannel out = FileChannel.open(file, CREATE, WRITE)) {
            long end = out.size() / RECORD_BYTES * RECORD_BYTES; // A crash may have left a part of a record.
            while (records.hasRemaining()) {
                end += out.write(records, end);
            }
            out.force(true);
            FileNames.sync(directory);
            hasFailed = false;
        } catch (IOException e) {
            if (!hasFailed) {
                events.warn("cannot start new members: " + e);
            }
            hasFailed = true;
        }
        return !hasFailed;
    }
}
