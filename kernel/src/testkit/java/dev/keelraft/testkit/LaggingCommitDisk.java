package dev.keelraft.testkit;

/** A disk on which a power loss can take the commit index back, although later entries were synced. */
interface LaggingCommitDisk extends SimulatedDisk {
    /** Returns the lowest value to which the commit index of the synced Readys can go back. */
    long lowestCommit();
}
