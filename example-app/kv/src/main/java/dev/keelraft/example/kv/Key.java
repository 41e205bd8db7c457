package dev.keelraft.example.kv;

import com.google.protobuf.ByteString;
import java.util.Arrays;
import org.jspecify.annotations.Nullable;

/**
 * A key in the store. Keys are in the order of their unsigned bytes, and a key comes before the longer keys that begin with it.
 *
 * <p>The store compares keys about 40 times for each write. That took almost half of the time of the host's thread when the keys were
 * {@link ByteString}s, which can only be compared byte by byte.
 */
public final class Key implements Comparable<Key> {
    private final byte[] bytes;

    /** The first bytes, with zeros after a short key. Keys that differ here are compared without another access to the memory. */
    private final long head;

    private Key(byte[] bytes) {
        this.bytes = bytes;
        long first = 0;
        for (int i = 0; i < Long.BYTES; i++) {
            first = first << Byte.SIZE | (i < bytes.length ? Byte.toUnsignedLong(bytes[i]) : 0);
        }
        this.head = first;
    }

    static Key of(ByteString key) {
        return new Key(key.toByteArray());
    }

    ByteString text() {
        return ByteString.copyFrom(bytes);
    }

    @Override
    public int compareTo(Key other) {
        int order = Long.compareUnsigned(head, other.head);
        return order != 0 ? order : Arrays.compareUnsigned(bytes, other.bytes);
    }

    @Override
    public boolean equals(@Nullable Object other) {
        return other instanceof Key that && Arrays.equals(bytes, that.bytes);
    }

    @Override
    public int hashCode() {
        return Arrays.hashCode(bytes);
    }
}
