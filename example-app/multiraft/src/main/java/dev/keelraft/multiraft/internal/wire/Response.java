package dev.keelraft.multiraft.internal.wire;

import static java.nio.charset.StandardCharsets.UTF_8;

import dev.keelraft.multiraft.Outcome;
import dev.keelraft.multiraft.Outcome.Kind;
import dev.keelraft.multiraft.internal.model.Ids;
import java.util.Objects;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/** The end of a request. The content is the result, the process of the leader, or a text for people. */
public record Response(Kind kind, Reason reason, byte[] content) implements Outcome {
    /** Why a request is {@link Kind#UNAVAILABLE}. The wire has the positions of these constants. */
    public enum Reason {
        OTHER(""),
        OPEN_REQUESTS(OVERLOAD),
        FULL_LINE(OVERLOAD),
        /** Earlier writes wait for the lines or the disks of a majority. */
        REPLICATION(OVERLOAD),
        BUSY_STATE(OVERLOAD),
        FAILED_QUERY("the query has failed: "),
        NO_LEADER(""),
        NO_MAJORITY(""),
        LAGGING_MEMBER(""),
        STOPPED_MEMBER(""),
        DISK(""),
        CLOSING("");

        private final String prefix;

        Reason(String prefix) {
            this.prefix = prefix;
        }
    }

    private static final String OVERLOAD = "overloaded: ";

    public static final Response OVERLOADED = unavailable(Reason.OPEN_REQUESTS, "too many requests are waiting");

    private static final int MAX_CAUSES = 16;

    /** Returns a response whose content is a text. */
    public static Response of(Kind kind, String text) {
        return new Response(kind, Reason.OTHER, text.getBytes(UTF_8));
    }

    /** Refuses a request that is wrong. */
    public static Response invalid(String reason) {
        return of(Kind.INVALID, reason);
    }

    public static Response ok(byte[] result) {
        return new Response(Kind.OK, Reason.OTHER, result);
    }

    /** Copies the result, which the state may still use. */
    public static Response ofQuery(byte @Nullable [] result) {
        return result == null ? invalid("the query has returned null") : ok(result.clone());
    }

    /**
     * A query changes nothing, so its member can continue. A checked exception, also as a cause, comes from outside the
     * state, such as a disk or a lock. So only another exception says that the query is wrong.
     */
    public static Response ofFailedQuery(Throwable thrown) {
        boolean isFromOutside = Stream.iterate(thrown, Objects::nonNull, Throwable::getCause)
                .limit(MAX_CAUSES)
                .anyMatch(cause -> cause instanceof Exception && !(cause instanceof RuntimeException));
        return isFromOutside
                ? unavailable(Reason.FAILED_QUERY, thrown.toString())
                : invalid(Reason.FAILED_QUERY.prefix + thrown);
    }

    public static Response unavailable(String reason) {
        return of(Kind.UNAVAILABLE, reason);
    }

    public static Response unavailable(Reason reason, String text) {
        return new Response(Kind.UNAVAILABLE, reason, (reason.prefix + text).getBytes(UTF_8));
    }

    public static Response noMember(String reason) {
        return of(Kind.NO_MEMBER, reason);
    }

    public static Response unknown(String reason) {
        return of(Kind.UNKNOWN, reason);
    }

    public static Response redirect(long leader) {
        return leader == 0
                ? unavailable(Reason.NO_LEADER, "no leader is known")
                : of(Kind.NOT_LEADER, Integer.toString(Ids.process(leader)));
    }

    @Override
    public byte[] result() {
        if (kind != Kind.OK) {
            throw new IllegalStateException("this outcome has no result: " + this);
        }
        return content;
    }

    @Override
    public int leader() {
        if (kind != Kind.NOT_LEADER) {
            throw new IllegalStateException("this outcome names no leader: " + this);
        }
        return Integer.parseInt(text());
    }

    /** Returns whether this refusal says nothing about the request itself, or about the load. So another member may take it. */
    public boolean isWorthRepeating() {
        return switch (reason) {
            case OPEN_REQUESTS, FULL_LINE, REPLICATION, BUSY_STATE, FAILED_QUERY -> false;
            default -> kind == Kind.NOT_LEADER || kind == Kind.NO_MEMBER || kind == Kind.UNAVAILABLE;
        };
    }

    /** Returns whether a query has thrown for a cause outside itself. */
    public boolean isFailedQuery() {
        return reason == Reason.FAILED_QUERY;
    }

    public String text() {
        return new String(content, UTF_8);
    }

    @Override
    public String toString() {
        return kind == Kind.OK ? "OK" : kind + (kind == Kind.NOT_LEADER ? ": ask process " : ": ") + text();
    }
}
