package dev.keelraft;

import dev.keelraft.model.Entry;
import java.util.Arrays;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Entries with consecutive indexes, which can be added and removed at low cost at both ends.
 *
 * <p>The entries are in a ring buffer. It keeps no reference to a removed entry, so that the entry can be freed (a list
 * that is only re-sliced keeps all entries that it ever had: etcd issue 7758).
 */
sealed class EntryDeque permits Unstable {
    private static final int SMALLEST = 8;

    /**
     * The largest array that an empty ring keeps: enough for a busy group, and small enough for a host with many idle
     * groups.
     */
    private static final int KEPT_WHEN_EMPTY = 64;

    private static final @Nullable Entry[] NONE = {};

    /** The most that {@link Entry#wireBytes()} adds to a payload: the type, two numbers of 63 bits, and the length. */
    private static final int MOST_OVERHEAD = 2 + 10 + 10 + 6;

    /** The ring buffer. Its length is a power of two, or 0. The lowest bits of an entry's index are its slot. */
    private @Nullable Entry[] slots = NONE;

    private long firstIndex;
    private long lastIndex;

    /**
     * The longest payload since the deque was last empty. It shows that most ranges are far below a limit. To measure each of their entries
     * would take a quarter of the kernel's time.
     */
    private int longestPayload;

    /**
     * The entries that were last asked for or added together, and their first index; null if these entries may have
     * changed. A node hands out the same entries several times: to its followers, to its disk, and to be applied.
     */
    private @Nullable List<Entry> last;

    private long lastFrom;

    /** How many entries were last removed together. As many are likely to come again, so the ring grows to that length in one step. */
    private int lastRemoved;

    EntryDeque(long firstIndex) {
        release(firstIndex);
    }

    /** Returns the index of the first entry, or the index that the first entry will get. */
    long firstIndex() {
        return firstIndex;
    }

    /** Returns the index of the last entry, or {@code firstIndex() - 1}. */
    long lastIndex() {
        return lastIndex;
    }

    boolean isEmpty() {
        return lastIndex < firstIndex;
    }

    /** Returns the entry at an index, which must be in the deque. */
    Entry get(long index) {
        if (index < firstIndex || index > lastIndex) {
            throw new IndexOutOfBoundsException(
                    "index " + index + " is not in [" + firstIndex + ", " + lastIndex + "]");
        }
        Entry entry = slots[slot(index)];
        assert entry != null && entry.index() == index;
        return entry;
    }

    /**
     * Returns the entries of the longest range that starts at {@code low}, ends at {@code high} or before, and takes at
     * most {@code maxBytes} of {@link Entry#wireBytes()}. The first entry is always in the range.
     */
    List<Entry> within(long low, long high, long maxBytes) {
        boolean surelyFits = (high - low) * ((long) longestPayload + MOST_OVERHEAD) <= maxBytes;
        long end = surelyFits ? high : endWithin(low, high, maxBytes);
        if (last == null || low != lastFrom || end - low != last.size()) {
            last = copy(low, end);
            lastFrom = low;
        }
        return last;
    }

    private long endWithin(long low, long high, long maxBytes) {
        long bytes = 0;
        long end = low;
        while (end < high) {
            long next = bytes + get(end).wireBytes();
            if (next > maxBytes && end > low) {
                break;
            }
            bytes = next;
            end++;
        }
        return end;
    }

    /** Returns the entries in {@code [low, high)} as an immutable list. */
    private List<Entry> copy(long low, long high) {
        if (high <= low) {
            return List.of();
        }
        Entry end = get(high - 1);
        if (high - low == 1) {
            return List.of(end);
        }
        Entry[] copied = new Entry[(int) (high - low)];
        int from = slot(get(low).index());
        int beforeWrap = Math.min(copied.length, slots.length - from);
        System.arraycopy(slots, from, copied, 0, beforeWrap);
        System.arraycopy(slots, 0, copied, beforeWrap, copied.length - beforeWrap);
        return List.of(copied);
    }

    /** Appends an entry, whose index must be the next. */
    void add(Entry entry) {
        long index = lastIndex + 1;
        checkFollows(lastIndex, entry);
        if (index - firstIndex == slots.length) {
            grow();
        }
        longestPayload = Math.max(longestPayload, entry.payloadBytes());
        slots[slot(index)] = entry;
        lastIndex = index;
    }

    /** Appends entries, at least one. The list must be immutable, because {@link #within} may return it. */
    void addAll(List<Entry> entries) {
        int count = entries.size();
        while (lastIndex + count - firstIndex >= slots.length) {
            grow();
        }
        long index = lastIndex;
        int longest = longestPayload;
        for (int i = 0; i < count; i++) {
            Entry entry = entries.get(i);
            checkFollows(index, entry);
            longest = Math.max(longest, entry.payloadBytes());
            slots[slot(++index)] = entry;
        }
        lastIndex = index;
        longestPayload = longest;
        last = entries;
        lastFrom = entries.get(0).index();
    }

    private static void checkFollows(long index, Entry entry) {
        if (entry.index() != index + 1) {
            throw new IllegalArgumentException("entry " + entry + " cannot follow index " + index);
        }
    }

    /** Removes all entries from an index on. */
    void truncateFrom(long index) {
        last = null;
        while (lastIndex >= index && !isEmpty()) {
            slots[slot(lastIndex--)] = null;
        }
    }

    /** Removes all entries up to and including an index, which must not be after the last entry. */
    void removeThrough(long index) {
        last = null;
        long end = Math.min(index, lastIndex);
        lastRemoved = (int) Math.max(0, end + 1 - firstIndex);
        for (int i = 0; i < lastRemoved; i++) {
            slots[slot(firstIndex + i)] = null;
        }
        firstIndex += lastRemoved;
        if (isEmpty()) {
            release(firstIndex);
        }
    }

    /** Removes all entries; the next entry will have the given index. */
    void reset(long nextIndex) {
        truncateFrom(firstIndex);
        release(nextIndex);
    }

    private void release(long nextIndex) {
        firstIndex = nextIndex;
        lastIndex = nextIndex - 1;
        longestPayload = 0;
        if (slots.length > KEPT_WHEN_EMPTY) {
            slots = NONE;
        }
    }

    private int slot(long index) {
        return (int) index & (slots.length - 1);
    }

    private void grow() {
        int wanted = Math.max(SMALLEST, Math.max(lastRemoved, slots.length + 1));
        @Nullable Entry[] larger = new Entry[2 * Integer.highestOneBit(wanted - 1)];
        for (long index = firstIndex; index <= lastIndex; ) {
            int count = (int) Math.min(lastIndex + 1 - index, slots.length - slot(index));
            System.arraycopy(slots, slot(index), larger, (int) index & (larger.length - 1), count);
            index += count;
        }
        slots = larger;
    }

    @Override
    public String toString() {
        return "[" + firstIndex + ", " + lastIndex() + "] in " + Arrays.toString(slots);
    }
}
