package dev.keelraft.example.peer;

import dev.keelraft.host.transport.Traffic;

/**
 * Counts the messages that were sent, received and dropped, and the reasons. The counters start at 0 when the transport is
 * created; any thread may read them.
 */
public final class PeerCounters {
    /** The reason why a message was dropped: see {@link Traffic.Drop}, which has the same names. */
    public enum Drop {
        UNKNOWN_PEER,
        TOO_LARGE,
        UNREACHABLE,
        QUEUE_FULL,
        UNKNOWN_KIND,
        MALFORMED,
        NOT_FOR_US,
        WRONG_SENDER,
        STRANGER,
        SNAPSHOT_WITHOUT_BYTES,
        NOT_TAKEN
    }

    private final Traffic traffic;

    PeerCounters(Traffic traffic) {
        this.traffic = traffic;
    }

    /** Returns the number of messages that were given to the network. Some of them may not have arrived. */
    public long sent() {
        return traffic.sent();
    }

    /** Returns the number of messages that the host accepted. */
    public long received() {
        return traffic.received();
    }

    /** Returns the number of messages that were dropped for this reason. */
    public long dropped(Drop cause) {
        return traffic.dropped(Traffic.Drop.valueOf(cause.name()));
    }
}
