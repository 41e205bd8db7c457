package dev.keelraft.multiraft.internal.peers;

/**
 * Tells a long queue from a stall. A queue lengthens the round trips step by step. But TCP holds all bytes back until it has
 * retransmitted a lost segment, so the round trip jumps once. That is no sign of an overload.
 */
final class Stalls {
    /** A jump has at least this part of an election timeout. */
    private static final int JUMPS_PER_TIMEOUT = 5;

    private final long timeoutMicros;
    private long lastRoundTripMicros;

    /** When the last stall has ended. It has delayed the packets that left before. */
    private long endMicros = Long.MIN_VALUE;

    /** The longest round trip that this stall explains: that of its first packet, with a margin for jitter. */
    private long heldMicros;

    Stalls(long timeoutMicros) {
        this.timeoutMicros = timeoutMicros;
    }

    /** Notes a receipt. Returns whether its round trip has taken half an election timeout, although no stall has held it. */
    boolean isSlow(long sentMicros, long roundTripMicros, long nowMicros) {
        long jumpMicros = timeoutMicros / JUMPS_PER_TIMEOUT;
        if (sentMicros >= endMicros && roundTripMicros - lastRoundTripMicros >= jumpMicros) {
            endMicros = nowMicros;
            heldMicros = roundTripMicros + jumpMicros / 4;
        }
        lastRoundTripMicros = roundTripMicros;
        return (sentMicros >= endMicros || roundTripMicros > heldMicros) && 2 * roundTripMicros >= timeoutMicros;
    }
}
