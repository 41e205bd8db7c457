package dev.keelraft.example.kv;

import com.google.protobuf.ByteString;
import dev.keelraft.example.etcd.wire.KeyValue;
import dev.keelraft.example.kv.SnapshotFormatException.Reason;
import dev.keelraft.example.kv.wire.SnapshotChange;
import dev.keelraft.example.kv.wire.SnapshotRevision;
import dev.keelraft.example.kv.wire.SnapshotTrailer;
import java.util.ArrayList;
import java.util.Collections;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;

/**
 * Makes revisions of the changes in a snapshot, which come from the newest one on. A stored change lacks the pair after it: that is the pair
 * before the next change of the same key, or that of the state.
 */
final class PastReader {
    private final Map<Key, KeyValue> keys;

    /** What the keys that have changed were before the changes so far. */
    private final Map<ByteString, Optional<KeyValue>> earlier = new HashMap<>();

    private final List<Revision> revisions = new ArrayList<>();
    private final List<Change> changes = new ArrayList<>();
    private long number;
    private long room;

    /**
     * Begins at the state.
     *
     * @param room how many bytes the revisions may have. Older ones are left out
     */
    PastReader(Map<Key, KeyValue> keys, long revision, long room) {
        this.keys = keys;
        this.number = revision;
        this.room = room;
    }

    /** Takes the next older change. */
    void add(long revision, SnapshotChange stored) throws SnapshotFormatException {
        if (room < 0) {
            return;
        }
        if (revision != number) {
            if (revision != number - 1 || changes.isEmpty()) {
                throw new SnapshotFormatException(Reason.MALFORMED, "the history has a gap at revision " + number);
            }
            endRevision();
        }
        Change change = completed(stored);
        room -= change.bytes();
        changes.add(change);
    }

    private Change completed(SnapshotChange stored) {
        Optional<KeyValue> after = earlier.get(stored.getKey());
        KeyValue now = after == null ? keys.get(Key.of(stored.getKey())) : after.orElse(null);
        // All pairs of a key share its bytes.
        ByteString key = now == null ? stored.getKey() : now.getKey();
        KeyValue before = stored.hasBefore()
                ? KeyValueStore.inPieces(
                        stored.getBefore().toBuilder().setKey(key).build())
                : null;
        earlier.put(key, Optional.ofNullable(before));
        return now == null ? Change.deletion(key, number, before) : new Change(now, before);
    }

    private void endRevision() {
        Collections.reverse(changes);
        revisions.add(new Revision(number--, List.copyOf(changes)));
        changes.clear();
    }

    /** Takes the changes in the trailer, and returns all revisions in ascending order. */
    List<Revision> finish(SnapshotTrailer trailer) throws SnapshotFormatException {
        long revision = number;
        for (SnapshotRevision stored : trailer.getPastList()) {
            for (int i = stored.getChangesCount() - 1; i >= 0; i--) {
                add(revision, stored.getChanges(i));
            }
            revision--;
        }
        if (room >= 0 && !changes.isEmpty()) {
            endRevision();
        }
        Collections.reverse(revisions);
        return Collections.unmodifiableList(revisions);
    }
}
