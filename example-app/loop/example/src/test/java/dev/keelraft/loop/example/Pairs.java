package dev.keelraft.loop.example;

import static java.nio.charset.StandardCharsets.UTF_8;

import dev.keelraft.loop.Database;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.sql.Connection;
import java.sql.DriverManager;
import java.sql.PreparedStatement;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.util.ArrayList;
import java.util.List;

/** The command {@code KEY=VALUE} stores a pair, and returns how often its key was written. The question is a key. */
public class Pairs implements Database, AutoCloseable {
    private final String url;
    private final Connection db;

    public Pairs(Path folder) throws SQLException {
        url = "jdbc:sqlite:" + folder + "/pairs.db?journal_mode=WAL&synchronous=NORMAL&journal_size_limit=16000000";
        db = DriverManager.getConnection(url);
        ask("CREATE TABLE IF NOT EXISTS pairs(key TEXT PRIMARY KEY, writes INTEGER, pair BLOB)");
        ask("CREATE TABLE IF NOT EXISTS position(id INTEGER PRIMARY KEY, bytes BLOB)");
        db.setAutoCommit(false);
    }

    @Override
    public List<byte[]> apply(List<Command> commands, byte[] position) throws SQLException {
        List<byte[]> results = new ArrayList<>();
        for (Command command : commands) {
            results.add(put(1, command.bytes()));
        }
        ask("REPLACE INTO position VALUES (1, ?)", position);
        db.commit(); // One transaction has the changes and the position.
        return results;
    }

    private byte[] put(long writes, byte[] pair) throws SQLException {
        String sql = "INSERT INTO pairs VALUES (?, ?, ?3) ON CONFLICT DO UPDATE SET writes = writes + 1, pair = ?3";
        return ask(sql + " RETURNING writes", new String(pair, UTF_8).split("=", 2)[0], writes, pair);
    }

    @Override
    public byte[] position() throws SQLException {
        return ask("SELECT bytes FROM position");
    }

    @Override
    public byte[] query(byte[] key) throws SQLException {
        return ask("SELECT writes || ' ' || pair FROM pairs WHERE key = ?", new String(key, UTF_8));
    }

    @Override
    public Capture capture() throws SQLException {
        Connection reader = DriverManager.getConnection(url); // Its open query pins this version.
        return new Pinned(reader, reader.createStatement().executeQuery("SELECT writes, pair FROM pairs"));
    }

    private record Pinned(Connection reader, ResultSet rows) implements Capture {
        @Override
        public void writeTo(OutputStream snapshot) throws SQLException, IOException {
            while (rows.next()) {
                byte[] pair = rows.getBytes(2);
                ByteBuffer row = ByteBuffer.allocate(12 + pair.length).putLong(rows.getLong(1));
                snapshot.write(row.putInt(pair.length).put(pair).array());
            }
        }

        @Override
        public void close() throws SQLException {
            reader.close();
        }
    }

    @Override
    public void clear() throws SQLException {
        ask("DELETE FROM pairs");
    }

    @Override
    public void restore(InputStream snapshot) throws SQLException, IOException {
        for (byte[] head = snapshot.readNBytes(12); head.length > 0; head = snapshot.readNBytes(12)) {
            ByteBuffer row = ByteBuffer.wrap(head);
            put(row.getLong(), snapshot.readNBytes(row.getInt()));
        }
    }

    @Override
    public void close() throws SQLException {
        db.close();
    }

    private byte[] ask(String sql, Object... values) throws SQLException {
        try (PreparedStatement statement = db.prepareStatement(sql)) {
            for (int i = 0; i < values.length; i++) {
                statement.setObject(i + 1, values[i]);
            }
            ResultSet rows = statement.execute() ? statement.getResultSet() : null;
            return rows != null && rows.next() ? rows.getBytes(1) : new byte[0];
        }
    }
}
