package dev.keelraft.groups.compare;

import java.util.concurrent.Semaphore;
import java.util.concurrent.locks.LockSupport;
import java.util.function.Consumer;

/**
 * Runs a load at a fixed rate. A latency counts from when the request was due, so a stall also counts for each request that
 * it has delayed. {@code load.go} does the same: change both.
 */
final class FixedRate {
    private static final long MILLI = 1_000_000;

    private FixedRate() {}

    /**
     * Sends all requests that are due within {@code millis}, and waits for them. Returns the answer to the order {@code pace}.
     *
     * @param periodNanos in this time, as many requests become due as the member may have in flight
     */
    static String run(Load load, long millis, long periodNanos) throws InterruptedException {
        Tally tally = new Tally();
        // A late request waits here. Without a bound, each library would refuse it by its own rule.
        Semaphore free = new Semaphore(load.inFlight);
        Consumer<Call> onAnswer = call -> {
            tally.add(call, System.nanoTime());
            free.release();
        };
        long begin = System.nanoTime();
        for (long sent = 0; sent * periodNanos < millis * MILLI * load.inFlight; sent++) {
            // Whole milliseconds, so that this thread does not wake up for each request.
            long due = begin + sent * periodNanos / load.inFlight / MILLI * MILLI;
            for (long wait = due - System.nanoTime(); wait > 0; wait = due - System.nanoTime()) {
                LockSupport.parkNanos(wait);
            }
            free.acquire();
            load.send(new Call(onAnswer), due);
        }
        free.acquire(load.inFlight);
        return tally.answer(System.nanoTime() - begin);
    }
}
