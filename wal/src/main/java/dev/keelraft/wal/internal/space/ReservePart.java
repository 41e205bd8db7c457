package dev.keelraft.wal.internal.space;

import dev.keelraft.wal.internal.state.Batch;
import dev.keelraft.wal.internal.state.GroupState;

/** The part of the reserve that a frame may use. */
public enum ReservePart {
    NONE,
    OPTIONAL,
    PROMISED;

    /** Returns the part of the reserve that a batch may use. */
    public static ReservePart of(GroupState state, Batch batch) {
        if (batch.compactIndex() == 0 && batch.snapshot().isNone()) {
            return NONE;
        }
        if (batch.isInstalled()) {
            boolean freesEntries = state.lastIndex() > state.startIndex();
            return !freesEntries ? NONE : batch.entryCount() == 0 ? PROMISED : OPTIONAL;
        }
        long commit = state.commitIndex();
        boolean isPromised = (batch.compactIndex() != 0 && batch.compactIndex() == commit)
                || (batch.snapshot().index() >= commit && state.newestSnapshot().index() < commit);
        return isPromised ? PROMISED : OPTIONAL;
    }
}
