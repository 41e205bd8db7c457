package dev.keelraft.sqlite;

import static java.nio.charset.StandardCharsets.UTF_8;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.sql.Connection;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.util.ArrayList;
import java.util.List;

/** A state machine whose commands are SQL. */
class Scripted extends SqliteStateMachine {
    Scripted(Path directory, String... schema) throws IOException {
        super(Files.createDirectories(directory), schema);
        useVersion(1);
    }

    @Override
    protected byte[] apply(Connection db, long index, byte[] command) throws SQLException {
        db.createStatement().executeUpdate(new String(command, UTF_8));
        return "ok".getBytes(UTF_8);
    }

    final String run(String sql) {
        return new String(apply(1, sql.getBytes(UTF_8)), UTF_8);
    }

    /** Returns the first column of all rows. */
    final List<String> select(String sql) {
        return query(db -> {
            List<String> values = new ArrayList<>();
            for (ResultSet row = db.createStatement().executeQuery(sql); row.next(); ) {
                values.add(row.getString(1));
            }
            return values;
        });
    }
}
