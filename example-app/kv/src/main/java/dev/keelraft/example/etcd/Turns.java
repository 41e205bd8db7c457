package dev.keelraft.example.etcd;

import com.google.protobuf.ByteString;
import dev.keelraft.example.etcd.wire.Compare;
import dev.keelraft.example.etcd.wire.Compare.CompareTarget;
import dev.keelraft.example.etcd.wire.DeleteRangeRequest;
import dev.keelraft.example.etcd.wire.KeyValue;
import dev.keelraft.example.etcd.wire.LeaseGrantRequest;
import dev.keelraft.example.etcd.wire.PutRequest;
import dev.keelraft.example.etcd.wire.RangeRequest;
import dev.keelraft.example.etcd.wire.RangeRequest.SortOrder;
import dev.keelraft.example.etcd.wire.RangeRequest.SortTarget;
import dev.keelraft.example.etcd.wire.RequestOp;
import dev.keelraft.example.etcd.wire.TxnRequest;
import dev.keelraft.example.etcd.wire.TxnResponse;
import dev.keelraft.example.kv.Change;
import dev.keelraft.example.kv.KeyRange;
import dev.keelraft.example.kv.Past;
import dev.keelraft.example.kv.RefusedException;
import dev.keelraft.example.kv.wire.Command;
import dev.keelraft.example.kv.wire.Result.OutcomeCase;
import io.grpc.Context;
import io.grpc.Status;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.concurrent.ThreadLocalRandom;

/**
 * Lets clients take turns, for locks and elections. Each client creates a key with the prefix that they share, and the oldest key has its
 * turn. The keys are those of etcd's own clients, so both kinds can wait for each other.
 */
final class Turns {
    /** For a client without a lease, as in etcd. */
    private static final long LEASE_SECONDS = 60;

    /** A client that waits, and the thread on which it goes on. */
    private record Waiting(KeyRange all, KeyValue own, CompletableFuture<KeyValue> turn, Executor executor) {}

    private final EtcdServices services;

    /** The clients that wait, by the key that is just before theirs. */
    private final Map<ByteString, List<Waiting>> behind = new HashMap<>();

    Turns(EtcdServices services) {
        this.services = services;
        services.backend().history().listen(this::published);
    }

    /** Returns the range of the keys with a prefix. */
    static KeyRange keysOf(ByteString name) {
        return new KeyRange(name.concat(ByteString.copyFromUtf8("/")), name.concat(ByteString.copyFromUtf8("0")));
    }

    /**
     * Joins those who wait.
     *
     * @param value of the client's key
     * @return the key, when it has its turn. If the client gives up before that, the key is deleted
     */
    CompletableFuture<KeyValue> join(ByteString name, long lease, ByteString value) {
        Executor executor = services.executorOfCall();
        Context call = Context.current();
        return leaseOf(lease).thenCompose(id -> {
            KeyRange all = keysOf(name);
            ByteString key = all.key().concat(ByteString.copyFromUtf8(Long.toHexString(id)));
            return create(key, id, value).thenCompose(own -> {
                CompletableFuture<KeyValue> turn = new CompletableFuture<>();
                call.addListener(
                        ended -> {
                            if (turn.completeExceptionally(Status.CANCELLED.asException())) {
                                var _ = delete(key);
                            }
                        },
                        Runnable::run);
                look(new Waiting(all, own, turn, executor));
                return turn;
            });
        });
    }

    private CompletableFuture<Long> leaseOf(long lease) {
        if (lease != 0) {
            return CompletableFuture.completedFuture(lease);
        }
        LeaseGrantRequest request = LeaseGrantRequest.newBuilder()
                .setTTL(LEASE_SECONDS)
                .setID(ThreadLocalRandom.current().nextLong(1, Long.MAX_VALUE))
                .build();
        return services.write(
                Command.newBuilder().setLeaseGrant(request),
                OutcomeCase.LEASE_GRANT,
                result -> result.getLeaseGrant().getID());
    }

    /** Creates the key, unless the client has it already. */
    private CompletableFuture<KeyValue> create(ByteString key, long lease, ByteString value) {
        PutRequest put = PutRequest.newBuilder()
                .setKey(key)
                .setValue(value)
                .setLease(lease)
                .build();
        TxnRequest create = TxnRequest.newBuilder()
                .addCompare(Compare.newBuilder().setKey(key).setTarget(CompareTarget.CREATE))
                .addSuccess(RequestOp.newBuilder().setRequestPut(put))
                .addFailure(RequestOp.newBuilder()
                        .setRequestRange(RangeRequest.newBuilder().setKey(key)))
                .build();
        return services.write(Command.newBuilder().setTxn(create), OutcomeCase.TXN, result -> {
            TxnResponse response = result.getTxn();
            return response.getSucceeded()
                    ? KeyValue.newBuilder()
                            .setKey(key)
                            .setValue(value)
                            .setLease(lease)
                            .setCreateRevision(response.getHeader().getRevision())
                            .build()
                    : response.getResponses(0).getResponseRange().getKvs(0);
        });
    }

    /** Deletes a key, and returns the revision. */
    CompletableFuture<Long> delete(ByteString key) {
        return services.write(
                Command.newBuilder()
                        .setDeleteRange(DeleteRangeRequest.newBuilder().setKey(key)),
                OutcomeCase.DELETE_RANGE,
                result -> result.getDeleteRange().getHeader().getRevision());
    }

    /** Returns the key that has its turn. */
    Optional<KeyValue> first(ByteString name) throws RefusedException {
        return find(keysOf(name), SortOrder.ASCEND, 0);
    }

    private Optional<KeyValue> find(KeyRange keys, SortOrder order, long maxCreateRevision) throws RefusedException {
        return services
                .backend()
                .currentState()
                .range(
                        RangeRequest.newBuilder()
                                .setKey(keys.key())
                                .setRangeEnd(keys.end())
                                .setSortTarget(SortTarget.CREATE)
                                .setSortOrder(order)
                                .setMaxCreateRevision(maxCreateRevision)
                                .setLimit(1)
                                .build(),
                        Past.FORGOTTEN)
                .getKvsList()
                .stream()
                .findFirst();
    }

    /** Gives a client its turn, or lets it wait for the end of the one before it. */
    private void look(Waiting waiting) {
        if (waiting.turn.isDone()) {
            return;
        }
        try {
            Optional<KeyValue> before = find(waiting.all, SortOrder.DESCEND, waiting.own.getCreateRevision() - 1);
            if (before.isPresent()) {
                ByteString key = before.get().getKey();
                synchronized (this) {
                    behind.computeIfAbsent(key, each -> new ArrayList<>()).add(waiting);
                }
                if (!exists(key)) {
                    // It was deleted before this client could hear of it.
                    gone(key);
                }
            } else if (exists(waiting.own.getKey())) {
                waiting.turn.complete(waiting.own);
            } else {
                waiting.turn.completeExceptionally(Status.UNKNOWN
                        .withDescription("mutex: session is expired")
                        .asException());
            }
        } catch (RefusedException e) {
            waiting.turn.completeExceptionally(e);
        }
    }

    private boolean exists(ByteString key) throws RefusedException {
        RangeRequest request =
                RangeRequest.newBuilder().setKey(key).setCountOnly(true).build();
        return services.backend().currentState().range(request, Past.FORGOTTEN).getCount() > 0;
    }

    private void published(long from, long to) {
        Set<ByteString> awaited;
        synchronized (this) {
            awaited = Set.copyOf(behind.keySet());
        }
        if (awaited.isEmpty()) {
            return;
        }
        boolean areKnown = services.backend().history().forEach(from, to, revision -> {
            for (Change change : revision.changes()) {
                if (change.isDeletion()) {
                    gone(change.now().getKey());
                }
            }
        });
        if (!areKnown) {
            awaited.forEach(this::gone);
        }
    }

    /** Lets those look again who wait for the end of a key. */
    private void gone(ByteString key) {
        List<Waiting> next;
        synchronized (this) {
            next = behind.remove(key);
        }
        if (next != null) {
            next.forEach(waiting -> waiting.executor.execute(() -> look(waiting)));
        }
    }
}
