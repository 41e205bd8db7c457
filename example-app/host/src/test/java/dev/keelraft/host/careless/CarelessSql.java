package dev.keelraft.host.careless;

import dev.keelraft.host.DiskStateMachine;
import dev.keelraft.host.SnapshotWriter;
import dev.keelraft.host.fixtures.SqliteCount;
import dev.keelraft.host.internal.state.StoreHooks;
import java.io.IOException;
import java.io.InputStream;
import java.nio.file.Path;
import java.util.Map;

/** A {@link CarelessCounter} in keel-sqlite, which also tries SQL that it must not use. */
final class CarelessSql extends CarelessCounter implements DiskStateMachine {
    static {
        StoreHooks.register(CarelessSql.class, sql -> sql.database.hooks.orElse(null));
    }

    private final SqliteCount database;

    private CarelessSql(CarelessRun run, long group, Traps traps, SqliteCount database) {
        super(run.history(group), run.mistakes, traps);
        this.database = database;
        traps.open.add(this);
    }

    static CarelessSql open(CarelessRun run, VirtualMember member, long group, Path directory) throws IOException {
        Traps.spring(member.traps(group).inOpener);
        try {
            return new CarelessSql(
                    run, group, member.traps(group), run.files.database(member.id, directory, true, run.sqlite));
        } catch (IOException e) {
            throw new IOException("careless: the store has no answer to a full disk", e);
        }
    }

    private void load() {
        count = database.get("commands");
        migrations = database.get("migrations");
    }

    @Override
    long count() {
        return database.get("commands");
    }

    @Override
    public byte[] apply(long index, byte[] command) {
        history.require(database.isPrepared(), "a command lacks its time or the gate");
        count = database.add(index, true) - 1;
        return super.apply(index, command);
    }

    @Override
    public void useVersion(int next) {
        super.useVersion(next);
        database.useVersion(next);
        if (database.hasSchema()) {
            load();
        }
    }

    @Override
    public void migrateTo(int next) {
        database.migrateTo(next);
        super.migrateTo(next);
    }

    @Override
    public SnapshotWriter snapshot() {
        Traps.spring(traps.inSnapshot);
        return database.snapshot();
    }

    @Override
    public void restore(InputStream in) throws IOException {
        Traps.spring(traps.inRestore);
        database.restore(in);
        load();
    }

    @Override
    public Map<Integer, byte[]> hostRows() throws IOException {
        Traps.spring(traps.inRows);
        return database.hostRows();
    }

    @Override
    public void commit(Map<Integer, byte[]> rows) throws IOException {
        Traps.spring(traps.inCommit);
        database.commit(rows);
    }

    @Override
    public void sync() {
        Traps.spring(traps.inSync);
    }

    @Override
    public void close() throws IOException {
        traps.open.remove(this);
        database.close();
        Traps.spring(traps.inClose);
    }
}
