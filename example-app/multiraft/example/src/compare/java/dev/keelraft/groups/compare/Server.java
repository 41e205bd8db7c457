package dev.keelraft.groups.compare;

import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.stream.IntStream;

/** One process of a Java library, with a member of each group. Its constructor takes a {@link Start}. */
interface Server {
    String HOST = "127.0.0.1";

    /** The process with this id is reached at the port at position {@code id - 1}, and listens on {@code boundPort}. */
    record Start(int id, int groups, List<Integer> ports, int boundPort, Map<String, String> settings) {
        /** Returns whether the other processes reach this one through a {@link Relay}. */
        boolean isOnLine() {
            return boundPort != ports.get(id - 1);
        }

        /** Returns the groups that this process leads after {@link Server#elect}. */
        IntStream ownGroups() {
            return IntStream.range(0, groups).filter(group -> group % ports.size() == id - 1);
        }

        Path directory() {
            return Path.of("data/member-" + id).toAbsolutePath();
        }
    }

    /** Creates this process's members of the groups from {@code first} to before {@code end}. */
    void create(int first, int end) throws IOException;

    /** Makes this process the leader of a third of the groups, unless the library places its leaders itself. */
    default void elect() throws IOException {}

    /** Returns for each group whether this process leads it. */
    boolean[] led() throws IOException;

    /** Returns whether this process makes the requests for the groups that it does not lead, in place of its own. */
    default boolean forwards() {
        return false;
    }

    /** Returns how many of these leaderships this process wants to transfer. */
    default long misplaced(boolean[] led) {
        return 0;
    }

    /** Replicates a command, which never changes. Any thread may call this, also in the callback of an answer. */
    void write(Call call, byte[] command);

    /** Reads the count of this process's member linearizably. The threads are those of {@link #write}. */
    void read(Call call);

    void close() throws IOException, InterruptedException;
}
