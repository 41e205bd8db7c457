package dev.keelraft.example.peer;

import java.time.Duration;

/**
 * The limits and time-outs of a {@link PeerTransport}. All members of a cluster need the same {@code maxMessageBytes} and
 * {@code maxSnapshotBytes}, because each member must accept what the other members send.
 *
 * @param maxMessageBytes the maximum size of the entries of one raft message, and of one proposal, in bytes: the larger of the
 *     kernel's {@code maxMessageBytes} and {@code maxEntryBytes}
 * @param maxSnapshotBytes the maximum length of a file that is received as a snapshot
 * @param queueMessages the maximum number of messages that wait for one peer
 * @param queueBytes the maximum total size of these messages, encoded, in bytes. A longer message waits only if no other does
 * @param connectTimeout the maximum time of one attempt to reach a peer, from the connection to the peer's hello
 * @param snapshotStallTimeout the maximum time without progress in the transfer of a snapshot, on either side
 * @param keepaliveTimeout the maximum time until a peer answers a ping. After that, the connection counts as broken. A member
 *     sends a ping after 10 seconds without data from the peer
 */
public record PeerOptions(
        int maxMessageBytes,
        long maxSnapshotBytes,
        int queueMessages,
        long queueBytes,
        Duration connectTimeout,
        Duration snapshotStallTimeout,
        Duration keepaliveTimeout) {

    /** The kernel's default limit for one entry, which is higher than its default limit for an append of several entries. */
    public static final int DEFAULT_MAX_MESSAGE_BYTES = 8 << 20;

    /** 16 GiB. Members hold their state in memory, so a larger file is a mistake, or an attack on the disk. */
    public static final long DEFAULT_MAX_SNAPSHOT_BYTES = 16L << 30;

    /**
     * By default, the kernel has at most 256 unacknowledged appends to a peer; the rest is room for heartbeats and answers. At
     * 10,000 messages a second, a queue of 4096 messages is 0.4 seconds long: older messages are not worth sending.
     */
    public static final int DEFAULT_QUEUE_MESSAGES = 4096;

    /** 64 MiB: enough for a few of the longest messages, and a limit on the heap that a peer uses if it does not read. */
    public static final long DEFAULT_QUEUE_BYTES = 64L << 20;

    /** Longer than a round trip around the world with a lost packet, and shorter than people wait for a restarted member. */
    public static final Duration DEFAULT_CONNECT_TIMEOUT = Duration.ofSeconds(2);

    /**
     * A transfer resumes after a shorter outage, as in keel-host. This time must also cover the loading of a state of several
     * GB, which a member does before it acknowledges the snapshot.
     */
    public static final Duration DEFAULT_SNAPSHOT_STALL_TIMEOUT = Duration.ofMinutes(1);

    /** Longer than the pauses of a process that collects garbage, or that waits for a processor. */
    public static final Duration DEFAULT_KEEPALIVE_TIMEOUT = Duration.ofSeconds(5);

    /**
     * The room for everything in a message except the data of its entries: the envelope, two bytes or more for each of up to
     * {@link #MAX_ENTRIES} entries, and the members in a snapshot's descriptor. The value is generous, because each message
     * that is refused for its length breaks the stream.
     */
    private static final int OVERHEAD_BYTES = 1 << 20;

    /** The maximum number of entries in one message. An append of 1 MiB always fits, whatever its entries are. */
    static final int MAX_ENTRIES = 1 << 18;

    /**
     * Checks the values.
     *
     * @param maxMessageBytes 1 to 1 GiB
     * @param maxSnapshotBytes at least 0
     * @param queueMessages at least 1
     * @param queueBytes at least 1
     * @param connectTimeout more than 0
     * @param snapshotStallTimeout more than 0
     * @param keepaliveTimeout more than 0
     */
    public PeerOptions {
        if (maxMessageBytes < 1 || maxMessageBytes > 1 << 30) {
            throw new IllegalArgumentException("maxMessageBytes must be 1 to 1 GiB: " + maxMessageBytes);
        }
        if (maxSnapshotBytes < 0 || queueMessages < 1 || queueBytes < 1) {
            throw new IllegalArgumentException("limits must be positive: maxSnapshotBytes " + maxSnapshotBytes
                    + ", queueMessages " + queueMessages + ", queueBytes " + queueBytes);
        }
        if (!isPositive(connectTimeout) || !isPositive(snapshotStallTimeout) || !isPositive(keepaliveTimeout)) {
            throw new IllegalArgumentException("times must be positive: connectTimeout " + connectTimeout
                    + ", snapshotStallTimeout " + snapshotStallTimeout + ", keepaliveTimeout " + keepaliveTimeout);
        }
    }

    /** Returns the options that fit the kernel's defaults. */
    public static PeerOptions defaults() {
        return new PeerOptions(
                DEFAULT_MAX_MESSAGE_BYTES,
                DEFAULT_MAX_SNAPSHOT_BYTES,
                DEFAULT_QUEUE_MESSAGES,
                DEFAULT_QUEUE_BYTES,
                DEFAULT_CONNECT_TIMEOUT,
                DEFAULT_SNAPSHOT_STALL_TIMEOUT,
                DEFAULT_KEEPALIVE_TIMEOUT);
    }

    /** Returns the maximum length of an encoded message, in bytes. */
    int maxEncodedBytes() {
        return maxMessageBytes + OVERHEAD_BYTES;
    }

    private static boolean isPositive(Duration duration) {
        return !duration.isNegative() && !duration.isZero();
    }
}
