package dev.keelraft.model;

import java.util.Arrays;
import java.util.List;
import java.util.Objects;

/**
 * One entry of the replicated log.
 *
 * @param term the term of the leader that created the entry, at least 1 ({@code 0} only in a proposal that is still on
 *     its way to the leader)
 * @param index the entry's position in the log, at least 1 ({@code 0} only in a proposal that is still on its way to
 *     the leader)
 * @param type the meaning of {@code data}
 * @param data the payload, never null. The entry owns the array from now on: neither the caller nor the kernel may
 *     change it
 */
public record Entry(long term, long index, EntryType type, byte[] data) {
    private static final byte[] EMPTY = {};

    /**
     * Checks the numbers.
     *
     * @param term at least 0
     * @param index at least 0
     * @param type the meaning of the payload
     * @param data the payload; not copied
     */
    public Entry {
        Objects.requireNonNull(type, "type");
        Objects.requireNonNull(data, "data");
        if (term < 0 || index < 0) {
            throw new IllegalArgumentException("negative term or index: " + term + "/" + index);
        }
    }

    /** Creates an entry with a payload of the application. */
    public static Entry normal(long term, long index, byte[] data) {
        return new Entry(term, index, EntryType.NORMAL, data);
    }

    /** Creates an entry without payload, like the one that a leader appends when it is elected. */
    public static Entry empty(long term, long index) {
        return new Entry(term, index, EntryType.NORMAL, EMPTY);
    }

    /**
     * Returns the length of the payload in bytes. The limit on bytes in flight to a peer and the limit on uncommitted
     * entries count this length.
     */
    public int payloadBytes() {
        return data.length;
    }

    /**
     * Returns the length of this entry in bytes, encoded as etcd's {@code raftpb.Entry}. A field with value 0 and an
     * empty payload take no bytes. The limits on messages and on the entries of a Ready count this length, so that the
     * flow control of a mixed cluster agrees.
     */
    public long wireBytes() {
        return varintField(type.number())
                + varintField(term)
                + varintField(index)
                + (data.length == 0 ? 0 : 1L + varintBytes(data.length) + data.length);
    }

    /** Returns the sum of {@link #wireBytes()} over a list. */
    public static long wireBytes(List<Entry> entries) {
        long sum = 0;
        for (int i = 0; i < entries.size(); i++) {
            sum += entries.get(i).wireBytes();
        }
        return sum;
    }

    /** Returns the sum of {@link #payloadBytes()} over a list. */
    public static long payloadBytes(List<Entry> entries) {
        long sum = 0;
        for (int i = 0; i < entries.size(); i++) {
            sum += entries.get(i).payloadBytes();
        }
        return sum;
    }

    private static int varintField(long value) {
        return value == 0 ? 0 : 1 + varintBytes(value);
    }

    private static int varintBytes(long value) {
        int significantBits = Long.SIZE - Long.numberOfLeadingZeros(value | 1);
        return (significantBits + 6) / 7;
    }

    /** Returns whether all fields are equal; payloads are compared byte by byte. */
    @Override
    public boolean equals(Object other) {
        return other instanceof Entry that
                && term == that.term
                && index == that.index
                && type == that.type
                && Arrays.equals(data, that.data);
    }

    @Override
    public int hashCode() {
        return 31 * Long.hashCode(31 * term + index) + Arrays.hashCode(data);
    }

    /** Returns term, index, type and length, but not the payload: {@code 3/17 NORMAL 128 B}. */
    @Override
    public String toString() {
        return term + "/" + index + " " + type + " " + data.length + " B";
    }
}
