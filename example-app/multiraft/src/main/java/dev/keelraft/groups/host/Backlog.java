package dev.keelraft.groups.host;

/**
 * Measures how long entries wait for a state on disk. If they have waited for an election timeout, a leader takes only
 * the writes that its state applies in that time, until the load falls. Otherwise all would time out, and still be applied.
 */
final class Backlog {
    private final Clock clock;

    /* The entries after the first index, up to the second one, wait since the tick. */
    private long fromIndex;
    private long toIndex;
    private long sinceTick;

    private long maxWrites = 1;
    private long limitEndTick;

    Backlog(Clock clock) {
        this.clock = clock;
    }

    /** Returns for how long an entry has waited, counted from the first call that saw it. */
    long lagTicks(long stateIndex, long lastIndex) {
        if (stateIndex >= toIndex) {
            fromIndex = stateIndex;
            toIndex = lastIndex;
            sinceTick = clock.now;
        }
        return clock.now - sinceTick;
    }

    /** Notes a batch that the state has applied. */
    void advanced(long indexBefore, long index) {
        if (indexBefore < toIndex && index >= toIndex) {
            long ticks = clock.now - sinceTick;
            long perTimeout = 1 + (index - fromIndex) * clock.timeout / (ticks + 1);
            if (ticks >= clock.timeout) {
                maxWrites = perTimeout;
                limitEndTick = clock.now + clock.timeout;
            } else {
                maxWrites = Math.max(maxWrites, perTimeout); // The state may have lacked work.
            }
        }
    }

    /** Decides on a further write. A refusal shows that the load lasts. */
    boolean admits(long lagTicks, int openWrites) {
        if (lagTicks >= clock.timeout || (clock.now < limitEndTick && openWrites >= maxWrites)) {
            limitEndTick = clock.now + clock.timeout;
            return false;
        }
        return true;
    }
}
