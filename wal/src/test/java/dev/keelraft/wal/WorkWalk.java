package dev.keelraft.wal;

import static org.assertj.core.api.Assertions.assertThat;

import dev.keelraft.wal.SteadyLog.Member;
import java.util.Random;

/** One run of {@link WorkTest}: a skewed load that turns the log over many times, with a count for each call. */
final class WorkWalk {
    private static final int MAX_FRAME_BYTES = 70_000;

    private final Random random;
    private final SteadyLog log;
    private final int segmentBytes;
    private final int entryBytes;

    /** An upper bound of the bytes that were appended since the last sync. */
    private long appendedBytes;

    private long freedSegments;
    private long readBytes;

    WorkWalk(long seed) {
        random = Driver.numbers(seed);
        segmentBytes = (256 << 10) << random.nextInt(2);
        entryBytes = 16 << random.nextInt(8);
        WalOptions options =
                Driver.smallOptions(seed).withSegmentBytes(segmentBytes).withCacheBytes(1 << 20);
        log = new SteadyLog(
                10 << random.nextInt(8),
                random.nextBoolean() ? options : options.onItsOwnThread(),
                random.nextBoolean());
    }

    void run() {
        log.members.forEach(member -> append(member, 1, entryBytes));
        while (freedSegments < 80) {
            writeSome();
            if (random.nextInt(400) == 0) {
                releaseMuch();
            } else if (random.nextInt(400) == 0) {
                log.restart();
            }
        }
        releaseMuch();
        assertThat(readBytes).as("bytes that were read for copies").isPositive();
        log.restart();
        FileCounts catchUp = log.files.count(() -> log.readAll(1 << 20, random.nextBoolean()));
        assertThat(catchUp.readBytes)
                .as("bytes of a catch-up")
                .isLessThanOrEqualTo(2 * (log.unreleasedBytes() + log.members.size() * (3L * entryBytes + 1000)));
    }

    /* The last tenth of the groups stays idle. Group 0 writes large entries, which are soon garbage. */
    private void writeSome() {
        int active = log.members.size() * 9 / 10;
        for (int i = random.nextInt(50); i >= 0; i--) {
            Member member = log.members.get((int) StrictMath.pow(active, random.nextDouble()));
            if (random.nextInt(50) == 0) {
                member.changeLeader();
            }
            append(member, 1 + random.nextInt(3), random.nextInt(entryBytes));
            if (random.nextInt(30) == 0) {
                release(member);
            }
        }
        append(log.members.get(0), 1, random.nextInt(60_000));
        sync(log.wal::sync);
        if (random.nextInt(4) == 0) {
            release(log.members.get(0));
        }
        if (random.nextInt(3) == 0) {
            log.files.runJobs();
        }
        if (random.nextInt(20) == 0) {
            checkDisk();
        }
    }

    private void releaseMuch() {
        Member large = log.members.get(0);
        for (long bytes = 0; bytes < 24L * segmentBytes; bytes += 60_000) {
            append(large, 1, 60_000);
            sync(log.wal::sync);
        }
        release(large);
        for (int calls = 0; sync(log.wal::sync).syncs > 0; calls++) {
            assertThat(calls).as("syncs until an idle log has no more work").isLessThan(200);
        }
        checkDisk();
    }

    private void append(Member member, int count, int bytes) {
        FileCounts counts = log.files.count(() -> member.append(count, bytes));
        assertThat(counts.reads + counts.freedSegments)
                .as("reads and deletions of an append")
                .isZero();
        member.storage().catchUp();
        appendedBytes += SteadyLog.STATE_BYTES + SteadyLog.BATCH_BYTES + (long) count * (bytes + SteadyLog.ENTRY_BYTES);
        appendedBytes += counts.syncs > 0 ? 4096 + segmentBytes / 8 : 0;
    }

    private void release(Member member) {
        if (member.commit > member.released) {
            appendedBytes += 2 * SteadyLog.STATE_BYTES;
            sync(() -> log.wal.saveSnapshot(member.group, member.snapshot(member.commit), log.marker));
            appendedBytes += 2 * SteadyLog.STATE_BYTES;
            sync(() -> log.wal.release(member.group, member.commit));
            member.forget(member.commit);
        }
    }

    private FileCounts sync(Runnable call) {
        long workBytes = appendedBytes == 0 ? 1 << 20 : Math.max(256 << 10, 4 * appendedBytes);
        long segments = 16 + 4 * appendedBytes / segmentBytes;
        FileCounts counts = log.files.count(call);
        assertThat(counts.reads).as("reads of a call").isLessThanOrEqualTo(workBytes / (32 << 10) + segments);
        assertThat(counts.readBytes).as("bytes that a call reads").isLessThanOrEqualTo(workBytes + MAX_FRAME_BYTES);
        assertThat(counts.backwardReads)
                .as("reads against the order of the file")
                .isZero();
        assertThat(counts.frameBytes)
                .as("bytes that a call writes")
                .isLessThanOrEqualTo(appendedBytes
                        + workBytes
                        + MAX_FRAME_BYTES
                        + (long) log.members.size() * SteadyLog.STATE_BYTES);
        assertThat(counts.freedSegments).as("segments that a call deletes").isLessThanOrEqualTo(segments);
        appendedBytes = 0;
        freedSegments += counts.freedSegments;
        readBytes += counts.readBytes;
        return counts;
    }

    private void checkDisk() {
        log.files.runJobs();
        assertThat(log.files.used())
                .as("disk")
                .isLessThanOrEqualTo(log.unreleasedBytes() * 5 / 2 + 7L * segmentBytes + log.members.size() * 5120L);
    }
}
