package dev.keelraft.example.peer;

import java.util.EnumMap;
import java.util.Map;
import java.util.concurrent.atomic.LongAdder;

/**
 * Counts the messages that were sent, received and dropped, and the reasons. The counters start at 0 when the transport is
 * created; any thread may read them.
 */
public final class PeerCounters {
    /** The reason why a message was dropped. */
    public enum Drop {
        /** Not sent: the receiver is not a known peer. */
        UNKNOWN_PEER,
        /** Not sent: longer than the peers accept. The settings of the kernel and of the transport contradict each other. */
        TOO_LARGE,
        /** Not sent: the peer cannot be reached, or the stream broke before the message was sent. */
        UNREACHABLE,
        /** Not sent: too many messages or bytes already wait for the peer. */
        QUEUE_FULL,
        /** Received: of a kind that this version does not know, or that no peer should send. */
        UNKNOWN_KIND,
        /** Received: the bytes are not a message. The stream was closed. */
        MALFORMED,
        /** Received: {@code to} is another member. */
        NOT_FOR_US,
        /** Received: {@code from} is not the peer that sent the message. */
        WRONG_SENDER,
        /** Received: from a caller that is no member. */
        STRANGER,

        /** Received: a snapshot in the stream of messages, and so without the bytes of its file. */
        SNAPSHOT_WITHOUT_BYTES,
        /** Received: the host did not accept the message. */
        NOT_TAKEN
    }

    private final LongAdder sent = new LongAdder();
    private final LongAdder received = new LongAdder();
    private final Map<Drop, LongAdder> dropped = new EnumMap<>(Drop.class);

    PeerCounters() {
        for (Drop cause : Drop.values()) {
            dropped.put(cause, new LongAdder());
        }
    }

    /** Returns the number of messages that were given to the network. Some of them may not have arrived. */
    public long sent() {
        return sent.sum();
    }

    /** Returns the number of messages that the host accepted. */
    public long received() {
        return received.sum();
    }

    /** Returns the number of messages that were dropped for this reason. */
    public long dropped(Drop cause) {
        return of(cause).sum();
    }

    void countSent() {
        sent.increment();
    }

    void countReceived() {
        received.increment();
    }

    void count(Drop cause) {
        of(cause).increment();
    }

    void count(Drop cause, int messages) {
        of(cause).add(messages);
    }

    private LongAdder of(Drop cause) {
        LongAdder adder = dropped.get(cause);
        if (adder == null) {
            throw new AssertionError(cause);
        }
        return adder;
    }
}
