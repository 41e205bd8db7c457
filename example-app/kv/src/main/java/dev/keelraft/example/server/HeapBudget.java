package dev.keelraft.example.server;

import dev.keelraft.example.etcd.wire.RequestOp;
import dev.keelraft.example.etcd.wire.TxnRequest;
import dev.keelraft.example.kv.KeyValueState;
import dev.keelraft.example.kv.wire.Command;
import java.util.List;

/**
 * The part of the heap that the replicated data may use. A member holds all of its data on the heap. Before the heap is full,
 * the member refuses writes that add data, so that it continues to run, to serve reads, and to accept deletes.
 *
 * @param maxHeapBytes the maximum size of the heap
 * @param quotaBytes the limit that the user has set, or 0
 */
record HeapBudget(long maxHeapBytes, long quotaBytes) {
    /** The heap that a server without data uses, with the requests of some clients. */
    private static final long SERVER_BYTES = 32L << 20;

    /**
     * The data's share of the remaining heap, in percent. Entries, messages and snapshots that are being sent need room as
     * well.
     */
    private static final int DATA_PERCENT = 60;

    /** The entries of a second or two of load. A follower that lags more gets them from the files, which are read in the background. */
    private static final long MAX_LOG_CACHE_BYTES = 8L << 20;

    /** The most that the past has without a quota: the default of etcd's quota. A restart has to load it. */
    private static final long DEFAULT_PAST_BYTES = 2L << 30;

    /** What the past may have beyond the quota, so that watches get their events when the keys have all of it. */
    private static final long LEAST_PAST_BYTES = 16L << 20;

    /** The heap that a connection of a client may take without any call. */
    private static final long CONNECTION_BYTES = 8 << 10;

    HeapBudget(long maxHeapBytes) {
        this(maxHeapBytes, 0);
    }

    /** Returns the budget of this process. */
    static HeapBudget ofThisProcess() {
        return new HeapBudget(Runtime.getRuntime().maxMemory());
    }

    /** Returns this budget with a limit that the user has set, or 0 for none. */
    HeapBudget withQuota(long bytes) {
        return new HeapBudget(maxHeapBytes, bytes);
    }

    /** Returns the maximum size of the data in bytes, as {@link KeyValueState#approximateBytes} counts them. */
    long dataBytes() {
        long share = Math.max(0, maxHeapBytes - SERVER_BYTES) / 100 * DATA_PERCENT;
        return quotaBytes > 0 ? Math.min(share, quotaBytes) : share;
    }

    /** Returns the maximum size of the past beside a state of so many bytes: what the state leaves of the quota, and a little more. */
    long pastBytes(long stateBytes) {
        long left = Math.max(0, dataBytes() - stateBytes);
        return (quotaBytes > 0 ? left : Math.min(left, DEFAULT_PAST_BYTES)) + leastPastBytes();
    }

    /** Returns the size that the past may always have. */
    long leastPastBytes() {
        return Math.min(LEAST_PAST_BYTES, dataBytes() / 8);
    }

    /** Returns how much of the heap the open calls and the watches of clients may have. */
    long clientBytes() {
        return maxHeapBytes / 8;
    }

    /** Returns the maximum number of connections of clients. */
    int clientConnections() {
        return (int) Math.min(Integer.MAX_VALUE, maxHeapBytes / 16 / CONNECTION_BYTES);
    }

    /** Returns the maximum number of bytes of entries that the log may keep on the heap. */
    long logCacheBytes() {
        return Math.min(MAX_LOG_CACHE_BYTES, maxHeapBytes / 16);
    }

    /** Returns whether the data has used up its share. */
    boolean isFull(KeyValueState state) {
        return state.approximateBytes() >= dataBytes();
    }

    /** Returns whether to refuse a write, because it adds data and there is no room. As in etcd, deletes are never refused. */
    boolean refuses(Command.Builder command, KeyValueState state) {
        return isFull(state) && adds(command);
    }

    /** Returns whether a command adds data. */
    static boolean adds(Command.Builder command) {
        return command.hasPut() || command.hasLeaseGrant() || (command.hasTxn() && puts(command.getTxn()));
    }

    private static boolean puts(TxnRequest transaction) {
        return puts(transaction.getSuccessList()) || puts(transaction.getFailureList());
    }

    private static boolean puts(List<RequestOp> operations) {
        return operations.stream()
                .anyMatch(operation ->
                        operation.hasRequestPut() || (operation.hasRequestTxn() && puts(operation.getRequestTxn())));
    }
}
