package dev.keelraft.testkit;

/** A member's disk; it keeps its data when the process stops. */
public interface SimulatedDisk {
    /**
     * Opens the log, as a starting process does; creates it if there is none. Everything that the log shows now is
     * durable.
     */
    HostLog open() throws Exception;

    /** Handles a crash of the process. What was written stays; what was not synced may have been only in memory. */
    void kill();

    /** Handles a power loss. What was not synced is lost, torn or reordered, as the random numbers decide. */
    void losePower(Dice dice);

    /**
     * Cuts the power at one of the next operations that write or sync. This operation takes effect only in part and
     * fails, and so do all later ones, until {@link #losePower}.
     *
     * @param operations which operation from now on, counted from 1
     * @return false if this disk does not support it
     */
    default boolean losePowerAt(int operations, Dice dice) {
        return false;
    }

    /**
     * Lets one of the next operations take effect only in part and fail.
     *
     * @param operations which operation from now on, counted from 1
     * @param reads whether to count operations that read, instead of those that write
     * @return false if this disk does not support it
     */
    default boolean failAt(int operations, boolean reads, Dice dice) {
        return false;
    }

    /**
     * Makes the disk full, or frees space again.
     *
     * @return false if this disk does not support it
     */
    default boolean fill(boolean full) {
        return false;
    }

    /** Returns whether an exception was caused by a simulated failure or power loss of this disk. */
    default boolean isToBlame(Throwable thrown) {
        return false;
    }

    /** Returns whether the power was cut by {@link #losePowerAt} and is still off. */
    default boolean isOff() {
        return false;
    }

    /** Cancels all faults that have not occurred yet. */
    default void heal() {}

    /** Returns a copy of the disk, for a backup; no process may have it open. */
    SimulatedDisk copy();

    /** Creates empty disks. */
    @FunctionalInterface
    interface Factory {
        /** Returns an empty disk for a member. */
        SimulatedDisk make(long member, Dice dice);
    }
}
