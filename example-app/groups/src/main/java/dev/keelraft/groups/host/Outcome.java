package dev.keelraft.groups.host;

import static java.nio.charset.StandardCharsets.UTF_8;

import java.util.Locale;
import org.jspecify.annotations.Nullable;

/** The end of a request. The content is the result, the process of the leader, or the reason. */
public record Outcome(Kind kind, byte[] content) {
    /** What a client may conclude. */
    public enum Kind {
        OK,
        /** The request has had no effect: send it to the leader. */
        LEADER,
        /** The request has had no effect. */
        REFUSED,
        /** The request may take effect, or already has. */
        UNKNOWN
    }

    /** Returns an outcome whose content is a text. */
    public static Outcome of(Kind kind, String text) {
        return new Outcome(kind, text.getBytes(UTF_8));
    }

    static Outcome ok(byte[] result) {
        return new Outcome(Kind.OK, result);
    }

    static Outcome ofQuery(byte @Nullable [] result) {
        return result == null ? refused("the query has returned null") : ok(result);
    }

    /** A query changes nothing, so its member can continue. */
    static Outcome ofFailedQuery(Exception cause) {
        return refused("the query has failed: " + cause);
    }

    static Outcome refused(String reason) {
        return of(Kind.REFUSED, reason);
    }

    static Outcome leader(long member) {
        return member == 0 ? refused("no leader is known") : of(Kind.LEADER, Integer.toString(Ids.process(member)));
    }

    @Override
    public String toString() {
        return kind.name().toLowerCase(Locale.ROOT) + " " + new String(content, UTF_8);
    }
}
