package dev.keelraft.wal;

import java.nio.file.Path;

/**
 * The log is whole, but only because a repair has dropped durable bytes. These bytes may have held votes and entries
 * that this member has acknowledged. Nothing was changed.
 *
 * <p>A member that continues with this log may vote twice in a term, or may help to elect a leader that lacks a
 * committed entry. Remove the member from its group, and let it join again with an empty directory and a new id.
 * {@link WalInspection} can still read the log. If it is the last copy of the data, see {@link WalRepair#rescue}.
 */
public final class WalMustRejoin extends WalException {
    private static final long serialVersionUID = 1L;

    WalMustRejoin(Path raft) {
        super(
                "a repair has cut the log in " + raft
                        + ", so votes and entries that this member has"
                        + " acknowledged may be lost. Nothing was changed. The member must not take part in its group"
                        + " again with this log. Remove the member from its group, and let it join again with an empty"
                        + " directory and a new id. If no other member has the data, rescue this log instead: with"
                        + " \"keel-tool rescue\" for keel-host, otherwise with WalRepair.rescue. Any data that was cut off is in "
                        + raft.resolve("quarantine") + ".",
                null);
    }
}
