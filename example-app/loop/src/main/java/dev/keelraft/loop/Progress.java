package dev.keelraft.loop;

import dev.keelraft.model.ConfState;
import dev.keelraft.model.Snapshot;

/** How far the machine has applied the log. Only the loop's thread uses it. */
final class Progress {
    long index;
    long term;
    ConfState members = ConfState.EMPTY;

    /** The size of the applied entries, from an arbitrary origin. */
    long bytes;

    /** Whether a disk thread may be calling the machine, or is about to. */
    boolean isRestoring;

    /** Whether the machine's executor has entries after the index. */
    boolean isApplying;

    /** Returns whether the state may differ from what this object says. */
    boolean isChanging() {
        return isRestoring || isApplying;
    }

    void restored(Snapshot snapshot) {
        index = snapshot.index();
        term = snapshot.term();
        members = snapshot.confState();
        isRestoring = false;
    }

    boolean hasMember(long id) {
        return members.voters().contains(id)
                || members.votersOutgoing().contains(id)
                || members.learners().contains(id);
    }
}
