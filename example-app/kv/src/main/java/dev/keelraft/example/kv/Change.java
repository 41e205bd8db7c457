package dev.keelraft.example.kv;

import com.google.protobuf.ByteString;
import dev.keelraft.example.etcd.wire.KeyValue;
import org.jspecify.annotations.Nullable;

/**
 * A change of a key.
 *
 * @param now the pair after the change; after a deletion it has only the key and the revision
 * @param before the pair before the change; null if there was none
 */
public record Change(KeyValue now, @Nullable KeyValue before) {
    static Change deletion(ByteString key, long revision, @Nullable KeyValue before) {
        return new Change(
                KeyValue.newBuilder().setKey(key).setModRevision(revision).build(), before);
    }

    /** Returns whether the key was deleted. */
    public boolean isDeletion() {
        return now.getVersion() == 0;
    }

    /**
     * Returns the approximate memory of what only this change still has: the new pair is in the store, or in the next change. A deletion
     * takes what it frees in the store.
     */
    public long bytes() {
        return before == null ? 96 + now.getKey().size() : KeyValueStore.bytesOf(before);
    }
}
