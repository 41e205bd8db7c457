package dev.keelraft.example.chaos;

import com.google.protobuf.ByteString;
import dev.keelraft.example.chaos.Operation.Kind;
import dev.keelraft.example.etcd.wire.Compare;
import dev.keelraft.example.etcd.wire.Compare.CompareTarget;
import dev.keelraft.example.etcd.wire.DeleteRangeResponse;
import dev.keelraft.example.etcd.wire.KeyValue;
import dev.keelraft.example.etcd.wire.PutRequest;
import dev.keelraft.example.etcd.wire.RangeRequest;
import dev.keelraft.example.etcd.wire.RangeResponse;
import dev.keelraft.example.etcd.wire.RequestOp;
import dev.keelraft.example.etcd.wire.TxnRequest;
import dev.keelraft.example.etcd.wire.TxnResponse;
import dev.keelraft.example.server.TestClient;
import io.grpc.StatusRuntimeException;
import java.util.ArrayList;
import java.util.List;
import java.util.Random;
import java.util.concurrent.atomic.AtomicLong;
import java.util.concurrent.locks.LockSupport;

/** Clients that record each operation. They read and write in groups: the clients of a group have the same few keys. */
final class Load {
    /** How many clients share as many keys. With more, hardly a swap would succeed. */
    private static final int GROUP = 24;

    private static final long PAUSE_NANOS = 50_000_000;

    private final List<TestClient> members;
    private final List<List<Operation>> done = new ArrayList<>();
    private final List<Thread> threads = new ArrayList<>();
    private final AtomicLong values = new AtomicLong();
    private final AtomicLong answers = new AtomicLong();
    private volatile boolean stopped;

    /** Starts the clients. A client stays with a member until an operation fails. */
    Load(List<TestClient> members, int clients, long seed) {
        this.members = members;
        for (int client = 0; client < clients; client++) {
            List<Operation> mine = new ArrayList<>();
            done.add(mine);
            int first = client % members.size();
            int firstKey = client / GROUP * GROUP;
            Random random = new Random(seed * 1000 + client);
            Thread thread = new Thread(() -> work(first, firstKey, random, mine), "load-" + client);
            threads.add(thread);
            thread.start();
        }
    }

    private void work(int first, int firstKey, Random random, List<Operation> mine) {
        int member = first;
        long[] seen = new long[GROUP];
        while (!stopped) {
            int key = random.nextInt(GROUP);
            Operation operation = one(members.get(member), choose(random), firstKey + key, seen[key]);
            mine.add(operation);
            if (operation.isKnown()) {
                answers.incrementAndGet();
                seen[key] = operation.writes() && operation.applied() ? operation.revision() : operation.modified();
            } else {
                // The next member may work. Without the pause, a refused connection would be tried thousands of times a
                // second.
                member = (member + 1) % members.size();
                members.get(member).channel().resetConnectBackoff();
                LockSupport.parkNanos(PAUSE_NANOS);
            }
        }
    }

    private static Kind choose(Random random) {
        int percent = random.nextInt(100);
        return percent < 40
                ? Kind.PUT
                : percent < 45
                        ? Kind.DELETE
                        : percent < 65 ? Kind.SWAP : percent < 85 ? Kind.READ : Kind.SERIALIZABLE_READ;
    }

    private Operation one(TestClient client, Kind kind, int number, long expected) {
        String key = History.PREFIX + number;
        ByteString bytes = ByteString.copyFromUtf8(key);
        String value = kind == Kind.PUT || kind == Kind.SWAP ? "v" + values.incrementAndGet() : "";
        long invoked = System.nanoTime();
        try {
            switch (kind) {
                case PUT -> {
                    long revision = client.put(key, value).getHeader().getRevision();
                    return new Operation(kind, key, value, 0, true, 0, revision, invoked, System.nanoTime());
                }
                case DELETE -> {
                    DeleteRangeResponse answer = client.delete(key);
                    boolean deleted = answer.getDeleted() > 0;
                    long revision = answer.getHeader().getRevision();
                    return new Operation(kind, key, "", 0, deleted, 0, revision, invoked, System.nanoTime());
                }
                case SWAP -> {
                    TxnResponse answer = client.call(
                            "etcdserverpb.KV/Txn", swap(bytes, value, expected), TxnResponse.getDefaultInstance());
                    long modified = answer.getSucceeded()
                            ? 0
                            : answer.getResponses(0).getResponseRange().getKvsList().stream()
                                    .mapToLong(KeyValue::getModRevision)
                                    .sum();
                    long revision = answer.getHeader().getRevision();
                    return new Operation(
                            kind,
                            key,
                            value,
                            expected,
                            answer.getSucceeded(),
                            modified,
                            revision,
                            invoked,
                            System.nanoTime());
                }
                default -> {
                    RangeResponse answer = client.range(RangeRequest.newBuilder()
                            .setKey(bytes)
                            .setSerializable(kind == Kind.SERIALIZABLE_READ)
                            .build());
                    KeyValue found = answer.getKvsCount() == 0 ? KeyValue.getDefaultInstance() : answer.getKvs(0);
                    long revision = answer.getHeader().getRevision();
                    return new Operation(
                            kind,
                            key,
                            found.getValue().toStringUtf8(),
                            0,
                            false,
                            found.getModRevision(),
                            revision,
                            invoked,
                            System.nanoTime());
                }
            }
        } catch (StatusRuntimeException e) {
            return new Operation(kind, key, value, expected, false, 0, 0, invoked, Operation.NEVER);
        }
    }

    private static TxnRequest swap(ByteString key, String value, long expected) {
        return TxnRequest.newBuilder()
                .addCompare(Compare.newBuilder()
                        .setKey(key)
                        .setTarget(CompareTarget.MOD)
                        .setModRevision(expected))
                .addSuccess(RequestOp.newBuilder()
                        .setRequestPut(PutRequest.newBuilder().setKey(key).setValue(ByteString.copyFromUtf8(value))))
                .addFailure(RequestOp.newBuilder()
                        .setRequestRange(RangeRequest.newBuilder().setKey(key)))
                .build();
    }

    /** Returns how many operations were answered so far. */
    long answers() {
        return answers.get();
    }

    /** Ends the clients, and returns what they have done. */
    List<Operation> stop() throws InterruptedException {
        stopped = true;
        for (Thread thread : threads) {
            thread.join();
        }
        return done.stream().flatMap(List::stream).toList();
    }
}
