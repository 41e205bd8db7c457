package dev.keelraft.host;

import java.time.Instant;
import java.util.Optional;

/**
 * A state machine whose commands need the time of day. The member that proposes an entry writes its wall clock into the
 * entry, so all members use the same time, also when they replay the log.
 *
 * <p><b>The time can go backwards</b> from one command to the next, because the members have different clocks.
 *
 * @since 0.5.0
 */
public interface TimedStateMachine extends StateMachine {
    /**
     * Sets the time of the commands and migrations that follow.
     *
     * @param time in whole milliseconds. It is empty if the proposing member has older code, or if the group still has
     *     a format of release 0.4.0: see {@link HostOptions.Builder#holdBackNewFormats}
     */
    void useTime(Optional<Instant> time);
}
