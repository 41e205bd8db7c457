package dev.keelraft.host.availability;

import dev.keelraft.host.DiskStateMachine;
import dev.keelraft.host.fixtures.NumberFile;
import java.io.IOException;
import java.io.InputStream;
import java.nio.file.Path;
import java.util.Map;
import java.util.TreeMap;

/**
 * A {@link Ledger} in a store. Its directory has only the number of its contents, which are on the heap. So a run is
 * fast, and a full disk fails no sync: a store is lost only when the story says so.
 */
final class LedgerStore extends Ledger.Digesting implements DiskStateMachine {
    private record Commit(int count, boolean isWrong, Map<Integer, byte[]> rows) {}

    /** What a store keeps when its process ends. */
    static final class Contents {
        private Commit committed = new Commit(0, false, Map.of());
        private Commit synced = committed;

        void losePower() {
            committed = synced;
        }
    }

    private final Contents contents;

    LedgerStore(Server server, History history, Path directory) throws IOException {
        super(server, history);
        int number = NumberFile.readOrWrite(directory, server.stores.size());
        if (number == server.stores.size()) {
            server.stores.add(new Contents());
        }
        contents = server.stores.get(number);
        count = contents.committed.count;
        isWrong = contents.committed.isWrong;
    }

    @Override
    public Map<Integer, byte[]> hostRows() {
        return contents.committed.rows;
    }

    @Override
    public void commit(Map<Integer, byte[]> changed) {
        Map<Integer, byte[]> rows = new TreeMap<>(contents.committed.rows);
        rows.putAll(changed);
        contents.committed = new Commit(count, isWrong, rows);
    }

    @Override
    public void sync() {
        contents.synced = contents.committed;
    }

    @Override
    public void restore(InputStream in) throws IOException {
        if (server.failsToRestore) {
            throw new IOException("the volume of the stores is broken");
        }
        super.restore(in);
    }

    @Override
    public void close() {}
}
