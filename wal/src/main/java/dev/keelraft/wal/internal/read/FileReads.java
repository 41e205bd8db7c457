package dev.keelraft.wal.internal.read;

import java.util.concurrent.atomic.LongAdder;
import java.util.concurrent.locks.Lock;
import java.util.concurrent.locks.ReentrantLock;
import java.util.function.Supplier;

/**
 * Counts what nodes and consumers read from the files. While a node reads there, the consumers take turns, so that all of them
 * together have only as much of the disk and the processors as one. A node never waits here. Thread-safe.
 */
public final class FileReads {
    /** After a read of a node, consumers take turns for so many bytes. The log has no clock. */
    public static final long BYTES_IN_TURNS = 32 << 20;

    private final LongAdder misses = new LongAdder();
    private final LongAdder nodeBytes = new LongAdder();
    private final LongAdder consumerBytes = new LongAdder();
    private final Lock turn = new ReentrantLock(true);
    private volatile long turnsEndBytes;

    /** Notes that a node needs entries from the files. */
    void countMiss() {
        misses.increment();
        turnsEndBytes = consumerBytes.sum() + BYTES_IN_TURNS;
    }

    void countForNode(int bytes) {
        nodeBytes.add(bytes);
    }

    void countForConsumer(int bytes) {
        consumerBytes.add(bytes);
    }

    public <T> T asConsumer(Supplier<T> read) {
        if (consumerBytes.sum() >= turnsEndBytes) {
            return read.get();
        }
        turn.lock();
        try {
            return read.get();
        } finally {
            turn.unlock();
        }
    }

    public long misses() {
        return misses.sum();
    }

    public long bytes() {
        return nodeBytes.sum() + consumerBytes.sum();
    }
}
