package dev.keelraft.wal;

import java.io.BufferedReader;
import java.io.IOException;
import java.io.InputStreamReader;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.List;
import java.util.Random;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.BiFunction;
import java.util.stream.Stream;

/**
 * Runs the commands of {@link FreshParts} on one log, and answers each with {@code = NANOSECONDS RESULT}. The
 * program in {@code src/bench/rust} does the same.
 *
 * <pre>
 *   size BYTES                  sets the length of the payloads
 *   open                        opens or creates the log; returns its last index
 *   append GROUPS COUNT SYNCS   appends COUNT entries to each group for each sync; returns the longest time of one sync
 *                               with its appends
 *   fill GROUPS COUNT ROUNDS N  does the same, with a sync in every 64th round and the last. raft-engine writes N groups at once
 *   release KEPT                releases all entries of group 0 except for the last ones
 *   check GROUP FIRST           reads from an index to the end; returns how many entries have the right payload
 *   random COUNT                does the same for single entries of group 0 at random indexes
 *   consume THREADS COUNT       lets each thread read COUNT entries of group 0 from a random index on, 64 at a time
 *   beside THREADS FIRST        does a check of group 0 while so many threads consume; returns its nanoseconds. Only
 *                               Keel has this command
 * </pre>
 */
abstract class LogWorker {
    private static final int POOL_BYTES = 2 << 20;
    private static final int ENTRIES_PER_READ = 1000;
    private static final int ENTRIES_PER_FETCH = 64;
    static final int ENTRIES_PER_SCAN = 16 << 10;

    private final Random random = new Random(1);
    private byte[][] payloads = {};
    private long last;

    /** Opens or creates the log, and returns its last index. */
    abstract long open(Path directory);

    /** Appends entries to each group, and makes them durable with one sync. */
    abstract void append(int groups, long first, int count);

    /** Appends entries that the next sync makes durable. */
    void appendWithoutSync(int groups, long first, int count) {
        append(groups, first, count);
    }

    abstract void release(long index) throws IOException;

    /** Returns the payloads of consecutive entries. */
    abstract List<ByteBuffer> read(long group, long first, int count);

    /** Returns what reads consecutive entries of group 0 for one consumer: it gets the first index and the count. */
    BiFunction<Long, Integer, List<ByteBuffer>> newConsumer() {
        return (first, count) -> read(0, first, count);
    }

    final byte[] payload(long group, long index) {
        return payloads[(int) (group + index) & (payloads.length - 1)];
    }

    final void serve() {
        try {
            BufferedReader in = new BufferedReader(new InputStreamReader(System.in, StandardCharsets.UTF_8));
            for (String line = in.readLine(); line != null; line = in.readLine()) {
                String[] words = line.split(" ", -1);
                int[] numbers =
                        Arrays.stream(words).skip(1).mapToInt(Integer::parseInt).toArray();
                long start = System.nanoTime();
                long result = run(words[0], numbers);
                System.out.println("= " + (System.nanoTime() - start) + " " + result);
            }
        } catch (IOException | RuntimeException | Error e) {
            e.printStackTrace();
        }
        System.exit(1); // The threads of a log would keep the process alive.
    }

    private long run(String command, int[] numbers) throws IOException {
        long result = 0;
        switch (command) {
            case "size" -> {
                payloads = new byte[POOL_BYTES / numbers[0]][numbers[0]];
                Arrays.stream(payloads).forEach(random::nextBytes);
            }
            case "open" -> {
                last = open(Path.of("log").toAbsolutePath());
                result = last;
            }
            case "append" -> {
                for (int i = 0; i < numbers[2]; i++) {
                    long start = System.nanoTime();
                    append(numbers[0], last + 1, numbers[1]);
                    result = Math.max(result, System.nanoTime() - start);
                    last += numbers[1];
                }
            }
            case "fill" -> {
                for (int rest = numbers[2] - 1; rest >= 0; rest--) {
                    if (rest % 64 == 0) {
                        append(numbers[0], last + 1, numbers[1]);
                    } else {
                        appendWithoutSync(numbers[0], last + 1, numbers[1]);
                    }
                    last += numbers[1];
                }
            }
            case "release" -> release(last - numbers[0]);
            case "check" -> result = check(numbers[0], numbers[1]);
            case "consume" -> result = join(consume(numbers[0], numbers[1], new AtomicBoolean()));
            case "beside" -> {
                AtomicBoolean repeats = new AtomicBoolean(true);
                List<CompletableFuture<Long>> consumers = consume(numbers[0], ENTRIES_PER_SCAN, repeats);
                long start = System.nanoTime();
                boolean isCorrect = check(0, numbers[1]) == last + 1 - numbers[1];
                result = isCorrect ? System.nanoTime() - start : -1;
                repeats.set(false);
                join(consumers);
            }
            case "random" -> {
                for (int i = 0; i < numbers[0]; i++) {
                    long index = 1 + random.nextLong(last);
                    result += countCorrect(0, index, read(0, index, 1));
                }
            }
            default -> throw new IllegalArgumentException("unknown command: " + command);
        }
        return result;
    }

    private long check(long group, long from) {
        long correct = 0;
        for (long first = from; first <= last; first += ENTRIES_PER_READ) {
            correct +=
                    countCorrect(group, first, read(group, first, (int) Math.min(ENTRIES_PER_READ, last + 1 - first)));
        }
        return correct;
    }

    private List<CompletableFuture<Long>> consume(int threads, int count, AtomicBoolean repeats) {
        return Stream.generate(() -> new Random(random.nextLong()))
                .limit(threads)
                .map(own ->
                        CompletableFuture.supplyAsync(() -> scan(own, count, repeats), job -> new Thread(job).start()))
                .toList();
    }

    private long scan(Random own, int count, AtomicBoolean repeats) {
        BiFunction<Long, Integer, List<ByteBuffer>> consumer = newConsumer();
        long correct = 0;
        do {
            long from = 1 + own.nextLong(last - count);
            for (long first = from; first < from + count; first += ENTRIES_PER_FETCH) {
                correct += countCorrect(0, first, consumer.apply(first, ENTRIES_PER_FETCH));
            }
        } while (repeats.get());
        return correct;
    }

    private static long join(List<CompletableFuture<Long>> consumers) {
        return consumers.stream().mapToLong(CompletableFuture::join).sum();
    }

    private int countCorrect(long group, long first, List<ByteBuffer> payloads) {
        int correct = 0;
        long index = first;
        for (ByteBuffer found : payloads) {
            correct += found.equals(ByteBuffer.wrap(payload(group, index++))) ? 1 : 0;
        }
        return correct;
    }
}
