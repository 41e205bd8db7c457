package dev.keelraft.multiraft.internal.runtime;

import dev.keelraft.multiraft.Metric;
import dev.keelraft.multiraft.internal.model.Samples;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.concurrent.Executor;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.stream.Stream;

/** Measures the log and its file system off the loop, so that a disk which hangs delays no reader of the metrics. */
final class DiskUsage {
    private final Path segments;
    private final Executor disk;
    private final AtomicBoolean isMeasuring = new AtomicBoolean();
    private volatile List<Metric> last = List.of();

    DiskUsage(Path segments, Executor disk) {
        this.segments = segments;
        this.disk = disk;
    }

    /** Begins a measurement, unless one runs. */
    void refresh() {
        if (isMeasuring.compareAndSet(false, true)) {
            disk.execute(this::measure);
        }
    }

    private void measure() {
        try (Stream<Path> files = Files.list(segments)) {
            Samples samples = new Samples();
            samples.add("log_bytes", files.mapToLong(DiskUsage::sizeOf).sum());
            samples.add("disk_free_bytes", segments.toFile().getUsableSpace()); // A FileStore needs a mount point.
            last = samples.toList();
        } catch (IOException | UncheckedIOException | UnsupportedOperationException unreadable) {
            last = List.of(); // The log reports a disk that fails. An old figure would look healthy.
        }
        isMeasuring.set(false);
    }

    private static long sizeOf(Path file) {
        try {
            return Files.size(file);
        } catch (IOException deleted) {
            return 0;
        }
    }

    void addTo(Samples samples) {
        samples.addAll(last);
    }
}
