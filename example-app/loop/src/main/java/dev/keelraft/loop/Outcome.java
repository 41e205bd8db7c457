package dev.keelraft.loop;

import org.jspecify.annotations.Nullable;

/**
 * The end of a request.
 *
 * @param <T> the type of its result
 */
public final class Outcome<T> {
    /** What the caller may conclude. */
    public enum Kind {
        /** The request is done. A command is durable on a majority. */
        OK,
        /** The request has had no effect. Send it to the {@link #leader}. */
        NOT_LEADER,
        /** The request has had no effect, for instance without a leader or under too much load. Try later or elsewhere. */
        UNAVAILABLE,
        /** The request has had no effect, and a repetition would fail too. */
        INVALID,
        /** The request may take effect, or already has. A repeated command may be applied twice. */
        UNKNOWN
    }

    private final Kind kind;
    private final @Nullable T result;
    private final long index;
    private final long leader;
    private final String reason;

    private Outcome(Kind kind, @Nullable T result, long index, long leader, String reason) {
        this.kind = kind;
        this.result = result;
        this.index = index;
        this.leader = leader;
        this.reason = reason;
    }

    static <T> Outcome<T> ok(T result, long index) {
        return new Outcome<>(Kind.OK, result, index, 0, "");
    }

    static <T> Outcome<T> failed(Kind kind, long leader, String reason) {
        return new Outcome<>(kind, null, 0, leader, reason);
    }

    /** Returns this failure for a request of another type. */
    <U> Outcome<U> withoutResult() {
        return failed(kind, leader, reason);
    }

    String reason() {
        return reason;
    }

    /** Returns what the caller may conclude. */
    public Kind kind() {
        return kind;
    }

    /**
     * Returns what the command or the query has returned, or the members after a change.
     *
     * @throws IllegalStateException with the reason, unless the kind is {@link Kind#OK}
     */
    public T result() {
        if (result == null) {
            throw new IllegalStateException("this outcome has no result: " + this);
        }
        return result;
    }

    /**
     * Returns the index of the command's or the change's entry, or that of the state which has answered; 0 unless the kind is
     * {@link Kind#OK}. With this index, {@link AsyncLoop#query} sees no older state on any member.
     */
    public long index() {
        return index;
    }

    /** Returns the member at which to try again, or 0 if none is known. {@link Kind#NOT_LEADER} always has one. */
    public long leader() {
        return leader;
    }

    /** Returns the kind and its reason, for people. */
    @Override
    public String toString() {
        return kind == Kind.OK ? "OK" : kind + ": " + reason;
    }
}
