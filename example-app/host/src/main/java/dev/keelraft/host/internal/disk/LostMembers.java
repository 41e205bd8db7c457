package dev.keelraft.host.internal.disk;

import dev.keelraft.host.internal.threads.Ids;
import dev.keelraft.wal.Wal;
import java.io.IOException;
import java.lang.System.Logger;
import java.lang.System.Logger.Level;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Set;
import java.util.TreeSet;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.Executor;
import java.util.function.Consumer;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * The members that a rescue has given up. Two of them could elect a leader of the old group, whose entries contradict
 * the rescued log. Their ids are in the file {@code lost-members} next to the log, one in each line. Any thread.
 */
public final class LostMembers {
    private static final Logger LOG = System.getLogger(LostMembers.class.getName());
    public static final String NAME = "lost-members";

    private final Consumer<Set<Long>> store;
    private volatile Set<Long> lost;
    private final Set<Long> reported = ConcurrentHashMap.newKeySet();

    /**
     * Begins with some members.
     *
     * @param store makes more members durable, and does not wait for that
     */
    public LostMembers(Set<Long> lost, Consumer<Set<Long>> store) {
        this.lost = Set.copyOf(lost);
        this.store = store;
    }

    /** Reads the file of a host, which an executor writes when this member learns of more. */
    public static LostMembers open(Wal wal, Executor background) throws IOException {
        return new LostMembers(
                of(wal),
                more -> background.execute(() -> {
                    try {
                        add(wal, more);
                    } catch (IOException e) {
                        LOG.log(
                                Level.WARNING,
                                "this member will forget that a rescue has given up the members " + more + ": " + e);
                    }
                }));
    }

    /** Returns the ids in ascending order. */
    public List<Long> all() {
        return lost.isEmpty() ? List.of() : lost.stream().sorted().toList();
    }

    public boolean contains(long member) {
        return lost.contains(member);
    }

    /** Takes the members that a leader knows to be given up. A list that names this member is from another history. */
    public void learn(List<Long> members, long self) {
        if (!lost.containsAll(members) && !members.contains(self)) {
            synchronized (this) {
                lost = Stream.concat(lost.stream(), members.stream()).collect(Collectors.toUnmodifiableSet());
            }
            store.accept(Set.copyOf(members));
        }
    }

    /** Returns whether the messages of a member must be dropped, and logs that once. */
    public boolean refuses(long member) {
        boolean isLost = !lost.isEmpty() && lost.contains(member);
        if (isLost && reported.add(member)) {
            LOG.log(
                    Level.ERROR,
                    "member " + Ids.text(member) + " was given up in a rescue, and runs again. It is refused:"
                            + " stop it, and move its directory away. A new member needs a new id");
        }
        return isLost;
    }

    /** Returns whether the directory of a host has the file. */
    public static boolean areIn(Path directory) {
        return Files.exists(directory.resolve(NAME));
    }

    /** Returns the ids; none if there was no rescue. */
    public static Set<Long> of(Wal wal) throws IOException {
        Path file = StoreDirectories.dataOf(wal).resolve(NAME);
        Set<Long> lost = new TreeSet<>();
        try {
            TextFile.read(file).forEach(line -> lost.add(Long.parseUnsignedLong(line)));
        } catch (NumberFormatException e) {
            throw new IOException(file + " must have the id of a member in each line: " + e.getMessage(), e);
        }
        return lost;
    }

    /** Adds members, durably. */
    public static void add(Wal wal, Set<Long> members) throws IOException {
        Set<Long> all = of(wal);
        all.addAll(members);
        String text = all.stream().map(id -> Long.toUnsignedString(id) + "\n").collect(Collectors.joining());
        TextFile.write(StoreDirectories.dataOf(wal), NAME, text);
    }
}
