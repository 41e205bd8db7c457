package dev.keelraft.host.internal.state;

import dev.keelraft.host.SnapshotPoint;
import java.io.IOException;
import java.io.InputStream;

/**
 * Makes the replicas of one group on this member: {@link HeapReplicas} or {@link DiskReplicas}.
 *
 * @param <M> the state machine
 */
public sealed interface Replicas<M> permits HeapReplicas, DiskReplicas {
    /** Returns the replica before the first entry. */
    Replica<M> empty();

    /**
     * Returns the replica of a snapshot.
     *
     * @param point the place that the snapshot must be from
     */
    Replica<M> read(InputStream snapshot, SnapshotPoint point) throws IOException;
}
