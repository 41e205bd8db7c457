package dev.keelraft.wal;

import static org.assertj.core.api.Assertions.assertThat;

import dev.keelraft.model.Entry;
import dev.keelraft.model.HardState;
import dev.keelraft.testkit.internal.Damage;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Random;
import java.util.stream.Stream;

/** One run of {@link BoundsTest}. Group 0 is busy, and the others are idle between the events that happen to them. */
final class BoundsWalk {
    private static final int SEGMENT_BYTES = 64 << 10;
    private static final int MAX_PAYLOAD_BYTES = 1500;
    private static final int READ_BYTES = 5000;
    private static final List<Damage> DAMAGES = List.of(Damage.values());

    /** What an entry takes on the disk besides its payload, if it is alone in a batch with a hard state. */
    private static final int BATCH_BYTES = 128;

    private final MemoryFiles files = new MemoryFiles();
    private final Random random;
    private final int groups;
    private final int cacheBytes;
    private final Driver host;

    /** Each run leaves out some kinds of events, because one event can heal the effect of another. */
    private final List<Runnable> events = new ArrayList<>();

    BoundsWalk(long seed) {
        random = Driver.numbers(seed);
        groups = 2 + random.nextInt(random.nextBoolean() ? 4 : 60);
        cacheBytes = random.nextInt(4) * 20_000;
        WalOptions options =
                Driver.smallOptions(seed).withSegmentBytes(SEGMENT_BYTES).withCacheBytes(cacheBytes);
        host = new Driver(files, random.nextBoolean() ? options : options.onItsOwnThread(), random.nextBoolean())
                .withPublicCalls()
                .withOnlyCommands();
        files.runJobsAtAnyMoment(random);
        events.add(host::compact);
        Stream.<Runnable>of(
                        this::writeSome,
                        this::loseMajority,
                        this::changeLeader,
                        this::install,
                        host::remove,
                        this::releaseSome,
                        host::compactUnsynced,
                        this::loseSnapshot,
                        this::crash,
                        this::catchUp)
                .filter(event -> random.nextBoolean())
                .forEach(events::add);
    }

    void run() {
        host.create();
        for (int round = 0; round < 30; round++) {
            for (int i = random.nextInt(8); i > 0; i--) {
                host.group(random.nextInt(groups));
                events.get(random.nextInt(events.size())).run();
            }
            keepBusy();
            if (random.nextInt(60) == 0) {
                fillDisk();
            }
            checkBounds();
        }
        restart();
        checkBounds();
    }

    // ---------------------------------------------------------------- events

    private long term() {
        return Math.max(1, host.now().hardState().term());
    }

    private long commit() {
        return host.now().hardState().commit();
    }

    private void write(int count, int bytes) {
        long last = host.now().lastIndex();
        host.append(new HardState(term(), 0, last + count), host.some(term(), last + 1, count, bytes));
    }

    private void writeSome() {
        for (int i = random.nextInt(12); i >= 0; i--) {
            write(1 + random.nextInt(3), random.nextInt(MAX_PAYLOAD_BYTES));
        }
    }

    private void keepBusy() {
        host.group(0);
        for (int i = 0; i < 15; i++) {
            write(3, MAX_PAYLOAD_BYTES);
        }
        if (random.nextBoolean()) {
            host.compact();
        } else {
            host.compactUnsynced();
        }
    }

    private void loseMajority() {
        if (host.now().lastIndex() == commit()) {
            host.append(new HardState(term(), 0, commit()), host.some(term(), commit() + 1, 3, 10));
        }
    }

    private void changeLeader() {
        loseMajority();
        long term = term() + 1;
        host.append(new HardState(term, 0, commit() + 1), host.some(term, commit() + 1, 1, 0));
        if (random.nextBoolean()) {
            host.compact();
        }
    }

    private void install() {
        long index = commit() + 1 + random.nextInt(5);
        host.install(new HardState(term() + 1, 0, index), index, term() + 1, List.of());
    }

    private void releaseSome() {
        if (commit() > 0) {
            host.saveSnapshot(commit());
            host.release(random.nextLong(host.now().startIndex(), commit() + 1));
        }
    }

    private void loseSnapshot() {
        LogState before = host.now();
        write(1, 10);
        host.saveSnapshot(commit());
        host.close();
        host.loseNewestSnapshot(before);
        host.open();
        restart();
    }

    private void restart() {
        host.close();
        host.open();
    }

    private void crash() {
        files.powerOffAt(files.operations() + 1 + random.nextInt(60), random);
        try {
            while (!files.isOff()) {
                keepBusy();
            }
        } catch (WalFailed e) {
            assertThat(files.isOff()).as("the power is off: %s", e).isTrue();
        }
        if (random.nextBoolean()) {
            files.kill();
        } else {
            files.crash(random, DAMAGES.get(random.nextInt(DAMAGES.size())));
        }
        host.open();
    }

    /* A follower asks all groups for their first entries at once. */
    private void catchUp() {
        host.sync();
        List<WalStorage> asked = host.wal().groups().stream()
                .map(host.wal()::storage)
                .filter(storage -> storage.firstIndex() <= storage.lastIndex())
                .toList();
        for (WalStorage storage : asked) {
            storage.readInBackground(files, () -> {});
            storage.entries(storage.firstIndex(), storage.lastIndex() + 1, READ_BYTES);
        }
        files.runJobs();
        assertThat(Footprint.of(host.wal()).entryBytes())
                .as("entries on the heap during a catch-up")
                .isLessThanOrEqualTo(
                        cacheBytes + host.unwrittenBytes() + READ_BYTES + asked.size() * (MAX_PAYLOAD_BYTES + 64L));
        asked.forEach(storage -> storage.readInBackground(Runnable::run, () -> {}));
        assertThat(Driver.allOf(host.wal())).isEqualTo(host.all());
    }

    // ---------------------------------------------------------------- a full disk

    private void fillDisk() {
        for (int i = 0; i < 100; i++) {
            host.group(i % groups);
            write(2, MAX_PAYLOAD_BYTES);
        }
        for (int group = 1; group < groups; group += 1 + random.nextInt(8)) {
            host.group(group);
            loseMajority();
        }
        long capacity = logBytes();
        host.group(0);
        for (int bytes : new int[] {MAX_PAYLOAD_BYTES, 0}) {
            while (fits(capacity, () -> write(1, bytes))) {
                host.sync();
            }
        }
        for (int i = random.nextInt(4) == 0 ? 60 : 0; i > 0; i--) {
            restart();
        }
        for (int i = random.nextInt(4) == 0 ? 1000 : 0;
                i > 0 && fits(capacity, () -> host.saveSnapshot(commit()));
                i--) {
            // These snapshots free nothing, and must not take the space of those that do.
        }
        for (int group = 0; group < groups; group++) {
            host.group(group);
            assertThat(fits(capacity, random.nextInt(20) == 0 ? host::remove : host::compact))
                    .as("a full log lets group %d free its space", group)
                    .isTrue();
            if (random.nextInt(10) == 0) {
                restart();
            }
        }
        assertThat(fits(capacity, () -> write(1, MAX_PAYLOAD_BYTES)))
                .as("a released log appends again")
                .isTrue();
        files.limit(Long.MAX_VALUE);
    }

    /* The disk has space for the host's next snapshot file, but for no more segments. */
    private boolean fits(long capacity, Runnable call) {
        files.limit(files.used() - logBytes() + Math.max(capacity, logBytes()) + 1400);
        try {
            call.run();
            return true;
        } catch (WalSpaceExhausted e) {
            host.withdraw();
            return false;
        }
    }

    // ---------------------------------------------------------------- bounds

    private void checkBounds() {
        host.sync();
        host.sync();
        files.runJobs();
        List<Entry> entries = host.all().values().stream()
                .flatMap(log -> log.entries().stream())
                .toList();
        long unreleased = entries.stream()
                .mapToLong(entry -> entry.data().length + BATCH_BYTES)
                .sum();
        assertThat(logBytes())
                .as("disk, with %d unreleased bytes", unreleased)
                .isLessThanOrEqualTo(unreleased * 5 / 2 + 7 * SEGMENT_BYTES + groups * 5120L);

        // The cache drops entries when it gets new ones.
        write(1, 0);
        host.sync();
        Footprint memory = Footprint.of(host.wal());
        assertThat(memory.entryBytes())
                .as("entries on the heap")
                .isLessThanOrEqualTo(Math.max(cacheBytes, READ_BYTES) + 64);
        assertThat(memory.otherBytes())
                .as("the rest of the heap")
                .isLessThanOrEqualTo(50_000 + cacheBytes - memory.entryBytes() + groups * 4096L + entries.size() * 80L);
        assertThat(memory.directBytes()).as("direct memory").isLessThanOrEqualTo(300_000);
    }

    private long logBytes() {
        try {
            long bytes = files.deletedBytes();
            Path folder = Driver.RAFT.resolve("wal");
            for (String name : files.list(folder)) {
                bytes += files.stamp(folder.resolve(name)).bytes();
            }
            return bytes;
        } catch (IOException e) {
            throw new AssertionError(e);
        }
    }
}
