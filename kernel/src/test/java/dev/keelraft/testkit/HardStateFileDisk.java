package dev.keelraft.testkit;

import dev.keelraft.MemoryStorage;
import dev.keelraft.Ready;
import dev.keelraft.Storage;
import dev.keelraft.model.HardState;
import dev.keelraft.model.Snapshot;
import java.util.stream.LongStream;

/** A log whose hard state has its own file. No batch is torn, but a sync of entries does not cover that file. */
final class HardStateFileDisk implements LaggingCommitDisk {
    private SimulatedDisk disk;

    /** If true, only a new term, a vote or a snapshot syncs the file; otherwise each hard state with {@code mustSync}. */
    private final boolean syncsRarely;

    private final Freedom.Counts counts;
    private long syncedCommit;
    private long writtenCommit;

    HardStateFileDisk(SimulatedDisk disk, boolean syncsRarely, Freedom.Counts counts) {
        this.disk = disk;
        this.syncsRarely = syncsRarely;
        this.counts = counts;
    }

    @Override
    public long lowestCommit() {
        return syncedCommit;
    }

    @Override
    public HostLog open() throws Exception {
        HostLog log = disk.open();
        countLoss(log.storage());
        MemoryLogs.limitCommit((MemoryStorage) log.storage(), writtenCommit);
        writtenCommit = log.storage().hardState().commit();
        syncedCommit = writtenCommit;
        disk = disk.copy(); // This makes the loss durable: the next power loss must not bring the old index back.
        return new Log(disk.open());
    }

    private void countLoss(Storage log) {
        long commit = log.hardState().commit();
        long snapshotIndex = log.snapshot().index();
        long changes = LongStream.rangeClosed(Math.max(writtenCommit, snapshotIndex) + 1, commit)
                .filter(index -> MemoryLogs.entry(log, index).type().isConfChange())
                .count();
        counts.count(Freedom.COMMIT_LOST, writtenCommit < commit);
        counts.count(Freedom.COMMIT_LOST_BEFORE_SNAPSHOT, writtenCommit < snapshotIndex);
        counts.count(Freedom.COMMIT_OF_TWO_CHANGES_LOST, changes > 1);
    }

    @Override
    public void kill() {
        disk.kill();
    }

    @Override
    public void losePower(Dice dice) {
        disk.losePower(dice);
        writtenCommit = dice.chance(700) ? syncedCommit : dice.between((int) syncedCommit, (int) writtenCommit);
    }

    @Override
    public SimulatedDisk copy() {
        HardStateFileDisk copy = new HardStateFileDisk(disk.copy(), syncsRarely, counts);
        copy.writtenCommit = writtenCommit;
        return copy;
    }

    private final class Log implements HostLog {
        private final HostLog log;

        Log(HostLog log) {
            this.log = log;
        }

        @Override
        public Storage storage() {
            return log.storage();
        }

        @Override
        public void append(Ready ready) throws Exception {
            HardState before = storage().hardState();
            HardState next = ready.hardState();
            log.append(ready);
            if (!next.isEmpty()) {
                writtenCommit = next.commit();
                boolean isOnlyCommit = next.term() == before.term()
                        && next.vote() == before.vote()
                        && ready.snapshot().isNone();
                if (ready.mustSync() && !(syncsRarely && isOnlyCommit)) {
                    syncedCommit = writtenCommit; // Before the sync, the other disk can still lose the whole batch.
                }
            }
        }

        @Override
        public void sync() throws Exception {
            log.sync();
        }

        @Override
        public void saveSnapshot(Snapshot snapshot) throws Exception {
            log.saveSnapshot(snapshot);
        }

        @Override
        public void compact(long index) throws Exception {
            log.compact(index);
        }

        @Override
        public void close() throws Exception {
            log.close();
        }
    }
}
