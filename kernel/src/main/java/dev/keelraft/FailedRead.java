package dev.keelraft;

import java.util.Arrays;

/**
 * A read of this node's host that will not be answered. The read had no effect, so the host may ask again at once.
 *
 * @param context the bytes that the host gave to {@link RawNode#readIndex}
 * @param reason why there is no answer
 */
public record FailedRead(byte[] context, Reason reason) {
    /** Why a read gets no answer. */
    public enum Reason {
        /** This node was the leader when it accepted the read, and has lost its leadership. */
        LEADERSHIP_LOST,
        /** The read was sent to a leader that this node no longer follows. */
        LEADER_CHANGED,
        /** The read was sent to the leader, and no answer came within one election timeout. */
        TIMED_OUT
    }

    @Override
    public boolean equals(Object other) {
        return other instanceof FailedRead that && reason == that.reason && Arrays.equals(context, that.context);
    }

    @Override
    public int hashCode() {
        return 31 * reason.hashCode() + Arrays.hashCode(context);
    }

    @Override
    public String toString() {
        return "FailedRead[" + reason + ", context=" + context.length + " B]";
    }
}
