package dev.keelraft.wal;

import java.util.Iterator;
import java.util.LinkedHashMap;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * The entries that all groups have read from the files, by the position of their frame. The block that was not used for
 * the longest time is removed first, whatever its group. Thread-safe.
 */
final class BlockCache {
    /** The approximate size of a block on the heap, without its entries. */
    static final int BLOCK_BYTES = 128;

    /** The size of a read in the background, if that is more than one frame. */
    private static final long MAX_FETCH_BYTES = 1 << 20;

    private final long maxBytes;
    private final Map<Long, Block> blocks = new LinkedHashMap<>(16, 0.75f, true);
    private long bytes;
    private int runningFetches;

    BlockCache(long maxBytes) {
        this.maxBytes = maxBytes;
    }

    long maxBytes() {
        return maxBytes;
    }

    /** Returns the block of a frame if it has an index; otherwise null. */
    synchronized @Nullable Block get(long frameLsn, long index) {
        Block block = blocks.get(frameLsn);
        return block != null && block.holds(index) ? block : null;
    }

    /** Adds a block. One that is larger than the cache stays until the next call of this method or of {@link #shrink}. */
    synchronized void keep(long frameLsn, Block block) {
        remove(frameLsn);
        shrinkTo(Math.max(0, maxBytes - bytesOf(block)));
        blocks.put(frameLsn, block);
        bytes += bytesOf(block);
    }

    /** Removes a block that is larger than the cache. */
    synchronized void shrink() {
        shrinkTo(maxBytes);
    }

    private void shrinkTo(long keptBytes) {
        for (Iterator<Block> oldest = blocks.values().iterator(); bytes > keptBytes; ) {
            bytes -= bytesOf(oldest.next());
            oldest.remove();
        }
    }

    synchronized void remove(long frameLsn) {
        Block removed = blocks.remove(frameLsn);
        bytes -= removed == null ? 0 : bytesOf(removed);
    }

    private static long bytesOf(Block block) {
        return block.bytes() + BLOCK_BYTES;
    }

    /** Counts reads in the background that begin or end. */
    synchronized void addRunningFetches(int difference) {
        runningFetches += difference;
    }

    /** Returns how many bytes the next read in the background may bring, so that it displaces few results of others. */
    synchronized long fetchBytes() {
        return Math.min(MAX_FETCH_BYTES, maxBytes / 4 / (runningFetches + 1));
    }
}
