package dev.keelraft.host.internal.disk;

import java.util.Iterator;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.OptionalLong;
import java.util.function.LongSupplier;
import org.jspecify.annotations.Nullable;

/**
 * Decides when the application is notified of a group that a leader sends for, and that this member does not run.
 * Belongs to the monitor of {@link NewGroups}.
 *
 * <p>The application may be about to start the group itself, and that start would fail if {@code onNewGroup} came
 * first. So a group is named after one election timeout, and later while the application seems to be starting its
 * groups.
 *
 * <p>Messages prove nothing for a group that this member has left, because they may be older than its removal. Such a
 * group is named when the leader has answered a new question.
 */
final class HeardGroups {
    /** For how many election timeouts the application's own starts may delay a group, and when it is named again. */
    private static final int LONGEST_TIMEOUTS = 10;

    /** How many groups are remembered at a time. Further groups wait until one of these has started, or is silent. */
    private static final int MOST_GROUPS = 100_000;

    private static final class Heard {
        /** When the first message has come, or the group was last named. */
        private long since;

        private long last;
        private boolean isNamed;

        /** The number of the questions to the leader, and when the last one was asked. */
        private OptionalLong question = OptionalLong.empty();

        private long askedAt;

        Heard(long now) {
            since = now;
        }
    }

    private final long electionNanos;
    private final long openedAt;

    /** In the order of their last messages. */
    private final Map<Long, Heard> groups = new LinkedHashMap<>();

    /** When the application has last started a group that was not named. */
    private long ownStartAt;

    HeardGroups(long electionNanos, long now) {
        this.electionNanos = electionNanos;
        this.openedAt = now;
        this.ownStartAt = now;
    }

    /**
     * Notes a message of a leader, and returns whether to name the group now.
     *
     * @param hasData whether the log had the group at its start. Applications start these groups by themselves
     */
    boolean isDue(long group, boolean hasData, long now) {
        Heard heard = note(group, now);
        if (heard == null) {
            return false;
        }
        boolean mayStart = now - ownStartAt < electionNanos || (hasData && !isLong(now - openedAt));
        boolean isDue =
                isLong(now - heard.since) || (!heard.isNamed && !mayStart && now - heard.since >= electionNanos);
        return isDue && name(heard, now);
    }

    /** Notes a message for a group that this member has left, and returns the number of a question if one is due. */
    OptionalLong question(long group, LongSupplier random, long now) {
        Heard heard = note(group, now);
        if (heard == null
                || !mayBeNamed(heard, now)
                || (heard.question.isPresent() && now - heard.askedAt < electionNanos / 2)) {
            return OptionalLong.empty();
        }
        heard.question = OptionalLong.of(heard.question.orElseGet(random));
        heard.askedAt = now;
        return heard.question;
    }

    /** Notes that a leader has this member as a new one, and returns whether to name the group now. */
    boolean isConfirmed(long group, long question, long now) {
        Heard heard = groups.get(group);
        return heard != null && heard.question.equals(OptionalLong.of(question)) && name(heard, now);
    }

    private boolean mayBeNamed(Heard heard, long now) {
        return !heard.isNamed || isLong(now - heard.since);
    }

    private static boolean name(Heard heard, long now) {
        heard.since = now;
        heard.isNamed = true;
        heard.question = OptionalLong.empty();
        return true;
    }

    private boolean isLong(long nanos) {
        return nanos / LONGEST_TIMEOUTS >= electionNanos;
    }

    /** Returns null if there is no room for the group. */
    private @Nullable Heard note(long group, long now) {
        Iterator<Heard> oldest = groups.values().iterator();
        while (oldest.hasNext() && isLong(now - oldest.next().last)) {
            oldest.remove();
        }
        Heard heard = groups.remove(group);
        if (groups.size() >= MOST_GROUPS) {
            return null;
        }
        heard = heard == null ? new Heard(now) : heard;
        heard.last = now;
        groups.put(group, heard);
        return heard;
    }

    /** Notes that the application starts a group. */
    void started(long group, long now) {
        Heard heard = groups.remove(group);
        if (heard == null || !heard.isNamed) {
            ownStartAt = now;
        }
    }

    /** Forgets a group, so that no answer to an earlier question counts. */
    void forget(long group) {
        groups.remove(group);
    }
}
