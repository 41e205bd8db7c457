package dev.keelraft.sqlite;

import dev.keelraft.host.Backup;
import dev.keelraft.host.internal.state.StoreBackups;
import java.io.IOException;
import java.io.InputStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.sql.SQLException;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;

/**
 * Converts between ordinary SQLite files and the backups of a group. Neither method changes its source, or replaces a
 * file.
 */
public final class SqliteFiles {
    private SqliteFiles() {}

    /**
     * Turns a database into a backup, from which {@link dev.keelraft.host.Restore} creates a cluster.
     *
     * @param group the id of the group: {@link dev.keelraft.host.tcp.RaftNode#GROUP} for a node
     * @param schema the versions that the database already has, as the {@link SqliteStateMachine} has them
     * @throws IOException if the database is damaged, violates a foreign key, or lacks a part of that schema
     */
    public static Backup toBackup(Path database, Path backup, long group, String... schema) throws IOException {
        Schema known = Schema.of(List.of(schema));
        Path copy = newCopy(database, backup);
        try {
            try (Link source = Link.readOnly(database)) {
                source.run("BEGIN; SELECT 1 FROM sqlite_schema");
                source.copyTo(copy);
            }
            try (Link link = Link.to(copy)) {
                check(link, known);
                link.run("BEGIN; " + StoreFile.TABLES);
                Facts.record(known, known.size(), link);
                Facts.recordGate(Instant.EPOCH, link);
                link.run("COMMIT");
            }
            return StoreBackups.write(backup, group, known.size(), out -> Pages.write(copy, true, out));
        } catch (SQLException e) {
            throw new IOException("cannot import " + database + ": " + e.getMessage(), e);
        } finally {
            StoreFile.delete(copy);
        }
    }

    private static void check(Link link, Schema schema) throws SQLException {
        if (!link.texts("PRAGMA encoding").contains("UTF-8")) {
            throw new SQLException("its texts are not in UTF-8: convert it with .dump of sqlite3");
        }
        for (String name : link.texts("SELECT name FROM sqlite_schema")) {
            Judge.checkReserved(name);
        }
        String found = link.texts("PRAGMA integrity_check(1)").get(0);
        if (!found.equals("ok")) {
            throw new SQLException(found);
        }
        Optional<Exception> violation = Migration.checkKeys(link);
        if (violation.isPresent()) {
            throw new SQLException(violation.get().getMessage());
        }
        try (Link memory = Link.inMemory()) {
            schema.createIn(memory);
            Map<String, List<String>> missing = definitionsOf(memory);
            missing.entrySet().removeAll(definitionsOf(link).entrySet());
            if (!missing.isEmpty()) {
                throw new SQLException("it lacks " + missing.keySet() + ", or has other definitions than version "
                        + schema.size() + " of the schema: compare with .schema of sqlite3");
            }
        }
    }

    /** Returns the tokens of each definition, without quotes and case. */
    private static Map<String, List<String>> definitionsOf(Link link) throws SQLException {
        Map<String, List<String>> definitions = new TreeMap<>();
        new Catalog(link)
                .definitions(link)
                .forEach((name, sql) -> definitions.put(
                        name, sql.tokens().stream().map(Sql.Token::name).toList()));
        return definitions;
    }

    /**
     * Turns a backup of any release into one file that {@code sqlite3} opens, without the tables of keel-sqlite
     * and without free pages. Rows keep their rowids.
     *
     * @return the description of the backup
     * @throws IOException if the backup is damaged, or is not one of keel-sqlite
     */
    public static Backup toDatabase(Path backup, Path database) throws IOException {
        Path copy = newCopy(backup, database);
        try {
            Backup read = StoreBackups.read(backup, snapshot -> export(snapshot, copy));
            Files.move(copy, database);
            return read;
        } finally {
            StoreFile.delete(copy);
        }
    }

    private static void export(InputStream snapshot, Path file) throws IOException {
        Path whole = Pages.newCopy(file);
        try {
            Pages.restore(snapshot, whole);
            try (Link link = Link.to(whole)) {
                for (Catalog.Table table : new Catalog(link).tables()) {
                    if (table.kind() == Catalog.Kind.OWN) {
                        link.run("DROP TABLE " + table.name());
                    }
                }
                // Without INTO, it could change rowids.
                link.run("VACUUM INTO '" + file.toAbsolutePath().toString().replace("'", "''") + "'");
            }
        } catch (SQLException e) {
            throw new IOException(e.getMessage(), e);
        } finally {
            StoreFile.delete(whole);
        }
    }

    private static Path newCopy(Path source, Path target) throws IOException {
        if (!Files.isRegularFile(source)) {
            throw new IOException(source + " does not exist, or is not a file");
        }
        if (Files.exists(target)) {
            throw new IOException(target + " exists, and was not changed: choose another name");
        }
        return Pages.newCopy(target);
    }
}
