package dev.keelraft.host.availability;

import dev.keelraft.host.DiskStateMachine;
import dev.keelraft.host.SnapshotWriter;
import dev.keelraft.host.fixtures.SqliteCount;
import java.io.IOException;
import java.io.InputStream;
import java.util.Map;

/** A {@link Ledger} whose count is in keel-sqlite. */
final class SqliteLedger extends Ledger implements DiskStateMachine {
    private final SqliteCount database;

    SqliteLedger(Server server, History history, SqliteCount database) {
        super(server, history);
        this.database = database;
    }

    @Override
    public byte[] apply(long index, byte[] command) {
        count = database.add(index) - 1;
        return super.apply(index, command);
    }

    @Override
    public void useVersion(int version) {
        super.useVersion(version);
        database.useVersion(version);
        count = database.get("commands");
    }

    @Override
    public void migrateTo(int version) {
        database.migrateTo(version);
    }

    @Override
    public SnapshotWriter snapshot() {
        return database.snapshot();
    }

    @Override
    public void restore(InputStream in) throws IOException {
        if (server.failsToRestore) {
            throw new IOException("the volume of the stores is broken");
        }
        database.restore(in);
        count = database.get("commands");
    }

    @Override
    public Map<Integer, byte[]> hostRows() throws IOException {
        return database.hostRows();
    }

    @Override
    public void commit(Map<Integer, byte[]> rows) throws IOException {
        database.commit(rows);
    }

    @Override
    public void sync() {}

    @Override
    public void close() throws IOException {
        database.close();
    }
}
