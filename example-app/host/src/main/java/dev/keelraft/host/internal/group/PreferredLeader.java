package dev.keelraft.host.internal.group;

import dev.keelraft.host.internal.member.Campaigns;
import dev.keelraft.host.internal.member.GroupContext;
import dev.keelraft.host.internal.member.GroupView;
import dev.keelraft.host.internal.protocol.LeadershipClaim;
import java.util.List;

/**
 * Brings the leadership to the member with the highest {@linkplain dev.keelraft.host.HostOptions.Builder#priority
 * priority}. Belongs to the loop thread.
 *
 * <p>A follower with a priority claims the leadership of each new leader, until that one hands over or says that it
 * stays. So a group without priorities pays nothing, and a quiescent one wakes only for a transfer. The leader decides
 * from {@link Reports}: see {@link LeadershipTransfers#giveToBetter}. Each claim doubles the pause before the next one,
 * so a member that cannot win or keep the leadership disturbs the group seldom.
 */
final class PreferredLeader {
    /** The first pause, in election timeouts. A member that crashes soon after its start never gets the leadership. */
    private static final int FIRST_TIMEOUTS = 2;

    private static final int MOST_DOUBLINGS = 5;

    /** A leadership that has lasted so many election timeouts was a success. */
    private static final int STEADY_TIMEOUTS = 10;

    /** How many groups of a host claim in one tick. */
    private static final int CLAIMS_PER_TICK = 32;

    private final GroupContext context;
    private final GroupView view;
    private final LeadershipTransfers transfers;
    private final long startNanos;

    /** The number of the last claim that was planned. Earlier ones are void. */
    private int plans;

    /** How many claims have not ended in a steady leadership, or in a leader that stays. */
    private int claims;

    private boolean hasLed;
    private long leaderSinceNanos;

    PreferredLeader(GroupContext context, GroupView view, LeadershipTransfers transfers) {
        this.context = context;
        this.view = view;
        this.transfers = transfers;
        this.startNanos = now();
    }

    private long now() {
        return context.host().clock().nanos();
    }

    /** Notes that there is a new leader. */
    void leaderChanged() {
        if (hasLed
                && now() - leaderSinceNanos
                        >= STEADY_TIMEOUTS * context.timing().electionNanos()) {
            claims = 0;
        }
        hasLed = view.leads();
        leaderSinceNanos = now();
        plans++;
        if (context.host().priority() > 0 && !view.leads()) {
            int place = Campaigns.place(context.group(), 1 + context.loop().groups() / CLAIMS_PER_TICK);
            plan(place * context.timing().tickNanos());
        }
    }

    private void plan(long laterNanos) {
        int plan = ++plans;
        long target = view.knownCommit();
        long pause = (context.timing().electionNanos() * FIRST_TIMEOUTS) << Math.min(claims, MOST_DOUBLINGS);
        context.scheduler().runAfter(pause + laterNanos, () -> {
            if (plan == plans) {
                if (canLead(target)) {
                    claims++;
                    send(view.leader());
                }
                plan(0);
            }
        });
    }

    /* A successor that reaches only the leader would cost the group an election timeout. */
    private boolean canLead(long target) {
        List<Long> voters = context.applied().confState().voters();
        long reached = voters.stream()
                .filter(voter ->
                        voter == context.member() || context.transport().isReachable(voter))
                .count();
        return view.hasLeader()
                && !context.host().hasHandedOver().get()
                && voters.contains(context.member())
                && 2 * reached > voters.size()
                && context.applied().index() >= target;
    }

    private void send(long member) {
        LeadershipClaim claim = new LeadershipClaim(
                context.member(), member, view.leaderTerm(), context.host().priority(), now() - startNanos);
        context.transport().send(context.group(), claim.encode());
    }

    void heard(LeadershipClaim claim) {
        if (claim.term() != view.leaderTerm()) {
            return;
        }
        if (view.leads() && stays(claim)) {
            send(claim.from());
        } else if (view.leads()) {
            context.scheduler().run(transfers::giveToBetter);
        } else if (claim.from() == view.leader()) {
            plans++;
            claims = 0;
        }
    }

    /* A user's choice stands, except against a member that has restarted since. */
    private boolean stays(LeadershipClaim claim) {
        return claim.priority() <= context.host().priority() || transfers.wasAppointedWithin(claim.ageNanos());
    }
}
