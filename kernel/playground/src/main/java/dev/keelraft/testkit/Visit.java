package dev.keelraft.testkit;

import java.util.ArrayList;
import java.util.List;
import java.util.stream.Collectors;

/**
 * A session with all that a visitor has done in it. A visitor who goes back in time and does something else there gets
 * the session that this leads to: it is run again up to that moment.
 */
final class Visit {
    private final Story story;
    private final boolean likeEtcd;
    private final List<Done> done = new ArrayList<>();
    private Session session;

    private record Done(long at, String action) {
        @Override
        public String toString() {
            return at + "." + action;
        }
    }

    Visit(Story story, boolean likeEtcd) {
        this.story = story;
        this.likeEtcd = likeEtcd;
        this.session = new Session(story, likeEtcd);
    }

    Story story() {
        return story;
    }

    boolean isLikeEtcd() {
        return likeEtcd;
    }

    Session session() {
        return session;
    }

    /**
     * Does something at a time. Everything after this time is forgotten.
     *
     * @return whether the session has begun anew, with new records from its start on
     */
    boolean act(long at, String action) {
        boolean isPast = at < session.now();
        if (isPast) {
            done.removeIf(later -> later.at() > at);
            session = new Session(story, likeEtcd);
            done.forEach(this::repeat);
        }
        Done next = new Done(at, action);
        done.add(next);
        repeat(next);
        return isPast;
    }

    private void repeat(Done one) {
        session.advance(one.at());
        session.visit(one.action());
    }

    /**
     * Does everything that {@link #done} has returned.
     *
     * @throws IllegalArgumentException if the text is something else
     */
    void repeat(String actions) {
        for (String text : actions.split(",", -1)) {
            int dot = text.indexOf('.');
            if (dot < 0) {
                throw new IllegalArgumentException(
                        "invalid action '" + text + "'; expected time.action. The link may have been cut off");
            }
            long earliest = done.isEmpty() ? 0 : done.get(done.size() - 1).at();
            long at = Address.number("the time in " + text, text.substring(0, dot), earliest, Address.MAX_MILLIS);
            act(at, text.substring(dot + 1));
        }
    }

    /** Returns what the visitor has done, as text for the page's address. */
    String done() {
        return done.stream().map(Done::toString).collect(Collectors.joining(","));
    }
}
