package dev.keelraft.example.kv;

import dev.keelraft.example.etcd.wire.CompactionRequest;
import dev.keelraft.example.etcd.wire.CompactionResponse;
import dev.keelraft.example.etcd.wire.DeleteRangeRequest;
import dev.keelraft.example.etcd.wire.DeleteRangeResponse;
import dev.keelraft.example.etcd.wire.KeyValue;
import dev.keelraft.example.etcd.wire.LeaseGrantRequest;
import dev.keelraft.example.etcd.wire.LeaseGrantResponse;
import dev.keelraft.example.etcd.wire.LeaseRevokeResponse;
import dev.keelraft.example.etcd.wire.PutRequest;
import dev.keelraft.example.etcd.wire.PutResponse;
import dev.keelraft.example.etcd.wire.RangeRequest;
import dev.keelraft.example.etcd.wire.RangeResponse;
import dev.keelraft.example.etcd.wire.RequestOp;
import dev.keelraft.example.etcd.wire.ResponseHeader;
import dev.keelraft.example.etcd.wire.ResponseOp;
import dev.keelraft.example.etcd.wire.TxnRequest;
import dev.keelraft.example.etcd.wire.TxnResponse;
import dev.keelraft.example.kv.wire.LeaseExpired;
import dev.keelraft.example.kv.wire.LeaseExpiry;
import dev.keelraft.example.kv.wire.LeaseRenewal;
import dev.keelraft.example.kv.wire.LeaseRenewed;
import java.util.ArrayList;
import java.util.Iterator;
import java.util.List;
import org.jspecify.annotations.Nullable;
import org.pcollections.TreePMap;

/**
 * Executes one request that may write. It starts with a store and creates the next one. If it throws, there is no next
 * store, and the old one is unchanged.
 */
final class Transaction {
    /*
     * All writes of a transaction have the same revision: the one after that of the store. It exists from the first
     * change on.
     *
     * A transaction is executed in the same steps as in etcd, because clients can see the difference:
     *
     * 1. All comparisons, including nested ones, use the store from before the transaction. They decide which branches
     *    are executed.
     * 2. These branches are checked for errors, also with the store from before the transaction: a revision that is not
     *    kept, a missing key, a lease.
     * 3. The operations are executed in order, and each sees the changes of the earlier ones. Only a range that names
     *    the revision from before the transaction still reads that revision.
     *
     * A put that must keep the old value can still fail in step 3, if the transaction also deletes all keys from a key
     * on, and has deleted this key (see RequestValidator). In this case etcd ends its process. Here the transaction
     * fails, and nothing is changed.
     */
    private final KeyValueStore before;
    private final Past past;
    private final ResponseBudget budget;

    private TreePMap<Key, KeyValue> keys;
    private TreePMap<Long, Lease> leases;
    private boolean leasesChanged;
    private long bytes;
    private long compacted;
    private boolean changed;
    private final List<Change> changes = new ArrayList<>(1);

    /**
     * Begins a transaction.
     *
     * @param past for ranges at older revisions. Members may remember different parts of the past, so a transaction that writes must have
     *     {@link Past#FORGOTTEN}
     */
    Transaction(KeyValueStore before, Past past, ResponseBudget budget) {
        this.before = before;
        this.past = past;
        this.budget = budget;
        keys = before.keys();
        leases = before.leases();
        bytes = before.bytes();
        compacted = before.compacted();
    }

    /** Returns the store after the request; the same object as before if nothing was changed. */
    KeyValueStore after() {
        return changed || leasesChanged || compacted != before.compacted()
                ? new KeyValueStore(keys, leases, revision(), bytes, compacted)
                : before;
    }

    /** Returns the changes of the request, in their order. */
    List<Change> changes() {
        return List.copyOf(changes);
    }

    /** Returns whether the request has changed a key. */
    boolean hasWritten() {
        return changed;
    }

    private long revision() {
        return changed ? before.revision() + 1 : before.revision();
    }

    private ResponseHeader header() {
        return ResponseHeader.newBuilder().setRevision(revision()).build();
    }

    /** Executes a put that is not part of a transaction. */
    PutResponse put(PutRequest request) throws RefusedException {
        checkLease(request);
        return executePut(request);
    }

    private void checkLease(PutRequest request) throws RefusedException {
        if (request.getLease() != 0) {
            lease(request.getLease());
        }
    }

    private Lease lease(long id) throws RefusedException {
        Lease lease = leases.get(id);
        if (lease == null) {
            throw new RefusedException(EtcdError.LEASE_NOT_FOUND);
        }
        return lease;
    }

    private PutResponse executePut(PutRequest request) throws RefusedException {
        Key key = Key.of(request.getKey());
        KeyValue previous = keys.get(key);
        if (previous == null && (request.getIgnoreValue() || request.getIgnoreLease())) {
            throw new RefusedException(EtcdError.KEY_NOT_FOUND);
        }
        long revision = before.revision() + 1;
        KeyValue.Builder next = KeyValue.newBuilder()
                .setKey(request.getKey())
                .setCreateRevision(revision)
                .setModRevision(revision)
                .setVersion(1)
                .setValue(KeyValueStore.inPieces(request.getValue()))
                .setLease(request.getLease());
        PutResponse.Builder response = PutResponse.newBuilder();
        if (previous != null) {
            // The history keeps the previous pair, and need not keep a copy of the key.
            next.setKey(previous.getKey());
            next.setCreateRevision(previous.getCreateRevision()).setVersion(previous.getVersion() + 1);
            if (request.getIgnoreValue()) {
                next.setValue(previous.getValue());
            }
            if (request.getIgnoreLease()) {
                next.setLease(previous.getLease());
            }
            if (request.getPrevKv()) {
                response.setPrevKv(budget.spend(previous));
            }
        }
        replace(key, previous, next.build());
        return response.setHeader(header()).build();
    }

    private void replace(Key key, @Nullable KeyValue previous, KeyValue next) {
        changed = true;
        changes.add(new Change(next, previous));
        keys = keys.plus(key, next);
        bytes += KeyValueStore.bytesOf(next) - (previous == null ? 0 : KeyValueStore.bytesOf(previous));
        long lease = previous == null ? 0 : previous.getLease();
        if (lease != next.getLease()) {
            detach(lease, key);
            attach(next.getLease(), key);
        }
    }

    private void change(TreePMap<Long, Lease> next) {
        leases = next;
        leasesChanged = true;
    }

    private void attach(long id, Key key) {
        Lease lease = leases.get(id);
        if (lease != null) {
            change(leases.plus(id, lease.with(key)));
            bytes += Lease.KEY_BYTES;
        }
    }

    private void detach(long id, Key key) {
        Lease lease = leases.get(id);
        if (lease != null) {
            change(leases.plus(id, lease.without(key)));
            bytes -= Lease.KEY_BYTES;
        }
    }

    private void delete(KeyValue pair) {
        Key key = Key.of(pair.getKey());
        changed = true;
        changes.add(Change.deletion(pair.getKey(), before.revision() + 1, pair));
        keys = keys.minus(key);
        bytes -= KeyValueStore.bytesOf(pair);
        detach(pair.getLease(), key);
    }

    LeaseGrantResponse grant(LeaseGrantRequest request, long grant) throws RefusedException {
        if (leases.containsKey(request.getID())) {
            throw new RefusedException(EtcdError.LEASE_EXISTS);
        }
        change(leases.plus(request.getID(), Lease.granted(request.getID(), grant, request.getTTL())));
        bytes += Lease.BYTES;
        return LeaseGrantResponse.newBuilder()
                .setHeader(header())
                .setID(request.getID())
                .setTTL(request.getTTL())
                .build();
    }

    LeaseRevokeResponse revoke(long id) throws RefusedException {
        end(lease(id));
        return LeaseRevokeResponse.newBuilder().setHeader(header()).build();
    }

    /* All keys are deleted at one revision. */
    private void end(Lease lease) {
        for (Key key : lease.attached()) {
            KeyValue pair = keys.get(key);
            if (pair != null) {
                delete(pair);
            }
        }
        change(leases.minus(lease.id()));
        bytes -= lease.bytes();
    }

    LeaseRenewed renew(LeaseRenewal renewal) {
        LeaseRenewed.Builder renewed = LeaseRenewed.newBuilder();
        for (long id : renewal.getIdsList()) {
            Lease lease = leases.get(id);
            if (lease != null) {
                change(leases.plus(id, lease.renewed()));
            }
            renewed.addTtls(lease == null ? 0 : lease.ttl());
        }
        return renewed.build();
    }

    LeaseExpired expire(LeaseExpiry expiry) {
        for (LeaseExpiry.Expired expired : expiry.getLeasesList()) {
            Lease lease = leases.get(expired.getId());
            if (lease != null && lease.grant() == expired.getGrant() && lease.renewals() == expired.getRenewals()) {
                end(lease);
            }
        }
        return LeaseExpired.getDefaultInstance();
    }

    /** Forgets what was before a revision. */
    CompactionResponse compact(CompactionRequest request) throws RefusedException {
        long revision = request.getRevision();
        if (revision < 0 || (compacted > 0 && revision <= compacted)) {
            throw new RefusedException(EtcdError.COMPACTED);
        }
        if (revision > before.revision()) {
            throw new RefusedException(EtcdError.FUTURE_REVISION);
        }
        compacted = revision;
        return CompactionResponse.newBuilder().setHeader(header()).build();
    }

    /** Executes a deletion. Changes nothing if the range has no keys. */
    DeleteRangeResponse deleteRange(DeleteRangeRequest request) throws RefusedException {
        DeleteRangeResponse.Builder response = DeleteRangeResponse.newBuilder();
        List<KeyValue> deleted = new ArrayList<>(new KeyRange(request.getKey(), request.getRangeEnd()).of(keys));
        for (KeyValue pair : deleted) {
            delete(pair);
            if (request.getPrevKv()) {
                response.addPrevKvs(budget.spend(pair));
            }
        }
        return response.setDeleted(deleted.size()).setHeader(header()).build();
    }

    private RangeResponse range(RangeRequest request) throws RefusedException {
        KeyRange range = new KeyRange(request.getKey(), request.getRangeEnd());
        TreePMap<Key, KeyValue> seen =
                request.getRevision() > 0 ? before.keysAt(request.getRevision(), range, past) : keys;
        return RangeQuery.answer(request, seen, revision(), budget);
    }

    /** Executes a transaction, including nested ones. */
    TxnResponse txn(TxnRequest request) throws RefusedException {
        Branch branch = branch(request);
        check(branch);
        return execute(branch).setHeader(header()).build();
    }

    /**
     * The branch of a transaction that is executed.
     *
     * @param nested executed branches of the transactions among the operations, in their order
     */
    private record Branch(boolean succeeded, List<RequestOp> operations, List<Branch> nested) {}

    private Branch branch(TxnRequest request) {
        boolean succeeded = Comparison.allHold(request.getCompareList(), keys);
        List<RequestOp> operations = succeeded ? request.getSuccessList() : request.getFailureList();
        List<Branch> nested = new ArrayList<>();
        for (RequestOp operation : operations) {
            if (operation.hasRequestTxn()) {
                nested.add(branch(operation.getRequestTxn()));
            }
        }
        return new Branch(succeeded, operations, nested);
    }

    private void check(Branch branch) throws RefusedException {
        Iterator<Branch> nested = branch.nested.iterator();
        for (RequestOp operation : branch.operations) {
            if (operation.hasRequestTxn()) {
                check(nested.next());
            } else if (operation.hasRequestPut()) {
                checkPut(operation.getRequestPut());
            } else if (operation.hasRequestRange()) {
                checkRevision(operation.getRequestRange().getRevision());
            }
        }
    }

    /** Checks a put in a transaction. As in etcd, it checks the key before the lease, unlike for a single put. */
    private void checkPut(PutRequest request) throws RefusedException {
        if ((request.getIgnoreValue() || request.getIgnoreLease()) && !keys.containsKey(Key.of(request.getKey()))) {
            throw new RefusedException(EtcdError.KEY_NOT_FOUND);
        }
        checkLease(request);
    }

    /**
     * Checks a revision in a transaction. As in etcd, a negative one counts as compacted, unlike for a single range.
     */
    private void checkRevision(long revision) throws RefusedException {
        if (revision > before.revision()) {
            throw new RefusedException(EtcdError.FUTURE_REVISION);
        }
        if (revision < 0 || (revision > 0 && revision < compacted)) {
            throw new RefusedException(EtcdError.COMPACTED);
        }
        if (revision > 0 && revision < before.revision()) {
            past.forEachChange(revision + 1, revision + 1, change -> {});
        }
    }

    private TxnResponse.Builder execute(Branch branch) throws RefusedException {
        TxnResponse.Builder response = TxnResponse.newBuilder().setSucceeded(branch.succeeded);
        Iterator<Branch> nested = branch.nested.iterator();
        for (RequestOp operation : branch.operations) {
            response.addResponses(execute(operation, nested));
        }
        return response;
    }

    private ResponseOp execute(RequestOp operation, Iterator<Branch> nested) throws RefusedException {
        budget.spendOperation();
        ResponseOp.Builder response = ResponseOp.newBuilder();
        return switch (operation.getRequestCase()) {
            case REQUEST_RANGE ->
                response.setResponseRange(range(operation.getRequestRange())).build();
            case REQUEST_PUT ->
                response.setResponsePut(executePut(operation.getRequestPut())).build();
            case REQUEST_DELETE_RANGE ->
                response.setResponseDeleteRange(deleteRange(operation.getRequestDeleteRange()))
                        .build();
            case REQUEST_TXN ->
                // As in etcd, only the header of a nested transaction is empty.
                response.setResponseTxn(execute(nested.next()).setHeader(ResponseHeader.getDefaultInstance()))
                        .build();
            case REQUEST_NOT_SET -> throw new RefusedException(EtcdError.KEY_NOT_FOUND);
        };
    }
}
