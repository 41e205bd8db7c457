package dev.keelraft.example.kv;

import com.google.protobuf.ByteString;
import com.google.protobuf.MessageLite;
import dev.keelraft.example.etcd.wire.Compare;
import dev.keelraft.example.etcd.wire.DeleteRangeRequest;
import dev.keelraft.example.etcd.wire.PutRequest;
import dev.keelraft.example.etcd.wire.RangeRequest;
import dev.keelraft.example.etcd.wire.RequestOp;
import dev.keelraft.example.etcd.wire.TxnRequest;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;

/**
 * Checks requests without looking at any state, by etcd's rules and in etcd's order: if a request has several errors,
 * the client gets the same one as from etcd.
 *
 * <p>A member checks a request before it proposes it, so that invalid requests do not enter the log. The state machine
 * checks it again, so that it does not depend on the check of another member.
 */
public final class RequestValidator {
    /**
     * The maximum number of operations in a branch of a transaction, and of comparisons. A nested transaction has only
     * the rest of this limit.
     */
    public static final int MAX_OPERATIONS = 128;

    /** The maximum size of a write, as a protobuf message. */
    public static final int MAX_REQUEST_BYTES = 3 * 512 * 1024;

    private RequestValidator() {}

    /**
     * Checks a range.
     *
     * @throws RefusedException with {@link EtcdError#EMPTY_KEY} or {@link EtcdError#INVALID_SORT_OPTION}
     */
    public static void check(RangeRequest request) throws RefusedException {
        checkKey(request.getKey());
        if (request.getSortOrder() == RangeRequest.SortOrder.UNRECOGNIZED
                || request.getSortTarget() == RangeRequest.SortTarget.UNRECOGNIZED) {
            throw new RefusedException(EtcdError.INVALID_SORT_OPTION);
        }
    }

    /**
     * Checks a put.
     *
     * @throws RefusedException with {@link EtcdError#EMPTY_KEY}, {@link EtcdError#VALUE_PROVIDED} or {@link
     *     EtcdError#LEASE_PROVIDED}
     */
    public static void check(PutRequest request) throws RefusedException {
        checkKey(request.getKey());
        if (request.getIgnoreValue() && !request.getValue().isEmpty()) {
            throw new RefusedException(EtcdError.VALUE_PROVIDED);
        }
        if (request.getIgnoreLease() && request.getLease() != 0) {
            throw new RefusedException(EtcdError.LEASE_PROVIDED);
        }
    }

    /**
     * Checks a deletion.
     *
     * @throws RefusedException with {@link EtcdError#EMPTY_KEY}
     */
    public static void check(DeleteRangeRequest request) throws RefusedException {
        checkKey(request.getKey());
    }

    /**
     * Checks a transaction and everything in it.
     *
     * @throws RefusedException with {@link EtcdError#TOO_MANY_OPERATIONS}, {@link EtcdError#DUPLICATE_KEY},
     *     {@link EtcdError#KEY_NOT_FOUND} for an empty operation, or the error of an operation
     */
    public static void check(TxnRequest request) throws RefusedException {
        checkOperations(request, MAX_OPERATIONS);
        Writes.of(request.getSuccessList());
        Writes.of(request.getFailureList());
    }

    /**
     * Checks the size of a write. As in etcd, a read can be as large as any message.
     *
     * @throws RefusedException with {@link EtcdError#REQUEST_TOO_LARGE}
     */
    public static void checkBytes(MessageLite request) throws RefusedException {
        if (request.getSerializedSize() > MAX_REQUEST_BYTES) {
            throw new RefusedException(EtcdError.REQUEST_TOO_LARGE);
        }
    }

    private static void checkKey(ByteString key) throws RefusedException {
        if (key.isEmpty()) {
            throw new RefusedException(EtcdError.EMPTY_KEY);
        }
    }

    /**
     * Checks the number of operations, and each operation. The length of the longest of the three lists counts, not
     * their sum. Each nested transaction may have the rest of the limit. So at most {@link #MAX_OPERATIONS}
     * transactions are nested in each other.
     */
    private static void checkOperations(TxnRequest request, int allowed) throws RefusedException {
        int operations =
                Math.max(request.getCompareCount(), Math.max(request.getSuccessCount(), request.getFailureCount()));
        if (operations > allowed) {
            throw new RefusedException(EtcdError.TOO_MANY_OPERATIONS);
        }
        for (Compare compare : request.getCompareList()) {
            checkKey(compare.getKey());
        }
        for (RequestOp operation : request.getSuccessList()) {
            checkOperation(operation, allowed - operations);
        }
        for (RequestOp operation : request.getFailureList()) {
            checkOperation(operation, allowed - operations);
        }
    }

    private static void checkOperation(RequestOp operation, int allowed) throws RefusedException {
        switch (operation.getRequestCase()) {
            case REQUEST_RANGE -> check(operation.getRequestRange());
            case REQUEST_PUT -> check(operation.getRequestPut());
            case REQUEST_DELETE_RANGE -> check(operation.getRequestDeleteRange());
            case REQUEST_TXN -> checkOperations(operation.getRequestTxn(), allowed);
            case REQUEST_NOT_SET -> throw new RefusedException(EtcdError.KEY_NOT_FOUND);
        }
    }

    /**
     * The keys that a branch writes, including its nested transactions.
     *
     * @param puts keys that are put
     * @param deleted ranges that are deleted
     */
    private record Writes(Set<ByteString> puts, Ranges deleted) {
        /*
         * A branch may put a key only once, and may not put a key that it deletes. Only one branch of a nested
         * transaction is executed, so both of its branches may put the same key.
         *
         * As in etcd, three similar cases are allowed. A key may be deleted twice. A nested transaction may delete a
         * key that an earlier nested transaction puts, but may not put a key that the earlier one deletes. And a
         * deletion of all keys from a key on counts as empty, so the branch may also put one of these keys; the state
         * machine then executes both operations in order.
         */
        static Writes of(List<RequestOp> branch) throws RefusedException {
            Writes writes = new Writes(new HashSet<>(), new Ranges());
            for (RequestOp operation : branch) {
                if (operation.hasRequestDeleteRange()) {
                    DeleteRangeRequest deletion = operation.getRequestDeleteRange();
                    writes.deleted.add(deletion.getKey(), deletion.getRangeEnd());
                }
            }
            for (RequestOp operation : branch) {
                if (operation.hasRequestTxn()) {
                    writes.addNested(operation.getRequestTxn());
                }
            }
            for (RequestOp operation : branch) {
                if (operation.hasRequestPut()) {
                    writes.put(operation.getRequestPut().getKey());
                }
            }
            return writes;
        }

        private void addNested(TxnRequest nested) throws RefusedException {
            Writes success = of(nested.getSuccessList());
            Writes failure = of(nested.getFailureList());
            for (ByteString key : success.puts) {
                put(key);
            }
            for (ByteString key : failure.puts) {
                if (!success.puts.contains(key)) {
                    put(key);
                }
            }
            deleted.addAll(success.deleted);
            deleted.addAll(failure.deleted);
        }

        private void put(ByteString key) throws RefusedException {
            if (!puts.add(key) || deleted.contains(key)) {
                throw new RefusedException(EtcdError.DUPLICATE_KEY);
            }
        }
    }

    /** A set of keys, stored as ranges that do not touch, so that a lookup takes logarithmic time. */
    private static final class Ranges {
        private static final ByteString ZERO = ByteString.copyFrom(new byte[1]);

        private final TreeMap<ByteString, ByteString> endByStart = new TreeMap<>(KeyRange.ORDER);

        /**
         * Adds {@code [key, end)}, or only the key if {@code end} is empty. Adds nothing if {@code end} is not after
         * {@code key}.
         */
        void add(ByteString key, ByteString end) {
            ByteString to = end.isEmpty() ? key.concat(ZERO) : end;
            if (KeyRange.ORDER.compare(key, to) >= 0) {
                return;
            }
            ByteString from = key;
            Map.Entry<ByteString, ByteString> before = endByStart.floorEntry(to);
            while (before != null && KeyRange.ORDER.compare(before.getValue(), from) >= 0) {
                endByStart.remove(before.getKey());
                from = min(from, before.getKey());
                to = max(to, before.getValue());
                before = endByStart.floorEntry(to);
            }
            endByStart.put(from, to);
        }

        void addAll(Ranges others) {
            others.endByStart.forEach(this::add);
        }

        boolean contains(ByteString key) {
            Map.Entry<ByteString, ByteString> before = endByStart.floorEntry(key);
            return before != null && KeyRange.ORDER.compare(key, before.getValue()) < 0;
        }

        private static ByteString min(ByteString a, ByteString b) {
            return KeyRange.ORDER.compare(a, b) <= 0 ? a : b;
        }

        private static ByteString max(ByteString a, ByteString b) {
            return KeyRange.ORDER.compare(a, b) >= 0 ? a : b;
        }
    }
}
