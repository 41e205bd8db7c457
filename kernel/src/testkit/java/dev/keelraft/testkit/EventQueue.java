package dev.keelraft.testkit;

import java.util.PriorityQueue;
import java.util.function.BooleanSupplier;

/**
 * Virtual time in milliseconds, and the events to come. Events of the same millisecond run in the order in which they
 * were added.
 */
final class EventQueue {
    private record Item(long time, long number, Runnable action) implements Comparable<Item> {
        @Override
        public int compareTo(Item other) {
            int byTime = Long.compare(time, other.time);
            return byTime != 0 ? byTime : Long.compare(number, other.number);
        }
    }

    /** Ends a run: see {@link #endAfter}. */
    static final class TimeIsOver extends RuntimeException {
        private static final long serialVersionUID = 1L;
    }

    private final PriorityQueue<Item> items = new PriorityQueue<>(1024);
    private long now;
    private long noted;
    private long done;
    private long lastMillis = Long.MAX_VALUE;
    private Runnable observer = () -> {};

    long now() {
        return now;
    }

    /** Returns how many events have run. */
    long done() {
        return done;
    }

    void at(long time, Runnable action) {
        items.add(new Item(Math.max(time, now), noted++, action));
    }

    void in(long millis, Runnable action) {
        at(now + millis, action);
    }

    /** Sets what is called after each event. It must not add events. */
    void afterEach(Runnable call) {
        observer = call;
    }

    /** Lets no event run after a time. */
    void endAfter(long millis) {
        lastMillis = millis;
    }

    /** Runs all events up to a time. */
    void runUntil(long time) {
        for (Item next = items.peek(); next != null && next.time <= time; next = items.peek()) {
            if (next.time > lastMillis) {
                throw new TimeIsOver();
            }
            items.remove();
            now = next.time;
            done++;
            next.action.run();
            observer.run();
        }
        now = Math.max(now, time);
    }

    /**
     * Runs events until a condition holds, which is checked every {@code step} milliseconds, or until {@code patience}
     * is over.
     */
    void runFor(long patience, long step, BooleanSupplier condition) {
        long end = now + patience;
        while (now < end && !condition.getAsBoolean()) {
            runUntil(now + step);
        }
    }
}
