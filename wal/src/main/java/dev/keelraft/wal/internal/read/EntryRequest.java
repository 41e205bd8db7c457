package dev.keelraft.wal.internal.read;

import dev.keelraft.model.Entry;
import java.util.ArrayList;
import java.util.List;

/** The answer to one request for entries, while it is collected. It takes the first entry however large that is. */
public final class EntryRequest {
    private final List<Entry> found = new ArrayList<>();
    private final long maxBytes;
    private long next;
    private long high;
    private long leftBytes;

    public EntryRequest(long low, long high, long maxBytes) {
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
        return !isOpen() || (leftBytes <= 0 && !found.isEmpty());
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
