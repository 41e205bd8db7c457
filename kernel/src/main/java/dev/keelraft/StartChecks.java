package dev.keelraft;

import dev.keelraft.confchange.ChangeHistory;
import dev.keelraft.confchange.Membership;
import dev.keelraft.model.Entry;
import dev.keelraft.model.HardState;
import dev.keelraft.model.Snapshot;
import java.util.List;
import java.util.Optional;

/** Compares what a host says about a member with the member's storage, before a node is created. */
final class StartChecks {
    private static final long PAGE_BYTES = 1 << 20;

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

    private static void checkMembers(CheckedStorage storage, Applied applied) {
        contradicting(storage, applied).ifPresent(stored -> {
            throw new IllegalArgumentException("the members at the applied index " + applied.index() + " are given as "
                    + applied.confState() + ", but at index " + stored.index() + " the storage has "
                    + stored.confState()
                    + ", and no change in between explains that. Pass the members that were stored with the state:"
                    + " those of the snapshot, or of the last applyConfChange");
        });
    }

    /** Returns the members of the snapshot, or the first voters, if the log cannot lead from them to the given ones. */
    static Optional<Applied> contradicting(CheckedStorage storage, Applied given) {
        if (given.index() == 0) {
            return Optional.empty();
        }
        Snapshot snapshot = storage.snapshot();
        Applied stored = snapshot.isNone() ? FirstVoters.in(storage) : Applied.of(snapshot);
        if (!Membership.isUsable(stored.confState())
                || stored.index() < storage.firstIndex() - 1
                || stored.confState().equals(given.confState())) {
            return Optional.empty();
        }
        long last = Math.min(storage.lastIndex(), Math.max(horizon(stored), horizon(given)));
        long index = Math.min(stored.index(), given.index()) + 1;
        ChangeHistory history = new ChangeHistory();
        while (!history.explains(stored.index(), stored.confState(), given.index(), given.confState())) {
            if (index > last) {
                return Optional.of(stored);
            }
            List<Entry> page = storage.page(index, last + 1, PAGE_BYTES);
            page.forEach(history::add);
            index += page.size();
        }
        return Optional.empty();
    }

    private static long horizon(Applied applied) {
        return ChangeHistory.horizon(applied.index(), applied.confState());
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
