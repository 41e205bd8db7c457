package dev.keelraft.sqlite;

import java.sql.SQLException;
import java.sql.SQLTimeoutException;
import java.util.function.BooleanSupplier;
import org.jspecify.annotations.Nullable;

/** One query. It ends when the time of its read is over, and each statement also at its own timeout. */
final class QuerySession extends Session {
    private final BooleanSupplier isOver;
    private @Nullable GuardedStatement running;

    private QuerySession(Link link, Statements statements, BooleanSupplier isOver) {
        super(link, statements);
        this.isOver = isOver;
    }

    /** Runs a query on a connection that refuses writes. */
    static <T> T run(SqliteStateMachine.Query<T> query, Link link, Statements statements, BooleanSupplier isOver)
            throws SQLException {
        QuerySession session = new QuerySession(link, statements, isOver);
        BooleanSupplier outer = link.stopWhen(session::mustStop);
        try {
            return query.run(session.connection());
        } finally {
            session.end();
            link.stopWhen(outer);
        }
    }

    private boolean mustStop() {
        return isOver.getAsBoolean() || (running != null && running.isOver());
    }

    @Override
    void check() throws SQLException {
        if (isOver.getAsBoolean()) {
            throw new SQLTimeoutException("the time of the read is over");
        }
    }

    @Override
    void starts(GuardedStatement statement) {
        running = statement;
    }

    @Override
    void continues(GuardedStatement statement) {
        running = statement;
    }

    @Override
    boolean isReplicated() {
        return false;
    }
}
