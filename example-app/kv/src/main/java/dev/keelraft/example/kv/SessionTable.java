package dev.keelraft.example.kv;

import dev.keelraft.example.kv.wire.Command;
import java.util.Comparator;
import java.util.List;
import org.jspecify.annotations.Nullable;
import org.pcollections.TreePMap;

/**
 * The open sessions.
 *
 * @param sessions by id
 * @param evictedAt index at which a session was last removed to make room, or 0
 * @param bytes approximate memory of the sessions
 */
record SessionTable(TreePMap<Long, Session> sessions, long evictedAt, long bytes) {
    /** The maximum number of sessions. Each start of a server process opens one. */
    static final int MAX_SESSIONS = 1024;

    static final SessionTable EMPTY = new SessionTable(TreePMap.empty(Session.ORDER), 0, 0);

    /** The memory of a session without its results. */
    private static final long SESSION_OVERHEAD_BYTES = 150;

    /** Fewer bytes of abandoned results are not worth an entry. */
    private static final long MIN_ABANDONED_BYTES = 512;

    @Nullable
    Session find(long id) {
        return sessions.get(id);
    }

    /** Returns the table with this session, which is new or replaces its older version. */
    SessionTable with(Session session) {
        Session older = find(session.id());
        long added = older == null ? SESSION_OVERHEAD_BYTES : -older.resultBytes();
        return new SessionTable(sessions.plus(session.id(), session), evictedAt, bytes + added + session.resultBytes());
    }

    /**
     * Returns a table with room for one more session. If this table is full, removes the session whose last command is
     * the oldest.
     *
     * @param index of the command that opens the new session
     */
    SessionTable makeRoom(long index) {
        if (sessions.size() < MAX_SESSIONS) {
            return this;
        }
        Session oldest = null;
        for (Session session : sessions.values()) {
            if (oldest == null || session.lastUsed() < oldest.lastUsed()) {
                oldest = session;
            }
        }
        return oldest == null
                ? this
                : new SessionTable(
                        sessions.minus(oldest.id()), index, bytes - SESSION_OVERHEAD_BYTES - oldest.resultBytes());
    }

    /** See {@link KeyValueState#acknowledgements}. */
    List<Command> acknowledgements(int recent) {
        return sessions.values().stream()
                .sorted(Comparator.comparingLong(Session::lastUsed).reversed())
                .skip(recent)
                .filter(session -> session.resultBytes() >= MIN_ABANDONED_BYTES)
                .map(session -> Command.newBuilder()
                        .setSession(session.id())
                        .setAcknowledgedBelow(session.results().lastKey() + 1)
                        .build())
                .toList();
    }
}
