package dev.keelraft.wal;

import dev.keelraft.model.NodeId;

/**
 * The member that a log belongs to. The log stores this identity when it is created, compares it at every open, and
 * never changes it.
 *
 * @param clusterId the cluster: any number that all members of the cluster share, and that no other cluster has
 * @param memberId the member of that cluster: the node id that the kernel runs with
 */
public record WalIdentity(long clusterId, long memberId) {
    /**
     * Checks the id of the member.
     *
     * @param clusterId any number
     * @param memberId a valid node id
     */
    public WalIdentity {
        NodeId.check(memberId);
    }

    @Override
    public String toString() {
        return "member " + Long.toUnsignedString(memberId) + " of cluster " + Long.toUnsignedString(clusterId);
    }

    /* The generated method makes a new JVM load and generate 90 classes. */
    @Override
    public final boolean equals(Object other) {
        return other instanceof WalIdentity that && clusterId == that.clusterId && memberId == that.memberId;
    }

    @Override
    public final int hashCode() {
        return 31 * Long.hashCode(clusterId) + Long.hashCode(memberId);
    }
}
