package dev.keelraft.example.peer;

import dev.keelraft.model.MessageType;
import java.time.Duration;
import java.util.function.LongSupplier;

/**
 * Decides when this member listens to a caller that is no member as far as it knows. Such a caller may have been added while this member was
 * away, and may lead now. It may also be any process with a certificate of the authority. While the known members have a leader, this member
 * hears of new members from that leader, and so need not listen.
 */
final class Strangers {
    /** For how long a sign of a leader counts. */
    static final Duration SILENCE = Duration.ofSeconds(2);

    private final LongSupplier nanoTime;
    private volatile long heardFrom;

    Strangers(LongSupplier nanoTime) {
        this.nanoTime = nanoTime;
        this.heardFrom = nanoTime.getAsLong();
    }

    /** Notes a message of a known member. */
    void memberHasSent(MessageType type) {
        if (type == MessageType.HEARTBEAT || type == MessageType.HEARTBEAT_RESPONSE) {
            heardFrom = nanoTime.getAsLong() + SILENCE.toNanos();
        }
    }

    /** Returns whether a stranger's message of this type is passed on. A proposal never is. */
    boolean mayBeHeard(MessageType type) {
        return type != MessageType.PROPOSE
                && type != MessageType.TRANSFER_LEADER
                && nanoTime.getAsLong() - heardFrom >= 0;
    }
}
