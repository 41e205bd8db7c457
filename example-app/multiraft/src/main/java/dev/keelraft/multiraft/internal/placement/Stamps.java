package dev.keelraft.multiraft.internal.placement;

import dev.keelraft.multiraft.internal.model.Clock;
import dev.keelraft.multiraft.internal.model.Ids;

/**
 * Puts the operators' requests in one order, with a hybrid logical clock: the own time, set forward to each later time
 * that a ping or a log shows. A wrong order can only make an operator repeat a request. No answer depends on it.
 */
public final class Stamps {
    private final Clock clock;
    private final int process;
    private long aheadMicros;

    Stamps(Clock clock, int process) {
        this.clock = clock;
        this.process = process;
    }

    /** Returns a stamp above all that this process has seen. No other process returns the same one. */
    long next() {
        return nextAt(clock.micros());
    }

    /** Returns the stamp of a request that has arrived at an earlier time of the own clock, with all that is seen by now. */
    long nextAt(long micros) {
        aheadMicros++;
        return at(micros);
    }

    long now() {
        return at(clock.micros());
    }

    private long at(long micros) {
        return (micros + aheadMicros) * Ids.MAX_PROCESSES + process;
    }

    void see(long stamp) {
        aheadMicros = Math.max(aheadMicros, stamp / Ids.MAX_PROCESSES - clock.micros());
    }
}
