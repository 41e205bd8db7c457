package dev.keelraft.testkit.internal;

import java.nio.ByteBuffer;
import java.util.Arrays;
import java.util.BitSet;
import java.util.Random;
import java.util.TreeMap;

/** The bytes of a file: those that programs see (the page cache), and those that would survive a power loss. */
public final class Inode implements Node {
    public static final int SECTOR = 512;

    private String name = "";
    private byte[] cache = {};
    private int size;
    private byte[] disk = {};
    private int diskSize;
    private long writes;

    /** The sectors that a write after the end has skipped. They take no space. */
    private final BitSet holes = new BitSet();

    /**
     * The sectors written since the last force, each with its first written byte and the end of its written bytes.
     */
    private final TreeMap<Integer, int[]> unsynced = new TreeMap<>();

    @Override
    public void called(String newName) {
        name = newName;
    }

    public String name() {
        return name;
    }

    /** Returns the length that programs see. */
    public int bytes() {
        return size;
    }

    /** Returns the length without the holes. */
    public long usedBytes() {
        return size - (long) SECTOR * holes.cardinality();
    }

    /** Returns by how much a write would raise {@link #usedBytes}. */
    public long bytesToAllocate(long position, int bytes) {
        int first = (int) (position / SECTOR);
        long skipped = Math.max(0, first - sectorsOf(size));
        long filled =
                bytes == 0 ? 0 : holes.get(first, sectorsOf(position + bytes)).cardinality();
        return Math.max(0, position + bytes - size) + SECTOR * (filled - skipped);
    }

    private static int sectorsOf(long bytes) {
        return (int) ((bytes + SECTOR - 1) / SECTOR);
    }

    /** Returns the number of writes so far. */
    public long writes() {
        return writes;
    }

    int unsyncedSectors() {
        return unsynced.size();
    }

    /** Returns the bytes that programs see. */
    public byte[] content() {
        return Arrays.copyOf(cache, size);
    }

    /** Reads up to the end of the buffer or of the file, and returns the number of bytes. */
    public int read(ByteBuffer into, long position) {
        int count = (int) Math.min(into.remaining(), size - position);
        into.put(cache, (int) position, count);
        return count;
    }

    /** Inverts one bit, on the disk and in the cache. */
    public void flip(long bit) {
        cache[(int) (bit / 8)] ^= (byte) (1 << (bit % 8));
        disk = content();
        diskSize = size;
    }

    /** Shortens the file. The bytes after its end read as zeros when it grows again. */
    public void truncate(int length) {
        write(ByteBuffer.allocate(size - length), length);
        size = length;
    }

    public void write(ByteBuffer from, long position) {
        int start = (int) position;
        int end = start + from.remaining();
        if (end > cache.length) {
            cache = Arrays.copyOf(cache, Math.max(end, 2 * cache.length));
        }
        from.get(cache, start, end - start);
        writes++;
        holes.set(Math.min(sectorsOf(size), start / SECTOR), start / SECTOR);
        holes.clear(start / SECTOR, sectorsOf(end));
        size = Math.max(size, end);
        for (int sector = start / SECTOR; sector * SECTOR < end; sector++) {
            int low = Math.max(start, sector * SECTOR);
            int high = Math.min(end, (sector + 1) * SECTOR);
            unsynced.merge(sector, new int[] {low, high}, (a, b) ->
                    new int[] {Math.min(a[0], b[0]), Math.max(a[1], b[1])});
        }
    }

    public void persist() {
        growDisk();
        unsynced.values().forEach(range -> copyToDisk(range[0], range[1]));
        unsynced.clear();
        diskSize = size;
    }

    /**
     * Returns the size of the sectors that a write would change on the disk, without those that an earlier write
     * has changed already.
     */
    public long bytesToCopy(long position, int bytes) {
        int first = (int) (position / SECTOR);
        int behind = (int) ((position + bytes + SECTOR - 1) / SECTOR);
        return (long) SECTOR * (behind - first - unsynced.subMap(first, behind).size());
    }

    /*
     * Simulates a failed fsync: ext4, XFS and Btrfs then mark the pages clean, so the next fsync succeeds without
     * writing anything.
     */
    public void persistSomeAndForgetTheRest(Random random) {
        growDisk();
        diskSize = random.nextBoolean() ? size : diskSize;
        for (int[] range : unsynced.values()) {
            if (random.nextBoolean()) {
                copyToDisk(range[0], range[1]);
            }
        }
        unsynced.clear();
    }

    /*
     * Forces a random part of the sectors, as a device that reports false forces does. Returns whether any sector
     * was left out.
     */
    public boolean persistSome(Random random) {
        growDisk();
        diskSize = random.nextBoolean() ? size : diskSize;
        unsynced.values().removeIf(range -> {
            boolean done = random.nextBoolean();
            if (done) {
                copyToDisk(range[0], range[1]);
            }
            return done;
        });
        return !unsynced.isEmpty() || diskSize != size;
    }

    void crash(PowerLoss loss) {
        growDisk();
        diskSize = loss.keepsLength() ? size : diskSize;
        unsynced.values().forEach(range -> loss.sector(disk, cache, range[0], range[1]));
        unsynced.clear();
        // The bytes after the end never existed: they read as zeros when the file grows again.
        Arrays.fill(disk, diskSize, disk.length, (byte) 0);
        cache = disk.clone();
        size = diskSize;
        holes.clear(size / SECTOR, Integer.MAX_VALUE);
    }

    private void growDisk() {
        if (disk.length < cache.length) {
            disk = Arrays.copyOf(disk, cache.length);
        }
    }

    private void copyToDisk(int from, int to) {
        System.arraycopy(cache, from, disk, from, to - from);
    }

    Inode copy() {
        Inode copy = new Inode();
        copy.name = name;
        // After a truncation, unsynced sectors can be after the end.
        copy.cache = Arrays.copyOf(
                cache,
                unsynced.isEmpty() ? size : Math.max(size, unsynced.lastEntry().getValue()[1]));
        copy.size = size;
        copy.holes.or(holes);
        copy.disk = Arrays.copyOf(disk, Math.max(diskSize, Math.min(disk.length, size)));
        copy.diskSize = diskSize;
        unsynced.forEach((sector, range) -> copy.unsynced.put(sector, range.clone()));
        return copy;
    }
}
