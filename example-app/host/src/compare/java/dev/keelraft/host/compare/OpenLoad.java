package dev.keelraft.host.compare;

import dev.keelraft.host.RequestFailedException;
import dev.keelraft.host.RequestFailure;
import java.util.Queue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.LongAdder;
import java.util.concurrent.locks.LockSupport;
import java.util.function.Supplier;

/** A client that sends commands at a fixed rate, whatever becomes of them. */
final class OpenLoad {
    /** For how long the client waits for the first answer after its load. */
    static final long MOST_RECOVERY_MILLIS = 30_000;

    private final Queue<Long> latencies = new ConcurrentLinkedQueue<>();
    private final LongAdder refused = new LongAdder();
    private final LongAdder late = new LongAdder();

    private OpenLoad() {}

    /**
     * Returns five numbers: the answers a second in the second half of the time, their 99th percentile in microseconds,
     * how many commands were refused, how many have failed otherwise, and the milliseconds from the end of the load until
     * a new command is answered.
     */
    static String run(Supplier<CompletableFuture<?>> command, int perSecond, long millis) {
        OpenLoad load = new OpenLoad();
        long nanos = TimeUnit.MILLISECONDS.toNanos(millis);
        long begin = System.nanoTime();
        for (long sent = 0, now = begin; now - begin < nanos; now = System.nanoTime()) {
            for (; sent * 1_000_000_000 < (now - begin) * perSecond; sent++) {
                load.send(command, begin + nanos / 2, begin + nanos);
            }
            LockSupport.parkNanos(500_000);
        }
        long recovery = recoveryMillis(command);
        long[] sorted = load.latencies.stream().mapToLong(each -> each).sorted().toArray();
        long p99 = sorted.length == 0 ? 0 : sorted[sorted.length * 99 / 100] / 1000;
        return 2000L * sorted.length / millis + " " + p99 + " " + load.refused + " " + load.late + " " + recovery;
    }

    private void send(Supplier<CompletableFuture<?>> command, long countsFrom, long countsUntil) {
        long sentAt = System.nanoTime();
        var _ = command.get().whenComplete((result, thrown) -> {
            long now = System.nanoTime();
            if (thrown instanceof RequestFailedException e && e.failure() == RequestFailure.TOO_MANY_REQUESTS) {
                refused.increment();
            } else if (thrown != null) {
                late.increment();
            } else if (now - countsFrom >= 0 && now - countsUntil < 0) {
                latencies.add(now - sentAt);
            }
        });
    }

    private static long recoveryMillis(Supplier<CompletableFuture<?>> command) {
        long begin = System.nanoTime();
        long millis;
        boolean isAnswered;
        do {
            isAnswered =
                    command.get().handle((result, thrown) -> thrown == null).join();
            millis = TimeUnit.NANOSECONDS.toMillis(System.nanoTime() - begin);
            LockSupport.parkNanos(10_000_000);
        } while (!isAnswered && millis < MOST_RECOVERY_MILLIS);
        return Math.min(millis, MOST_RECOVERY_MILLIS);
    }
}
