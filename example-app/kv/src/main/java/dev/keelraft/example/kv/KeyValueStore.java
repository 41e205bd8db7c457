package dev.keelraft.example.kv;

import com.google.protobuf.ByteString;
import dev.keelraft.example.etcd.wire.KeyValue;
import dev.keelraft.example.etcd.wire.RangeRequest;
import dev.keelraft.example.etcd.wire.RangeResponse;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;
import org.pcollections.TreePMap;

/**
 * The keys at one revision.
 *
 * @param keys by their order
 * @param leases by their ids
 * @param revision 1 before the first write
 * @param bytes approximate memory of the keys
 * @param compacted the oldest revision that clients may still read; 0 if there was no compaction
 */
record KeyValueStore(
        TreePMap<Key, KeyValue> keys, TreePMap<Long, Lease> leases, long revision, long bytes, long compacted) {
    /** The store before the first write. As in etcd, its revision is 1. */
    static final KeyValueStore EMPTY = new KeyValueStore(TreePMap.empty(), TreePMap.empty(), 1, 0, 0);

    /*
     * The memory of a pair without its bytes, on a 64-bit JVM with compressed references: a node of the map (40), the
     * message (64), two byte strings (24 each), the key of the map (16), three arrays (16 each), and rounding.
     */
    private static final long PAIR_OVERHEAD_BYTES = 224;

    /** The JVM's default collector gives whole regions of the heap to an array of 512 KiB or more, and so wastes up to half of them. */
    private static final int LARGE_BYTES = 128 << 10;

    private static final int PIECE_BYTES = 32 << 10;

    /** Returns the approximate memory of a pair. The store has the key twice. */
    static long bytesOf(KeyValue pair) {
        int key = pair.getKey().size();
        return PAIR_OVERHEAD_BYTES
                + (key < LARGE_BYTES ? 2L : 4L) * key
                + pair.getValue().size();
    }

    /** Returns a value in a form that takes no more of the heap than its size. */
    static ByteString inPieces(ByteString value) {
        if (value.size() < LARGE_BYTES) {
            return value;
        }
        List<ByteString> pieces = new ArrayList<>();
        for (int from = 0; from < value.size(); from += PIECE_BYTES) {
            ByteString piece = value.substring(from, Math.min(value.size(), from + PIECE_BYTES));
            pieces.add(ByteString.copyFrom(piece.asReadOnlyByteBuffer()));
        }
        return ByteString.copyFrom(pieces);
    }

    /** Returns a pair whose value is {@linkplain #inPieces(ByteString) in pieces}. */
    static KeyValue inPieces(KeyValue pair) {
        return pair.getValue().size() < LARGE_BYTES
                ? pair
                : pair.toBuilder().setValue(inPieces(pair.getValue())).build();
    }

    /** Returns the store after the results of a client's commands have changed. */
    KeyValueStore with(Lease lease, Session commands) {
        Lease next = lease.with(commands);
        return new KeyValueStore(
                keys, leases.plus(lease.id(), next), revision, bytes + next.bytes() - lease.bytes(), compacted);
    }

    /**
     * Answers a range.
     *
     * @throws RefusedException with {@link EtcdError#COMPACTED} or {@link EtcdError#FUTURE_REVISION} for a revision that is forgotten or
     *     does not exist, and if the response exceeds the budget
     */
    RangeResponse range(RangeRequest request, Past past, ResponseBudget budget) throws RefusedException {
        KeyRange range = new KeyRange(request.getKey(), request.getRangeEnd());
        return RangeQuery.answer(request, keysAt(request.getRevision(), range, past), revision, budget);
    }

    /**
     * Returns the keys at a revision. Only those in the range are certain to be right.
     *
     * @param at 0 or less for the newest revision
     */
    TreePMap<Key, KeyValue> keysAt(long at, KeyRange range, Past past) throws RefusedException {
        if (at <= 0 || at == revision) {
            return keys;
        }
        if (at > revision) {
            throw new RefusedException(EtcdError.FUTURE_REVISION);
        }
        if (at < compacted) {
            throw new RefusedException(EtcdError.COMPACTED);
        }
        // Of several changes of a key, the oldest says what was there.
        Map<ByteString, @Nullable KeyValue> before = new HashMap<>();
        past.forEachChange(at + 1, revision, change -> {
            ByteString key = change.now().getKey();
            if (range.contains(key) && !before.containsKey(key)) {
                before.put(key, change.before());
            }
        });
        TreePMap<Key, KeyValue> then = keys;
        for (Map.Entry<ByteString, @Nullable KeyValue> entry : before.entrySet()) {
            Key key = Key.of(entry.getKey());
            KeyValue pair = entry.getValue();
            then = pair == null ? then.minus(key) : then.plus(key, pair);
        }
        return then;
    }
}
