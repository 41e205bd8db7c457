package dev.keelraft.sqlite;

import java.sql.PreparedStatement;
import java.sql.SQLException;
import java.util.ArrayDeque;
import java.util.Iterator;
import java.util.LinkedHashMap;
import java.util.Map;

/** Keeps the judged and the prepared statements of a connection, by their text. */
final class Statements {
    private static final int MAX_TEXTS = 128;
    private static final int MAX_CHARS = 16 << 10;

    /** Users need not close a statement before they prepare its text again. */
    private static final int MAX_PER_TEXT = 4;

    /** How many prepared statements a session can find from earlier ones. */
    static final int MAX_IDLE = MAX_TEXTS * MAX_PER_TEXT;

    /** Throws unless a statement may run. */
    interface Rules {
        Program judge(Sql sql) throws SQLException;
    }

    /** A statement that may run, as long as the schema stays. */
    final class Judged {
        final String text;
        final Program program;

        private final ArrayDeque<PreparedStatement> idle = new ArrayDeque<>(1);
        private final long generation = generations;
        private long lastSession;

        private Judged(Sql sql) throws SQLException {
            program = rules.judge(sql);
            text = sql.text();
        }

        boolean isValid() {
            return generation == generations;
        }

        PreparedStatement take() throws SQLException {
            return idle.isEmpty() ? new Prepared(link, executable()) : idle.pop();
        }

        /** Returns the text for the driver. A PRAGMA would act when it is prepared, and so not if it is cached. */
        String executable() {
            return program.has(Program.Effect.DEFERS_ALL_KEYS) ? "PRAGMA keel_nothing" : text;
        }

        /** Takes a statement back that is reset, and has no parameters. Returns false if the caller must close it. */
        boolean keeps(PreparedStatement statement) {
            return isValid() && lastSession == session && idle.size() < MAX_PER_TEXT && idle.offerFirst(statement);
        }

        private void close() throws SQLException {
            while (!idle.isEmpty()) {
                idle.pop().close();
            }
        }
    }

    private final Link link;
    private final Rules rules;
    private final Map<String, Judged> byText = new LinkedHashMap<>(16, 0.75f, true);
    private long generations;
    private long session = 1;
    private int textsOfSession;

    Statements(Link link, Rules rules) {
        this.link = link;
        this.rules = rules;
    }

    /* Which statements a session reuses must not depend on earlier sessions: see Budget.TOLERANCE. */
    Judged of(String text) throws SQLException {
        Judged judged = byText.get(text);
        if (judged != null && judged.lastSession == session) {
            return judged;
        }
        if (textsOfSession == MAX_TEXTS || text.length() > MAX_CHARS) {
            return new Judged(Sql.first(text));
        }
        if (judged == null) {
            judged = new Judged(Sql.first(text));
            byText.put(text, judged);
        }
        judged.lastSession = session;
        textsOfSession++;
        return judged;
    }

    void endSession() throws SQLException {
        session++;
        textsOfSession = 0;
        shrinkTo(MAX_TEXTS);
    }

    /** Forgets all statements, as when the schema has changed. */
    void clear() throws SQLException {
        generations++;
        textsOfSession = 0;
        shrinkTo(0);
    }

    private void shrinkTo(int count) throws SQLException {
        while (byText.size() > count) {
            Iterator<Judged> oldest = byText.values().iterator();
            oldest.next().close();
            oldest.remove();
        }
    }
}
