package dev.keelraft.confchange;

import dev.keelraft.model.ConfChange;
import dev.keelraft.model.ConfChange.Change;
import dev.keelraft.model.ConfChangeRefusal;
import dev.keelraft.model.ConfState;
import dev.keelraft.model.NodeId;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;

/**
 * Applies one configuration change. It works on copies of the sets of a {@link Membership}, and returns a new one, or
 * the reason why the change is impossible.
 *
 * <p>In a joint configuration, a voter that leaves or becomes a learner stays a voter of the outgoing half until the
 * joint configuration ends: an entry that was committed with its help must stay known to the old majority.
 *
 * <p>A voter keeps its incarnation for as long as it is a voter. A change that gives a voter another incarnation is
 * refused. It would exchange two voters with one id, without the overlap that a change of two voters needs. Suppose
 * that the old B still runs, for instance because its disk was copied. Then A and the new B could commit an entry, and
 * C and the old B could elect a leader without this entry. A learner decides nothing, so its incarnation may change.
 */
public final class Changer {
    /** The result of a change. */
    public sealed interface Outcome {}

    /**
     * The change was applied.
     *
     * @param membership the new members
     * @param created the members that are new. This includes members that the same change removed before, or gave
     *     another incarnation: what the leader knew about their logs is no longer true
     */
    public record Changed(Membership membership, List<Long> created) implements Outcome {}

    /**
     * The change is impossible; nothing has changed.
     *
     * @param reason why the change is impossible
     */
    public record Refused(ConfChangeRefusal reason) implements Outcome {}

    private final Set<Long> incoming = new TreeSet<>(NodeId.ORDER);
    private final Set<Long> outgoing = new TreeSet<>(NodeId.ORDER);
    private final Set<Long> learners = new TreeSet<>(NodeId.ORDER);
    private final Set<Long> learnersNext = new TreeSet<>(NodeId.ORDER);
    private final List<Long> created = new ArrayList<>();
    private final Map<Long, Long> incarnations = new TreeMap<>(NodeId.ORDER);
    private boolean autoLeave;

    private Changer(ConfState from) {
        incoming.addAll(from.voters());
        outgoing.addAll(from.votersOutgoing());
        learners.addAll(from.learners());
        learnersNext.addAll(from.learnersNext());
        from.incarnations().forEach(known -> incarnations.put(known.id(), known.incarnation()));
        autoLeave = from.autoLeave();
    }

    /** Applies a change with the transition that it asks for. */
    public static Outcome change(Membership from, ConfChange change) {
        if (change.isLeave()) {
            return leaveJoint(from);
        }
        return change.entersJoint()
                ? enterJoint(from, change.autoLeave(), change.changes())
                : simple(from, change.changes());
    }

    /**
     * Changes at most one voter, at once. Any majority before the change and any majority after it have a common member
     * (thesis 4.1).
     */
    public static Outcome simple(Membership from, List<Change> changes) {
        if (from.voters().isJoint()) {
            return new Refused(ConfChangeRefusal.SIMPLE_CHANGE_IN_JOINT);
        }
        if (changes.size() == 1 && addsVoterAgain(from, changes.get(0))) {
            // As the first entries of each new group do.
            return new Changed(from, List.of());
        }
        Changer changer = new Changer(from.confState());
        Optional<Refused> refused = changer.apply(changes, from.confState());
        if (refused.isPresent()) {
            return refused.get();
        }
        if (changer.alteredVoters(from.confState().voters()) > 1) {
            return new Refused(ConfChangeRefusal.CHANGES_SEVERAL_VOTERS);
        }
        return changer.changed();
    }

    private static boolean addsVoterAgain(Membership from, Change change) {
        return change.type() == ConfChange.ChangeType.ADD_VOTER
                && change.incarnation() == 0
                && from.voters().contains(change.nodeId());
    }

    /**
     * Enters a joint configuration: the current voters become the outgoing half, and the changes apply to the incoming
     * half.
     */
    public static Outcome enterJoint(Membership from, boolean autoLeave, List<Change> changes) {
        if (from.voters().isJoint()) {
            return new Refused(ConfChangeRefusal.ALREADY_JOINT);
        }
        if (from.voters().incoming().size() == 0) {
            // The outgoing half would be empty, so the configuration would not look like a joint one.
            return new Refused(ConfChangeRefusal.NO_VOTERS);
        }
        Changer changer = new Changer(from.confState());
        changer.outgoing.addAll(changer.incoming);
        changer.autoLeave = autoLeave;
        Optional<Refused> refused = changer.apply(changes, from.confState());
        return refused.isPresent() ? refused.get() : changer.changed();
    }

    /** Leaves a joint configuration: from now on the incoming half decides alone. */
    public static Outcome leaveJoint(Membership from) {
        if (!from.voters().isJoint()) {
            return new Refused(ConfChangeRefusal.NOT_JOINT);
        }
        Changer changer = new Changer(from.confState());
        changer.learners.addAll(changer.learnersNext);
        changer.learnersNext.clear();
        changer.outgoing.clear();
        changer.autoLeave = false;
        return changer.changed();
    }

    private Optional<Refused> apply(List<Change> changes, ConfState from) {
        for (Change change : changes) {
            long id = change.nodeId();
            if (id == NodeId.NONE) {
                // A host cancels a change that is already committed by setting its node id to 0.
                continue;
            }
            if (!NodeId.isValid(id)) {
                return Optional.of(new Refused(ConfChangeRefusal.INVALID_NODE_ID));
            }
            switch (change.type()) {
                case ADD_VOTER -> addVoter(id, change.incarnation());
                case ADD_LEARNER -> addLearner(id, change.incarnation());
                case REMOVE -> remove(id);
                case UPDATE -> {
                    if (isMember(id)) {
                        name(id, change.incarnation());
                    }
                }
            }
        }
        if (incoming.isEmpty()) {
            return Optional.of(new Refused(ConfChangeRefusal.REMOVES_ALL_VOTERS));
        }
        return replacesVoter(from) ? Optional.of(new Refused(ConfChangeRefusal.REPLACES_VOTER)) : Optional.empty();
    }

    /** Returns whether a node is a voter before and after the change, with two different incarnations. */
    private boolean replacesVoter(ConfState from) {
        for (ConfState.Incarnation before : from.incarnations()) {
            long id = before.id();
            boolean voted = from.voters().contains(id) || from.votersOutgoing().contains(id);
            boolean votes = incoming.contains(id) || outgoing.contains(id);
            if (voted && votes && incarnations.getOrDefault(id, 0L) != before.incarnation()) {
                return true;
            }
        }
        return false;
    }

    private void addVoter(long id, long incarnation) {
        meet(id, incarnation);
        learners.remove(id);
        learnersNext.remove(id);
        incoming.add(id);
    }

    private void addLearner(long id, long incarnation) {
        meet(id, incarnation);
        incoming.remove(id);
        if (outgoing.contains(id)) {
            learnersNext.add(id);
        } else {
            learners.add(id);
        }
    }

    private void remove(long id) {
        incoming.remove(id);
        learners.remove(id);
        learnersNext.remove(id);
        if (!isMember(id)) {
            incarnations.remove(id);
        }
    }

    /**
     * Records a new node and its incarnation. If a member without an incarnation is added again with one, it has a new
     * disk: to set the incarnation of the present disk, hosts propose an {@code UPDATE}. If the leader kept what it
     * knows about the member's log, it would conclude that the new disk has lost the entries that the old disk had
     * acknowledged.
     */
    private void meet(long id, long incarnation) {
        if (!isMember(id) || (incarnation != 0 && !incarnations.containsKey(id))) {
            created.add(id);
        }
        name(id, incarnation);
    }

    private void name(long id, long incarnation) {
        if (incarnation == 0) {
            return;
        }
        Long before = incarnations.put(id, incarnation);
        if (before != null && before != incarnation) {
            created.add(id);
        }
    }

    private boolean isMember(long id) {
        return incoming.contains(id) || outgoing.contains(id) || learners.contains(id);
    }

    private Changed changed() {
        // A node that has left the outgoing half is no longer a member.
        incarnations.keySet().removeIf(id -> !isMember(id));
        List<ConfState.Incarnation> known = new ArrayList<>();
        incarnations.forEach((id, incarnation) -> known.add(new ConfState.Incarnation(id, incarnation)));
        ConfState next = new ConfState(
                List.copyOf(incoming),
                List.copyOf(outgoing),
                List.copyOf(learners),
                List.copyOf(learnersNext),
                autoLeave,
                known);
        return new Changed(Membership.of(next), List.copyOf(created));
    }

    /** Returns the number of nodes that vote now and did not vote before, or the reverse. */
    private int alteredVoters(List<Long> before) {
        Set<Long> kept = new TreeSet<>(NodeId.ORDER);
        kept.addAll(incoming);
        kept.retainAll(before);
        return incoming.size() - kept.size() + before.size() - kept.size();
    }
}
