package dev.keelraft.wal;

import dev.keelraft.model.Entry;
import java.util.Iterator;
import java.util.LinkedHashMap;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/**
 * The entries of a group on the heap, within its share of a {@link CacheBudget}. One half is for the last entries of
 * the log, which are read most often: to apply them, and to send them to followers that are nearly up to date. The
 * other half is for frames that were read for a follower that lags. An entry counts with its payload and
 * {@link #ENTRY_BYTES}.
 *
 * <p>Entries whose frames are not written yet cannot be read from a file, so they stay in the cache even above the
 * limit. The writer keeps no more than about 1 MiB of such entries.
 */
final class EntryCache {
    /** The approximate size of an entry on the heap, without its payload. */
    static final int ENTRY_BYTES = 64;

    private static final int SMALLEST = 8;
    private static final @Nullable Entry[] NO_RING = {};

    private final CacheBudget budget;

    /** A ring of consecutive entries that ends with the last entry of the log. Its length is a power of two. */
    private @Nullable Entry[] ring = NO_RING;

    private int head;
    private int size;
    private long firstIndex;
    private long ringBytes;

    /** Null as long as there has been none. */
    private @Nullable LinkedHashMap<Long, Block> blocks;

    private long blockBytes;

    /** Consecutive entries of one frame. */
    record Block(long firstIndex, Entry[] entries, long bytes) {
        static final Block NONE = new Block(0, new Entry[0], 0);

        boolean holds(long index) {
            return index >= firstIndex && index < endIndex();
        }

        /** Returns the index after the last entry. */
        long endIndex() {
            return firstIndex + entries.length;
        }

        Entry get(long index) {
            return entries[(int) (index - firstIndex)];
        }
    }

    EntryCache(CacheBudget budget, long nextIndex) {
        this.budget = budget;
        firstIndex = nextIndex;
    }

    static long bytesOf(Entry entry) {
        return entry.data().length + (long) ENTRY_BYTES;
    }

    /** Returns how many bytes of entries from files fit into the cache. */
    long maxBlockBytes() {
        return budget.share() / 2;
    }

    /** Returns the current size in bytes. */
    long bytes() {
        return ringBytes + blockBytes;
    }

    /** Returns the size of the last entries in bytes. */
    long recentBytes() {
        return ringBytes;
    }

    /** Returns the entry at an index, if it is one of the last entries; otherwise null. */
    @Nullable
    Entry recent(long index) {
        return index < firstIndex || index - firstIndex >= size ? null : ring[slot(index)];
    }

    private int slot(long index) {
        return (head + (int) (index - firstIndex)) & (ring.length - 1);
    }

    /** Adds an entry, and removes all entries at its index and after it. */
    void add(Entry entry) {
        truncateFrom(entry.index());
        if (size == 0) {
            firstIndex = entry.index();
        }
        if (ring.length == 0) {
            ring = new Entry[SMALLEST];
            budget.join();
        } else if (size == ring.length) {
            grow();
        }
        ring[slot(entry.index())] = entry;
        size++;
        ringBytes += bytesOf(entry);
    }

    private void truncateFrom(long index) {
        while (size > 0 && firstIndex + size > index) {
            int last = slot(firstIndex + size - 1);
            forget(last);
        }
    }

    private void forget(int slot) {
        ringBytes -= bytesOf(Objects.requireNonNull(ring[slot]));
        ring[slot] = null;
        size--;
    }

    private void grow() {
        @Nullable Entry[] larger = new Entry[2 * ring.length];
        for (int i = 0; i < size; i++) {
            larger[i] = ring[(head + i) & (ring.length - 1)];
        }
        ring = larger;
        head = 0;
    }

    /**
     * Returns whether the oldest of the last entries should be removed. It is read from its file when it is needed
     * again.
     */
    boolean isOverFull() {
        return ringBytes > budget.share() / 2;
    }

    /**
     * Removes the oldest of the last entries until an eighth of their space is free, but only entries before an index.
     * The processor loads several old entries much faster together than one at each append.
     */
    void evictBefore(long index) {
        long maxBytes = budget.share() / 2;
        maxBytes -= maxBytes / 8;
        while (ringBytes > maxBytes && firstIndex < index) {
            removeThrough(firstIndex);
        }
    }

    /** Returns whether any of the last entries is here. */
    boolean hasRecent() {
        return size > 0;
    }

    /** Returns the index of the oldest of the last entries. */
    long oldestRecent() {
        return firstIndex;
    }

    /** Removes entries up to an index. */
    void removeThrough(long index) {
        while (size > 0 && firstIndex <= index) {
            forget(head);
            head = (head + 1) & (ring.length - 1);
            firstIndex++;
        }
        if (size == 0 && ring.length > SMALLEST) {
            release();
        }
    }

    /** Returns the entries that were read from a frame, if they are still in the cache. */
    @Nullable
    Block block(long frameLsn) {
        return blocks == null ? null : blocks.get(frameLsn);
    }

    /**
     * Adds the entries that were read from a frame, unless they exceed the limit. Removes the blocks that were not used
     * for the longest time.
     */
    void keep(long frameLsn, Block block) {
        LinkedHashMap<Long, Block> kept = blocks == null ? new LinkedHashMap<>(16, 0.75f, true) : blocks;
        blocks = kept;
        Block before = kept.remove(frameLsn);
        blockBytes -= before == null ? 0 : before.bytes();
        long most = maxBlockBytes();
        if (block.bytes() > most) {
            return;
        }
        kept.put(frameLsn, block);
        blockBytes += block.bytes();
        for (Iterator<Block> oldest = kept.values().iterator(); blockBytes > most; ) {
            blockBytes -= oldest.next().bytes();
            oldest.remove();
        }
    }

    private void release() {
        if (ring.length > 0) {
            ring = NO_RING;
            head = 0;
            budget.leave();
        }
    }

    /** Removes everything. */
    void clear() {
        removeThrough(firstIndex + size - 1);
        trim();
    }

    /** Removes what was read from files. If there are no last entries either, gives back all memory. */
    void trim() {
        blocks = null;
        blockBytes = 0;
        if (size == 0) {
            release();
        }
    }
}
