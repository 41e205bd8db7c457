package dev.keelraft.wal;

import java.nio.file.Path;

/**
 * Durable bytes of the log are damaged or missing. This is not the torn end that a crash leaves: the recovery drops a
 * torn end by itself. Nothing was changed.
 *
 * <p>Entries or votes that this member has acknowledged may be lost. Do not cut the log and start the member with it.
 * Remove the member from its group, and let it join again with an empty directory and a new id; or restore these files
 * from an exact copy. If no other member has the data, see {@link WalRepair}.
 *
 * <p>If only unused parts of files are damaged, the message says so, and {@link WalRepair#mend} repairs the log.
 */
public final class WalCorrupt extends WalException {
    private static final long serialVersionUID = 1L;

    private final String file;
    private final long offset;
    private final long certifiedLsn;
    private final String what;
    private final boolean isLossless;

    WalCorrupt(Path file, long offset, long certifiedLsn, String what) {
        this(file, offset, certifiedLsn, what, "This is damage, not a write that a crash has interrupted.");
    }

    private WalCorrupt(Path file, long offset, long certifiedLsn, String what, String meaning) {
        super(
                what + " (" + file + ", offset " + offset + "; "
                        + (certifiedLsn < 0
                                ? "it is unknown up to which position the log was durable"
                                : "the log was durable up to position " + certifiedLsn)
                        + "). " + meaning + " Nothing was changed. Keep the"
                        + " directory, remove the member from its group, and let it join again with an empty directory"
                        + " and a new id.",
                null);
        this.file = file.toString();
        this.offset = offset;
        this.certifiedLsn = certifiedLsn;
        this.what = what;
        this.isLossless = false;
    }

    private WalCorrupt(WalCorrupt found, Path data) {
        super(
                found.what + " (" + found.file
                        + "). Only unused parts of files are damaged: no data is lost. Nothing was"
                        + " changed. Run \"keel-tool wal repair " + data
                        + "\" or WalRepair.mend, and start the member again.",
                null);
        this.file = found.file;
        this.offset = found.offset;
        this.certifiedLsn = found.certifiedLsn;
        this.what = found.what;
        this.isLossless = true;
    }

    /** Returns the same damage, with the advice for a log whose data is whole. */
    WalCorrupt withoutLoss(Path data) {
        return new WalCorrupt(this, data);
    }

    /** Returns the same damage, in a log that has also lost its MARK. */
    WalCorrupt withoutMark() {
        return new WalCorrupt(Path.of(file), offset, certifiedLsn, what + "; MARK is lost too");
    }

    /** Returns the same damage of MARK, with what the segments have shown. */
    WalCorrupt withWholeFrames(long firstSegment, long lastSegment, long end, long droppedBytes) {
        String rest = droppedBytes == 0
                ? ""
                : " The " + droppedBytes
                        + " bytes after them are an unfinished write, old bytes of a reused file, or damage.";
        return new WalCorrupt(
                Path.of(file),
                offset,
                certifiedLsn,
                what,
                "In the segments " + firstSegment + " to " + lastSegment
                        + ", all frames up to position " + end + " are whole, and a cut keeps them." + rest
                        + " Only MARK could prove that the log ended there, so the member may have forgotten votes"
                        + " and entries.");
    }

    boolean isLossless() {
        return isLossless;
    }

    /** Returns the damaged file. */
    public String file() {
        return file;
    }

    /** Returns the offset of the first byte of the file that cannot be trusted. */
    public long offset() {
        return offset;
    }

    /**
     * Returns the position up to which the log is known to have been durable; -1 if the files that are left do not
     * tell. A position counts bytes over all segments.
     */
    public long certifiedLsn() {
        return certifiedLsn;
    }

    /** Returns what is damaged, without the place and without what to do. */
    String what() {
        return what;
    }

    /**
     * Returns whether another reading has found the same damage. The durable position is not compared, because it may
     * have grown between the two readings.
     */
    boolean sameAs(WalCorrupt other) {
        return file.equals(other.file) && offset == other.offset && what.equals(other.what);
    }
}
