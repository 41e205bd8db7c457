package dev.keelraft.loop;

import dev.keelraft.model.ConfChange;
import dev.keelraft.model.ConfState;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.util.Objects;

/**
 * The replicated state of one member, on the heap or on disk. The loop makes one call at a time, and copies each array that
 * passes through a call. Each start replaces the whole state, so it need not be durable. Only a {@link Database} keeps it.
 *
 * <p>{@link #clear} and {@link #restore} run on the thread that starts the loop, and later on an executor that may block. The
 * other methods run on the loop's thread, and must not block, unless the start gives the machine an executor.
 */
public interface Machine {
    /** Returns the machine of a database. Give the loop this very object. */
    static Machine of(Database database) {
        return new DatabaseMachine(Objects.requireNonNull(database, "database"));
    }

    /**
     * Executes a command, and returns its result; null counts as no bytes. The result and the next state must depend only on the arguments and the
     * state. An exception stops each member, so return an error for an invalid command.
     */
    byte[] apply(long index, byte[] command);

    /** Answers a question without changing the state. An exception costs only that read. */
    byte[] query(byte[] question);

    /**
     * Returns the state as it is now. This must be quick: copy a small state, and pin a version of a large one. After an
     * exception here or in the capture, the loop warns, and tries again later.
     */
    Capture capture();

    /** Makes the state empty. The loop calls this before each {@link #restore}, and at a start without a snapshot. This may block. */
    void clear() throws IOException;

    /** Fills the empty state with what a {@link Capture} has written. This may block. */
    void restore(InputStream snapshot) throws IOException;

    /**
     * Handles a change of the members, for instance to keep the address in its context. The rules of {@link #apply} hold. The
     * first changes add the founders, and have no context. A change without any member leaves a joint configuration.
     */
    default void applyChange(ConfChange change, ConfState members) {}

    /** A state that no later call of its machine changes. */
    interface Capture extends AutoCloseable {
        /** Encodes the state, on a thread that may block, while the machine gets further calls. */
        void writeTo(OutputStream snapshot) throws IOException;

        /** Frees what the capture has pinned. */
        @Override
        default void close() {}
    }
}
