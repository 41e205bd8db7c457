package dev.keelraft.sqlite;

import static java.util.Objects.requireNonNull;
import static java.util.Objects.requireNonNullElse;

import dev.keelraft.host.SnapshotWriter;
import dev.keelraft.host.internal.state.Overrun;
import dev.keelraft.host.internal.state.TimedEntry;
import java.io.IOException;
import java.io.InputStream;
import java.io.UncheckedIOException;
import java.lang.System.Logger;
import java.lang.System.Logger.Level;
import java.nio.file.Path;
import java.sql.Connection;
import java.sql.PreparedStatement;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.function.Function;
import java.util.function.Supplier;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * The store of a {@link SqliteStateMachine}: its one open transaction, and which rules that follows. Each new rule
 * changes the result of some command. So a group keeps the rules from before format 5 until one entry, its <i>gate</i>.
 * Each later {@link Rule} begins with a format of the host. For one thread at a time, except where noted.
 */
final class Database {
    /*
     * A snapshot in layout 1 has reordered sqlite_schema, which commands can read. It has kept the order among the
     * user's tables, among indexes, and among views and triggers. It has also left out an empty sqlite_sequence.
     */
    private static final String SORT_SCHEMA = """
            CREATE TABLE keel_counter (id INTEGER PRIMARY KEY AUTOINCREMENT);
            DROP TABLE keel_counter;
            PRAGMA writable_schema = ON;
            CREATE TEMP TABLE keel_order AS SELECT rowid AS old FROM sqlite_schema ORDER BY
                type <> 'table', type <> 'index', sql IS NOT NULL,
                CASE WHEN name GLOB 'sqlite_*' OR name GLOB 'keel_*' OR name IN (
                    SELECT name FROM pragma_table_list WHERE type = 'shadow') THEN name END,
                rowid;
            UPDATE sqlite_schema SET rowid = -rowid;
            UPDATE sqlite_schema SET rowid = (SELECT rowid FROM keel_order WHERE old = -sqlite_schema.rowid);
            DROP TABLE keel_order;
            PRAGMA writable_schema = RESET""";

    private static final Logger LOG = System.getLogger(SqliteStateMachine.class.getName());

    private interface Step {
        void run() throws SQLException;
    }

    private interface Change<T> {
        T run() throws SQLException;
    }

    final OwnLimits ownLimits = new OwnLimits();

    private final Path directory;
    private final Schema schema;
    private final Budget.Limits limits;
    private volatile StoreFile file;

    /** Null under the present rules. The next two are null under the old ones. */
    private @Nullable OldCommands old;

    private @Nullable Writer writer;
    private @Nullable Commands commands;

    private int format = Rule.NEWEST_FORMAT;

    /** The rules for {@link #query}. A wrapper can query in a command, so all connections must refuse the same calls. */
    private volatile int queryFormat;

    private boolean hasWarned;
    private boolean hasHost;
    private boolean hasGate;
    private boolean syncsEachCommit = true;
    private volatile Optional<Instant> gateTime = Optional.empty();
    private Optional<Instant> time = Optional.empty();

    /** The thread that has changed the open transaction; null if that is empty. */
    private volatile @Nullable Thread changing;

    /** Whether the open transaction is that of a migration. */
    private boolean hasMigrated;

    /** Whether a change has begun and not ended, so that the transaction must not be committed. */
    private boolean isHalfway;

    Database(Path directory, Schema schema, Budget.Limits limits) throws IOException {
        this.directory = directory;
        this.schema = schema;
        this.limits = limits;
        try {
            file = new StoreFile(directory);
            load();
        } catch (SQLException e) {
            throw failure("open the database", e);
        }
    }

    private void load() throws IOException, SQLException {
        try {
            boolean hasFacts = Facts.areIn(link());
            gateTime = hasFacts ? Facts.gateOf(link()) : Optional.empty();
            if (hasFacts) {
                Facts.check(schema, link());
            }
            useRules(hasFacts);
        } catch (SQLException | RuntimeException e) {
            file.close();
            throw e;
        }
    }

    private void useRules(boolean arePresent) throws SQLException {
        link().run("PRAGMA synchronous = " + (syncsEachCommit ? "FULL" : "NORMAL"));
        queryFormat = Math.max(arePresent ? format : 0, Rule.LISTED_FUNCTIONS.firstFormat());
        old = arePresent ? null : new OldCommands(link());
        writer = arePresent ? new Writer(link(), format, limits, ownLimits, file::logBytes) : null;
        commands = writer == null ? null : new Commands(writer, new Journal(file.path));
    }

    private void leaveOldRules() throws SQLException {
        if (old != null) {
            reconnect();
        }
    }

    /* The transaction must be empty. */
    private void reconnect() throws SQLException {
        file.reconnect();
        useRules(true);
    }

    /** See {@link StoreHooks#useFormat}. */
    void useFormat(int next) {
        boolean changesRules = Stream.of(Rule.values()).anyMatch(rule -> rule.holdsIn(next) != rule.holdsIn(format));
        format = next;
        hasHost = true;
        if (changesRules && old == null) {
            run("begin new rules", () -> {
                // A wrapper may have closed this store, and opened another one.
                if (!link().connection.isClosed()) {
                    commit();
                    reconnect();
                }
            });
        }
    }

    Link link() {
        return file.link();
    }

    /** Any thread. */
    StoreFile file() {
        return file;
    }

    /** See {@link StoreHooks#attach}. */
    void attach(boolean withGate) {
        hasGate = withGate;
        syncsEachCommit = false;
        try {
            link().run("COMMIT; PRAGMA synchronous = NORMAL; BEGIN IMMEDIATE");
        } catch (SQLException e) {
            throw new UncheckedIOException(failure("open the database", e));
        }
    }

    boolean hasOldRules() {
        return old != null;
    }

    /** Any thread. */
    boolean hasPassedGate() {
        return gateTime.isPresent();
    }

    void useTime(Optional<Instant> next) {
        time = next;
    }

    /* An entry after the gate that has no time was proposed just before it. */
    private Optional<Instant> time() {
        return time.isPresent() ? time : gateTime;
    }

    private void run(String what, Step step) {
        var _ = change(what, () -> {
            step.run();
            return true;
        });
    }

    private <T> T change(String what, Change<T> change) {
        try {
            if (isHalfway) {
                throw new SQLException("an earlier failure may have rolled the transaction back");
            }
            isHalfway = true;
            if (changing != Thread.currentThread()) {
                changing = Thread.currentThread();
            }
            T result = change.run();
            isHalfway = false;
            return result;
        } catch (SQLException e) {
            throw new UncheckedIOException(failure(what, e));
        }
    }

    /** As {@link #change}, for the SQL of an entry, whose result must not depend on the limits of this member. */
    private <T> T changeAlike(String what, Change<T> change, Supplier<T> refusal) {
        try {
            if (ownLimits.isRefused()) {
                return refusal.get();
            }
            T result = change(what, change);
            Optional<String> limit = ownLimits.exceeded();
            if (limit.isEmpty()) {
                return result;
            }
            if (!Rule.AGREED_LIMITS.holdsIn(format)) {
                LOG.log(Level.WARNING, "a command is refused that another member may execute: " + limit.get());
                return result;
            }
            // The host cannot repeat the call of a wrapper, and cannot give this member more memory.
            if (!hasGate || ownLimits.areLifted()) {
                isHalfway = true;
                throw new IllegalStateException(
                        "this member has no result for a command that others may execute: " + limit.get());
            }
            throw new Overrun(limit.get());
        } finally {
            ownLimits.reset();
        }
    }

    // The schema

    /** Gives a new database its schema. A host begins at a later version only to restore a snapshot. */
    void createIfNew(int version) {
        run("create the schema", () -> {
            if (old != null
                    && link().number("SELECT EXISTS (SELECT 1 FROM keel_host)") == 0
                    && !(hasGate && version > 1)) {
                if (hasGate && schema.isOld(1)) {
                    // No further table, because a replay must give the sqlite_schema of the stores in layout 1.
                    old.migrate(schema.between(0, 1).get(0));
                    link().run("PRAGMA application_id = " + markOfFirstVersion());
                    return;
                }
                // A snapshot is about to replace this store if its group has rules that refuse the schema.
                int ofGroup = format;
                format = hasHost && format > TimedEntry.FORMAT ? schema.newestFormat() : format;
                leaveOldRules();
                for (int next = 1; next <= version; next++) {
                    migrateAlone(next, hasGate ? Optional.of(Schema.TRIAL_TIME) : time);
                }
                format = ofGroup;
            }
            commit();
        });
    }

    private int markOfFirstVersion() {
        return (int) (schema.fingerprint(1) >>> 33) | 1;
    }

    /** Migrates with the SQL of this code. A failure stops the member. */
    void migrateTo(int version) {
        run("migrate", () -> {
            if (old != null) {
                old.migrate(schema.between(version - 1, version).get(0));
            } else if (Facts.lastVersion(link()) < version) {
                migrateAlone(version, time());
            }
        });
    }

    /*
     * A host commits before a rise. But a state machine that wraps this one can get several versions in one entry. Then
     * this commits the last one without the host's rows, and the replay after a crash skips it.
     */
    private void migrateAlone(int version, Optional<Instant> now) throws SQLException {
        commit();
        changing = Thread.currentThread();
        orThrow(migrate(version - 1, schema.between(version - 1, version), now));
    }

    private static void orThrow(Migration.Result result) throws SQLException {
        if (result.failure().isPresent()) {
            throw new SQLException(result.failure().get());
        }
    }

    private Migration.Result migrate(int from, List<String> texts, Optional<Instant> now) throws SQLException {
        requireNonNull(writer).functions.useTime(now);
        requireNonNull(commands).ended();
        Migration.Result result = Migration.run(writer, from + 1, texts);
        hasMigrated = result.failure().isEmpty();
        if (hasMigrated) {
            Facts.record(schema, from + result.versions(), link());
        }
        return result;
    }

    /** See {@link StoreHooks#follow}. */
    Migration.Result follow(int version, Plan plan) {
        return changeAlike("migrate", () -> run(version, plan), () -> Migration.Result.failed(OwnLimits.REFUSAL));
    }

    private Migration.Result run(int version, Plan plan) throws SQLException {
        schema.checkRan(version, plan.before());
        if (plan.texts().isEmpty()) {
            passGate(version);
            return new Migration.Result(0, Optional.empty());
        }
        Migration.Result result = migrate(version, plan.texts(), time());
        long fingerprint = plan.before();
        for (int i = 0; i < result.versions(); i++) {
            fingerprint = Schema.fingerprint(fingerprint, plan.texts().get(i));
            schema.checkRan(version + i + 1, fingerprint);
        }
        return result;
    }

    private void passGate(int version) throws SQLException {
        boolean wasOld = old != null;
        long mark = wasOld ? link().number("PRAGMA application_id") : markOfFirstVersion();
        if (mark != 0 && mark != markOfFirstVersion()) {
            throw new IllegalStateException(
                    "this store was created with other SQL for version 1 than the group has run: replace this member");
        }
        // Under the old rules, each command that has an effect leaves that row. Under the present ones, see execute.
        boolean isUntouched =
                version == 1 && mark != 0 && !(wasOld && link().number("SELECT count(*) FROM keel_rowid") > 0);
        leaveOldRules();
        boolean hasCascaded = wasOld && schema.needsKeysOffAtFirst() && Rule.NEW_FIRST_VERSION.holdsIn(format);
        if (isUntouched && (schema.needsTimeAtFirst() || hasCascaded)) {
            // Version 1 has run when the store was created, before any entry could give it the time and the rules.
            orThrow(migrate(
                    0,
                    List.of(Migration.dropsOf("main", link())
                            + schema.between(0, 1).get(0)),
                    time));
        }
        Facts.record(schema, version, link());
        if (wasOld) {
            link().run("PRAGMA application_id = 0; " + SORT_SCHEMA);
        }
        Instant now = time.orElse(Instant.EPOCH);
        Facts.recordGate(now, link());
        gateTime = Optional.of(now);
        requireNonNull(writer).forgetSchema();
    }

    // Commands and queries

    /** Runs a command. If it throws, takes its changes back, and returns a refusal. */
    byte[] execute(SqliteStateMachine.Query<byte[]> command, Function<Exception, byte[]> refusal) {
        return changeAlike(
                "execute a command",
                () -> run(command, refusal),
                () -> refusal.apply(new SQLException(OwnLimits.REFUSAL)));
    }

    private byte[] run(SqliteStateMachine.Query<byte[]> command, Function<Exception, byte[]> refusal)
            throws SQLException {
        if (old != null) {
            warnOfOldRules();
            return old.execute(command, refusal);
        }
        if (hasGate && schema.needsTimeAtFirst() && !hasPassedGate()) {
            return refusal.apply(new SQLException("version 1 of the schema waits for the time, which needs"
                    + " format 5: run all members without holdBackNewFormats"));
        }
        // Only without a host, which commits after a migration.
        if (hasMigrated) {
            commit();
            changing = Thread.currentThread();
        }
        return requireNonNull(commands).execute(new Commands.Command(time(), command), refusal);
    }

    private void warnOfOldRules() {
        if (!hasWarned) {
            hasWarned = true;
            LOG.log(
                    Level.WARNING,
                    "the store in " + directory + " executes commands with the SQL rules from before format 5:"
                            + " they have no time, and members can differ unnoticed. The present rules begin when all members"
                            + " run without holdBackNewFormats");
        }
    }

    /** Runs a query outside of a read of the group. It sees what the calling thread has changed. Any thread. */
    <T> T query(SqliteStateMachine.Query<T> query) throws SQLException {
        if (changing != Thread.currentThread()) {
            try (Readers.Reader reader = file.readers.open()) {
                return reader.query(query, queryFormat, Link.NEVER);
            }
        }
        Optional<Connection> ofCommand = old != null
                ? old.connection()
                : requireNonNull(writer).session().map(Session::connection);
        if (ofCommand.isPresent()) {
            return query.run(ofCommand.get());
        }
        Statements statements = new Statements(link(), sql -> Judge.ofQuery(sql, link(), queryFormat));
        long before = link().number("PRAGMA query_only");
        link().run("PRAGMA query_only = ON");
        try {
            return QuerySession.run(query, link(), statements, Link.NEVER);
        } finally {
            statements.clear();
            link().run("PRAGMA query_only = " + before);
        }
    }

    // Commits and snapshots

    Map<Integer, byte[]> hostRows() throws IOException {
        Map<Integer, byte[]> rows = new TreeMap<>();
        try (ResultSet row = link().kept("SELECT number, row FROM keel_host").executeQuery()) {
            while (row.next()) {
                rows.put(row.getInt(1), requireNonNullElse(row.getBytes(2), new byte[0]));
            }
        } catch (SQLException e) {
            throw failure("read the database", e);
        }
        return rows;
    }

    void commit(Map<Integer, byte[]> hostRows) throws IOException {
        try {
            run("commit", () -> {
                if (!(old != null ? old.finish() : requireNonNull(writer).isInTransaction())) {
                    throw new SQLException("SQLite has rolled the transaction back");
                }
                PreparedStatement put = link().kept("REPLACE INTO keel_host VALUES (?, ?)");
                for (Map.Entry<Integer, byte[]> row : hostRows.entrySet()) {
                    put.setInt(1, row.getKey());
                    put.setBytes(2, row.getValue());
                    put.executeUpdate();
                }
                link().closeKeysOf(put);
                commit();
            });
        } catch (UncheckedIOException e) {
            throw requireNonNull(e.getCause());
        }
    }

    private void commit() throws SQLException {
        file.commit();
        if (commands != null) {
            commands.ended();
        }
        if (hasMigrated) {
            hasMigrated = false;
            if (Rule.FRESH_CONNECTION.holdsIn(format)) {
                reconnect();
            } else {
                requireNonNull(writer).begin(true);
            }
        }
        changing = null;
    }

    /* A store with the old rules writes layout 1, which has only rows. */
    SnapshotWriter snapshot() {
        StoreFile present = file;
        boolean mayBeSparse = Rule.SPARSE_SNAPSHOTS.holdsIn(format);
        try {
            if (old != null) {
                return present.snapshot(Dump::write);
            }
            return present.snapshot(
                    changing == null && checkpoint()
                            ? (reader, out) -> Pages.write(present.pages(), mayBeSparse, out)
                            : (reader, out) -> Pages.writeCopy(reader, present.path, mayBeSparse, out));
        } catch (SQLException e) {
            throw new UncheckedIOException(failure("begin a snapshot", e));
        }
    }

    private boolean checkpoint() throws SQLException {
        isHalfway = true;
        boolean isComplete = file.checkpoint();
        isHalfway = false;
        return isComplete;
    }

    /** Replaces a new store. */
    void restore(InputStream in) throws IOException {
        if (!hostRows().isEmpty()) {
            throw new IOException("the store in " + directory + " has data: restore a snapshot only into a new one");
        }
        close();
        StoreFile.delete(file.path);
        try {
            Pages.restore(in, file.path);
            file = new StoreFile(directory);
            changing = null;
            load();
        } catch (SQLException e) {
            throw failure("restore a snapshot", e);
        }
    }

    void close() throws IOException {
        try {
            file.close();
            if (commands != null) {
                commands.ended();
            }

        } catch (SQLException e) {
            throw failure("close the database", e);
        }
    }

    IOException failure(String what, Exception cause) {
        return new IOException(
                "SQLite cannot " + what + " in " + directory.resolve(StoreFile.NAME) + ": " + cause.getMessage(),
                cause);
    }
}
