package dev.keelraft;

import dev.keelraft.model.Entry;
import dev.keelraft.model.HardState;
import dev.keelraft.model.Snapshot;
import java.util.List;

/** A storage that accepts the contradictions that {@link MemoryStorage} refuses, so that the contracts must find them. */
final class UncheckedStorage implements Storage {
    private final EntryDeque entries = new EntryDeque(1);
    private HardState hardState = HardState.EMPTY;
    private Snapshot snapshot = Snapshot.NONE;
    private long compactedTerm;

    void append(Snapshot received, HardState changed, List<Entry> added) {
        if (!received.isNone()) {
            snapshot = received;
            compactedTerm = received.term();
            entries.reset(received.index() + 1);
        }
        if (!changed.isEmpty()) {
            hardState = changed;
        }
        for (Entry entry : added) {
            entries.truncateFrom(entry.index());
            entries.add(entry);
        }
    }

    void saveSnapshot(Snapshot created) {
        snapshot = created;
    }

    void compact(long index) {
        compactedTerm = term(index);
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
