package dev.keelraft.host.internal.state;

import java.nio.ByteBuffer;
import java.time.Instant;
import java.util.Arrays;
import java.util.Optional;

/** An entry with the time of its group: u8 kind, i64 milliseconds since 1970, and then another entry. */
public final class TimedEntry {
    /** The format of the host with which such entries begin, and {@link PlannedRise}s. */
    public static final int FORMAT = 5;

    public static final int HEAD_BYTES = 1 + Long.BYTES;

    private TimedEntry() {}

    /** Sets the time in the data of an entry that can change the user's state. Returns other data as it is. */
    public static byte[] stamp(byte[] data, long epochMillis) {
        int head = headOf(data);
        return data.length == 0 || !Proposal.isForMachine(data[head])
                ? data
                : ByteBuffer.allocate(HEAD_BYTES + data.length - head)
                        .put(Proposal.TIMED)
                        .putLong(epochMillis)
                        .put(data, head, data.length - head)
                        .array();
    }

    /** Returns how many bytes come before the inner entry; 0 if the data has no time. */
    static int headOf(byte[] data) {
        return data.length > HEAD_BYTES && data[0] == Proposal.TIMED ? HEAD_BYTES : 0;
    }

    static byte[] withoutTime(byte[] data) {
        return headOf(data) == 0 ? data : Arrays.copyOfRange(data, HEAD_BYTES, data.length);
    }

    /** Returns the time in the data of an entry, if it has one. */
    static Optional<Instant> timeOf(byte[] data) {
        return headOf(data) == 0
                ? Optional.empty()
                : Optional.of(Instant.ofEpochMilli(ByteBuffer.wrap(data).getLong(1)));
    }
}
