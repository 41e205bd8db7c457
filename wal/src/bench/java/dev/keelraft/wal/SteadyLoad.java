package dev.keelraft.wal;

import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;

/**
 * Decides what a host with many groups appends and releases. {@code load.rs} in {@code src/bench/rust} makes the same
 * decisions.
 *
 * <p>A write has 48 entries of 512 to 1,536 bytes, for groups that are drawn by Zipf's law. A tenth of the groups is
 * idle, with 1 to 8 entries that are never released. Each other group is visited once in a period, and then releases
 * its committed entries if it has at least 50 entries.
 */
final class SteadyLoad {
    /** A period has 256 MiB of payload. */
    static final int WRITES_PER_PERIOD = 5460;

    private static final int ENTRIES_PER_WRITE = 48;
    private static final int RELEASE_THRESHOLD = 50;
    private static final int MAX_IDLE_ENTRIES = 8;

    /** Consecutive entries of a group. All earlier entries are committed. */
    record Append(int group, long first, int count) {}

    /** A snapshot of a group, which releases the entries up to its index. */
    record Release(int group, long index) {}

    private final byte[] pool = new byte[2 << 20];
    private final long[] last;
    private final long[] committed;
    private final long[] released;
    private final int[] drawnEntries;
    private long seed = 1;
    private long writes;
    private long visits;

    SteadyLoad(int groups) {
        last = new long[groups];
        committed = new long[groups];
        released = new long[groups];
        drawnEntries = new int[groups];
        for (int i = 0; i < pool.length; i++) {
            pool[i] = (byte) random();
        }
    }

    int groups() {
        return last.length;
    }

    /** Returns the number of groups that are not idle. They have the lowest ids. */
    int activeGroups() {
        return groups() - groups() / 10;
    }

    long firstIndex(int group) {
        return released[group] + 1;
    }

    long lastIndex(int group) {
        return last[group];
    }

    /** Draws the first entries of a group. Their number varies, so that the groups do not release together. */
    Append firstAppend(int group) {
        return append(group, 1 + (int) (random() % (group < activeGroups() ? RELEASE_THRESHOLD : MAX_IDLE_ENTRIES)));
    }

    /** Draws the entries of the next write. */
    List<Append> nextAppends() {
        writes++;
        int[] drawn = new int[ENTRIES_PER_WRITE];
        for (int i = 0; i < drawn.length; i++) {
            drawn[i] = (int) Math.pow(activeGroups() + 1, random() / 0x1p32) - 1;
            drawnEntries[drawn[i]]++;
        }
        List<Append> appends = new ArrayList<>(ENTRIES_PER_WRITE);
        for (int group : drawn) {
            if (drawnEntries[group] > 0) {
                appends.add(append(group, drawnEntries[group]));
                drawnEntries[group] = 0;
            }
        }
        return appends;
    }

    private Append append(int group, int count) {
        committed[group] = last[group];
        last[group] += count;
        return new Append(group, committed[group] + 1, count);
    }

    /** Visits the groups that are due before the next write. */
    List<Release> nextReleases() {
        List<Release> releases = new ArrayList<>();
        for (; visits < (writes + 1) * activeGroups() / WRITES_PER_PERIOD; visits++) {
            // The prime spreads the busy groups over the period.
            int group = (int) (visits * 7919 % activeGroups());
            if (last[group] - released[group] >= RELEASE_THRESHOLD && committed[group] > released[group]) {
                released[group] = committed[group];
                releases.add(new Release(group, released[group]));
            }
        }
        return releases;
    }

    /** Returns a new array, as a host receives one for each entry. */
    byte[] payload(int group, long index) {
        int start = payloadStart(group, index);
        return Arrays.copyOfRange(pool, start, payloadEnd(start));
    }

    boolean isPayload(int group, long index, byte[] data) {
        int start = payloadStart(group, index);
        return Arrays.equals(data, 0, data.length, pool, start, payloadEnd(start));
    }

    private static int payloadStart(int group, long index) {
        return (int) ((group * 7919L + index * 104_729) & 0xfffff);
    }

    private static int payloadEnd(int start) {
        return start + 512 + start % 1025;
    }

    /** Returns a checksum of the last indexes of all groups. */
    long checksum() {
        return Arrays.stream(last).reduce(0, (sum, index) -> (sum * 31 + index) % Integer.MAX_VALUE);
    }

    /** Returns 32 random bits. */
    private long random() {
        seed = seed * 6364136223846793005L + 1;
        return seed >>> 32;
    }
}
