package dev.keelraft.wal.internal.directory;

import dev.keelraft.wal.WalCorrupt;
import dev.keelraft.wal.WalMustRejoin;
import java.nio.file.Path;

/** Makes the exceptions for damage, with their advice. */
public final class Corruption {
    public static final String ENTRY_REMEDY =
            "The other entries and the votes are safe. If the host does not restore this"
                    + " entry from another member, keep the directory, remove the member from its group, and let it join again with"
                    + " an empty directory and a new id. If no other member has the entry, follow \"The last copy\" in"
                    + " wal/docs/tools.md. Check the disk.";

    private Corruption() {}

    /** Returns the exception for a read in an open log. */
    public static WalCorrupt ofEntry(Path file, long offset, long lsn, String what) {
        String text = what + " (" + file + ", offset " + offset + "). " + ENTRY_REMEDY;
        return new WalCorrupt(text, file.toString(), offset, lsn, what, false);
    }

    public static WalCorrupt at(Path file, long offset, long certifiedLsn, String what) {
        return at(
                file.toString(),
                offset,
                certifiedLsn,
                what,
                "This is damage, not a write that a crash has interrupted.");
    }

    private static WalCorrupt at(String file, long offset, long certifiedLsn, String what, String meaning) {
        String durable = certifiedLsn < 0
                ? "it is unknown up to which position the log was durable"
                : "the log was durable up to position " + certifiedLsn;
        String text = what + " (" + file + ", offset " + offset + "; " + durable + "). " + meaning
                + " Nothing was changed. Keep the directory, remove the member from its group, and let it join again"
                + " with an empty directory and a new id.";
        return new WalCorrupt(text, file, offset, certifiedLsn, what, false);
    }

    /** Returns the same damage, with the advice for a log whose data is whole. */
    public static WalCorrupt withoutLoss(WalCorrupt found, Path data) {
        String text = found.what() + " (" + found.file() + "). Only unused parts of files are damaged: no data is lost."
                + " Nothing was changed. Run the command \"repair\" on the directory \"" + data
                + "\", and start the member again. That command is in keel-wal-tool, and in your program's"
                + " subcommand \"wal\" if it has one. From Java, call WalRepair.mend.";
        return new WalCorrupt(text, found.file(), found.offset(), found.certifiedLsn(), found.what(), true);
    }

    /** Returns the same damage, in a log that has also lost its MARK. */
    public static WalCorrupt withoutMark(WalCorrupt found) {
        return at(Path.of(found.file()), found.offset(), found.certifiedLsn(), found.what() + "; MARK is lost too");
    }

    /** Returns the same damage of MARK, with what the segments have shown. */
    public static WalCorrupt withWholeFrames(WalCorrupt found, long first, long last, long end, long droppedBytes) {
        String rest = droppedBytes == 0
                ? ""
                : " The " + droppedBytes
                        + " bytes after them are an unfinished write, old bytes of a reused file, or damage.";
        String meaning = "In the segments " + first + " to " + last + ", all frames up to position " + end
                + " are whole, and a cut keeps them." + rest
                + " Only MARK could prove that the log ended there, so the member may have forgotten votes"
                + " and entries.";
        return at(found.file(), found.offset(), found.certifiedLsn(), found.what(), meaning);
    }

    /** Returns whether two readings have found the same damage. The durable position may have grown between them. */
    public static boolean isSame(WalCorrupt a, WalCorrupt b) {
        return a.file().equals(b.file()) && a.offset() == b.offset() && a.what().equals(b.what());
    }

    /** Returns the exception for a log that a repair has cut. */
    public static WalMustRejoin afterCut(Path raft) {
        return new WalMustRejoin("a repair has cut the log in " + raft
                + ", so votes and entries that this member has"
                + " acknowledged may be lost. Nothing was changed. The member must not take part in its group"
                + " again with this log. Remove the member from its group, and let it join again with an empty"
                + " directory and a new id. If no other member has the data, rescue this log instead: with"
                + " the rescue of your host, or with WalRepair.rescue if it has none. keel-multiraft cannot rescue"
                + " a cut log: restore a backup. Any data that was cut off is in "
                + raft.resolve("quarantine") + ".");
    }
}
