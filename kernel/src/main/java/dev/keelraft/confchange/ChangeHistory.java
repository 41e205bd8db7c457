package dev.keelraft.confchange;

import dev.keelraft.model.ConfChange;
import dev.keelraft.model.ConfChange.ChangeType;
import dev.keelraft.model.ConfState;
import dev.keelraft.model.Entry;
import dev.keelraft.model.EntryType;
import dev.keelraft.model.NodeId;
import java.util.Arrays;
import java.util.List;
import java.util.Set;
import java.util.TreeSet;

/**
 * The members that the configuration changes of a log name. Kernel and log judge the members that a host gives them by
 * it. The host may have rejected any change, so a difference is wrong only if no change explains it.
 */
public final class ChangeHistory {
    /** Represents the joint part of a configuration among member ids. */
    private static final long JOINT = NodeId.NONE;

    private static final long[] NO_PAIRS = {};

    /** An index and an id for each member that a change names, in the order of the log. */
    private long[] pairs = NO_PAIRS;

    private int length;

    /** The number of pairs at the start that are the entries of a bootstrap. */
    private int founders;

    /** Creates the history of a log without changes. */
    public ChangeHistory() {}

    /** Returns the first voter that an entry of a bootstrap adds, or {@link NodeId#NONE}. */
    public static long founderIn(Entry entry) {
        if (entry.term() != 1 || entry.type() != EntryType.CONF_CHANGE) {
            return NodeId.NONE;
        }
        return ConfChange.decode(entry)
                .map(change -> change.changes().get(0))
                .filter(change -> change.type() == ChangeType.ADD_VOTER && NodeId.isValid(change.nodeId()))
                .map(ConfChange.Change::nodeId)
                .orElse(NodeId.NONE);
    }

    /** Notes an entry that follows all entries noted so far. */
    public void add(Entry entry) {
        if (!entry.type().isConfChange()) {
            return;
        }
        if (entry.index() == founders + 1L && founderIn(entry) != NodeId.NONE) {
            founders++;
        }
        ConfChange.decode(entry).ifPresent(change -> {
            change.changes().forEach(each -> add(entry.index(), each.nodeId()));
            if (change.entersJoint() || change.isLeave()) {
                add(entry.index(), JOINT);
            }
        });
    }

    private void add(long index, long id) {
        if (length == pairs.length) {
            pairs = Arrays.copyOf(pairs, 2 * length + 2);
        }
        pairs[length++] = index;
        pairs[length++] = id;
    }

    /** Forgets the entries outside of {@code (after, through]}. */
    public void retain(long after, long through) {
        while (length > 0 && pairs[length - 2] > through) {
            length -= 2;
        }
        int start = 0;
        while (start < length && pairs[start] <= after) {
            start += 2;
        }
        if (start > 0) {
            pairs = start == length ? NO_PAIRS : Arrays.copyOfRange(pairs, start, length);
            length -= start;
        }
        founders = after > 0 ? 0 : (int) Math.min(founders, through);
    }

    /** Returns the last index of the bootstrap; 0 if the log does not begin with one. */
    public long bootstrapIndex() {
        return founders;
    }

    /** Returns the members at {@link #bootstrapIndex}. */
    public ConfState firstVoters() {
        Set<Long> voters = new TreeSet<>();
        for (int i = 0; i < founders; i++) {
            voters.add(pairs[2 * i + 1]);
        }
        return ConfState.of(List.copyOf(voters));
    }

    /**
     * Returns the last index whose change may explain the members at an index. That is a later one among the entries of
     * a bootstrap, because a founder knows all first voters before it has applied them.
     */
    public static long horizon(long index, ConfState members) {
        return Math.max(index, members.voters().size());
    }

    /** Returns whether the changes between two indexes name each member that differs. Either index may be the lower. */
    public boolean explains(long oneIndex, ConfState one, long otherIndex, ConfState other) {
        long after = Math.min(oneIndex, otherIndex);
        long through = Math.max(horizon(oneIndex, one), horizon(otherIndex, other));
        Set<Long> unexplained = differences(one, other);
        for (int i = 0; i < length && pairs[i] <= through; i += 2) {
            if (pairs[i] > after) {
                unexplained.remove(pairs[i + 1]);
            }
        }
        return unexplained.isEmpty();
    }

    /** Returns the members that differ, and {@link #JOINT} if the outgoing halves do. */
    private static Set<Long> differences(ConfState one, ConfState other) {
        Set<Long> ids = new TreeSet<>();
        for (ConfState members : List.of(one, other)) {
            ids.addAll(members.voters());
            ids.addAll(members.learners());
            ids.addAll(members.learnersNext());
        }
        ids.removeIf(id -> Part.of(id, one).equals(Part.of(id, other)));
        if (!one.votersOutgoing().equals(other.votersOutgoing()) || one.autoLeave() != other.autoLeave()) {
            ids.add(JOINT);
        }
        return ids;
    }

    /** What only a change that names a member can alter. */
    private record Part(boolean votes, boolean learns, long incarnation) {
        static Part of(long id, ConfState members) {
            return new Part(
                    members.voters().contains(id),
                    members.learners().contains(id) || members.learnersNext().contains(id),
                    members.incarnation(id));
        }
    }
}
