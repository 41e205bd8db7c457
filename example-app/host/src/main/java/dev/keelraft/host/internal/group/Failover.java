package dev.keelraft.host.internal.group;

import dev.keelraft.Status;
import dev.keelraft.host.internal.member.Campaigns;
import dev.keelraft.host.internal.member.GroupContext;
import dev.keelraft.model.Body;
import dev.keelraft.model.Message;
import dev.keelraft.model.MessageType;
import dev.keelraft.model.NodeId;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Elects a leader at once, because the process of the last one is gone. Belongs to the loop thread.
 *
 * <p>This member forgets its leader, so it votes for others, and asks for pre-votes. A voter that still hears the
 * leader ignores that, so a false alarm deposes no leader. The survivors ask in the same order on all members, one
 * shortly after the other: the first one may have the shorter log, or ask before the others have noticed the loss.
 * After an election timeout, or when a term has begun, the kernel's own timeouts take over.
 */
final class Failover {
    /** The time between two members is this part of a tick. */
    private static final int PARTS_OF_TICK = 5;

    private final GroupContext context;
    private final long gone;
    private final long term;
    private final long lastNanos;

    /** The voters without the lost leader, in the order in which they ask. */
    private final List<Long> order = new ArrayList<>();

    private long pauseNanos;

    /** The number of the last attempt that was planned. Earlier ones are void. */
    private int plans;

    /** Whether this member has given its pre-vote to one that comes before it, and has not asked again since. */
    private boolean yields;

    private boolean hasHurried;

    private Failover(GroupContext context, Status status) {
        this.context = context;
        this.gone = status.softState().lead();
        this.term = status.hardState().term();
        this.lastNanos = context.host().clock().nanos() + context.timing().electionNanos();
        order.addAll(status.confState().voters());
        order.remove(Long.valueOf(status.softState().lead()));
        if (!order.isEmpty()) {
            Collections.rotate(order, -order.indexOf(Campaigns.chosen(context.group(), order)));
        }
    }

    /**
     * Begins if the member that is gone has led the group. Returns null if this member has nothing more to do.
     *
     * @param mayWait whether other groups should go first, because no client waits for this one
     */
    static @Nullable Failover begin(GroupContext context, long gone, boolean mayWait) {
        Status status = context.node().status();
        if (status.softState().lead() != gone || !context.node().forgetLeader()) {
            return null;
        }
        context.scheduler().requestTurn();
        Failover failover = new Failover(context, status);
        int place = failover.order.indexOf(context.member());
        if (place < 0) {
            return null;
        }
        long step = context.timing().tickNanos() / PARTS_OF_TICK;
        failover.pauseNanos = failover.order.size() * step;
        failover.plan(place * step + (mayWait ? context.timing().tickNanos() : 0));
        return failover;
    }

    private void plan(long nanos) {
        int plan = ++plans;
        context.scheduler().runAfter(nanos, () -> {
            if (plan == plans && !isOver()) {
                attempt();
            }
        });
    }

    private void attempt() {
        yields = false;
        // A sole survivor may be at an old place of the log. It campaigns at its tick if it is alone.
        // If the leader has connected again, its next heartbeat is on its way.
        if (!context.disk().standsStill()
                && order.size() > 1
                && !context.transport().isReachable(gone)) {
            context.node().campaign();
        }
        plan(pauseNanos);
        pauseNanos *= 2;
    }

    /** Returns whether an election has begun, the leader is back, or the time is over. */
    boolean isOver() {
        Status status = context.node().status();
        return status.softState().lead() != NodeId.NONE
                || status.hardState().term() != term
                || context.host().clock().nanos() - lastNanos >= 0;
    }

    /** Notes a message that this member sends. */
    void sent(Message message) {
        if (message.type() != MessageType.PRE_VOTE_RESPONSE) {
            return;
        }
        if (!((Body.VoteResponse) message.body()).rejected()) {
            yields |= order.indexOf(message.to()) < order.indexOf(context.member());
            plan(Math.max(pauseNanos, context.timing().tickNanos()));
        } else if (!hasHurried) {
            // This member has the better log, or the higher priority.
            hasHurried = true;
            plan(0);
        }
    }

    /**
     * Returns whether to drop a message. On a long line, two members get each other's pre-vote. If both became
     * candidates, they would split the votes.
     */
    boolean drops(Message message) {
        return yields
                && message.type() == MessageType.PRE_VOTE_RESPONSE
                && !((Body.VoteResponse) message.body()).rejected();
    }
}
