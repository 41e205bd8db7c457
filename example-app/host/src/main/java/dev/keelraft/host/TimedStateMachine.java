package dev.keelraft.host;

import java.time.Instant;
import java.util.Optional;

/**
 * A state machine whose commands need the time of day. The leader writes a time into each entry, so all members use the
 * same time, also when they replay the log. That is the time of its wall clock, unless the clocks of a majority of the
 * voters contradict it. Then it is their median.
 *
 * <p><b>The time can go backwards</b> from one command to the next, because the leader can change, and clocks differ.
 */
public interface TimedStateMachine extends StateMachine {
    /**
     * Sets the time of the command, migration or split that follows. Once one of these has had a time, each later one has.
     *
     * <p>This method may change the state. If a {@link DiskStateMachine} is read before its first command after a start or a
     * snapshot, all members get one more call, at the same place in the log and without a command. A new object on the heap also gets the time of the last command before {@link #restore}, which must
     * overwrite what that call has done to the state.
     *
     * <p>A group that still has a format below 6 makes one call for each entry, also for entries
     * without a command, and none after a restart.
     *
     * @param time in whole milliseconds. In a new cluster, it is never empty. It is empty for the commands from before the
     *     state machine has implemented this interface, and while the group has a format below 5: see
     *     {@link HostOptions.Builder#holdBackNewFormats}
     */
    void useTime(Optional<Instant> time);
}
