package dev.keelraft.loop;

import java.io.InputStream;
import java.io.OutputStream;
import java.util.List;

/**
 * A state that survives a restart: pass it to {@link Machine#of}. The loop makes one call at a time, on the machine's executor or
 * on the one for the disk, so each may block. Open the database before the loop, and close it after {@link AsyncLoop#stopped}.
 *
 * <p>No method needs to sync. A crash may undo the newest calls of {@link #apply}, each as a whole, or all of them. {@link #clear}
 * and {@link #restore} need not be atomic, and may leave any position. Otherwise the rules of {@link Machine} hold.
 */
public interface Database {
    /**
     * A committed command.
     *
     * @param index of its entry, which is equal on all members
     * @param bytes a copy of what was proposed
     */
    record Command(long index, byte[] bytes) {}

    /**
     * Executes commands, and returns a result for each. <b>Store their changes and the position in one atomic write</b>, also if
     * the list is empty. Members get the same commands in different batches, so a command must see the changes of those before it.
     * An exception stops the member, and must store nothing.
     *
     * @param position a few bytes that name the index of the last command, and this member's log
     */
    List<byte[]> apply(List<Command> commands, byte[] position) throws Exception;

    /** Returns the position that was stored last, or no bytes. The loop asks at a start, and checks it before each batch. */
    byte[] position() throws Exception;

    /** Answers a question without changing the state. An exception costs only that read: it is {@code UNAVAILABLE} after a checked one, and otherwise {@code INVALID}. */
    byte[] query(byte[] question) throws Exception;

    /** Pins the state as it is now, for a snapshot or a backup. Both may be open at once. */
    Capture capture() throws Exception;

    /** Makes the state empty. */
    void clear() throws Exception;

    /** Fills the empty state with what a {@link Capture} has written. */
    void restore(InputStream snapshot) throws Exception;

    /** A state that no later call of its database changes. */
    interface Capture {
        /** Encodes the state, on a thread for the disk, while the database gets further calls. */
        void writeTo(OutputStream snapshot) throws Exception;

        /** Frees what the capture has pinned. */
        default void close() throws Exception {}
    }
}
