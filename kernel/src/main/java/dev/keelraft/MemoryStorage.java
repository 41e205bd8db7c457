package dev.keelraft;

import dev.keelraft.model.Entry;
import dev.keelraft.model.HardState;
import dev.keelraft.model.Snapshot;
import java.util.List;

/**
 * A {@link Storage} on the heap: its contents are lost when the process stops. It is the reference for what a log must
 * do with a {@link Ready}. Use it for tests, for simulations, and for groups whose members never restart with their old
 * data.
 *
 * <pre>
 *   storage.append(ready.snapshot(), ready.hardState(), ready.entries());
 * </pre>
 *
 * <p>This class is not thread-safe, like the node that reads it. Each method takes constant time, plus time for the
 * entries that it adds, returns or removes.
 */
public final class MemoryStorage implements Storage {
    private HardState hardState = HardState.EMPTY;
    private Snapshot snapshot = Snapshot.NONE;

    /** The term of the entry just before {@code entries}. The entry itself is gone. */
    private long compactedTerm;

    private final EntryDeque entries = new EntryDeque(1);

    /** Creates an empty log, for {@link RawNode#bootstrap} and {@link RawNode#join}. */
    public MemoryStorage() {}

    /** Creates a log that begins after a snapshot, for {@link RawNode#restart}. */
    public MemoryStorage(Snapshot snapshot) {
        if (!snapshot.isNone()) {
            installSnapshot(snapshot);
        }
    }

    /**
     * Stores the contents of a {@link Ready}: first the snapshot, if there is one, then the hard state, if it has
     * changed, then the entries.
     */
    public void append(Snapshot newSnapshot, HardState newHardState, List<Entry> newEntries) {
        if (!newSnapshot.isNone()) {
            installSnapshot(newSnapshot);
        }
        setHardState(newHardState);
        append(newEntries);
    }

    /** Stores the hard state, unless it is {@link HardState#EMPTY}. */
    public void setHardState(HardState newHardState) {
        if (!newHardState.isEmpty()) {
            hardState = newHardState;
        }
    }

    /**
     * Appends entries. If the log already has an entry at the index of a new entry, the new entry replaces that entry
     * <em>and all entries after it</em>: truncate, then append. Entries that were already compacted are skipped.
     *
     * @throws IllegalArgumentException if the entries would leave a gap
     */
    public void append(List<Entry> newEntries) {
        if (newEntries.isEmpty()) {
            return;
        }
        int compacted = 0;
        while (compacted < newEntries.size() && newEntries.get(compacted).index() < firstIndex()) {
            compacted++;
        }
        if (compacted < newEntries.size()) {
            List<Entry> added =
                    List.copyOf(compacted == 0 ? newEntries : newEntries.subList(compacted, newEntries.size()));
            entries.truncateFrom(added.get(0).index());
            entries.addAll(added);
        }
    }

    /**
     * Replaces the whole log with a snapshot that was received from the leader.
     *
     * @throws IllegalArgumentException if this snapshot is older than the previous one
     */
    public void installSnapshot(Snapshot received) {
        if (received.index() < snapshot.index()) {
            throw new IllegalArgumentException(
                    "snapshot at " + received.index() + " is older than the one at " + snapshot.index());
        }
        snapshot = received;
        compactedTerm = received.term();
        entries.reset(received.index() + 1);
    }

    /**
     * Stores a snapshot that the application has made of its own state, so that it can be sent to followers. The log
     * does not change; see {@link #compact}.
     *
     * @param created a snapshot at an applied index, so at most at {@link #lastIndex()}
     * @throws IllegalArgumentException if the snapshot is after the last entry, or is older than the previous snapshot
     */
    public void saveSnapshot(Snapshot created) {
        if (created.index() < snapshot.index() || created.index() > lastIndex()) {
            throw new IllegalArgumentException(
                    "snapshot at " + created.index() + " is not in [" + snapshot.index() + ", " + lastIndex() + "]");
        }
        snapshot = created;
    }

    /**
     * Removes all entries up to and including an index. The host must make sure that the index is applied, and that
     * there is a snapshot at the index or after it: a follower that needs removed entries gets this snapshot.
     *
     * @throws IllegalArgumentException if the entries up to the index are already gone, or the index is after the last
     *     entry
     */
    public void compact(long index) {
        if (index < firstIndex() || index > lastIndex()) {
            throw new IllegalArgumentException(
                    "cannot compact to " + index + ": the log has [" + firstIndex() + ", " + lastIndex() + "]");
        }
        compactedTerm = entries.get(index).term();
        entries.removeThrough(index);
    }

    @Override
    public HardState hardState() {
        return hardState;
    }

    @Override
    public long firstIndex() {
        return entries.firstIndex();
    }

    @Override
    public long lastIndex() {
        return entries.lastIndex();
    }

    @Override
    public long term(long index) {
        return index == firstIndex() - 1 ? compactedTerm : entries.get(index).term();
    }

    @Override
    public List<Entry> entries(long low, long high, long maxBytes) {
        return entries.within(low, high, maxBytes);
    }

    @Override
    public Snapshot snapshot() {
        return snapshot;
    }
}
