package dev.keelraft.sqlite;

import static java.nio.charset.StandardCharsets.UTF_8;

import dev.keelraft.host.SnapshotWriter;
import dev.keelraft.host.internal.state.StoreHooks;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.sql.Connection;
import java.sql.PreparedStatement;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.StringJoiner;

/** A store without a host, and with a small budget. Its commands are SQL, or code. */
final class Store extends SqliteStateMachine {
    static final Budget.Limits SMALL = new Budget.Limits(Budget.TOLERANCE + 1_000_000, Long.MAX_VALUE / 8, 1L << 30);
    static final Instant NOON = Instant.parse("2031-02-03T12:13:14.156Z");

    final Path directory;
    final StoreHooks hooks = StoreHooks.of(this).orElseThrow();

    private final List<Query<?>> commands = new ArrayList<>();

    Store(Path directory, Budget.Limits limits, boolean hasGate, int version, List<String> schema) throws IOException {
        super(Files.createDirectories(directory), limits, Schema.of(schema));
        this.directory = directory;
        hooks.attach(hasGate);
        useTime(Optional.of(NOON));
        useVersion(version);
    }

    /** Opens a store as a host does whose group has a format. */
    Store(Path directory, int format, List<String> schema) throws IOException {
        super(Files.createDirectories(directory), SMALL, Schema.of(schema));
        this.directory = directory;
        hooks.attach(true);
        hooks.useFormat(format);
        useVersion(1);
    }

    Store(Path directory, String... schema) throws IOException {
        this(directory, SMALL, false, 1, List.of(schema));
    }

    @Override
    protected byte[] apply(Connection db, long index, byte[] command) throws SQLException {
        return String.valueOf(commands.get((int) index).run(db)).getBytes(UTF_8);
    }

    String run(Query<?> code) {
        commands.add(code);
        return new String(apply(commands.size() - 1, new byte[0]), UTF_8);
    }

    String run(String sql) {
        return run(db -> rows(db, sql));
    }

    String ask(String sql) {
        return query(db -> rows(db, sql));
    }

    /** Returns the rows or the update count of a statement, which stays open. Its parameters follow after " <- ". */
    static String rows(Connection db, String text) throws SQLException {
        return rows(db.prepareStatement(text.split(" <- ", -1)[0]), text);
    }

    static String rows(PreparedStatement statement, String text) throws SQLException {
        String[] parts = text.split(" <- ", -1);
        for (int i = 1; i < parts.length; i++) {
            statement.setString(i, parts[i]);
        }
        if (!statement.execute()) {
            return "changed " + statement.getUpdateCount();
        }
        StringJoiner all = new StringJoiner(",");
        for (ResultSet row = statement.getResultSet(); row.next(); ) {
            StringJoiner one = new StringJoiner("|");
            for (int i = 1; i <= row.getMetaData().getColumnCount(); i++) {
                one.add(row.getString(i));
            }
            all.add(one.toString());
        }
        return all.toString();
    }

    /** The host's rows take other pages on each member. */
    void save() throws IOException {
        commit(Map.of(commands.size() % 3, new byte[commands.size() % 5 * 3_000]));
    }

    /** Follows a plan as a host does, and returns why that has failed. */
    Optional<String> follow(int version, byte[] plan) throws IOException {
        save();
        StoreHooks.Reached reached = hooks.follow(version, plan);
        useVersion(reached.version());
        save();
        return Optional.of(reached.failure()).filter(failure -> !failure.isEmpty());
    }

    Optional<String> raise(int version) throws IOException {
        Optional<String> failure = follow(version, hooks.plan(version));
        return failure.isEmpty() && version() < version ? raise(version) : failure;
    }

    byte[] bytes() throws IOException {
        save();
        ByteArrayOutputStream bytes = new ByteArrayOutputStream();
        SnapshotWriter writer = snapshot();
        writer.writeTo(bytes);
        writer.release();
        return bytes.toByteArray();
    }

    long digest() throws IOException {
        save();
        try (StoreHooks.View view = hooks.view()) {
            return view.digest(new byte[0]).value();
        }
    }
}
