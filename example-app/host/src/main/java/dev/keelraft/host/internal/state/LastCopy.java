package dev.keelraft.host.internal.state;

import static dev.keelraft.host.internal.state.LogEnd.textOf;

import dev.keelraft.host.internal.disk.IdentityFile;
import dev.keelraft.host.internal.disk.KnownGroups;
import dev.keelraft.host.internal.disk.LostMembers;
import dev.keelraft.host.internal.disk.StoreDirectories;
import dev.keelraft.host.internal.threads.Ids;
import dev.keelraft.wal.Wal;
import dev.keelraft.wal.WalIdentity;
import dev.keelraft.wal.WalInspection;
import dev.keelraft.wal.WalReport;
import dev.keelraft.wal.WalStorage;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Instant;
import java.util.List;
import java.util.Set;
import java.util.TreeSet;

/**
 * The host's part of the rescue of a log that was cut. The member has forgotten votes and entries, so it continues
 * alone in all groups. {@link dev.keelraft.wal.WalRepair#rescue} then removes the other members.
 */
public final class LastCopy {
    private final LogEnds own;
    private final Set<Long> lost;
    private final long leastTerm;

    /** Returns whether a repair has cut the log in a directory, and no rescue has followed. */
    public static boolean isCut(Path directory) {
        // An inspection that expects another member reports IDENTITY, and reads no frame.
        return WalInspection.of(directory)
                .expecting(new WalIdentity(Long.MIN_VALUE, Long.MAX_VALUE))
                .read()
                .identity()
                .map(WalReport.Identity::mustRejoin)
                .orElse(false);
    }

    /** Makes the plan for a log that no host uses, and changes nothing. */
    public LastCopy(Wal wal, Set<Long> named, List<LogEnds> reports, Instant now) throws IOException {
        this.own = LogEnds.of(wal);
        this.lost = new TreeSet<>(named);
        this.leastTerm = Epochs.placeOf(Epochs.secondOf(now));
        lost.addAll(own.givenUp());
        List<Long> others = own.groups().values().stream()
                .flatMap(end -> end.memberIds().stream())
                .filter(id -> id != own.member())
                .distinct()
                .toList();
        if (!reports.isEmpty() || !lost.containsAll(others) || lost.contains(own.member())) {
            throw new IllegalArgumentException("the log of this member was cut, so the member can only continue alone:"
                    + " pass no report, and give up the members " + textOf(others)
                    + ". If another member has the data, count this member as lost instead");
        }
        // The log may have forgotten whole groups. A second vote there is harmless if no old member is heard again.
        lost.addAll(IdentityFile.read(wal).peers());
        lost.remove(own.member());
        KnownGroups known = KnownGroups.read(wal, Runnable::run);
        if (known.hasLoss() || own.groups().values().stream().anyMatch(LogEnd::differs)) {
            throw new IllegalArgumentException(known.file() + " names groups whose data this member has lost, or whose"
                    + " state differs. Restore a backup, or delete that file to use this data despite the risk");
        }
        if (own.groups().isEmpty()) {
            throw new IllegalArgumentException("the cut has left no data of any group: restore a backup");
        }
    }

    /** Does all that must be durable before the log can be opened again. After a crash, a new plan repeats this. */
    public void prepare(Wal wal) throws IOException {
        if (!LogEnds.of(wal).equals(own)) {
            throw new IllegalStateException("the log has changed since this plan was made: make a new one");
        }
        LostMembers.add(wal, lost);
        StoreDirectories.setAsideWithoutLog(wal);
        for (long group : own.groups().keySet()) {
            StoreAfterCut.mark(wal, group);
            // A new epoch keeps session ids and fencing tokens unique, as in RescuePlan.
            WalStorage log = wal.storage(group);
            StoreAfterCut.fill(wal, group, Math.max(log.hardState().term() + 1, leastTerm), log.lastIndex() + 1);
        }
    }

    @Override
    public String toString() {
        StringBuilder text = new StringBuilder("plan: the log of member " + Ids.text(own.member())
                + " was cut. The member continues alone, and gives up the members " + textOf(lost) + " permanently.\n");
        own.groups()
                .forEach((group, end) -> text.append("group " + group + ": THIS MEMBER RESCUES IT. The last "
                        + (end.last() - end.commit())
                        + " entries take effect, although they may not be committed; those after entry "
                        + end.last() + " are lost, unless a store on disk has executed them"
                        + ". The same holds for earlier entries that the cut has reported as lost"
                        + (end.hasState()
                                ? ""
                                : ". The store that the log names is missing or unusable, so the group may not start")
                        + "\n"));
        return text + "A group that is not listed is lost.\n";
    }
}
