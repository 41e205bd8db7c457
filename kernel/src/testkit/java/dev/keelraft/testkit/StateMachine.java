package dev.keelraft.testkit;

import dev.keelraft.model.ConfChange;
import dev.keelraft.model.ConfState;

/** The replicated state machine. The default is {@link Registers}; {@link SimulationOptions#withService} takes your own. */
public interface StateMachine {
    /**
     * Executes a command and returns its result. A client may repeat a command. {@link Registers} then returns the first
     * result, and changes nothing.
     *
     * @param index the index of the command's entry
     */
    byte[] apply(long index, byte[] command);

    /** Answers a question without changing the state. */
    byte[] query(byte[] question);

    /** Returns the whole state. */
    byte[] snapshot();

    /** Replaces the state by that of a snapshot. */
    void restore(byte[] snapshot);

    /** Handles a committed change of the members. Only a host that passes changes to its state calls this, as keel-loop does. */
    default void applyChange(long index, ConfChange change, ConfState members) {}
}
