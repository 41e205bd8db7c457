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

    /** Stands for the members of a change that names none, or that is invalid. No member has this id. */
    private static final long UNNAMED = -1;

    private static final Named[] NONE = {};
    private static final long[] NO_INDEXES = {};

    /** A member that the entry at an index names, and whether that entry has the form of a bootstrap entry. */
    private record Named(long index, long id, boolean mayBeFounder) {}

    /** In the order of the log. */
    private Named[] named = NONE;

    private int length;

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

    /** Notes an entry. Entries may come in any order; an index that is already noted is ignored. */
    public void add(Entry entry) {
        if (!entry.type().isConfChange()) {
            return;
        }
        int before = countThrough(entry.index());
        if (before > 0 && named[before - 1].index() == entry.index()) {
            return;
        }
        boolean mayBeFounder = founderIn(entry) != NodeId.NONE;
        int lengthBefore = length;
        ConfChange.decode(entry).ifPresent(change -> {
            change.changes().forEach(each -> add(new Named(entry.index(), each.nodeId(), mayBeFounder)));
            if (change.entersJoint() || change.isLeave()) {
                add(new Named(entry.index(), JOINT, false));
            }
        });
        if (length == lengthBefore) {
            add(new Named(entry.index(), UNNAMED, false));
        }
    }

    private void add(Named member) {
        if (length == named.length) {
            named = Arrays.copyOf(named, 2 * length + 1);
        }
        int at = countThrough(member.index());
        System.arraycopy(named, at, named, at + 1, length - at);
        named[at] = member;
        length++;
    }

    private int countThrough(long index) {
        int count = length;
        while (count > 0 && named[count - 1].index() > index) {
            count--;
        }
        return count;
    }

    /** Forgets the entries outside of {@code (after, through]}. */
    public void retain(long after, long through) {
        length = countThrough(through);
        if (length > 0 && named[0].index() <= after) {
            int start = countThrough(after);
            named = start == length ? NONE : Arrays.copyOfRange(named, start, length);
            length -= start;
        }
    }

    /** Returns the indexes of the noted changes, in ascending order. */
    public long[] indexes() {
        return length == 0
                ? NO_INDEXES
                : Arrays.stream(named, 0, length)
                        .mapToLong(Named::index)
                        .distinct()
                        .toArray();
    }

    /** Returns the last index of the bootstrap; 0 if the log does not begin with one. */
    public long bootstrapIndex() {
        int founders = 0;
        while (founders < length && named[founders].index() == founders + 1L && named[founders].mayBeFounder()) {
            founders++;
        }
        return founders;
    }

    /** Returns the members at {@link #bootstrapIndex}. */
    public ConfState firstVoters() {
        Set<Long> voters = new TreeSet<>();
        long founders = bootstrapIndex();
        for (int i = 0; i < founders; i++) {
            voters.add(named[i].id());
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
        for (int i = 0; i < length && named[i].index() <= through; i++) {
            if (named[i].index() > after) {
                unexplained.remove(named[i].id());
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
