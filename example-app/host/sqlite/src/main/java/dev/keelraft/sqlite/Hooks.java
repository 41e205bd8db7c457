package dev.keelraft.sqlite;

import dev.keelraft.host.internal.state.StoreHooks;
import java.io.IOException;
import java.sql.SQLException;
import java.time.Instant;
import java.time.ZoneId;
import java.util.List;
import java.util.Optional;
import java.util.function.BooleanSupplier;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/** Gives the host the plans and the views of a database, and tells the user's code which view its thread has. */
final class Hooks extends StoreHooks {
    /** The read that runs on this thread. */
    private static final ThreadLocal<@Nullable Reading> READING = new ThreadLocal<>();

    private record Reading(Hooks store, Readers.Reader reader, int version, BooleanSupplier isOver) {}

    private final Schema schema;
    private final Database database;
    private boolean hasVersion;
    private volatile @Nullable Engine engine;
    private volatile int version = 1;
    private volatile int committedVersion = 1;

    Hooks(Schema schema, Database database) {
        this.schema = schema;
        this.database = database;
    }

    private @Nullable Reading reading() {
        Reading reading = READING.get();
        return reading != null && reading.store == this ? reading : null;
    }

    /** Returns the version of what this thread sees. */
    int version() {
        Reading reading = reading();
        return reading == null ? version : reading.version;
    }

    void useVersion(int next) {
        version = next;
        if (!hasVersion) {
            hasVersion = true;
            committedVersion = next;
            database.createIfNew(next);
        }
    }

    void committed() {
        committedVersion = version;
    }

    <T> T query(SqliteStateMachine.Query<T> query) throws SQLException {
        Reading reading = reading();
        return reading == null
                ? database.query(query)
                : reading.reader.query(query, Rule.NEWEST_FORMAT, reading.isOver);
    }

    @Override
    public void useTime(Optional<Instant> time) {
        database.useTime(time);
    }

    @Override
    public void attach(boolean hasGate) {
        database.attach(hasGate);
    }

    @Override
    public void useFormat(int format) {
        database.useFormat(format);
    }

    @Override
    public void checkNewGroup() {
        schema.checkNewGroup();
    }

    @Override
    public boolean hasPassedGate() {
        return database.hasPassedGate();
    }

    @Override
    public long fingerprint(int upTo) {
        return schema.fingerprint(upTo);
    }

    @Override
    public boolean needsPlan(int next) {
        return !schema.isOld(next);
    }

    @Override
    public byte[] plan(int next) {
        int from = Math.min(version, next);
        return new Plan(schema.fingerprint(from), schema.between(from, next)).encode();
    }

    @Override
    public byte[] gate(long fingerprint) {
        return new Plan(fingerprint, List.of()).encode();
    }

    @Override
    public Reached follow(int next, byte[] bytes) {
        Optional<Plan> plan =
                Plan.decode(bytes).filter(decoded -> version + decoded.texts().size() == next);
        if (plan.isEmpty()) {
            return new Reached(version, "the entry has an invalid plan");
        }
        Migration.Result result = database.follow(version, plan.get());
        return new Reached(version + result.versions(), result.failure().orElse(""));
    }

    @Override
    public void settle(boolean isRefused) {
        database.ownLimits.settle(isRefused);
    }

    /* A program can set its zone at any time. */
    @Override
    public long engine() {
        Engine known = engine;
        ZoneId zone = ZoneId.systemDefault();
        if (known == null || !known.zone().equals(zone)) {
            known = Engine.of(database.file().sqliteVersion, zone);
            engine = known;
        }
        return known.number();
    }

    @Override
    public String describe(long number) {
        return Engine.describe(number);
    }

    @Override
    public View view() throws IOException {
        try {
            return new Commit(database.file().readers.open(), committedVersion);
        } catch (SQLException e) {
            throw database.failure("read the database", e);
        }
    }

    private final class Commit implements View {
        private final Readers.Reader reader;
        private final int seenVersion;

        Commit(Readers.Reader reader, int seenVersion) {
            this.reader = reader;
            this.seenVersion = seenVersion;
        }

        @Override
        public <T> T run(Supplier<T> code, BooleanSupplier isOver) {
            READING.set(new Reading(Hooks.this, reader, seenVersion, isOver));
            try {
                return code.get();
            } finally {
                READING.remove();
            }
        }

        @Override
        public Digest digest(byte[] from) throws IOException {
            return digest(from, RowDigest.PART_BYTES);
        }

        @Override
        public Digest digest(byte[] from, long partBytes) throws IOException {
            try {
                return RowDigest.of(reader.link, from, partBytes);
            } catch (SQLException e) {
                throw database.failure("compute the digest", e);
            }
        }

        @Override
        public void close() {
            reader.close();
        }
    }
}
