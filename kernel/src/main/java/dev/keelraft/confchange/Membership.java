package dev.keelraft.confchange;

import dev.keelraft.model.ConfState;
import dev.keelraft.model.NodeId;
import dev.keelraft.quorum.JointConfig;
import dev.keelraft.quorum.MajorityConfig;
import java.util.Arrays;
import java.util.Collection;
import java.util.List;
import java.util.TreeSet;

/**
 * The members of a group, in the form that the kernel uses. Immutable.
 *
 * <p>Invariants, in addition to those of {@link ConfState}:
 *
 * <ol>
 *   <li>no node is voter and learner at once, in either half;
 *   <li>a node that will become a learner is still an outgoing voter; otherwise it would vote and not vote within one
 *       joint configuration;
 *   <li>only members have an incarnation;
 *   <li>outside a joint configuration no node waits to become a learner, and {@code autoLeave} is false.
 * </ol>
 */
public final class Membership {
    private static final long[] NONE = {};

    /** No members. */
    public static final Membership EMPTY = new Membership(ConfState.EMPTY);

    private final ConfState confState;
    private final JointConfig voters;

    /** Voters of both halves and learners, ascending. */
    private final long[] members;

    /** The incarnation of each, or 0; empty if none has one. */
    private final long[] incarnations;

    private Membership(ConfState confState) {
        this.confState = confState;
        this.voters =
                new JointConfig(MajorityConfig.of(confState.voters()), MajorityConfig.of(confState.votersOutgoing()));
        TreeSet<Long> all = new TreeSet<>(NodeId.ORDER);
        all.addAll(confState.voters());
        all.addAll(confState.votersOutgoing());
        all.addAll(confState.learners());
        this.members = all.stream().mapToLong(Long::longValue).toArray();
        this.incarnations = confState.incarnations().isEmpty()
                ? NONE
                : Arrays.stream(members).map(confState::incarnation).toArray();
    }

    /** Returns whether a node can restart with these members, and elect a leader. */
    public static boolean isUsable(ConfState members) {
        return !members.voters().isEmpty() && isValid(members);
    }

    /** Returns whether {@link #of} accepts a configuration. */
    public static boolean isValid(ConfState confState) {
        try {
            of(confState);
            return true;
        } catch (IllegalArgumentException e) {
            return false;
        }
    }

    /**
     * Returns the members of a configuration.
     *
     * @throws IllegalArgumentException if the configuration breaks an invariant
     */
    public static Membership of(ConfState confState) {
        List<Long> learners = confState.learners();
        require(disjoint(learners, confState.voters()), "a learner is a voter", confState);
        require(disjoint(learners, confState.votersOutgoing()), "a learner is an outgoing voter", confState);
        require(
                confState.votersOutgoing().containsAll(confState.learnersNext()),
                "a member of learnersNext is not an outgoing voter",
                confState);
        require(
                disjoint(confState.learnersNext(), confState.voters()),
                "a member of learnersNext is a voter",
                confState);
        require(
                confState.isJoint() || !confState.autoLeave(),
                "autoLeave is set, but the configuration is not joint",
                confState);
        Membership membership = confState.isEmpty() ? EMPTY : new Membership(confState);
        for (ConfState.Incarnation named : confState.incarnations()) {
            require(
                    membership.contains(named.id()),
                    "an incarnation belongs to a node that is not a member",
                    confState);
        }
        return membership;
    }

    private static boolean disjoint(Collection<Long> a, Collection<Long> b) {
        return a.isEmpty() || a.stream().noneMatch(b::contains);
    }

    private static void require(boolean condition, String broken, ConfState confState) {
        if (!condition) {
            throw new IllegalArgumentException(broken + ": " + confState);
        }
    }

    /** Returns the same members as a value for the host. */
    public ConfState confState() {
        return confState;
    }

    /** Returns the voters. */
    public JointConfig voters() {
        return voters;
    }

    /** Returns the number of members: voters of both halves, and learners. */
    public int size() {
        return members.length;
    }

    /** Returns the member at a position of the ascending order. */
    public long member(int place) {
        return members[place];
    }

    /** Returns whether a node is a member of the group. */
    public boolean contains(long id) {
        for (long member : members) {
            if (member == id) {
                return true;
            }
        }
        return false;
    }

    /** Returns the incarnation of a node; 0 if it has none, or is not a member. */
    public long incarnation(long id) {
        for (int i = 0; i < incarnations.length; i++) {
            if (members[i] == id) {
                return incarnations[i];
            }
        }
        return 0;
    }

    /** Returns whether a node has another incarnation than the configuration has for it; false if either is 0. */
    public boolean isOtherIncarnation(long id, long incarnation) {
        long known = incarnation(id);
        return incarnation != 0 && known != 0 && incarnation != known;
    }

    /** Returns whether a node receives the log without voting. */
    public boolean isLearner(long id) {
        return contains(id) && !voters.contains(id);
    }

    @Override
    public boolean equals(Object other) {
        return other instanceof Membership that && confState.equals(that.confState);
    }

    @Override
    public int hashCode() {
        return confState.hashCode();
    }

    @Override
    public String toString() {
        return confState + " members " + Arrays.toString(members);
    }
}
