package dev.keelraft.groups.host;

import static java.nio.charset.StandardCharsets.UTF_8;

import java.util.Locale;
import java.util.function.Consumer;

/** The end of a request, with the kinds of release 0.9.0. The content is the result, the process of the leader, or the reason. */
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

    static Consumer<Response> adapt(Consumer<Outcome> reply) {
        return response -> reply.accept(new Outcome(kindOf(response), response.content()));
    }

    private static Kind kindOf(Response response) {
        return switch (response.kind()) {
            case OK, INCOMPLETE -> Kind.OK;
            case NOT_LEADER -> Kind.LEADER;
            case NO_MEMBER, UNAVAILABLE, INVALID -> Kind.REFUSED;
            case UNKNOWN -> Kind.UNKNOWN;
        };
    }

    @Override
    public String toString() {
        return kind.name().toLowerCase(Locale.ROOT) + " " + new String(content, UTF_8);
    }
}
