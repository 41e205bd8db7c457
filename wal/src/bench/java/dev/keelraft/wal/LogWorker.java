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

/**
 * Runs the commands of {@link FreshParts} on one log, and answers each with {@code = NANOSECONDS RESULT}. The
 * programs in {@code src/bench/go} and {@code src/bench/rust} do the same.
 *
 * <pre>
 *   size BYTES                  sets the length of the payloads
 *   open                        opens or creates the log; returns its last index
 *   append GROUPS COUNT SYNCS   appends COUNT entries to each group for each sync; returns the longest time of one sync
 *                               with its appends
 *   release KEPT                releases all entries of group 0 except for the last ones
 *   check GROUP FIRST           reads from an index to the end; returns how many entries have the right payload
 *   random COUNT                does the same for single entries of group 0 at random indexes
 * </pre>
 */
abstract class LogWorker {
    private static final int POOL_BYTES = 2 << 20;
    private static final int ENTRIES_PER_READ = 1000;

    private final Random random = new Random(1);
    private byte[][] payloads = {};
    private long last;

    /** Opens or creates the log, and returns its last index. */
    abstract long open(Path directory);

    /** Appends entries to each group, and makes them durable with one sync. */
    abstract void append(int groups, long first, int count);

    abstract void release(long index) throws IOException;

    /** Returns the payloads of consecutive entries. */
    abstract List<ByteBuffer> read(long group, long first, int count);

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
            case "release" -> release(last - numbers[0]);
            case "check" -> {
                for (long first = numbers[1]; first <= last; first += ENTRIES_PER_READ) {
                    result += countCorrect(numbers[0], first, (int) Math.min(ENTRIES_PER_READ, last + 1 - first));
                }
            }
            case "random" -> {
                for (int i = 0; i < numbers[0]; i++) {
                    result += countCorrect(0, 1 + random.nextLong(last), 1);
                }
            }
            default -> throw new IllegalArgumentException("unknown command: " + command);
        }
        return result;
    }

    private int countCorrect(long group, long first, int count) {
        int correct = 0;
        long index = first;
        for (ByteBuffer found : read(group, first, count)) {
            correct += found.equals(ByteBuffer.wrap(payload(group, index++))) ? 1 : 0;
        }
        return correct;
    }
}
