package dev.keelraft.model;

import java.util.ArrayList;
import java.util.List;

/**
 * The members of a group at one index of its log. Hosts store it with each snapshot.
 *
 * <p>In a joint configuration (paper, section 6) every decision needs a majority of {@code voters} and a majority of
 * {@code votersOutgoing}. Otherwise {@code votersOutgoing} is empty. All lists are immutable, sorted by unsigned id,
 * and have no duplicates.
 *
 * @param voters the voters; in a joint configuration the incoming half
 * @param votersOutgoing the outgoing half of a joint configuration; otherwise empty
 * @param learners the members that receive the log without voting
 * @param learnersNext outgoing voters that become learners when the group leaves the joint configuration
 * @param autoLeave whether the leader leaves the joint configuration by itself as soon as it may
 * @param incarnations the incarnations of the members that have one; see {@code RaftConfig.Builder.incarnation}
 */
public record ConfState(
        List<Long> voters,
        List<Long> votersOutgoing,
        List<Long> learners,
        List<Long> learnersNext,
        boolean autoLeave,
        List<Incarnation> incarnations) {

    /**
     * The incarnation of one member: the number of the data directory that belongs to the group.
     *
     * @param id the member
     * @param incarnation its incarnation, any 64 bits except 0
     */
    public record Incarnation(long id, long incarnation) {
        @Override
        public String toString() {
            return Long.toUnsignedString(id) + "#" + Long.toHexString(incarnation);
        }
    }

    /** No members: the configuration of a node that waits to be added to a group. */
    public static final ConfState EMPTY = new ConfState(List.of(), List.of(), List.of(), List.of(), false);

    /**
     * Sorts and copies the lists.
     *
     * @param voters in any order
     * @param votersOutgoing in any order
     * @param learners in any order
     * @param learnersNext in any order
     * @param autoLeave see above
     * @param incarnations in any order
     * @throws IllegalArgumentException if an id is invalid, or appears twice in a list, or an incarnation is 0
     */
    public ConfState {
        voters = sorted("voters", voters);
        votersOutgoing = sorted("votersOutgoing", votersOutgoing);
        learners = sorted("learners", learners);
        learnersNext = sorted("learnersNext", learnersNext);
        incarnations = sorted(incarnations);
    }

    /** Creates a configuration without incarnations. */
    public ConfState(
            List<Long> voters,
            List<Long> votersOutgoing,
            List<Long> learners,
            List<Long> learnersNext,
            boolean autoLeave) {
        this(voters, votersOutgoing, learners, learnersNext, autoLeave, List.of());
    }

    /** Creates a configuration that has only voters. */
    public static ConfState of(List<Long> voters) {
        return of(voters, List.of());
    }

    /** Creates a configuration with voters and learners that is not joint. */
    public static ConfState of(List<Long> voters, List<Long> learners) {
        return new ConfState(voters, List.of(), learners, List.of(), false);
    }

    /** Returns whether the configuration has no members. */
    public boolean isEmpty() {
        return voters.isEmpty() && votersOutgoing.isEmpty() && learners.isEmpty() && learnersNext.isEmpty();
    }

    /** Returns whether this is a joint configuration, in which every decision needs two majorities. */
    public boolean isJoint() {
        return !votersOutgoing.isEmpty();
    }

    /** Returns the incarnation of a member; 0 if it has none. */
    public long incarnation(long id) {
        for (Incarnation known : incarnations) {
            if (known.id() == id) {
                return known.incarnation();
            }
        }
        return 0;
    }

    private static List<Incarnation> sorted(List<Incarnation> incarnations) {
        if (incarnations.isEmpty()) {
            return List.of();
        }
        sorted("incarnations", incarnations.stream().map(Incarnation::id).toList());
        List<Incarnation> copy = new ArrayList<>(incarnations);
        copy.sort((a, b) -> Long.compareUnsigned(a.id(), b.id()));
        for (Incarnation named : copy) {
            if (named.incarnation() == 0) {
                throw new IllegalArgumentException("node " + Long.toUnsignedString(named.id()) + " has incarnation 0");
            }
        }
        return List.copyOf(copy);
    }

    private static List<Long> sorted(String name, List<Long> ids) {
        if (ids.isEmpty()) {
            return List.of();
        }
        List<Long> copy = new ArrayList<>(ids);
        copy.sort(NodeId.ORDER);
        for (int i = 0; i < copy.size(); i++) {
            NodeId.check(copy.get(i));
            if (i > 0 && copy.get(i).equals(copy.get(i - 1))) {
                throw new IllegalArgumentException(
                        "node " + Long.toUnsignedString(copy.get(i)) + " occurs twice in " + name);
            }
        }
        // An immutable list that is in order needs no copy, so the groups of a process can share it.
        return List.copyOf(copy.equals(ids) ? ids : copy);
    }
}
