package dev.keelraft.example.kv;

import com.google.protobuf.ByteString;
import dev.keelraft.example.etcd.wire.KeyValue;
import java.util.Collection;
import java.util.Comparator;
import java.util.List;
import org.pcollections.TreePMap;

/**
 * The keys that a request names, in etcd's notation: only {@code key} if {@code end} is empty, all keys from
 * {@code key} on if {@code end} is a single byte 0, and otherwise the keys in {@code [key, end)}.
 */
public record KeyRange(ByteString key, ByteString end) {
    /** The order of keys: by their unsigned bytes. A key comes before the longer keys that begin with it. */
    public static final Comparator<ByteString> ORDER = ByteString.unsignedLexicographicalComparator();

    private static final ByteString FROM_KEY_ON = ByteString.copyFrom(new byte[1]);

    /** All keys. */
    static final KeyRange ALL = new KeyRange(FROM_KEY_ON, FROM_KEY_ON);

    /** Returns whether the range names a single key. */
    public boolean isOneKey() {
        return end.isEmpty();
    }

    /** Returns whether the range can have no key. */
    public boolean isEmpty() {
        return !isOneKey() && !end.equals(FROM_KEY_ON) && ORDER.compare(key, end) >= 0;
    }

    /** Returns whether a key is in the range. */
    public boolean contains(ByteString other) {
        if (isOneKey()) {
            return key.equals(other);
        }
        return ORDER.compare(other, key) >= 0 && (end.equals(FROM_KEY_ON) || ORDER.compare(other, end) < 0);
    }

    /**
     * Returns the pairs in the range, by ascending key. The collection is a view of an immutable map, so it never
     * changes. Creating and counting it take time logarithmic in the size of the map.
     */
    Collection<KeyValue> of(TreePMap<Key, KeyValue> keys) {
        if (isOneKey()) {
            KeyValue found = keys.get(Key.of(key));
            return found == null ? List.of() : List.of(found);
        }
        if (end.equals(FROM_KEY_ON)) {
            return keys.tailMap(Key.of(key), true).values();
        }
        if (isEmpty()) {
            return List.of();
        }
        return keys.subMap(Key.of(key), true, Key.of(end), false).values();
    }
}
