package dev.keelraft.testkit;

import dev.keelraft.model.ConfState;
import dev.keelraft.model.NodeId;

/**
 * Stops members that were removed. Some continue to run for a while, and must not disturb the group; others stop as
 * soon as the documentation allows it, and the group must continue without them.
 */
final class Removals {
    private final SimulatedCluster cluster;
    private final Dice dice;
    private long spared = NodeId.NONE;

    Removals(SimulatedCluster cluster, Dice dice) {
        this.cluster = cluster;
        this.dice = dice;
        cluster.queue().in(1_000, this::retire);
    }

    /** Handles a new configuration of a host: if its node says that it was removed, the host may stop. */
    void configured(SimulatedMember member, ConfState members) {
        if (cluster.setup().choices().stopsWhenRemoved() && !Members.names(members, member.id())) {
            cluster.queue()
                    .in(
                            dice.between(0, 3),
                            () -> member.call(host -> host.tell(node -> {
                                if (node.isRemoved()) {
                                    cluster.queue().in(0, member::stopPermanently);
                                }
                            })));
        }
    }

    /** Handles a host that deletes the log of its member. What the log had still counts, as after a stop. */
    void deletes(SimulatedMember member) {
        if (!runsOn(member) || !isKnownTo(member)) {
            throw new Violation(
                    Violation.Rule.MEMBERSHIP,
                    "the host of node " + member.id() + " deletes its log, but has not applied its removal",
                    Duty.RUN_UNTIL_REMOVED);
        }
        member.neverRestart();
    }

    /*
     * The disks of removed members still count for what was committed with them, until all other members have stored
     * the change.
     */
    private void retire() {
        for (SimulatedMember member : cluster.memberList()) {
            if (runsOn(member)
                    && member.id() != spared
                    && !cluster.replacements().isReplacing(member)
                    && dice.chance(300)
                    && allHaveNoted()) {
                member.retire();
            }
        }
        cluster.forgetRetired();
        cluster.queue().in(1_000, this::retire);
    }

    /** Lets one member run until it learns of its removal; none for {@link NodeId#NONE}. */
    void spare(long id) {
        spared = id;
    }

    /** Returns whether a member has applied a configuration without itself. */
    boolean isKnownTo(SimulatedMember member) {
        return !Members.names(cluster.safetyChecker().progress(member).known().get(0), member.id());
    }

    /** Returns whether a removed member still runs. */
    boolean runsOn(SimulatedMember member) {
        return cluster.safetyChecker().configurations().wasMember(member.id());
    }

    /* A crash may undo what is not synced. After the group was healed there are no crashes. */
    private boolean allHaveNoted() {
        ConfState members = cluster.safetyChecker().newestConfiguration();
        for (long id : members.voters()) {
            SimulatedMember voter = cluster.members().get(id);
            if (voter != null && voter.isDiskExchanged()) {
                continue; // it will receive the change again
            }
            if (voter == null) {
                return false;
            }
            long commit = cluster.isHealed()
                    ? voter.expectedLog().written().hardState().commit()
                    : voter.durableCommit();
            if (commit < cluster.safetyChecker().configurations().newestIndex()) {
                return false;
            }
        }
        return !members.isJoint();
    }
}
