package dev.keelraft.wal;

import dev.keelraft.Readys;
import dev.keelraft.model.Entry;
import dev.keelraft.model.HardState;
import dev.keelraft.model.Snapshot;
import java.io.BufferedReader;
import java.io.IOException;
import java.io.InputStreamReader;
import java.lang.management.ManagementFactory;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.List;
import java.util.concurrent.Executor;
import java.util.concurrent.Executors;
import java.util.concurrent.Semaphore;
import java.util.stream.Collectors;
import java.util.stream.IntStream;

/**
 * Runs the commands of {@link SteadyParts} on Keel's log with default options, and answers each with
 * {@code = NANOSECONDS RESULT...}. The argument is the number of groups. {@code steady-worker} in
 * {@code src/bench/rust} does the same for raft-engine.
 *
 * <pre>
 *   populate                         appends the first entries of each group; returns the bytes of payload
 *   write COUNT PER_SYNC SNAPSHOTS   makes COUNT writes, PER_SYNC for each sync. SNAPSHOTS is files, no-files or never.
 *                                    Returns the bytes of payload, and the p99 and the longest write in nanoseconds
 *   read FIRST STEP                  reads and compares every STEP-th active group; returns the bytes of payload
 *   heap                             returns the bytes of heap in use
 *   record                           writes the expected indexes to a file; returns the checksum of the load
 *   check STEP                       compares the indexes of all groups with that file, and the payloads of every
 *                                    STEP-th group; returns the number of groups
 * </pre>
 */
final class SteadyWorker {
    private static final WalIdentity IDENTITY = new WalIdentity(1, 1);
    private static final Path LOG = Path.of("log").toAbsolutePath();
    private static final Path EXPECTED = Path.of("expected");
    private static final int MAX_READ_BYTES = 1 << 20;

    private final Executor background = Executors.newSingleThreadExecutor();
    private final SteadyLoad load;
    private final Wal wal;
    private final SteadySnapshots snapshots;

    private SteadyWorker(int groups) {
        WalOptions options = WalOptions.defaults();
        load = new SteadyLoad(groups);
        wal = Wal.exists(LOG) ? Wal.open(LOG, IDENTITY, options) : Wal.create(LOG, IDENTITY, options);
        snapshots = new SteadySnapshots(wal, background);
    }

    public static void main(String[] arguments) throws IOException {
        // A failure on either thread invalidates the measurement.
        Thread.setDefaultUncaughtExceptionHandler((thread, failure) -> {
            failure.printStackTrace();
            System.exit(1);
        });
        SteadyWorker worker = new SteadyWorker(Integer.parseInt(arguments[0]));
        BufferedReader in = new BufferedReader(new InputStreamReader(System.in, StandardCharsets.UTF_8));
        for (String line = in.readLine(); line != null; line = in.readLine()) {
            long start = System.nanoTime();
            List<Long> results = worker.run(line.split(" ", -1));
            long nanos = System.nanoTime() - start;
            System.out.println(
                    "= " + nanos + " " + results.stream().map(String::valueOf).collect(Collectors.joining(" ")));
        }
        System.exit(0); // The second thread would keep the process alive.
    }

    private List<Long> run(String[] words) throws IOException {
        return switch (words[0]) {
            case "populate" -> List.of(populate());
            case "write" -> write(Integer.parseInt(words[1]), Integer.parseInt(words[2]), words[3]);
            case "read" -> List.of(read(Integer.parseInt(words[1]), Integer.parseInt(words[2])));
            case "heap" -> List.of(heapBytes());
            case "record" -> List.of(recordIndexes());
            case "check" -> List.of(check(Integer.parseInt(words[1])));
            default -> throw new IllegalArgumentException("unknown command: " + words[0]);
        };
    }

    private long populate() {
        long bytes = 0;
        for (int group = 0; group < load.groups(); group++) {
            bytes += append(load.firstAppend(group));
        }
        wal.sync();
        return bytes;
    }

    private List<Long> write(int count, int writesPerSync, String snapshotMode) {
        long[] nanos = new long[count];
        long bytes = 0;
        for (int i = 0; i < count; i++) {
            long start = System.nanoTime();
            release(snapshotMode);
            for (SteadyLoad.Append append : load.nextAppends()) {
                bytes += append(append);
            }
            if ((i + 1) % writesPerSync == 0) {
                wal.sync();
            }
            nanos[i] = System.nanoTime() - start;
        }
        snapshots.compactFinished(0);
        wal.sync();
        Arrays.sort(nanos);
        return List.of(bytes, nanos[count * 99 / 100], nanos[count - 1]);
    }

    private void release(String snapshotMode) {
        switch (snapshotMode) {
            case "files" -> load.nextReleases().forEach(snapshots::beginFile);
            case "no-files" -> load.nextReleases().forEach(snapshots::compactWithoutFile);
            case "never" -> {}
            default -> throw new IllegalArgumentException("unknown mode of snapshots: " + snapshotMode);
        }
        snapshots.compactFinished(SteadySnapshots.MAX_PENDING);
    }

    private long append(SteadyLoad.Append append) {
        Entry[] entries = new Entry[append.count()];
        long bytes = 0;
        for (int i = 0; i < entries.length; i++) {
            byte[] payload = load.payload(append.group(), append.first() + i);
            entries[i] = Entry.normal(1, append.first() + i, payload);
            bytes += payload.length;
        }
        wal.append(append.group(), Readys.of(new HardState(1, 1, append.first() - 1), Snapshot.NONE, List.of(entries)));
        return bytes;
    }

    private long read(int firstGroup, int step) {
        long bytes = 0;
        for (int group = firstGroup; group < load.activeGroups(); group += step) {
            bytes += readGroup(group, load.firstIndex(group), load.lastIndex(group));
        }
        return bytes;
    }

    private long readGroup(int group, long first, long last) {
        WalStorage storage = wal.storage(group);
        Semaphore fetched = new Semaphore(0);
        storage.trim(); // All entries must come from the files, as they do in raft-engine.
        storage.readInBackground(background, fetched::release);
        long bytes = 0;
        long next = first;
        while (next <= last) {
            List<Entry> entries = storage.entries(next, last + 1, MAX_READ_BYTES);
            if (entries.isEmpty()) {
                fetched.acquireUninterruptibly();
            }
            for (Entry entry : entries) {
                if (entry.index() != next || !load.isPayload(group, next, entry.data())) {
                    throw new IllegalStateException("group " + group + " has a wrong entry at index " + next);
                }
                bytes += entry.data().length;
                next++;
            }
        }
        return bytes;
    }

    private static long heapBytes() {
        System.gc();
        return ManagementFactory.getMemoryMXBean().getHeapMemoryUsage().getUsed();
    }

    private long recordIndexes() throws IOException {
        List<String> lines = IntStream.range(0, load.groups())
                .mapToObj(group -> load.firstIndex(group) + " to " + load.lastIndex(group))
                .toList();
        Files.write(EXPECTED, lines);
        return load.checksum();
    }

    private long check(int step) throws IOException {
        List<String> expected = Files.readAllLines(EXPECTED);
        for (int group = 0; group < expected.size(); group++) {
            WalStorage storage = wal.storage(group);
            String found = storage.firstIndex() + " to " + storage.lastIndex();
            if (!found.equals(expected.get(group))) {
                throw new IllegalStateException(
                        "group " + group + " has the entries " + found + ", not " + expected.get(group));
            }
            if (group % step == 0) {
                readGroup(group, storage.firstIndex(), storage.lastIndex());
            }
        }
        return expected.size();
    }
}
