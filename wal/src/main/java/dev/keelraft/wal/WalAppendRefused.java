package dev.keelraft.wal;

/**
 * The new data contradicts the log. For example, it leaves a gap, overwrites a committed entry, takes back a term or a
 * vote, or names a snapshot file that does not match its description. The cause is a defect of the host or of the
 * kernel. The log is unchanged and stays usable. The message says what to do.
 */
public final class WalAppendRefused extends WalException {
    private static final long serialVersionUID = 1L;

    WalAppendRefused(String why) {
        this(
                why,
                "This is a defect of the host or of the kernel: do not try again, but stop the member and report the defect");
    }

    WalAppendRefused(String why, String remedy) {
        super(why + ". Nothing was stored, and the log stays usable. " + remedy + ".", null);
    }
}
