package dev.keelraft.multiraft;

import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;

/**
 * The state of one member, on the heap. It must be empty at each start: the library fills it from a snapshot and the log.
 * All groups share the thread that calls it, so no call may block. For a large or slow state, use a {@link Database}.
 * A state may keep, change and reuse each array that it gets or returns: the library shares none.
 */
public interface StateMachine {
    /**
     * Executes a command, in the same way on each member, and returns its result.
     * Return an error for an invalid command: an exception stops the member, and so on each process.
     */
    byte[] apply(long index, byte[] command);

    /**
     * Answers a query, and changes nothing. An exception refuses only that read, as {@link Database.State#query} says.
     */
    byte[] query(byte[] query);

    /** Returns the state as it is now. This must be quick: copy a small state, and pin a version of a large one. */
    Capture capture();

    /** Decodes a snapshot, on another thread. It must not touch the present state: the library may discard the result. */
    Staged stage(InputStream snapshot) throws IOException;

    /**
     * Frees the state, after its member was deleted, or before a full disk makes that member start again with a new state.
     * A capture or {@link #stage} may still be in use on the other thread.
     */
    default void delete() {}

    /** A state that later commands do not change. */
    interface Capture extends AutoCloseable {
        /** Encodes the state, on another thread, while commands continue. */
        void writeTo(OutputStream snapshot) throws IOException;

        /** Frees what the capture has pinned. */
        @Override
        default void close() {}
    }

    /** A decoded snapshot. The library calls one of the two methods. */
    interface Staged {
        /** Replaces the present state. This must be quick. */
        void install();

        /** Frees the decoded state. */
        default void discard() {}
    }
}
