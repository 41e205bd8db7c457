package dev.keelraft.host;

import java.time.Instant;
import java.util.Optional;

/**
 * A state machine whose commands need the time of day. The member that proposes an entry writes its wall clock into the
 * entry, so all members use the same time, also when they replay the log.
 *
 * <p><b>The time can go backwards</b> from one command to the next, because the members have different clocks. A
 * member logs a warning if the time of an entry is far from its own clock.
 *
 * @since 0.5.0
 */
public interface TimedStateMachine extends StateMachine {
    /**
     * Sets the time of the command, migration or split that follows. Once one of these has had a time, each later one has.
     *
     * <p>After a restart or a snapshot, the new object gets the time of the last command again, for its queries: on the
     * heap before {@link #restore}, and on the disk when the store has its data. So this method may change the state,
     * for instance to keep the highest time, but in a store that repeated call must have no effect.
     *
     * <p>A group that still has a format of release 0.5.0 or earlier makes one call for each entry, also for entries
     * without a command, and none after a restart.
     *
     * @param time in whole milliseconds. In a new cluster, it is never empty. It is empty for the commands from before the
     *     state machine has implemented this interface, and while the group has a format of release 0.4.0: see
     *     {@link HostOptions.Builder#holdBackNewFormats}
     */
    void useTime(Optional<Instant> time);
}
