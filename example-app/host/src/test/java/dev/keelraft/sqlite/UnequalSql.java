package dev.keelraft.sqlite;

import static java.nio.charset.StandardCharsets.UTF_8;

import java.io.IOException;
import java.nio.file.Path;
import java.sql.Connection;
import java.sql.SQLException;
import java.util.List;

/** A store whose commands are SQL, with a limit on written bytes that a test chooses for each member. */
public class UnequalSql extends SqliteStateMachine {
    public UnequalSql(Path directory, long limitBytes, List<String> schema) throws IOException {
        super(
                directory,
                new Budget.Limits(Budget.Limits.COMMAND.steps(), Long.MAX_VALUE / 8, limitBytes),
                Schema.of(schema));
    }

    @Override
    protected byte[] apply(Connection db, long index, byte[] command) throws SQLException {
        db.createStatement().executeUpdate(new String(command, UTF_8));
        return "ok".getBytes(UTF_8);
    }

    public String ask(String sql) {
        return query(db -> db.createStatement().executeQuery(sql).getString(1));
    }
}
