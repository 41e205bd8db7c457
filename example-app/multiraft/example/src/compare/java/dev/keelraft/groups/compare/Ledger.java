package dev.keelraft.groups.compare;

import java.io.IOException;

/** Counts the writes to a cluster, to check the state machines against them. */
final class Ledger {
    private long acknowledged;
    private long failed;

    /** A refused write counts as neither, because no member may apply it. */
    void add(long moreAcknowledged, long moreFailed) {
        acknowledged += moreAcknowledged;
        failed += moreFailed;
    }

    /** Checks how many commands a member has applied in all groups. A write that has failed may have been applied. */
    void check(long applied) throws IOException {
        if (applied < acknowledged || applied > acknowledged + failed) {
            throw new IOException(acknowledged + " writes were acknowledged and " + failed
                    + " have failed, but a member has applied " + applied);
        }
    }
}
