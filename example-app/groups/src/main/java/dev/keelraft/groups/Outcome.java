package dev.keelraft.groups;

import static java.nio.charset.StandardCharsets.UTF_8;

import java.util.Locale;

/** The end of a request. The content is the result, the id of the leader, or the reason. */
record Outcome(Kind kind, byte[] content) {
    enum Kind {
        OK,
        /** The request has had no effect: send it to the leader. */
        LEADER,
        /** The request has had no effect. */
        REFUSED,
        /** The request may take effect, or already has. */
        UNKNOWN
    }

    static Outcome ok(byte[] result) {
        return new Outcome(Kind.OK, result);
    }

    static Outcome of(Kind kind, String text) {
        return new Outcome(kind, text.getBytes(UTF_8));
    }

    static Outcome refused(String reason) {
        return of(Kind.REFUSED, reason);
    }

    @Override
    public String toString() {
        return kind.name().toLowerCase(Locale.ROOT) + " " + new String(content, UTF_8);
    }
}
