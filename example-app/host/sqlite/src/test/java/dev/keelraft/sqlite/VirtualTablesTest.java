package dev.keelraft.sqlite;

import static org.assertj.core.api.Assertions.assertThat;

import dev.keelraft.testsupport.Sampled;
import dev.keelraft.testsupport.Seeds;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.sql.Connection;
import java.sql.SQLException;
import java.util.List;
import java.util.Random;
import java.util.StringJoiner;
import org.junit.jupiter.api.Test;

/** Virtual tables keep changes and options in the connection. Plain SQLite is no judge here: some of its commits fail. */
class VirtualTablesTest extends Stores {
    private static final String TABLE = "CREATE TABLE t (a)";
    private static final List<String> STATEMENTS = """
            CREATE VIRTUAL TABLE f USING fts3(a)
            CREATE VIRTUAL TABLE f USING fts5(a)
            CREATE VIRTUAL TABLE f USING fts4(a)
            CREATE VIRTUAL TABLE r USING rtree(i, x, y)
            DROP TABLE f
            DROP TABLE r
            INSERT INTO f VALUES ('a b c')
            INSERT INTO f VALUES ('a d')
            INSERT INTO f(f) VALUES ('automerge=2')
            INSERT INTO f(f) VALUES ('optimize')
            INSERT INTO f(f) VALUES ('integrity-check')
            INSERT INTO f(f) VALUES ('merge=10,2')
            CREATE VIRTUAL TABLE f USING fts4(content=u)
            CREATE TRIGGER o AFTER INSERT ON u BEGIN INSERT INTO f(f, rank) VALUES ('rank', 'bm25(7)'); END
            INSERT INTO u VALUES (1)
            DELETE FROM f WHERE rowid=2
            SELECT rank FROM f('d')
            SELECT hex(matchinfo(f, 'nal')) FROM f WHERE f MATCH 'a'
            INSERT INTO r VALUES (NULL, 1, 2)
            SELECT * FROM r
            CREATE TABLE u(a)
            DROP TABLE u
            CREATE INDEX i ON t(a)
            DROP INDEX i
            ALTER TABLE f RENAME TO g
            ALTER TABLE g RENAME TO f
            SELECT changes(), last_insert_rowid()
            SAVEPOINT s
            ROLLBACK TO s
            INSERT INTO f(f, rank) VALUES ('rank', 'bm25(3)')
            INSERT INTO f(f, rank) VALUES ('secure-delete', 1)
            WITH n(i) AS (SELECT 1 UNION ALL SELECT i + 1 FROM n LIMIT 600) INSERT INTO f SELECT i || hex(zeroblob(20)) FROM n""".lines().toList();

    @Test
    @Sampled
    void a_member_that_never_commits_equals_one_that_commits_and_restarts() {
        Seeds.of(1, 30).forEach(seed -> {
            try {
                compare(new Random(seed));
            } catch (IOException e) {
                throw new UncheckedIOException(e);
            }
        });
    }

    private void compare(Random dice) throws IOException {
        Store restarting = open(TABLE);
        try (Store steady = open(TABLE)) {
            for (int i = 0; i < 80; i++) {
                List<String> sql = dice.ints(1 + dice.nextInt(3), 0, STATEMENTS.size())
                        .mapToObj(STATEMENTS::get)
                        .toList();
                boolean fails = dice.nextInt(5) == 0;
                assertThat(restarting.run(db -> execute(db, sql, fails)))
                        .as("%s", sql)
                        .isEqualTo(steady.run(db -> execute(db, sql, fails)));
                restarting.save();
                if (dice.nextInt(8) == 0) {
                    restarting.close();
                    restarting = new Store(restarting.directory, TABLE);
                }
            }
            assertThat(restarting.digest()).isEqualTo(steady.digest());
        } finally {
            restarting.close();
        }
    }

    private static String execute(Connection db, List<String> statements, boolean fails) throws SQLException {
        StringJoiner results = new StringJoiner("; ");
        for (String sql : statements) {
            try {
                results.add(
                        sql.startsWith("SELECT")
                                ? Store.rows(db, sql)
                                : "changed " + db.createStatement().executeUpdate(sql));
            } catch (SQLException e) {
                results.add(e.getMessage());
            }
        }
        if (fails) {
            throw new SQLException(results.toString());
        }
        return results.toString();
    }
}
