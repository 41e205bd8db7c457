package dev.keelraft.groups;

import dev.keelraft.model.Snapshot;
import java.util.LinkedHashSet;
import java.util.Set;

/** Chooses the groups that take a snapshot, a few at each tick, and releases their entries. */
final class Compactor {
    /** The log copies a smaller tail, which costs less than a file. */
    private static final long MIN_TAIL_BYTES = 16 << 10;

    /** For a member that lags, a group keeps entries of so many bytes, plus twice the size of its snapshot. */
    private static final long KEPT_BYTES = 256 << 10;

    private final Host host;
    private final Set<Group> due = new LinkedHashSet<>();

    /** False if no group has had work since the log was last asked for its holders. */
    private boolean hasNews;

    Compactor(Host host) {
        this.host = host;
    }

    /** Limits the entries that a restart must apply. */
    void check(Group group) {
        hasNews = true;
        if (group.appliedIndex - group.snapshotIndex >= host.limits.entriesPerSnapshot()) {
            due.add(group);
        }
    }

    void tick() {
        if (!host.files.isIdle() || host.log.isStuck()) {
            return;
        }
        if (hasNews && host.now() % host.timeouts.electionTicks() == 0) {
            hasNews = false;
            for (long id : host.wal.groupsHolding(host.limits.keptSegments())) {
                host.groups
                        .find(id)
                        .filter(group -> group.bytesAfter(group.snapshotIndex) > MIN_TAIL_BYTES + group.snapshotBytes)
                        .ifPresent(due::add);
            }
        }
        for (Group group : due.stream().limit(SnapshotFiles.MAX_PER_ROUND).toList()) {
            due.remove(group);
            group.call(node -> node.snapshotOfApplied(new byte[0])
                    .ifPresent(snapshot ->
                            host.files.write(group.machine.snapshot(), stored -> save(group, snapshot, stored))));
        }
    }

    private void save(Group group, Snapshot snapshot, SnapshotFiles.Stored stored) {
        due.remove(group);
        if (group.isRemoved || snapshot.index() <= group.snapshotIndex) { // It may be in the log's queue already.
            host.files.close(stored);
            return;
        }
        group.snapshotIndex = snapshot.index();
        group.snapshotBytes = stored.state().length;
        long safeIndex = Math.min(group.node.safeCompactIndex(), snapshot.index());
        long index = group.bytesAfter(safeIndex) > KEPT_BYTES + 2 * group.snapshotBytes ? snapshot.index() : safeIndex;
        host.log.announce(() -> host.environment.saves(group.id, snapshot, index));
        Runnable compact = () -> host.wal.compact(group.id, snapshot, stored.prepared(), index);
        host.log.add(compact, true, stored.state().length, () -> {
            group.call(node -> group.storage.catchUp()); // Until then the log keeps the segments.
            host.files.close(stored);
        });
    }
}
