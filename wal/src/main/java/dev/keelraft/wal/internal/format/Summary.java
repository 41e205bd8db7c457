package dev.keelraft.wal.internal.format;

import java.lang.invoke.MethodHandles;
import java.lang.invoke.VarHandle;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.util.Arrays;

/**
 * Collects the frames of one segment without their commands, so that an open need not read the segment. It needs only the
 * bytes of each valid frame, so the writer and an open get the same result. {@code wal/docs/format.md} describes the bytes.
 * Not thread-safe.
 */
public final class Summary {
    /** Neighbouring frames of one group share a row up to this length, here and in the index. */
    public static final int MAX_ROW_BYTES = 64 << 10;

    static final long MAGIC = 0x314D55534C45454BL; // "KEELSUM1"
    static final int HEAD_BYTES = 40;

    /* The kinds of rows. */
    static final int RECORDS = 0;
    static final int COMMANDS = 1;
    static final int COMMANDS_AND_STATE = 2;

    /** The head, the index and the term of an entry. */
    private static final int ENTRY_BYTES = RecordType.HEAD_BYTES + 16;

    /** Nine numbers of ten bytes. */
    private static final int MAX_NUMBERS_BYTES = 90;

    static final VarHandle INTS = MethodHandles.byteArrayViewVarHandle(int[].class, ByteOrder.LITTLE_ENDIAN);

    private byte[] out = new byte[1024];
    private int size = HEAD_BYTES;

    private int lastFrameBytes;
    private int recordBytes;

    /* The row of commands that later frames may still join. It exists if it has bytes. */
    private int rowBytes;
    private long group;
    private int count;
    private long firstIndex;
    private long term;
    private long currentTerm;
    private long vote;
    private long commitIndex;

    /** Begins the next segment. */
    public void clear() {
        size = HEAD_BYTES;
        rowBytes = 0;
        recordBytes = 0;
    }

    /** Adds the next frame, whose records are between two offsets of a buffer. */
    void add(ByteBuffer in, int from, int to, int flags) {
        int frameBytes = Frame.HEADER_BYTES + to - from;
        lastFrameBytes = frameBytes;
        int at = from;
        int commands = 0;
        while (at < to && isCommand(in, at) && termAt(in, at) == termAt(in, from)) {
            at = endOfRecord(in, at);
            commands++;
        }
        boolean hasState = to - at == RecordWriter.HARD_STATE_BYTES
                && in.getLong(at) == RecordType.HARD_STATE_HEAD
                && in.getLong(at + 16) != 0;
        if (flags != 0 || (at != to && !hasState)) {
            addRecords(in, from, to, flags);
            return;
        }
        long owner = in.getLong(from + 8);
        long index = in.getLong(from + 16);
        boolean continues = commands == 0 || (count > 0 && index == firstIndex + count && termAt(in, from) == term);
        if (rowBytes == 0 || owner != group || rowBytes + frameBytes > MAX_ROW_BYTES || !continues) {
            endRow();
            group = owner;
            count = 0;
            firstIndex = index;
            term = termAt(in, from);
            currentTerm = 0;
        }
        count += commands;
        rowBytes += frameBytes;
        if (hasState) {
            currentTerm = in.getLong(at + 16);
            vote = in.getLong(at + 24);
            commitIndex = in.getLong(at + 32);
        }
    }

    private static boolean isCommand(ByteBuffer in, int record) {
        return in.getInt(record) == RecordType.ENTRY;
    }

    private static long termAt(ByteBuffer in, int entry) {
        return in.getLong(entry + 24);
    }

    private static int endOfRecord(ByteBuffer in, int record) {
        return record + (int) RecordType.bytes(in.getInt(record + 4));
    }

    private void endRow() {
        if (rowBytes == 0) {
            return;
        }
        makeRoom(MAX_NUMBERS_BYTES);
        put(currentTerm == 0 ? COMMANDS : COMMANDS_AND_STATE);
        put(rowBytes / 8);
        put(group);
        put(count);
        if (count > 0) {
            put(firstIndex);
            put(term);
        }
        if (currentTerm != 0) {
            put(currentTerm);
            put(vote);
            put(commitIndex);
        }
        rowBytes = 0;
    }

    private void addRecords(ByteBuffer in, int from, int to, int flags) {
        endRow();
        makeRoom(MAX_NUMBERS_BYTES);
        put(RECORDS);
        put(lastFrameBytes / 8);
        put(flags);
        int lengthAt = size;
        size += Integer.BYTES;
        boolean followsCommand = false;
        for (int at = from; at < to; at = endOfRecord(in, at)) {
            int next = endOfRecord(in, at);
            if (!isCommand(in, at)) {
                copy(in, at, next - at);
            } else if (!followsCommand || next == to || !isCommand(in, next) || termAt(in, next) != termAt(in, at)) {
                copy(in, at, ENTRY_BYTES);
                INTS.set(out, size - ENTRY_BYTES + 4, ENTRY_BYTES - RecordType.HEAD_BYTES);
            }
            followsCommand = isCommand(in, at);
        }
        INTS.set(out, lengthAt, size - lengthAt - Integer.BYTES);
        recordBytes += size - lengthAt;
    }

    private void copy(ByteBuffer in, int from, int bytes) {
        makeRoom(bytes);
        in.get(from, out, size, bytes);
        size += bytes;
    }

    private void makeRoom(int bytes) {
        if (bytes > out.length - size) {
            out = Arrays.copyOf(out, Math.max(size + bytes, size + size / 2));
        }
    }

    /* Seven bits in each byte, the lowest first. The highest bit says that more follow. */
    private void put(long number) {
        long rest = number;
        for (; (rest & ~127L) != 0; rest >>>= 7) {
            out[size++] = (byte) (rest | 128);
        }
        out[size++] = (byte) rest;
    }

    /** Returns how many bytes of the rows are whole records. */
    public int recordBytes() {
        return recordBytes;
    }

    /** Returns the rows that no later frame can join. The buffer is valid until the next change. */
    public ByteBuffer completeRows() {
        return ByteBuffer.wrap(out).slice(HEAD_BYTES, size - HEAD_BYTES);
    }

    /** Forgets those rows, and gives their memory back. */
    public void dropCompleteRows() {
        out = new byte[1024];
        size = HEAD_BYTES;
        recordBytes = 0;
    }

    /** Takes the dropped rows again. */
    public void prepend(ByteBuffer dropped) {
        makeRoom(dropped.limit() + MAX_NUMBERS_BYTES + Integer.BYTES);
        System.arraycopy(out, HEAD_BYTES, out, HEAD_BYTES + dropped.limit(), size - HEAD_BYTES);
        dropped.get(0, out, HEAD_BYTES, dropped.limit());
        size += dropped.limit();
    }

    /** Returns whether the file of a summary begins with the complete rows of this one. */
    boolean isStartOf(byte[] file) {
        return size <= file.length && Arrays.equals(out, HEAD_BYTES, size, file, HEAD_BYTES, size);
    }

    /** Returns the content of the file for a segment that ends here. It is valid until the next change. */
    public ByteBuffer finish(SegmentHeader header, LogEnd end) {
        endRow();
        makeRoom(Integer.BYTES);
        ByteBuffer file = ByteBuffer.wrap(out, 0, size + Integer.BYTES).order(ByteOrder.LITTLE_ENDIAN);
        file.putLong(MAGIC).putLong(header.salt()).putLong(end.lsn() - header.startLsn());
        file.putLong(end.lastBatch()).putInt(end.chain()).putInt(lastFrameBytes);
        return file.putInt(size, new Checksum().of(file.rewind(), 0, size));
    }
}
