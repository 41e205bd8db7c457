package dev.keelraft.host.internal.loop;

import dev.keelraft.Applied;
import dev.keelraft.RawNode;
import dev.keelraft.Storage;
import dev.keelraft.host.SnapshotPoint;
import dev.keelraft.host.internal.disk.SnapshotFiles;
import dev.keelraft.host.internal.state.AppliedState;
import dev.keelraft.host.internal.state.Batch;
import dev.keelraft.host.internal.state.ReplicatedState;
import dev.keelraft.host.internal.state.StateSource;
import dev.keelraft.model.ConfChange;
import dev.keelraft.model.ConfState;
import dev.keelraft.model.Entry;
import java.io.IOException;

/**
 * Builds the state of a group again that has failed, for a backup. The state in memory may have half of a command, and
 * a store lacks its open transaction. The log has each command that was executed, and so may have been acknowledged.
 */
final class Replay {
    private static final long BYTES_AT_ONCE = 4 << 20;

    private Replay() {}

    /** Executes all commands that the failed state has executed and a reopened one lacks, and then does some work. */
    static <T> T run(
            AppliedState failed, AppliedState applied, Storage log, SnapshotFiles files, Groups.StateWork<T> work)
            throws IOException {
        long begun = failed.begunIndex();
        // On a thread of its own, a group executes several entries before the first of them counts as applied.
        upTo(Math.max(failed.index(), begun - 1), applied, log);
        if (applied.index() >= begun || failed.executedCommands() == 0) {
            return work.run(applied);
        }
        Entry entry = log.entries(begun, begun + 1, BYTES_AT_ONCE).get(0);
        if (failed.executedCommands() == applied.state().commandsIn(entry)) {
            applied.replay(entry);
            return work.run(applied);
        }
        // The member's own store must not commit a part of a batch: the next start would skip the rest.
        SnapshotPoint point = applied.point();
        ReplicatedState copy = applied.state().disposable(point, files);
        try {
            AppliedState partial =
                    new AppliedState(point.cluster(), point.group(), new StateSource.First(copy, applied.place()));
            partial.replay(Entry.normal(entry.term(), begun, Batch.first(failed.executedCommands(), entry.data())));
            return work.run(partial);
        } finally {
            copy.discard();
        }
    }

    private static void upTo(long last, AppliedState applied, Storage log) throws IOException {
        if (!applied.state().isPresent()) {
            throw new IOException("this member has lost its store: take the backup on another member");
        }
        while (applied.index() < last) {
            for (Entry entry : log.entries(applied.index() + 1, last + 1, BYTES_AT_ONCE)) {
                if (entry.type().isConfChange()) {
                    reconfigure(entry, applied, log);
                } else {
                    applied.replay(entry);
                }
            }
        }
    }

    private static void reconfigure(Entry entry, AppliedState applied, Storage log) {
        ConfState members = RawNode.membersAt(entry.index(), log, new Applied(applied.index(), applied.confState()));
        boolean isOther = !members.equals(applied.confState());
        applied.reconfigure(
                entry,
                members,
                ConfChange.decode(entry)
                        .filter(change -> isOther
                                || change.changes().stream()
                                        .allMatch(each -> each.type() == ConfChange.ChangeType.UPDATE
                                                && applied.hasMember(each.nodeId()))));
    }
}
