package dev.keelraft.example.chaos;

import com.google.protobuf.ByteString;
import dev.keelraft.example.etcd.wire.LeaseGrantRequest;
import dev.keelraft.example.etcd.wire.LeaseGrantResponse;
import dev.keelraft.example.etcd.wire.LeaseKeepAliveRequest;
import dev.keelraft.example.etcd.wire.LeaseKeepAliveResponse;
import dev.keelraft.example.etcd.wire.PutRequest;
import dev.keelraft.example.etcd.wire.PutResponse;
import dev.keelraft.example.server.TestClient;
import io.grpc.StatusRuntimeException;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.LockSupport;

/**
 * Clients that hold a key with a lease, renew it for a while, and go away. The key must last as long as the last renewal has
 * promised, whatever happens to the members, and must be gone some time later.
 */
final class Tenants {
    private static final String PREFIX = "lease/";
    private static final long RENEWAL_NANOS = 300_000_000;

    private final List<TestClient> members;
    private final List<Thread> threads = new ArrayList<>();
    /** Until when each key must exist. */
    private final Map<String, Long> promised = new HashMap<>();

    private volatile boolean stopped;

    Tenants(List<TestClient> members, int clients, long seed) {
        this.members = members;
        for (int client = 0; client < clients; client++) {
            int number = client;
            Thread thread = new Thread(() -> work(number, new Random(seed * 1000 - number)), "tenant-" + client);
            threads.add(thread);
            thread.start();
        }
    }

    private void work(int number, Random random) {
        for (int turn = 0; !stopped; turn++) {
            TestClient client = members.get(random.nextInt(members.size()));
            try {
                hold(client, PREFIX + number + "/" + turn, random.nextInt(8));
            } catch (StatusRuntimeException e) {
                // The member has a fault. What was promised before still holds.
                LockSupport.parkNanos(RENEWAL_NANOS);
            }
        }
    }

    private void hold(TestClient client, String key, int renewals) {
        long granted = System.nanoTime();
        LeaseGrantResponse lease = client.call(
                "etcdserverpb.Lease/LeaseGrant",
                LeaseGrantRequest.newBuilder().setTTL(2).build(),
                LeaseGrantResponse.getDefaultInstance());
        client.call(
                "etcdserverpb.KV/Put",
                PutRequest.newBuilder()
                        .setKey(ByteString.copyFromUtf8(key))
                        .setValue(ByteString.copyFromUtf8(key))
                        .setLease(lease.getID())
                        .build(),
                PutResponse.getDefaultInstance());
        promise(key, granted, lease.getTTL());
        for (int i = 0; i < renewals && !stopped; i++) {
            LockSupport.parkNanos(RENEWAL_NANOS);
            long renewed = System.nanoTime();
            LeaseKeepAliveResponse answer = client.call(
                    "etcdserverpb.Lease/LeaseKeepAlive",
                    LeaseKeepAliveRequest.newBuilder().setID(lease.getID()).build(),
                    LeaseKeepAliveResponse.getDefaultInstance());
            if (answer.getTTL() <= 0) {
                return;
            }
            promise(key, renewed, answer.getTTL());
        }
    }

    private synchronized void promise(String key, long since, long seconds) {
        promised.put(key, since + TimeUnit.SECONDS.toNanos(seconds));
    }

    synchronized int count() {
        return promised.size();
    }

    void stop() throws InterruptedException {
        stopped = true;
        for (Thread thread : threads) {
            thread.join();
        }
    }

    /** Returns whether the watcher was told of the end of each key. */
    static boolean areGone(List<Event> events) {
        Map<String, Boolean> exists = new HashMap<>();
        events.forEach(event -> exists.put(event.key(), !event.value().isEmpty()));
        return exists.entrySet().stream().noneMatch(entry -> entry.getKey().startsWith(PREFIX) && entry.getValue());
    }

    /** Returns the keys that have gone too early: a watcher has heard of the end before the promised time. */
    synchronized List<String> violations(List<Event> events, List<Long> arrivals) {
        List<String> violations = new ArrayList<>();
        for (int i = 0; i < events.size(); i++) {
            Event event = events.get(i);
            Long until = promised.get(event.key());
            if (until != null && event.value().isEmpty() && arrivals.get(i) - until < 0) {
                violations.add(event + ": the lease has ended " + (until - arrivals.get(i)) / 1_000_000 + " ms early");
            }
        }
        return violations;
    }
}
