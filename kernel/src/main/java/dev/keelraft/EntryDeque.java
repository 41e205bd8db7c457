package dev.keelraft;

import dev.keelraft.model.Entry;
import java.util.Arrays;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Entries with consecutive indexes, which can be added and removed at low cost at both ends.
 *
 * <p>The entries are in an array. An empty deque drops all but the smallest array: a store into a young array costs the
 * collector least. The deque keeps no reference to a removed entry, so that the entry can be freed (a list
 * that is only re-sliced keeps all entries that it ever had: etcd issue 7758).
 */
sealed class EntryDeque permits Unstable {
    private static final @Nullable Object[] NONE = {};

    /** The most that {@link Entry#wireBytes()} adds to a payload: the type, two numbers of 63 bits, and the length. */
    private static final int MOST_OVERHEAD = 2 + 10 + 10 + 6;

    private @Nullable Object[] slots = NONE;

    /** The index of the first slot. */
    private long base;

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

    /** How many entries were last removed together. As many are likely to come again, so the array grows to that length in one step. */
    private int lastRemoved;

    EntryDeque(long firstIndex) {
        reset(firstIndex);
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
        Entry entry = (Entry) slots[slot(index)];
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
    @SuppressWarnings("unchecked") // The slots have only entries.
    private List<Entry> copy(long low, long high) {
        if (high <= low) {
            return List.of();
        }
        Entry end = get(high - 1);
        if (high - low == 1) {
            return List.of(end);
        }
        return (List<Entry>) (List<?>) List.of(Arrays.copyOfRange(slots, slot(get(low).index()), slot(high)));
    }

    /** Appends an entry, whose index must be the next. */
    void add(Entry entry) {
        long index = lastIndex + 1;
        checkFollows(lastIndex, entry);
        ensureCapacity(1);
        longestPayload = Math.max(longestPayload, entry.payloadBytes());
        slots[slot(index)] = entry;
        lastIndex = index;
    }

    /** Appends entries, at least one. The list must be immutable, because {@link #within} may return it. */
    void addAll(List<Entry> entries) {
        int count = entries.size();
        long index = lastIndex;
        int longest = longestPayload;
        for (int i = 0; i < count; i++) {
            Entry entry = entries.get(i);
            checkFollows(index++, entry);
            longest = Math.max(longest, entry.payloadBytes());
        }
        if (count == 1) {
            ensureCapacity(1);
            slots[slot(index)] = entries.get(0);
        } else if (isEmpty()) {
            slots = entries.toArray();
            base = firstIndex;
        } else {
            ensureCapacity(count);
            System.arraycopy(entries.toArray(), 0, slots, slot(lastIndex + 1), count);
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
        if (end == lastIndex) {
            reset(end + 1);
        } else {
            Arrays.fill(slots, slot(firstIndex), slot(firstIndex) + lastRemoved, null);
            firstIndex += lastRemoved;
        }
    }

    /** Removes all entries; the next entry will have the given index. */
    void reset(long nextIndex) {
        last = null;
        if (slots.length == 1) {
            slots[0] = null;
        } else {
            slots = NONE;
        }
        base = nextIndex;
        firstIndex = nextIndex;
        lastIndex = nextIndex - 1;
        longestPayload = 0;
    }

    private int slot(long index) {
        return (int) (index - base);
    }

    private void ensureCapacity(int count) {
        if (slot(lastIndex) + count >= slots.length) {
            int size = (int) (lastIndex + 1 - firstIndex);
            Object[] larger = new Object[Math.max(lastRemoved, 2 * size + count)];
            if (size > 0) {
                System.arraycopy(slots, slot(firstIndex), larger, 0, size);
            }
            slots = larger;
            base = firstIndex;
        }
    }

    @Override
    public String toString() {
        return "[" + firstIndex + ", " + lastIndex() + "] in " + Arrays.toString(slots);
    }
}
