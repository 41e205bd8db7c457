package dev.keelraft.multiraft;

import java.io.Closeable;
import java.io.InputStream;
import java.util.Collection;
import java.util.List;
import java.util.UUID;

/**
 * The states of all groups of one process, on disk. They survive a restart, and get each command once.
 *
 * <p>The library gives each state a <i>name</i> that never returns. Use it as the prefix of that state's keys, and not the
 * group: a group has two states while it receives a snapshot. The library deletes each state that it no longer needs, also
 * after a crash. It refuses a database of another directory, and one that has lost flushed commands.
 *
 * <p>All methods may block, and must be thread-safe. The calls of one {@link State} never overlap, but may come from
 * different threads. Open the database before the process, and close it after the process.
 *
 * <p><b>A crash may undo only the newest calls, and RocksDB's default settings break this rule.</b> RocksDB begins a new
 * log file without syncing the old one. After a power loss it can replay the new file although the old one has lost its end
 * (<a href="https://github.com/facebook/rocksdb/issues/12488">facebook/rocksdb#12488</a>). {@link State#lastIndex} is then
 * after commands that are missing, and the library cannot notice that. So pass {@code WriteOptions.setDisableWAL(true)} to
 * each write, set {@code Options.setAtomicFlush(true)}, and let {@link #flush} wait for {@code RocksDB.flush} of all column
 * families, as the tutorial's store does.
 */
public interface Database extends Closeable {
    /** Returns the name of each state that has any data, also if a crash has interrupted its loading or its deletion. */
    Collection<UUID> names() throws Exception;

    /** Returns the stored state with this name, or an empty one. The library calls this once for a name in each start. */
    State open(long group, UUID name) throws Exception;

    /**
     * Deletes all data of a name, if it has any, so that {@link #names} omits it. No call or capture of its state is open.
     * This need not be atomic or durable.
     */
    void delete(UUID name) throws Exception;

    /**
     * Makes all calls of {@link State#apply} and {@link State#load} durable that have returned, or throws. The log then
     * drops their commands. Many groups share one flush, and no other method needs to sync.
     *
     * <p>This includes the calls of an earlier start whose changes have survived a crash.
     */
    void flush() throws Exception;

    /**
     * A committed command.
     *
     * @param index its position in the group's log, which is equal on all members. Indexes grow, with gaps
     * @param bytes a copy of what was written
     */
    record Command(long index, byte[] bytes) {}

    /** The state of one member. */
    interface State {
        /** Returns the stored index of the last {@link #apply} or {@link #load}, or 0 for an empty state. */
        long lastIndex() throws Exception;

        /**
         * Executes at least one command, and returns a result for each. <b>Store the changes and the index of the last
         * command in one atomic write.</b> A crash may undo the newest calls since the last flush, each as a whole.
         * If this call throws, it must roll back all its changes: the next start repeats its commands.
         *
         * <p>Members get the same commands in different batches, so a command must see the changes of those before it.
         * Return an error for an invalid command: an exception stops the member, and so on each process.
         * Results and changes must be equal on each member. The library copies the results when this call has returned,
         * so two different results of one call need two arrays.
         */
        List<byte[]> apply(List<Command> commands) throws Exception;

        /**
         * Answers a query, and changes nothing. An exception refuses only that read. It is {@link Outcome.Kind#UNAVAILABLE}
         * if the exception or one of its causes is a checked one. Any other exception declares the query {@link
         * Outcome.Kind#INVALID}.
         */
        byte[] query(byte[] query) throws Exception;

        /** Pins the present data, for another member that needs a copy. */
        StateMachine.Capture capture() throws Exception;

        /**
         * Fills this empty state from the capture of a state with another name, and stores the given index. This need not be
         * atomic. It must throw if the stream does.
         */
        void load(InputStream capture, long index) throws Exception;

        /** Estimates the bytes of a capture. The log keeps about as many for an absent member, which then needs no copy. */
        long estimatedBytes() throws Exception;
    }
}
