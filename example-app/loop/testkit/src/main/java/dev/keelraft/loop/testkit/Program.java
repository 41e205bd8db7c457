package dev.keelraft.loop.testkit;

import dev.keelraft.loop.AsyncLoop;
import dev.keelraft.loop.Leadership;
import dev.keelraft.wal.Wal;

/**
 * What your process does beside its loop, such as reading the log for consumers. A crash drops this object. Use no thread or
 * clock: {@link dev.keelraft.testkit.Site#millis} is the time, {@code disk} and {@code later} call back, and {@code violated} reports a broken promise.
 */
public interface Program {
    /** Is called once, when the loop has started. */
    default void start(AsyncLoop loop, Wal wal) {}

    /** Returns whether the loop has {@link AsyncLoop.Builder#forwarding}. */
    default boolean forwards() {
        return false;
    }

    /** See {@link AsyncLoop.Builder#onLeadership}. An exception ends the run. */
    default void lead(Leadership leadership) {}

    /** See {@link dev.keelraft.loop.Compaction#retainFrom}. The simulator chooses the rest of the compaction. */
    default long retainFrom(long snapshotIndex) {
        return Long.MAX_VALUE;
    }

    /** See {@link dev.keelraft.testkit.Host#checkAtEnd}. */
    default void checkAtEnd() {}
}
