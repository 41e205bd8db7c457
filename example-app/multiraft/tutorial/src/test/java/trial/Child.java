package trial;

import static java.nio.charset.StandardCharsets.ISO_8859_1;

import dev.keelraft.multiraft.*;
import java.nio.file.*;
import java.util.*;
import java.util.concurrent.*;
import java.util.concurrent.atomic.LongAdder;
import org.rocksdb.Options;
import org.rocksdb.RocksDB;
import org.rocksdb.WriteBatch;
import org.rocksdb.WriteOptions;
import shards.Store;

/** One process of a {@link Trial}. It answers each line "NUMBER REQUEST" with "NUMBER ANSWER", and ends with its input. */
final class Child {
    static final int COMMAND_BYTES = 128;
    static final int IN_FLIGHT = 3_000;
    private static final int KEYS = 100_000;
    private static final int VALUE_OFFSET = "put 1000000 ".length();

    private final SplittableRandom random = new SplittableRandom(1);
    private final Path directory;
    private final int groups;
    private volatile MultiRaft raft;
    private volatile RocksDB bare;

    private Child(Path directory, int groups) {
        this.directory = directory;
        this.groups = groups;
    }

    public static void main(String[] args) {
        Thread.setDefaultUncaughtExceptionHandler((thread, failure) -> fail(failure));
        Child child = new Child(Path.of(args[0]), Integer.parseInt(args[1]));
        Executor threads = Executors.newCachedThreadPool();
        for (Scanner lines = new Scanner(System.in); lines.hasNextLine(); ) {
            String[] line = lines.nextLine().split(" ", 2);
            threads.execute(() -> {
                try {
                    System.out.println(line[0] + " " + child.answer(line[1].split(" ", 3)));
                } catch (Exception e) {
                    fail(e);
                }
            });
        }
        Runtime.getRuntime().halt(0);
    }

    private static Void fail(Throwable failure) {
        failure.printStackTrace();
        Runtime.getRuntime().halt(1);
        return null;
    }

    private Object answer(String[] words) throws Exception {
        int number = words.length > 1 ? Integer.parseInt(words[1]) : 0;
        return switch (words[0]) {
            case "open" -> open(number, words[2].split(" "));
            case "create" -> text(raft.create(number));
            case "read" -> text(raft.read(number, raw(key())));
            case "turn" -> {
                long start = System.nanoTime();
                long served = raft == null ? loadBare(number) : load(number);
                yield served * 1e9 / (System.nanoTime() - start);
            }
            default -> throw new IllegalArgumentException("unknown request " + words[0]);
        };
    }

    /** Takes the address of this process, and then those of the founders. */
    private String open(int process, String[] addresses) throws Exception {
        Map<Integer, String> founders = new HashMap<>();
        for (int founder = 1; founder < addresses.length; founder++) {
            founders.put(founder, addresses[founder]);
        }
        Database store = new Store(directory.resolve("rocksdb"));
        var builder =
                MultiRaft.builder(process, directory.resolve("keel"), founders).address(addresses[0]);
        raft = builder.open(store);
        raft.closed().exceptionally(Child::fail);
        return "OK ";
    }

    /** Loads the groups that this process leads, and returns how many requests were served. */
    private long load(int millis) throws InterruptedException {
        long end = System.nanoTime() + millis * 1_000_000L;
        List<Long> led = raft.status().join().groups(Status.Condition.LEADING);
        int share = IN_FLIGHT * led.size() / groups;
        Semaphore window = new Semaphore(share);
        LongAdder acknowledged = new LongAdder();
        while (share > 0 && System.nanoTime() < end) {
            window.acquire();
            raft.write(led.get(random.nextInt(led.size())), command()).thenAccept(outcome -> {
                acknowledged.add(outcome.kind() == Outcome.Kind.OK ? 1 : 0);
                window.release();
            });
        }
        window.acquire(share);
        return acknowledged.sum();
    }

    /** Stores rows like those of the store, without indexes. All writes in flight share one synced batch. */
    private long loadBare(int millis) throws Exception {
        long end = System.nanoTime() + millis * 1_000_000L;
        if (bare == null) {
            bare = RocksDB.open(
                    new Options().setCreateIfMissing(true),
                    directory.resolve("rocksdb").toString());
        }
        long writes = 0;
        try (WriteOptions synced = new WriteOptions().setSync(true);
                WriteBatch batch = new WriteBatch()) {
            for (; System.nanoTime() < end; writes += IN_FLIGHT) {
                for (int i = 0; i < IN_FLIGHT; i++) {
                    String[] words = new String(command(), ISO_8859_1).split(" ", 3);
                    batch.put(raw(new UUID(random.nextInt(groups), 0) + ":" + words[1]), raw(words[2]));
                }
                bare.write(synced, batch);
                batch.clear();
            }
        }
        return writes;
    }

    private byte[] command() {
        byte[] command = new byte[COMMAND_BYTES];
        random.nextBytes(command);
        System.arraycopy(raw("put " + key() + " "), 0, command, 0, VALUE_OFFSET);
        return command;
    }

    private String key() {
        return "" + (1_000_000 + random.nextInt(KEYS / groups));
    }

    private static String text(CompletableFuture<Outcome> request) {
        Outcome outcome = request.join();
        boolean isOk = outcome.kind() == Outcome.Kind.OK;
        return outcome.kind() + " " + (isOk ? new String(outcome.result(), ISO_8859_1) : outcome);
    }

    private static byte[] raw(String text) {
        return text.getBytes(ISO_8859_1);
    }
}
