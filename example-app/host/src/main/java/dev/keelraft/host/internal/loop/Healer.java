package dev.keelraft.host.internal.loop;

import dev.keelraft.wal.GuardedStorage;
import dev.keelraft.wal.UnreadableEntries;
import dev.keelraft.wal.Wal;
import dev.keelraft.wal.WalException;
import java.lang.System.Logger;
import java.lang.System.Logger.Level;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.Executor;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.TimeUnit;

/**
 * Searches the old entries for damage, and lets a group release those that it has applied. A member that lags then gets a
 * snapshot. A group that cannot do without an unreadable entry stops alone.
 */
final class Healer {
    private static final Logger LOG = System.getLogger(Healer.class.getName());
    private static final long STEP_NANOS = TimeUnit.SECONDS.toNanos(1);
    private static final int SCRUBBED_BYTES = 1 << 20;

    /** After failed reads in so many steps, a group stops: if its state lacks the entry, and if no snapshot has replaced it. */
    private static final int MAX_STALLED_STEPS = 2;

    private static final int MAX_FAILED_STEPS = 60;

    private final Wal wal;
    private final Executor reader;
    private final LoopThread loop;
    private final Map<Long, ScheduledGroup> groups;

    /** The last message about damage. Belongs to the reader. */
    private Optional<String> reported = Optional.empty();

    Healer(Wal wal, Executor reader, LoopThread loop, Map<Long, ScheduledGroup> groups) {
        this.wal = wal;
        this.reader = reader;
        this.loop = loop;
        this.groups = groups;
    }

    /** Plans the next step. Any thread. */
    void proceed() {
        loop.inbox().add(() -> loop.runAfter(STEP_NANOS, this::step));
    }

    private void step() {
        try {
            reader.execute(() -> {
                wal.scrub(SCRUBBED_BYTES);
                report(wal.damage());
                wal.unreadableEntries().forEach(this::release);
                proceed();
            });
        } catch (RejectedExecutionException e) {
            // The host is about to stop.
        }
    }

    private void report(Optional<String> damage) {
        if (!damage.equals(reported)) {
            reported = damage;
            LOG.log(
                    Level.WARNING,
                    damage.map(text -> text + " The host releases entries that are applied.")
                            .orElse("no group needs a damaged entry any more"));
        }
    }

    private void release(UnreadableEntries entries) {
        ScheduledGroup group = groups.get(entries.group());
        if (group != null && !group.driver().ended().isDone()) {
            group.runLater(() -> {
                if (entries.firstIndex() <= appliedIndexOf(group)) {
                    group.driver().releaseLog();
                }
            });
        }
    }

    private static long appliedIndexOf(ScheduledGroup group) {
        return group.driver().context().applied().index();
    }

    /** Lets a group that has started survive its failed reads. */
    static void watch(ScheduledGroup group, GuardedStorage storage) {
        storage.whenFailed(new FailedReads(group, storage)::failed);
    }

    /** Repeats the failed reads of one group, on its thread. */
    private static final class FailedReads {
        private final ScheduledGroup group;
        private final GuardedStorage storage;
        private boolean isPlanned;
        private long index;
        private long appliedIndex;
        private int steps;
        private int stalledSteps;

        FailedReads(ScheduledGroup group, GuardedStorage storage) {
            this.group = group;
            this.storage = storage;
        }

        void failed(WalException failure) {
            if (!isPlanned) {
                isPlanned = true;
                group.runAfter(STEP_NANOS, () -> repeat(failure));
            }
        }

        private void repeat(WalException failure) {
            isPlanned = false;
            long failedIndex = storage.takeFailedIndex();
            long applied = appliedIndexOf(group);
            steps = failedIndex == index ? steps + 1 : 1;
            stalledSteps = failedIndex > applied && applied == appliedIndex ? stalledSteps + 1 : 0;
            index = failedIndex;
            appliedIndex = applied;
            if (stalledSteps >= MAX_STALLED_STEPS || steps >= MAX_FAILED_STEPS) {
                throw failure;
            }
            group.run(() -> group.driver().node().entriesFetched());
        }
    }
}
