package dev.keelraft.example.server;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.google.protobuf.ByteString;
import com.google.protobuf.Message;
import dev.keelraft.example.etcd.wire.CompactionRequest;
import dev.keelraft.example.etcd.wire.CompactionResponse;
import dev.keelraft.example.etcd.wire.LeaseGrantRequest;
import dev.keelraft.example.etcd.wire.LeaseGrantResponse;
import dev.keelraft.example.etcd.wire.LeaseKeepAliveRequest;
import dev.keelraft.example.etcd.wire.LeaseKeepAliveResponse;
import dev.keelraft.example.etcd.wire.LeaseRevokeRequest;
import dev.keelraft.example.etcd.wire.LeaseRevokeResponse;
import dev.keelraft.example.etcd.wire.LockRequest;
import dev.keelraft.example.etcd.wire.LockResponse;
import dev.keelraft.example.etcd.wire.PutRequest;
import dev.keelraft.example.etcd.wire.PutResponse;
import dev.keelraft.example.etcd.wire.WatchCancelRequest;
import dev.keelraft.example.etcd.wire.WatchCreateRequest;
import dev.keelraft.example.etcd.wire.WatchRequest;
import dev.keelraft.example.etcd.wire.WatchResponse;
import dev.keelraft.testsupport.Await;
import dev.keelraft.testsupport.Usage;
import io.grpc.CallOptions;
import io.grpc.MethodDescriptor;
import io.grpc.Status;
import io.grpc.StatusRuntimeException;
import io.grpc.protobuf.ProtoUtils;
import io.grpc.stub.ClientCalls;
import io.grpc.stub.StreamObserver;
import java.io.OutputStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Queue;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.function.Predicate;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/**
 * Repeats writes, leases, locks, watches and compactions on three members, with restarts, failed requests, and clients
 * that leave without cleaning up. The first member never restarts. Ten times the work must take no more resources.
 */
class ServerAgingTest {
    private static final int KEYS = 20;
    private static final int WATCHES = 100;
    private static final long HOUR_SECONDS = 3600;

    /** Small, because the heap holds a varying part of the log. */
    private static final ByteString VALUE = ByteString.copyFrom(new byte[4 << 10]);

    @TempDir
    Path directory;

    @Test
    void ten_times_the_work_takes_no_more_resources() throws Exception {
        int rounds = Usage.rounds();
        try (TestCluster cluster = new TestCluster(directory, 3, 64 << 10).startAll();
                TestClient lasting = new TestClient(cluster.clientUrl(1))) {
            Usage young = work(cluster, lasting, 0, rounds);
            Usage old = work(cluster, lasting, rounds, 10 * rounds);

            old.assertNoGrowthSince(young);
            // Each start leaves a small session, up to the limit of sessions.
            assertThat(old.snapshotBytes()).isLessThan(young.snapshotBytes() + 10L * rounds * 256);
        }
    }

    private Usage work(TestCluster cluster, TestClient lasting, int from, int to) throws Exception {
        for (int round = from; round < to; round++) {
            String prefix = round + "/";
            int restarted = 2 + round % 2;
            succeed(() -> visit(cluster, restarted, prefix + "before/"));
            cluster.stop(restarted);
            cluster.awaitLeader();
            succeed(() -> visit(cluster, 1, prefix + "during/"));
            cluster.start(restarted);
            succeed(() -> revokeAllAndCompact(lasting));
            cluster.awaitEqualStates();
        }
        Path backup = directory.resolve("backup");
        try (OutputStream out = Files.newOutputStream(backup)) {
            lasting.save(out);
        }
        return Usage.measure(to, backup, directory.resolve("m1"));
    }

    /* An election on a slow machine can fail any request. */
    private static void succeed(Runnable requests) {
        Await.that("requests; their failures are in the log", () -> {
            try {
                requests.run();
                return true;
            } catch (StatusRuntimeException e) {
                System.out.println("Repeating after " + e);
                return false;
            }
        });
    }

    private static void visit(TestCluster cluster, int member, String prefix) {
        try (TestClient client = new TestClient(cluster.clientUrl(member))) {
            ByteString watched = ByteString.copyFromUtf8(prefix + "watched");
            Call<WatchRequest, WatchResponse> watches = watch(client, watched);
            long lease = grant(client, HOUR_SECONDS);
            put(client, watched, ByteString.EMPTY, lease);
            watches.await(WATCHES / 2, response -> response.getEventsCount() > 0);

            var renewals = new Call<>(
                    client,
                    "etcdserverpb.Lease/LeaseKeepAlive",
                    LeaseKeepAliveRequest.getDefaultInstance(),
                    LeaseKeepAliveResponse.getDefaultInstance());
            for (int key = 0; key < KEYS; key++) {
                put(client, ByteString.copyFromUtf8(prefix + key), VALUE, lease);
                renewals.requests.onNext(
                        LeaseKeepAliveRequest.newBuilder().setID(lease).build());
                client.get(prefix + key);
                assertThatThrownBy(() -> put(client, watched, VALUE, 1)).isInstanceOf(StatusRuntimeException.class);
            }
            renewals.await(KEYS, response -> response.getTTL() > 0);
            client.putNew(prefix, "new");
            client.delete(prefix);
            client.call(
                    "v3lockpb.Lock/Lock",
                    LockRequest.newBuilder()
                            .setName(ByteString.copyFromUtf8(prefix + lease))
                            .setLease(lease)
                            .build(),
                    LockResponse.getDefaultInstance());
            grant(client, 1);
        }
    }

    /** Creates watches, and cancels half of them. */
    private static Call<WatchRequest, WatchResponse> watch(TestClient client, ByteString key) {
        var call = new Call<>(
                client,
                "etcdserverpb.Watch/Watch",
                WatchRequest.getDefaultInstance(),
                WatchResponse.getDefaultInstance());
        for (int id = 1; id <= WATCHES; id++) {
            call.requests.onNext(WatchRequest.newBuilder()
                    .setCreateRequest(
                            WatchCreateRequest.newBuilder().setKey(key).setWatchId(id))
                    .build());
        }
        call.await(WATCHES, WatchResponse::getCreated);
        for (int id = 1; id <= WATCHES / 2; id++) {
            call.requests.onNext(WatchRequest.newBuilder()
                    .setCancelRequest(WatchCancelRequest.newBuilder().setWatchId(id))
                    .build());
        }
        call.await(WATCHES / 2, WatchResponse::getCanceled);
        return call;
    }

    private static long grant(TestClient client, long seconds) {
        return client.call(
                        "etcdserverpb.Lease/LeaseGrant",
                        LeaseGrantRequest.newBuilder().setTTL(seconds).build(),
                        LeaseGrantResponse.getDefaultInstance())
                .getID();
    }

    private static void put(TestClient client, ByteString key, ByteString value, long lease) {
        client.call(
                "etcdserverpb.KV/Put",
                PutRequest.newBuilder()
                        .setKey(key)
                        .setValue(value)
                        .setLease(lease)
                        .build(),
                PutResponse.getDefaultInstance());
    }

    /** The leases without keys are left to expire. */
    private static void revokeAllAndCompact(TestClient client) {
        client.prefix("").getKvsList().stream()
                .map(pair -> pair.getLease())
                .filter(lease -> lease != 0)
                .distinct()
                .forEach(lease -> client.call(
                        "etcdserverpb.Lease/LeaseRevoke",
                        LeaseRevokeRequest.newBuilder().setID(lease).build(),
                        LeaseRevokeResponse.getDefaultInstance()));
        long revision = client.put("last", "").getHeader().getRevision();
        client.call(
                "etcdserverpb.KV/Compact",
                CompactionRequest.newBuilder()
                        .setRevision(revision)
                        .setPhysical(true)
                        .build(),
                CompactionResponse.getDefaultInstance());
    }

    /** A call with streams, which ends only with its connection. */
    private static final class Call<Q extends Message, R extends Message> implements StreamObserver<R> {
        final StreamObserver<Q> requests;
        private final Queue<R> responses = new ConcurrentLinkedQueue<>();
        private volatile Status status = Status.OK;

        Call(TestClient client, String method, Q request, R response) {
            MethodDescriptor<Q, R> descriptor = MethodDescriptor.newBuilder(
                            ProtoUtils.marshaller(request), ProtoUtils.marshaller(response))
                    .setType(MethodDescriptor.MethodType.BIDI_STREAMING)
                    .setFullMethodName(method)
                    .build();
            requests =
                    ClientCalls.asyncBidiStreamingCall(client.channel().newCall(descriptor, CallOptions.DEFAULT), this);
        }

        void await(int count, Predicate<R> kind) {
            Await.that(
                    count + " responses",
                    () -> !status.isOk() || responses.stream().filter(kind).count() >= count);
            if (!status.isOk()) {
                throw status.asRuntimeException();
            }
        }

        @Override
        public void onNext(R response) {
            responses.add(response);
        }

        @Override
        public void onError(Throwable failure) {
            status = Status.fromThrowable(failure);
        }

        @Override
        public void onCompleted() {
            status = Status.ABORTED;
        }
    }
}
