package dev.keelraft.loop;

/**
 * Chooses when the loop takes a snapshot, and which entries it then releases. Its methods run on the loop's thread, so they
 * may read a machine that runs there. After an exception, the loop warns, and takes no snapshot or releases nothing.
 */
public interface Compaction {
    /**
     * Returns whether to capture the state now. By default that takes 10,000 entries or 64 MiB, and as many bytes as the last
     * snapshot has: so snapshots cost about as much as the writes. If 10,000 entries follow a capture within a second, the loop
     * asks again only after that second, or after 64 MiB.
     *
     * @param entries applied since the last capture, 1 or more
     * @param entryBytes about the size of these entries
     * @param snapshotBytes the size of the last snapshot, or 0
     */
    default boolean isDue(long entries, long entryBytes, long snapshotBytes) {
        return (entries >= Snapshots.DUE_ENTRIES || entryBytes >= Snapshots.DUE_BYTES) && entryBytes >= snapshotBytes;
    }

    /**
     * Returns the first entry that each member must keep for its {@linkplain dev.keelraft.wal.WalReader readers}. A new member gets
     * these entries too: the loop keeps an older snapshot, and sends that one. By default no entry is retained.
     *
     * <p>The loop asks once a second, and when it stores or sends a snapshot. Give all members the same rule. A new or a longer retention reaches
     * new members only from the leader's oldest snapshot on, and the leader warns until that is old enough.
     *
     * @param snapshotIndex of the newest snapshot, or of one that the loop could take now
     */
    default long retainFrom(long snapshotIndex) {
        return Long.MAX_VALUE;
    }

    /**
     * Returns the last entry to release. The loop asks after each snapshot, and once a second. A member that needs a released entry gets the snapshot instead.
     *
     * @param snapshotIndex of that snapshot, or of the last one before the retained entries. The loop releases no later entry,
     *     and does not ask while it has no such snapshot
     * @param safeIndex no live follower needs an entry up to this one: see {@link dev.keelraft.RawNode#safeCompactIndex}
     * @param defaultIndex keeps entries of 16 MiB plus twice the snapshot's size, for members that lag or are away,
     *     and up to 1 GiB more for a member that has got a snapshot and catches up
     */
    default long releaseUpTo(long snapshotIndex, long safeIndex, long defaultIndex) {
        return defaultIndex;
    }
}
