package dev.keelraft.testkit;

import dev.keelraft.MemoryStorage;
import dev.keelraft.Ready;
import dev.keelraft.Storage;
import dev.keelraft.model.HardState;
import dev.keelraft.model.Snapshot;
import java.io.IOException;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.stream.LongStream;

/** A log whose commit index has its own file. No batch is torn, but a sync of entries does not cover that file. Some syncs lose the power between the two, most often those of a first batch. */
final class HardStateFileDisk implements LaggingCommitDisk {
    private SimulatedDisk disk;

    /** If true, only a new term, a vote or a snapshot syncs the file; otherwise each hard state with {@code mustSync}. */
    private final boolean syncsRarely;

    private final Dice dice;

    /** All disks of a run share this: a member that joins after the faults is not healed. */
    private final AtomicBoolean isHealed;

    private final Freedom.Counts counts;
    private long syncedCommit;
    private long writtenCommit;

    /** The commit index that the next sync makes durable. */
    private long dueCommit;

    private int firstCommitsLost;
    private boolean isOff;

    private static final class PowerLoss extends IOException {
        private static final long serialVersionUID = 1L;
    }

    HardStateFileDisk(
            SimulatedDisk disk, boolean syncsRarely, Dice dice, AtomicBoolean isHealed, Freedom.Counts counts) {
        this.disk = disk;
        this.syncsRarely = syncsRarely;
        this.dice = dice;
        this.isHealed = isHealed;
        this.counts = counts;
    }

    @Override
    public boolean isToBlame(Throwable thrown) {
        return thrown instanceof PowerLoss;
    }

    @Override
    public boolean isOff() {
        return isOff;
    }

    @Override
    public void heal() {
        isHealed.set(true);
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
        dueCommit = writtenCommit;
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
        isOff = false;
        writtenCommit = dice.chance(700) ? syncedCommit : dice.between((int) syncedCommit, (int) writtenCommit);
    }

    @Override
    public SimulatedDisk copy() {
        HardStateFileDisk copy = new HardStateFileDisk(disk.copy(), syncsRarely, dice.fork(), isHealed, counts);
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
                    dueCommit = writtenCommit;
                }
            }
        }

        @Override
        public void sync() throws Exception {
            log.sync();
            boolean isFirst = syncedCommit == 0 && firstCommitsLost < 3;
            if (dueCommit > syncedCommit && !isHealed.get() && dice.chance(isFirst ? 600 : 3)) {
                counts.count(Freedom.COMMIT_OF_BATCH_LOST, true);
                counts.count(Freedom.FIRST_COMMIT_LOST_TWICE, isFirst && ++firstCommitsLost == 2);
                writtenCommit = syncedCommit;
                isOff = true;
                throw new PowerLoss();
            }
            syncedCommit = dueCommit;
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
