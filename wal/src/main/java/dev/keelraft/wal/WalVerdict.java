package dev.keelraft.wal;

import java.util.List;

/**
 * Tells whether a log is usable: what {@link Wal#open} would do with it, and what an operator, or a repair from the
 * data of other members, needs to know.
 *
 * <p>A position counts bytes over all segments.
 *
 * @param kind what an open would do
 * @param text what has happened, which data is safe, and what to do. If an open would throw an exception, this is its
 *     message
 * @param file the file in which the problem begins; empty if there is no problem
 * @param offset the offset of the first byte of that file that cannot be trusted
 * @param endPosition the position where the log ends, or where its good part ends: the end of the last whole frame; 0
 *     if no frame is whole
 * @param certifiedPosition the position up to which the log is known to have been durable; -1 if the files that are
 *     left do not tell
 * @param droppedBytes how many bytes after the end of the log an open drops
 * @param lastGood the last entry of each group before the problem, in ascending order of the group ids. A cut
 *     may keep more or less: see {@link WalInspection#cutLosses}
 * @param later the first frames with entries that can still be read after the damage. The entries between
 *     {@code lastGood} and these frames are lost in this log, and must come from other members
 * @param laterFrames how many frames can still be read after the damage, including frames that are not in {@code later}
 * @param laterEntries how many entries these frames hold
 * @param cutPosition the position where {@link WalRepair} can cut the log; -1 if it cannot cut the log
 * @param cutProblem why {@link WalRepair} cannot cut a damaged log; otherwise empty
 * @param unreadable the entries that the groups of a {@link Kind#DAMAGED} log need, and cannot read; otherwise empty
 */
public record WalVerdict(
        Kind kind,
        String text,
        String file,
        long offset,
        long endPosition,
        long certifiedPosition,
        long droppedBytes,
        List<LastEntry> lastGood,
        List<Fragment> later,
        long laterFrames,
        long laterEntries,
        long cutPosition,
        String cutProblem,
        List<UnreadableEntries> unreadable) {

    /** The possible results of an open. */
    public enum Kind {
        /** An open would find all data. */
        CLEAN,
        /** An open would drop an unfinished write, which was never acknowledged, or the old bytes of a reused file. */
        TORN,
        /** An open would refuse the log with {@link WalCorrupt}. */
        CORRUPT,
        /** An open would refuse the log with {@link WalIdentityMismatch} or {@link WalMustRejoin}. */
        IDENTITY,
        /** An open would fail with {@link WalFailed}. */
        IO_ERROR,
        /** An open would refuse the log with {@link WalUnsupportedVersion}. */
        UNSUPPORTED,
        /** An open would succeed, although an old segment is damaged. That costs only the {@code unreadable} entries. */
        DAMAGED
    }

    /**
     * The last entry in the good part of a group's log.
     *
     * @param group the id of the group
     * @param index the index of the entry; 0 if the group has no entry
     * @param term the term of the entry
     */
    public record LastEntry(long group, long index, long term) {}

    /**
     * A frame with entries that can be read after the damage. Its checksums are correct, but this does not prove that
     * the frame continues the log.
     *
     * @param file the file that holds the frame
     * @param position the position where the frame begins, in bytes over all segments
     * @param batch the number of the frame
     * @param group the group of the entries
     * @param firstIndex the index of the first entry
     * @param lastIndex the index of the last entry
     * @param firstTerm the term of the first entry
     * @param lastTerm the term of the last entry
     */
    public record Fragment(
            String file,
            long position,
            long batch,
            long group,
            long firstIndex,
            long lastIndex,
            long firstTerm,
            long lastTerm) {}

    /**
     * Copies the lists.
     *
     * @param kind see above
     * @param text see above
     * @param file see above
     * @param offset see above
     * @param endPosition see above
     * @param certifiedPosition see above
     * @param droppedBytes see above
     * @param lastGood see above
     * @param later see above
     * @param laterFrames see above
     * @param laterEntries see above
     * @param cutPosition see above
     * @param cutProblem see above
     * @param unreadable see above
     */
    public WalVerdict {
        lastGood = List.copyOf(lastGood);
        later = List.copyOf(later);
        unreadable = List.copyOf(unreadable);
    }

    /** Returns whether {@link Wal#open} can open the log as it is. */
    public boolean opens() {
        return kind == Kind.CLEAN || kind == Kind.TORN || kind == Kind.DAMAGED;
    }
}
