package dev.keelraft.host;

/**
 * The reasons why a request to a group can fail. Before a client retries a command, it should check
 * {@link #mayBeExecuted}.
 */
public enum RequestFailure {
    /** The member is overloaded: its queue of requests is full. */
    TOO_MANY_REQUESTS(false, "the member has too many requests already; try again later"),
    /** The command exceeds the maximum size of a log entry. */
    TOO_LARGE(false, "the command is larger than the log accepts"),
    /** The disk of the member is full. */
    NO_SPACE(false, "the disk of the member is full"),
    /** The group has had no leader for longer than an election takes. */
    NO_LEADER(
            false,
            "the group has no leader; is a majority of its members running, and at its first start each founder?"),
    /** The leader has changed, or is transferring its leadership. */
    LEADER_CHANGED(false, "the leader has changed; try again"),
    /** The group cannot make this membership change, such as removing its last voter. */
    CHANGE_REFUSED(false, "the group cannot change its members in this way"),
    /** A member that the request depends on is not running, cannot be reached, or has not caught up. */
    NOT_READY(false, "a member that the request depends on is not ready"),
    /**
     * The group no longer knows the client's session, because the session was closed, or too many other sessions were
     * opened since its last command. This failure also occurs if the client has already used a higher sequence number.
     */
    SESSION_EXPIRED(true, "the session of the client has expired"),
    /** The request timed out. */
    TIMEOUT(true, "the request timed out"),
    /** The leader that received the command has failed, and the group has no other leader. */
    LEADER_FAILED(true, "the leader has failed, and there is no other"),
    /** The disk of the member completes no writes, so the member cannot apply what the answer depends on. */
    APPLY_STALLED(true, "the disk of the member does not respond"),
    /** The member is stopping or has stopped, or the group has failed on it. */
    STOPPED(true, "the member has stopped");

    private final boolean mayBeExecuted;
    private final String text;

    RequestFailure(boolean mayBeExecuted, String text) {
        this.mayBeExecuted = mayBeExecuted;
        this.text = text;
    }

    /**
     * Returns whether the command may have been executed, or may still be executed. If false, the command has no
     * effect, now or later, and is safe to retry.
     */
    public boolean mayBeExecuted() {
        return mayBeExecuted;
    }

    /** Returns a human-readable description of this failure. */
    public String text() {
        return text;
    }
}
