package dev.keelraft.sqlite;

import java.lang.System.Logger;
import java.lang.System.Logger.Level;
import java.nio.file.Path;
import java.sql.SQLException;
import java.util.ArrayDeque;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.function.BooleanSupplier;

/** The connections that only read: for queries, digests and snapshots. Any thread. */
final class Readers {
    /** A connection whose transaction sees one commit, until it is closed. */
    final class Reader implements AutoCloseable {
        final Link link;

        private final Statements statements;
        private long schemaVersion = -1;
        private int format = Rule.NEWEST_FORMAT;
        private volatile boolean isInterrupted;

        private Reader(Link link) throws SQLException {
            this.link = link;
            this.statements = new Statements(link, sql -> Judge.ofQuery(sql, link, format));
            Builtins.replace(link);
        }

        private void begin() throws SQLException {
            isInterrupted = false;
            link.step("BEGIN");
            long found = link.number("PRAGMA schema_version");
            if (found != schemaVersion) {
                schemaVersion = found;
                statements.clear();
                // SQLite notices a new schema only when a statement runs.
                link.run("PRAGMA query_only = ON; PRAGMA fullfsync = ON; SELECT 1 FROM sqlite_schema LIMIT 1");
            }
        }

        /** Runs a query that may call the functions of a format. */
        <T> T query(SqliteStateMachine.Query<T> query, int ofRules, BooleanSupplier isOver) throws SQLException {
            if (ofRules != format) {
                format = ofRules;
                statements.clear();
            }
            return QuerySession.run(query, link, statements, () -> isInterrupted || isOver.getAsBoolean());
        }

        @Override
        public void close() {
            try {
                link.step("COMMIT");
                keep(this);
            } catch (SQLException e) {
                drop(this);
            }
        }
    }

    private static final Logger LOG = System.getLogger(Readers.class.getName());

    private final Path file;
    private final Set<Reader> all = new HashSet<>();
    private final ArrayDeque<Reader> idle = new ArrayDeque<>();
    private boolean isClosed;

    Readers(Path file) {
        this.file = file;
    }

    /** Returns a reader of the last commit. */
    Reader open() throws SQLException {
        Reader reader = take();
        try {
            reader.begin();
            return reader;
        } catch (SQLException e) {
            drop(reader);
            throw e;
        }
    }

    private synchronized Reader take() throws SQLException {
        if (isClosed) {
            throw new SQLException("the store is closed");
        }
        Reader reader = idle.isEmpty() ? new Reader(Link.to(file)) : idle.pop();
        all.add(reader);
        return reader;
    }

    private synchronized void keep(Reader reader) {
        idle.push(reader);
    }

    private synchronized void drop(Reader reader) {
        all.remove(reader);
        try {
            reader.link.close();
        } catch (SQLException e) {
            LOG.log(Level.WARNING, "cannot close a connection to " + file, e);
        }
    }

    /** Fails the queries that are running. */
    synchronized void interrupt() {
        all.forEach(reader -> reader.isInterrupted = true);
    }

    synchronized void close() {
        isClosed = true;
        interrupt();
        List.copyOf(all).forEach(this::drop);
    }
}
