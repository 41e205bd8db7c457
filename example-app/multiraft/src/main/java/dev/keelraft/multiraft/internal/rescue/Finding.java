package dev.keelraft.multiraft.internal.rescue;

/**
 * The plan for one group.
 *
 * @param process has the best log
 * @param lastIndex the end of that log. Later writes are lost, even if they were acknowledged
 * @param uncommitted how many of its entries take effect although they may never have been acknowledged
 */
public record Finding(long group, Verdict verdict, int process, long lastIndex, long uncommitted) {
    /** What becomes of a group. */
    public enum Verdict {
        /** It can elect a leader, and is not touched. */
        HAS_MAJORITY,
        /** The member in this directory becomes its only member. */
        FORCE_HERE,
        /** The rescue of another directory forces it. */
        FORCE_ELSEWHERE,

        /** No remaining directory has an entry or a snapshot of it. */
        NO_DATA
    }
}
