package dev.keelraft.loop.testkit;

import static dev.keelraft.loop.testkit.WatchedDatabase.require;

import dev.keelraft.RaftConfig;
import dev.keelraft.loop.AsyncLoop;
import dev.keelraft.loop.Compaction;
import dev.keelraft.loop.Database;
import dev.keelraft.loop.Machine;
import dev.keelraft.loop.Transport;
import dev.keelraft.loop.internal.Observer;
import dev.keelraft.testkit.Dice;
import dev.keelraft.wal.WalOptions;
import dev.keelraft.wal.testkit.WalDisk;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayDeque;
import java.util.Arrays;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Queue;
import java.util.function.Function;
import java.util.random.RandomGenerator;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/** Runs a group of one member on a simulated log and a user's database, through several crashes. */
@SuppressWarnings("try") // The close of a database may throw anything.
final class DatabaseRun<D extends Database & AutoCloseable> implements Transport, Observer, Compaction {
    private static final int ENTRIES_PER_SNAPSHOT = 40;

    /** Of the loop, the disk and the machine. */
    private final List<Queue<Runnable>> queues = List.of(new ArrayDeque<>(), new ArrayDeque<>(), new ArrayDeque<>());

    private final Map<ByteBuffer, Integer> counts = new HashMap<>();
    private final SimulatedLoop.Opener<D> opener;
    private final Dice dice;
    private final WalDisk disk;
    private final Path root = Files.createTempDirectory("keel-database");
    private @Nullable Throwable failure;
    private boolean leads;

    DatabaseRun(long seed, SimulatedLoop.Opener<D> opener) throws IOException {
        this.opener = opener;
        dice = new Dice(seed);
        disk = new WalDisk(1, new Dice(dice.nextLong()), WalOptions.defaults().onItsOwnThread());
    }

    void run(Function<RandomGenerator, byte[]> commands, Function<RandomGenerator, byte[]> queries) throws Throwable {
        try {
            Model model;
            try (D database = opener.open(folderWith(Image.EMPTY))) {
                model = new Model(database, commands, queries, dice);
            }
            Image image = Image.EMPTY;
            for (int count = 0; count < Model.COMMANDS; ) {
                WatchedDatabase ended = runProcess(folderWith(image), model);
                count = ended.count;
                for (Image each : ended.last) {
                    checkAtomic(each, model);
                }
                List<Image> choice = dice.nextBoolean() ? ended.last : ended.earlier;
                image = choice.get(dice.nextInt(choice.size()));
                checkAtomic(image, model);
            }
        } finally {
            try (Stream<Path> files = Files.walk(root)) {
                for (Path file : files.sorted(Comparator.reverseOrder()).toList()) {
                    Files.delete(file);
                }
            }
        }
    }

    private Path folderWith(Image image) throws IOException {
        return image.writeTo(Files.createTempDirectory(root, ""));
    }

    private WatchedDatabase runProcess(Path folder, Model model) throws Throwable {
        WatchedDatabase watched;
        try (D database = opener.open(folder)) {
            watched = new WatchedDatabase(database, folder, model, counts, dice);
            try {
                writeUntilCrash(start(watched), watched);
            } finally {
                for (Database.Capture capture : watched.openCaptures) {
                    capture.close();
                }
            }
        }
        queues.forEach(Queue::clear);
        disk.losePower(new Dice(dice.nextLong()));
        if (dice.chance(
                200)) { // After another program's open, the loop clears a database that is ahead of the snapshot.
            WalDisk.walOf(disk.open()).close();
        }
        try (D closed = opener.open(folder)) {
            require(
                    Arrays.equals(closed.position(), watched.lastPosition),
                    "after a close, position() does not return what the last apply has got");
        }
        return watched;
    }

    private AsyncLoop start(WatchedDatabase watched) throws Throwable {
        RaftConfig config = RaftConfig.builder(1, new Dice(dice.nextLong()))
                .asyncStorageWrites(true)
                .build();
        leads = false;
        AsyncLoop loop = AsyncLoop.builder(config, List.of(1L), Machine.of(watched), this)
                .onLeadership(_ -> leads = true)
                .compaction(this)
                .warnings(this::warn)
                .start(WalDisk.walOf(disk.open()), queues.get(0)::add, queues.get(1)::add, queues.get(2)::add);
        while (!leads) {
            if (!runJob()) {
                loop.tick();
            }
        }
        return loop;
    }

    private void writeUntilCrash(AsyncLoop loop, WatchedDatabase watched) throws Throwable {
        watched.crashCount = Math.min(Model.COMMANDS, watched.count + dice.between(1, 60));
        int next = watched.count;
        while (watched.last.isEmpty() && watched.count < Model.COMMANDS) {
            if (dice.chance(150) || !runJob()) {
                for (int end = Math.min(watched.crashCount, next + dice.between(1, 8)); next < end; next++) {
                    var _ = loop.propose(ByteBuffer.allocate(4).putInt(next).array());
                }
            }
        }
    }

    /** Returns false if no job waits. */
    private boolean runJob() throws Throwable {
        List<Queue<Runnable>> busy =
                queues.stream().filter(queue -> !queue.isEmpty()).toList();
        if (!busy.isEmpty()) {
            busy.get(dice.nextInt(busy.size())).remove().run();
        }
        if (failure != null) {
            throw failure;
        }
        return !busy.isEmpty();
    }

    private void checkAtomic(Image image, Model model) throws Exception {
        try (D database = opener.open(folderWith(image))) {
            byte[] position = database.position();
            Integer count = position == null ? null : counts.get(ByteBuffer.wrap(position));
            require(
                    count == null || model.isAfter(count, database),
                    "the position is not stored atomically with the data: after a crash, it names command " + count
                            + ", but the queries show another state. Store a whole batch and its position in one transaction");
        }
    }

    /** The loop only warns if a capture throws. */
    private void warn(String line) {
        if (!line.contains("fills its database again")) {
            failed(new AssertionError(line));
        }
    }

    @Override
    public void failed(Throwable cause) {
        failure = failure == null ? cause : failure;
    }

    @Override
    public void logs(String line) {}

    @Override
    public void send(long member, byte[] packet) {}

    @Override
    public boolean isDue(long entries, long entryBytes, long snapshotBytes) {
        return entries >= ENTRIES_PER_SNAPSHOT;
    }
}
