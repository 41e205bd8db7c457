package dev.keelraft.wal;

/**
 * Maps the entries of a group to their frames. There is one row for each frame, in order of the index. The entries of a
 * frame are consecutive, so a row has only the first index, and the next row shows where the entries end. Rows are
 * removed when all their entries were overwritten or released. The index takes 20 bytes for each frame; a search takes
 * logarithmic time.
 */
final class FrameIndex {
    private static final int SMALLEST = 4;
    private static final int[] NO_ROWS = {};

    /* The fields of a row. They are side by side, because with many groups each array would cost a cache miss. */
    private static final int FIRST = 0;
    private static final int LSN = 2;
    private static final int BYTES = 4;
    private static final int ROW_INTS = 5;

    private int[] cells = NO_ROWS;

    /** Rows before this one were removed. Their space is reused when the array is full. */
    private int head;

    private int tail;

    /** The index after the last entry. */
    private long end;

    FrameIndex(long nextIndex) {
        end = nextIndex;
    }

    /** Returns the first index that has a frame; if there is none, the index of the next entry. */
    long firstIndex() {
        return head == tail ? end : firstIndex(head);
    }

    /** Returns the row of an index, which must have a frame. The row is valid until the next change. */
    int rowOf(long index) {
        assert index >= firstIndex() && index < end;
        if (index >= firstIndex(tail - 1)) {
            return tail - 1;
        }
        return firstAbove(FIRST, index, head, tail) - 1;
    }

    /** Returns the index after the entries whose frames start before a position. Fastest near the end of the log. */
    long endIndexBefore(long position) {
        int from = tail;
        for (int step = 1; from > head && lsn(from - 1) >= position; step *= 2) {
            from = Math.max(head, from - step);
        }
        int row = firstAbove(LSN, position - 1, from, tail);
        return row == tail ? end : firstIndex(row);
    }

    /* Returns the first row in [from, to) whose field is above a value; otherwise `to`. */
    private int firstAbove(int field, long value, int from, int to) {
        int low = from;
        int high = to;
        while (low < high) {
            int middle = (low + high) >>> 1;
            if (get(middle, field) > value) {
                high = middle;
            } else {
                low = middle + 1;
            }
        }
        return low;
    }

    private long get(int row, int field) {
        int at = row * ROW_INTS + field;
        return ((long) cells[at + 1] << 32) | (cells[at] & 0xffffffffL);
    }

    private void set(int row, int field, long value) {
        int at = row * ROW_INTS + field;
        cells[at] = (int) value;
        cells[at + 1] = (int) (value >>> 32);
    }

    /** Returns the first valid index of a row. */
    long firstIndex(int row) {
        return get(row, FIRST);
    }

    /** Returns the index after the last valid one of a row. Later entries of its frame were overwritten. */
    long endIndex(int row) {
        return row + 1 == tail ? end : firstIndex(row + 1);
    }

    /** Returns the position of the frame of a row. */
    long lsn(int row) {
        return get(row, LSN);
    }

    /** Returns the length of the frame of a row, with its header. */
    int bytes(int row) {
        return cells[row * ROW_INTS + BYTES];
    }

    /** Adds a frame. Its entries replace all entries from their first index on. */
    void add(long firstIndex, int entryCount, long frameLsn, int frameBytes) {
        if (firstIndex < end) {
            truncateFrom(firstIndex);
        }
        if (tail == capacity()) {
            makeRoom();
        }
        set(tail, FIRST, firstIndex);
        set(tail, LSN, frameLsn);
        cells[tail * ROW_INTS + BYTES] = frameBytes;
        tail++;
        end = firstIndex + entryCount;
    }

    private void truncateFrom(long index) {
        while (tail > head && firstIndex(tail - 1) >= index) {
            tail--;
        }
    }

    private void makeRoom() {
        int rows = tail - head;
        int length = rows > capacity() / 2 ? 2 * capacity() : Math.max(capacity(), SMALLEST);
        move(length);
    }

    private void move(int length) {
        int rows = tail - head;
        int[] moved = new int[Math.multiplyExact(length, ROW_INTS)];
        System.arraycopy(cells, head * ROW_INTS, moved, 0, rows * ROW_INTS);
        cells = moved;
        head = 0;
        tail = rows;
    }

    private int capacity() {
        return cells.length / ROW_INTS;
    }

    /** Removes all entries up to an index. */
    void removeThrough(long index) {
        if (index + 1 >= end) {
            reset(Math.max(end, index + 1));
            return;
        }
        if (index < firstIndex()) {
            return; // In a replay, the frames of these entries may be in deleted segments.
        }
        while (endIndex(head) <= index + 1) {
            head++;
        }
        set(head, FIRST, Math.max(firstIndex(head), index + 1));
    }

    /** Gives memory back that many frames have needed. */
    void trim() {
        int rows = tail - head;
        if (capacity() > 2 * Math.max(rows, SMALLEST)) {
            move(rows);
        }
    }

    /** Removes everything, and sets the index of the next entry. */
    void reset(long nextIndex) {
        head = 0;
        tail = 0;
        end = nextIndex;
    }
}
