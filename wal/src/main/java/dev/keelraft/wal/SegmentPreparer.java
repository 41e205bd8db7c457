package dev.keelraft.wal;

import dev.keelraft.wal.files.FileLayer;
import java.io.IOException;
import java.util.Optional;
import java.util.concurrent.Executor;
import java.util.function.LongSupplier;
import java.util.random.RandomGenerator;
import org.jspecify.annotations.Nullable;

/**
 * Lets the host's executor prepare the file of the next segment, so that the append that needs this segment does not
 * have to write megabytes of zeros. There is at most one prepared segment. Only the writer's thread uses this class,
 * except for {@link #status} and {@link #dueBytes}.
 */
final class SegmentPreparer {
    private final FileLayer files;
    private final Layout layout;
    private final Segments segments;
    private final Optional<Executor> preparer;
    private final int segmentBytes;
    private final RandomGenerator random;
    private volatile @Nullable PreparedSegment current;

    SegmentPreparer(FileLayer files, Layout layout, WalOptions options, Segments segments) {
        this.segments = segments;
        this.files = files;
        this.layout = layout;
        this.preparer = options.preparer();
        this.segmentBytes = options.segmentBytes();
        this.random = options.random();
    }

    /** Starts the preparation of a segment, unless one is prepared or in preparation. */
    void prepare() {
        PreparedSegment before = current;
        if (preparer.isEmpty() || (before != null && before.failure().isEmpty())) {
            return;
        }
        // After a failure, or on the writer's own thread, the host waits for the job. The job then syncs only once.
        Thread writer = Thread.currentThread();
        boolean isRetry = before != null;
        LongSupplier due = () -> isRetry || writer.equals(Thread.currentThread()) ? segmentBytes : dueBytes();
        PreparedSegment next =
                new PreparedSegment(files, layout.segments(), layout.spare(random.nextLong()), segmentBytes, due);
        current = next;
        try {
            preparer.get().execute(next);
        } catch (RuntimeException e) {
            next.fail(e); // The executor is full, or shut down.
        }
    }

    /* The next segment should be ready when a quarter of the last one is used, however slow the syncs of the disk are. */
    private long dueBytes() {
        return 4 * (segments.writtenLsn() - segments.tail().startLsn());
    }

    /**
     * Returns the prepared segment, which then belongs to the caller. If no segment is ready, returns null, and stops a
     * running preparation.
     */
    @Nullable
    PreparedSegment take() {
        PreparedSegment taken = current;
        if (taken == null || !taken.failure().isEmpty()) {
            return null;
        }
        current = null;
        if (taken.file() == null) {
            taken.abandon();
            return null;
        }
        return taken;
    }

    /** Records that the caller could not prepare a segment itself. */
    void failed(IOException cause) {
        if (preparer.isPresent()) {
            PreparedSegment none =
                    new PreparedSegment(files, layout.segments(), layout.nextSegment(), segmentBytes, this::dueBytes);
            none.fail(cause);
            current = none;
        }
    }

    /**
     * Deletes the prepared segment, to free its space. Returns whether there was one.
     *
     * @param cause the failure of the operation that needs the space
     */
    boolean giveUp(IOException cause) {
        PreparedSegment ready = current;
        if (ready == null || ready.file() == null) {
            return false;
        }
        failed(cause);
        ready.abandon();
        return true;
    }

    /** Returns the state of the preparation. May be called on any thread. */
    SpareStatus status() {
        PreparedSegment now = current;
        if (now == null) {
            return SpareStatus.NONE;
        }
        if (now.file() != null) {
            return new SpareStatus(SpareStatus.State.READY, "");
        }
        String failure = now.failure();
        return failure.isEmpty()
                ? new SpareStatus(SpareStatus.State.PREPARING, "")
                : new SpareStatus(SpareStatus.State.FAILED, failure);
    }

    /** Deletes the prepared segment, and stops a running preparation. */
    void close() {
        PreparedSegment last = current;
        current = null;
        if (last != null) {
            last.abandon();
        }
    }
}
