package dev.keelraft.testkit;

import dev.keelraft.Status;
import dev.keelraft.model.MessageType;
import dev.keelraft.testkit.Fault.Kind;
import dev.keelraft.testkit.Violation.Rule;
import java.util.List;
import java.util.function.BooleanSupplier;

/**
 * Tries the flow control of leaders, for {@link FlowChecker}: with followers that stay slow, bursts of reads, and limits
 * that hosts set at run time. Only some runs do this, because a slow group reaches fewer other states.
 */
final class SlowFollowers {
    /** A command has 28 bytes, and the smallest configured window has 300. */
    private static final List<Long> LIMITS = List.of(0L, 0L, 1L, 28L, 60L, 150L, 300L, Long.MAX_VALUE);

    /** An entry may be in an append that is rejected, in a probe, and in the appends after the probe. */
    private static final int MAX_COPIES = 3;

    /** The time limit for a slow follower to catch up, in election timeouts. */
    private static final int CATCH_UP_TIMEOUTS = 60;

    /** A key that no client uses. */
    private static final int KEY = 1_002;

    private final SimulatedCluster cluster;
    private final Dice dice;
    private final boolean accompaniesFaults;
    private final boolean checksCatchUp;
    private boolean hasSlowMember;

    SlowFollowers(SimulatedCluster cluster, Dice dice) {
        this.cluster = cluster;
        this.dice = dice;
        this.accompaniesFaults = dice.chance(200);
        this.checksCatchUp = dice.chance(200);
    }

    /** Draws what happens together with a fault. So a shorter schedule also has fewer of these events. */
    void accompany(Fault fault, SimulatedMember victim) {
        if (!accompaniesFaults || !victim.hasPlainLoop()) {
            return;
        }
        if (!hasSlowMember && (fault.kind() == Kind.SLOW_DISK || fault.kind() == Kind.DELAY)) {
            slowDown(victim, fault.kind());
        }
        cluster.queue().in(dice.nextInt(1_000), this::drawLimit);
        if (dice.chance(200)) {
            cluster.queue().in(fault.millis(), () -> {
                if (!cluster.isHealed()) {
                    cluster.leader().ifPresent(this::readInBurst);
                }
            });
        }
    }

    private void drawLimit() {
        if (cluster.isHealed()) {
            return;
        }
        SimulatedMember any = dice.of(cluster.memberList());
        SimulatedMember member = dice.chance(700) ? cluster.leader().orElse(any) : any;
        long peer = dice.of(cluster.memberList()).id();
        if (peer == member.id()) {
            return;
        }
        limit(member, peer, dice.of(LIMITS));
        long end = cluster.queue().now() + dice.of(List.of(20, 500, 3_000, 10_000));
        cluster.queue().at(Math.min(end, cluster.options().millis()), () -> limit(member, peer, Long.MAX_VALUE));
    }

    /**
     * Lets a follower of an idle group miss some entries. The follower must then catch up while it stays slow and the
     * leader serves reads, also under a limit. Nothing heals the follower, so this is the last check of a run.
     */
    void checkCatchUp() {
        if (!checksCatchUp
                || cluster.setup().clients() == 0
                || !cluster.memberList().stream().allMatch(SimulatedMember::hasPlainLoop)) {
            return;
        }
        SimulatedMember leader = cluster.leader().orElseThrow();
        Status before = leader.status().orElseThrow();
        List<SimulatedMember> followers = cluster.memberList();
        followers.removeIf(member -> member == leader || !Members.names(before.confState(), member.id()));
        if (followers.isEmpty()) {
            return;
        }
        SimulatedMember follower = dice.of(followers);
        leaveBehind(leader, follower.id());
        slowDown(follower, dice.of(List.of(Kind.SLOW_DISK, Kind.DELAY)));
        long sentBefore = leader.flowChecker().sentEntries(follower.id());
        limit(leader, follower.id(), dice.nextBoolean() ? Long.MAX_VALUE : Math.max(1, dice.of(LIMITS)));
        long lastIndex = leader.status().orElseThrow().lastIndex();
        awaitCatchUp(leader, follower, lastIndex);

        long lacked = lastIndex - before.lastIndex();
        long sent = leader.flowChecker().sentEntries(follower.id()) - sentBefore;
        if (leader.term() == before.hardState().term()) {
            cluster.coverage().count(Situation.SLOW_FOLLOWER_CAUGHT_UP);
            if (sent > MAX_COPIES * lacked) {
                throw new Violation(
                        Rule.BOUNDED_FLOW,
                        "node " + leader.id() + " has sent " + sent + " entries to the slow node " + follower.id()
                                + ", which lacked " + lacked);
            }
        }
    }

    private void leaveBehind(SimulatedMember leader, long follower) {
        int commands = dice.between(2, 8);
        int millis = cluster.setup().tickMillis();
        if (dice.chance(300)) {
            limit(leader, follower, 0);
        } else {
            cluster.network().lose(message -> message.to() == follower && message.type() == MessageType.APPEND, millis);
        }
        for (int number = 1; number <= commands; number++) {
            byte[] command = cluster.serviceChecker().command(-KEY, number, KEY, number);
            leader.call(host -> host.submit(command, Host.Reply.IGNORED));
        }
        cluster.queue().runUntil(cluster.queue().now() + millis);
        if (dice.nextBoolean()) {
            leader.reportUnreachable(follower);
        }
    }

    private void awaitCatchUp(SimulatedMember leader, SimulatedMember follower, long index) {
        Setup setup = cluster.setup();
        long term = leader.term();
        for (int tick = 0; tick < 3; tick++) {
            cluster.queue().in((long) tick * setup.tickMillis(), () -> readInBurst(leader));
        }
        // A later leader may replace the entries.
        BooleanSupplier isOver =
                () -> cluster.safetyChecker().progress(follower).applied() >= index
                        || cluster.safetyChecker().newestTerm() > term;
        long millis = (long) CATCH_UP_TIMEOUTS * setup.timeoutMillis() + setup.snapshotWaitMillis();
        cluster.queue().runFor(millis, setup.tickMillis(), isOver);
        if (!isOver.getAsBoolean()) {
            throw new Violation(
                    Rule.LIVENESS,
                    "the slow node " + follower.id() + " has not caught up within " + millis + " ms: "
                            + cluster.states());
        }
    }

    /** Makes the disk or the links of a member slower than a heartbeat, until the member is healed. */
    private void slowDown(SimulatedMember member, Kind kind) {
        hasSlowMember = true;
        int millis =
                dice.between(cluster.setup().tickMillis(), 2 * cluster.setup().tickMillis());
        if (kind == Kind.SLOW_DISK) {
            member.keepDiskSlow(millis);
        } else {
            cluster.network().keepSlow(member.id(), millis);
        }
    }

    private void readInBurst(SimulatedMember leader) {
        for (int i = 0; i < 6 && cluster.setup().clients() > 0; i++) {
            cluster.queue()
                    .in(
                            dice.nextInt(cluster.setup().tickMillis()),
                            () -> cluster.serviceChecker().query(leader, KEY, false, Host.Reply.IGNORED));
        }
    }

    private static void limit(SimulatedMember member, long peer, long maxBytes) {
        if (member.hasPlainLoop()) {
            member.call(host -> host.tell(node -> {
                member.flowChecker().limited(peer, maxBytes);
                node.limitInflightBytes(peer, maxBytes);
            }));
        }
    }
}
