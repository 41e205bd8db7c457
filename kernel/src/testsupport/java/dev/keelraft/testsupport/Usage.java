package dev.keelraft.testsupport;

import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import com.sun.management.UnixOperatingSystemMXBean;
import java.io.File;
import java.io.IOException;
import java.lang.management.ManagementFactory;
import java.lang.management.MemoryType;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.stream.Stream;

/**
 * The resources that must not grow with age. They are those of the whole JVM, so a test that measures them runs alone,
 * and only with {@code -Dkeel.aging.rounds=10}.
 *
 * @param diskBytes of the largest directory
 */
public record Usage(long heapBytes, long threads, long descriptors, long diskBytes, long files, long snapshotBytes) {
    private static final long SEGMENT_BYTES = 64 << 20;

    /** Returns the number of rounds before the first measurement, or skips the test. */
    public static int rounds() {
        int rounds = Integer.getInteger("keel.aging.rounds", 0);
        assumeTrue(rounds > 0, "skipped: runs with -Dkeel.aging.rounds=10");
        Needs.posixFiles();
        return rounds;
    }

    /** Measures and prints the usage of this JVM, and of the members with these directories. */
    public static Usage measure(int rounds, Path snapshot, Path... directories) throws IOException {
        long heap = Long.MAX_VALUE;
        // The serial collector compacts fully only every fourth time.
        for (int i = 0; i < 4; i++) {
            ManagementFactory.getMemoryMXBean().gc();
            heap = Math.min(heap, heapAfterLastCollection());
        }
        List<List<File>> files = Stream.of(directories)
                .map(each -> filesIn(each.toFile()).toList())
                .toList();
        Usage usage = new Usage(
                heap,
                ManagementFactory.getThreadMXBean().getThreadCount(),
                ((UnixOperatingSystemMXBean) ManagementFactory.getOperatingSystemMXBean()).getOpenFileDescriptorCount(),
                files.stream()
                        .mapToLong(each -> each.stream().mapToLong(File::length).sum())
                        .max()
                        .orElseThrow(),
                files.stream().mapToLong(List::size).sum(),
                Files.size(snapshot));
        System.out.println("After " + rounds + " rounds: " + usage);
        return usage;
    }

    /* The present usage would include the allocation buffers that running threads have taken since: megabytes. */
    private static long heapAfterLastCollection() {
        return ManagementFactory.getMemoryPoolMXBeans().stream()
                .filter(pool -> pool.getType() == MemoryType.HEAP)
                .mapToLong(pool -> pool.getCollectionUsage().getUsed())
                .sum();
    }

    /* Files.walk would fail if the host deletes a file meanwhile. */
    private static Stream<File> filesIn(File file) {
        File[] children = file.listFiles();
        return Stream.concat(
                Stream.of(file),
                children == null ? Stream.empty() : Stream.of(children).flatMap(Usage::filesIn));
    }

    /** Allows for idle threads and spare segments. The limit of the snapshot is left to the caller. */
    public void assertNoGrowthSince(Usage young) {
        assertThat(heapBytes).as("heap").isLessThan(young.heapBytes + (4 << 20));
        assertThat(threads).as("threads").isLessThan(young.threads + 20);
        assertThat(descriptors).as("descriptors").isLessThan(young.descriptors + 20);
        assertThat(diskBytes).as("disk").isLessThan(young.diskBytes + 3 * SEGMENT_BYTES);
        assertThat(files).as("files").isLessThan(young.files + 10);
    }
}
