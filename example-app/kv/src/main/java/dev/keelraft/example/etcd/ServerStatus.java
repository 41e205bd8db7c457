package dev.keelraft.example.etcd;

/**
 * The status of a member at one moment.
 *
 * @param clusterId id of the cluster, unsigned
 * @param memberId id of this member, unsigned
 * @param term current term of this member
 * @param leader id of the leader in this term, or 0 if none is known
 * @param commitIndex index of the last entry that this member knows to be committed
 * @param appliedIndex index of the last entry that this member has applied
 * @param learner whether this member receives the log without voting
 * @param diskFull whether the disk or the heap has no room for more data
 */
public record ServerStatus(
        long clusterId,
        long memberId,
        long term,
        long leader,
        long commitIndex,
        long appliedIndex,
        boolean learner,
        boolean diskFull) {
    /** Returns this status with {@code diskFull} set. */
    public ServerStatus withoutSpace() {
        return new ServerStatus(clusterId, memberId, term, leader, commitIndex, appliedIndex, learner, true);
    }
}
