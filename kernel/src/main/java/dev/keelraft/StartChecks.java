package dev.keelraft;

import dev.keelraft.model.ConfChange;
import dev.keelraft.model.ConfState;
import dev.keelraft.model.Entry;
import dev.keelraft.model.HardState;
import dev.keelraft.model.NodeId;
import dev.keelraft.model.Snapshot;
import java.util.List;
import java.util.Set;
import java.util.TreeSet;

/** Compares what a host says about a member with the member's storage, before a node is created. */
final class StartChecks {
    private static final long PAGE_BYTES = 1 << 20;

    /** Represents the joint part of a configuration in a set of member ids. */
    private static final long JOINT = NodeId.NONE;

    private StartChecks() {}

    /**
     * Checks that the storage of a member that has run before is complete. Returns its hard state, which is read only
     * here.
     */
    static HardState checkWhole(CheckedStorage checked, Applied applied) {
        HardState hardState = checked.hardState();
        if (hardState.isEmpty() && checked.lastIndex() == 0) {
            throw new IllegalArgumentException("the storage is empty, so this member cannot restart: "
                    + "use bootstrap for a new group, or join for an existing one");
        }
        checkHasAll(checked, "the stored commit index", hardState.commit());
        checkHasAll(checked, "the applied index", applied.index());
        long compacted = checked.firstIndex() - 1;
        if (applied.index() < compacted) {
            throw new IllegalArgumentException(
                    "applied index " + applied.index() + " is too low: the log was compacted up to " + compacted
                            + ", so the state machine would miss entries");
        }
        checkTerm(checked, hardState);
        checkMembers(checked, applied);
        return hardState;
    }

    /* A log that is only a snapshot needs no hard state: hosts begin new groups like that. */
    private static void checkTerm(CheckedStorage storage, HardState hardState) {
        long last = storage.lastIndex();
        if (last >= storage.firstIndex() && storage.term(last) > Math.max(1, hardState.term())) {
            throw new RaftFailedException(
                    FailureCause.STORAGE,
                    "the stored hard state has term " + hardState.term() + ", but entry " + last + " has term "
                            + storage.term(last) + ", so this member may have forgotten a vote. Store Ready.hardState"
                            + " in one batch with the entries, and replace this member",
                    null);
        }
    }

    /**
     * Compares the members with those of the snapshot, or with the first voters. The host may have rejected any change in
     * between, so a difference is wrong only if no change explains it.
     */
    private static void checkMembers(CheckedStorage storage, Applied applied) {
        if (applied.index() == 0) {
            return;
        }
        Snapshot snapshot = storage.snapshot();
        Applied stored = snapshot.isNone() ? FirstVoters.in(storage) : Applied.of(snapshot);
        if (stored.confState().voters().isEmpty() || stored.index() < storage.firstIndex() - 1) {
            return;
        }
        Set<Long> unexplained = differences(stored.confState(), applied.confState());
        // A node that bootstraps knows all first voters before it has applied their entries.
        int founders = snapshot.term() == 1
                ? Math.max(
                        stored.confState().voters().size(),
                        applied.confState().voters().size())
                : 0;
        long last = Math.min(storage.lastIndex(), Math.max(Math.max(applied.index(), stored.index()), founders));
        long index = Math.min(stored.index(), applied.index()) + 1;
        while (!unexplained.isEmpty() && index <= last) {
            for (Entry entry : storage.page(index, last + 1, PAGE_BYTES)) {
                if (entry.type().isConfChange()) {
                    ConfChange.decode(entry).ifPresent(change -> explain(change, unexplained));
                }
                index++;
            }
        }
        if (!unexplained.isEmpty()) {
            throw new IllegalArgumentException("the members at the applied index " + applied.index() + " are given as "
                    + applied.confState() + ", but at index " + stored.index() + " the storage has "
                    + stored.confState()
                    + ", and no change in between explains that. Pass the members that were stored with the state:"
                    + " those of the snapshot, or of the last applyConfChange");
        }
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

    private static void explain(ConfChange change, Set<Long> unexplained) {
        if (change.entersJoint() || change.isLeave()) {
            unexplained.remove(JOINT);
        }
        change.changes().forEach(each -> unexplained.remove(each.nodeId()));
    }

    private static void checkHasAll(CheckedStorage storage, String what, long index) {
        if (index > storage.lastIndex()) {
            throw new RaftFailedException(
                    FailureCause.LOG_LOSS,
                    what + " " + index + " is after the end of the stored log, " + storage.lastIndex()
                            + ": committed entries were lost",
                    null);
        }
    }

    static CheckedStorage empty(Storage storage, String call) {
        CheckedStorage checked = new CheckedStorage(storage);
        if (!checked.hardState().isEmpty()
                || checked.lastIndex() != 0
                || !checked.snapshot().isNone()) {
            throw new IllegalArgumentException(call + " needs an empty storage, but this one has " + checked.hardState()
                    + " and a log that ends at " + checked.lastIndex() + ": use restart");
        }
        return checked;
    }
}
