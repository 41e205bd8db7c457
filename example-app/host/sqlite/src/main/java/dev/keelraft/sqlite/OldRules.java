package dev.keelraft.sqlite;

import java.sql.ResultSet;
import java.sql.SQLException;
import java.sql.Statement;
import java.util.List;
import java.util.Locale;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/** The SQL that the rules from before format 5 refuse: see {@link OldCommands}. */
final class OldRules {
    /** Literals, quoted names and comments. */
    private static final Pattern OPAQUE =
            Pattern.compile("'[^']*+'|\"[^\"]*+\"|`[^`]*+`|\\[[^]]*+]|--[^\\n]*+|/\\*.*?\\*/", Pattern.DOTALL);

    private static final Pattern TRANSACTION = Pattern.compile(
            "(?:^|;)\\s*(?:BEGIN|COMMIT|PRAGMA|ATTACH|VACUUM|ANALYZE|BACKUP|RESTORE)\\b|^\\s*END\\b|\\bROLLBACK\\b(?!\\s+(?:TRANSACTION\\s+)?TO\\b)"
                    + "|\\bINITIALLY\\s+DEFERRED\\b|\\bCREATE\\s+TEMP|\\bpragma_optimize|\\bkeel_\\w*",
            Pattern.CASE_INSENSITIVE);

    private static final Pattern CHANCE = Pattern.compile(
            "\\b(?:random|randomblob|total_changes)\\s*\\(|\\bCURRENT_(?:TIMESTAMP|TIME|DATE)\\b",
            Pattern.CASE_INSENSITIVE);

    /** Most programs have few statements, and these patterns cost more than SQLite needs for one. */
    private static final int REMEMBERED_MAX = 1024;

    private static final int REMEMBERED_CHARS_MAX = 2048;
    private static final Set<String> ALLOWED = ConcurrentHashMap.newKeySet();

    private static final Pattern DROP = Pattern.compile(
            "\\bDROP\\s+TABLE\\s+(?:IF\\s+EXISTS\\s+)?(?:main\\.)?[\"`'\\[]?(\\w+)", Pattern.CASE_INSENSITIVE);

    private OldRules() {}

    /** Returns how many versions of a schema these rules accept. */
    static int acceptedVersions(List<String> schema) {
        int accepted = 0;
        try (Link memory = Link.inMemory();
                Statement statement = memory.connection.createStatement()) {
            memory.stopWhen(
                    new Budget(Budget.Limits.COMMAND.forData(0, 0), new OwnLimits(), true, false, () -> 0)::check);
            for (String sql : schema) {
                check(sql);
                checkDrops(sql, statement);
                // These rules try all versions without foreign keys, and then create version 1 with them.
                statement.executeUpdate("PRAGMA foreign_keys = " + (accepted == 0));
                statement.executeUpdate(sql);
                accepted++;
            }
            return accepted;
        } catch (SQLException e) {
            return accepted;
        }
    }

    /** Throws unless the SQL may run. */
    static void check(String sql) throws SQLException {
        if (ALLOWED.contains(sql)) {
            return;
        }
        String code = OPAQUE.matcher(sql).replaceAll(" ");
        Matcher transaction = TRANSACTION.matcher(code);
        if (transaction.find()) {
            throw new SQLException(transaction.group().replace(';', ' ').strip()
                    + " is not allowed: keel-sqlite manages the transaction, and has only one database");
        }
        Matcher chance = CHANCE.matcher(code);
        if (!chance.find()) {
            if (ALLOWED.size() < REMEMBERED_MAX && sql.length() <= REMEMBERED_CHARS_MAX) {
                ALLOWED.add(sql);
            }
        } else {
            throw new SQLException(chance.group().replace('(', ' ').strip()
                    + " would differ between the members: put the value into the command");
        }
    }

    /**
     * Throws if a migration drops a table that a remaining one refers to. SQLite would delete the rows there, or fail.
     */
    private static void checkDrops(String sql, Statement before) throws SQLException {
        List<String> dropped = DROP.matcher(sql)
                .results()
                .map(drop -> drop.group(1).toLowerCase(Locale.ROOT))
                .toList();
        try (ResultSet key = before.executeQuery(
                "SELECT lower(t.name), lower(k.[table]) FROM sqlite_schema t, pragma_foreign_key_list(t.name) k WHERE t.type = 'table'")) {
            while (key.next()) {
                if (dropped.contains(key.getString(2)) && !dropped.contains(key.getString(1))) {
                    throw new SQLException("the table " + key.getString(1) + " refers to " + key.getString(2)
                            + ", which is dropped: rebuild both tables, or use ALTER TABLE");
                }
            }
        }
    }
}
