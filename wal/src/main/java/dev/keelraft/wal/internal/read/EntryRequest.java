package dev.keelraft.wal.internal.read;

import dev.keelraft.model.Entry;
import java.util.ArrayList;
import java.util.List;

/** The answer to one request for entries, while it is collected. It takes the first entry however large that is. */
public final class EntryRequest {
    private final List<Entry> found = new ArrayList<>();
    private final long low;
    private final long maxBytes;
    private final boolean onlyChecks;
    private long next;
    private long high;
    private long leftBytes;

    public EntryRequest(long low, long high, long maxBytes) {
        this(low, high, maxBytes, false);
    }

    /** Returns a request that only lets whole frames be read and checked, and takes no entry. */
    public static EntryRequest checking(long low, long maxBytes) {
        return new EntryRequest(low, Long.MAX_VALUE, maxBytes, true);
    }

    private EntryRequest(long low, long high, long maxBytes, boolean onlyChecks) {
        this.low = low;
        this.onlyChecks = onlyChecks;
        this.maxBytes = Math.max(0, maxBytes);
        this.next = low;
        this.high = high;
        this.leftBytes = this.maxBytes;
    }

    public long next() {
        return next;
    }

    public long high() {
        return high;
    }

    long maxBytes() {
        return maxBytes;
    }

    public long leftBytes() {
        return leftBytes;
    }

    /** A node continues so long, even without bytes left: that begins the read of its next entry. */
    boolean isOpen() {
        return next < high;
    }

    public boolean isComplete() {
        return !isOpen() || (leftBytes <= 0 && hasBegun());
    }

    public boolean hasBegun() {
        return next > low;
    }

    /** Passes the entries of a checked frame, if it takes none. */
    void maybeSkip(long endIndex, long frameBytes) {
        if (onlyChecks) {
            next = Math.max(next, endIndex);
            leftBytes -= frameBytes;
        }
    }

    /** Returns whether the next entry may have so many bytes. Otherwise the request is complete. */
    boolean admits(long bytes) {
        high = bytes > leftBytes && !found.isEmpty() ? next : high;
        return next < high;
    }

    void offer(Entry entry) {
        long bytes = entry.wireBytes();
        if (admits(bytes)) {
            leftBytes -= bytes;
            found.add(entry);
            next++;
        }
    }

    public List<Entry> entries() {
        return List.copyOf(found);
    }
}
