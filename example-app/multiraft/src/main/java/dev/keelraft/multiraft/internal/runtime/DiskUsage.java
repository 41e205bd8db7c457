package dev.keelraft.multiraft.internal.runtime;

import dev.keelraft.multiraft.internal.model.Samples;
import dev.keelraft.wal.Wal;
import java.nio.file.Path;
import java.util.OptionalLong;
import java.util.concurrent.Executor;
import java.util.concurrent.atomic.AtomicBoolean;

/** Measures the log's file system off the loop, so that a disk which hangs delays no reader of the metrics. */
final class DiskUsage {
    private final Wal wal;
    private final Executor disk;
    private final AtomicBoolean isMeasuring = new AtomicBoolean();
    private volatile OptionalLong freeBytes = OptionalLong.empty();

    DiskUsage(Wal wal, Executor disk) {
        this.wal = wal;
        this.disk = disk;
    }

    /** Begins a measurement, unless one runs. */
    void refresh() {
        if (isMeasuring.compareAndSet(false, true)) {
            disk.execute(this::measure);
        }
    }

    private void measure() {
        Path segments = wal.snapshotDirectory().resolveSibling("wal"); // It can be a mount of its own.
        try {
            freeBytes = OptionalLong.of(segments.toFile().getUsableSpace()); // A FileStore needs a mount point.
        } catch (UnsupportedOperationException otherFileSystem) {
            freeBytes = OptionalLong.empty();
        }
        isMeasuring.set(false);
    }

    void addTo(Samples samples) {
        samples.add("log_bytes", wal.stats().diskBytes());
        freeBytes.ifPresent(bytes -> samples.add("disk_free_bytes", bytes));
    }
}
