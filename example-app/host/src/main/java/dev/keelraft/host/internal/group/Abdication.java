package dev.keelraft.host.internal.group;

import dev.keelraft.host.internal.member.GroupContext;
import dev.keelraft.model.MessageType;
import java.lang.System.Logger.Level;

/**
 * Ends the leadership of a member that cannot serve, and <b>cannot transfer it</b>. Its successor may need a snapshot,
 * which a leader without a trusted state or without disk space cannot give. A member that this leader does not reach
 * may have that state, and wins no election while the others hear this one. So this leader falls silent for a while, as
 * if it were cut off. Belongs to the loop thread.
 */
final class Abdication {
    /** For how many election timeouts a transfer may make no progress, at first and at most. */
    private static final int FIRST_PATIENCE = 2;

    private static final int MOST_PATIENCE = 64;

    /** Long enough for a member without a trusted state to wait, and then to win. */
    private static final int SILENT_TIMEOUTS = 6;

    private final GroupContext context;

    private int patience = FIRST_PATIENCE;
    private long successorMatch;
    private int stuckTicks;
    private int silentTicks;

    Abdication(GroupContext context) {
        this.context = context;
    }

    /**
     * Lets a tick pass in which this member leads, and wants to leave.
     *
     * @param match the end of the successor's log; 0 if there is no successor
     */
    void tickAsLeader(long match) {
        stuckTicks = match == successorMatch && silentTicks == 0 ? stuckTicks + 1 : 0;
        successorMatch = match;
        if (stuckTicks > patience * context.timing().electionTicks()) {
            context.log(Level.WARNING, "this member cannot serve, and no leadership transfer succeeds: it steps down");
            silentTicks = SILENT_TIMEOUTS * context.timing().electionTicks();
            // If no other member can lead, this one may at least serve reads.
            patience = Math.min(2 * patience, MOST_PATIENCE);
        }
    }

    /** Lets any tick pass. */
    void tick() {
        silentTicks = Math.max(0, silentTicks - 1);
    }

    /** Returns whether a message must not leave, because it would keep or win the leadership. */
    boolean withholds(MessageType type) {
        return silentTicks > 0
                && switch (type) {
                    case HEARTBEAT, APPEND, PRE_VOTE, VOTE -> true;
                    default -> false;
                };
    }
}
