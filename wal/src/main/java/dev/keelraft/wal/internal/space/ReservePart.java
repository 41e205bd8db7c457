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
        if (!freesSpace(batch)) {
            return NONE;
        }
        long commit = state.hardState().commit();
        boolean isPromised = batch.compactIndex() == commit
                || (batch.snapshot().index() == commit && state.newestSnapshot().index() < commit);
        return isPromised ? PROMISED : OPTIONAL;
    }

    private static boolean freesSpace(Batch batch) {
        return batch.compactIndex() != 0 || (!batch.snapshot().isNone() && !batch.isInstalled());
    }
}
