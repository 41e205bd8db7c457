package dev.keelraft;

import dev.keelraft.model.Entry;
import dev.keelraft.model.HardState;
import dev.keelraft.model.Snapshot;
import java.util.List;

/** A storage in memory whose answers a test can replace with wrong ones. */
class DelegatingStorage implements Storage {
    final MemoryStorage memory;

    DelegatingStorage() {
        this(new MemoryStorage());
    }

    DelegatingStorage(MemoryStorage memory) {
        this.memory = memory;
    }

    @Override
    public HardState hardState() {
        return memory.hardState();
    }

    @Override
    public long firstIndex() {
        return memory.firstIndex();
    }

    @Override
    public long lastIndex() {
        return memory.lastIndex();
    }

    @Override
    public long term(long index) {
        return memory.term(index);
    }

    @Override
    public List<Entry> entries(long low, long high, long maxBytes) {
        return memory.entries(low, high, maxBytes);
    }

    @Override
    public Snapshot snapshot() {
        return memory.snapshot();
    }

    @Override
    public Snapshot savedSnapshot() {
        return memory.savedSnapshot();
    }
}
