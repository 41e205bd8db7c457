package dev.keelraft.example.etcd;

import dev.keelraft.example.etcd.wire.LeaseGrantRequest;
import dev.keelraft.example.etcd.wire.LeaseGrantResponse;
import dev.keelraft.example.etcd.wire.LeaseKeepAliveRequest;
import dev.keelraft.example.etcd.wire.LeaseKeepAliveResponse;
import dev.keelraft.example.etcd.wire.LeaseLeasesRequest;
import dev.keelraft.example.etcd.wire.LeaseLeasesResponse;
import dev.keelraft.example.etcd.wire.LeaseRevokeRequest;
import dev.keelraft.example.etcd.wire.LeaseRevokeResponse;
import dev.keelraft.example.etcd.wire.LeaseStatus;
import dev.keelraft.example.etcd.wire.LeaseTimeToLiveRequest;
import dev.keelraft.example.etcd.wire.LeaseTimeToLiveResponse;
import dev.keelraft.example.kv.EtcdError;
import dev.keelraft.example.kv.Lease;
import dev.keelraft.example.kv.RefusedException;
import dev.keelraft.example.kv.wire.Command;
import dev.keelraft.example.kv.wire.LeaseExpiry;
import dev.keelraft.example.kv.wire.Result.OutcomeCase;
import io.grpc.MethodDescriptor;
import io.grpc.MethodDescriptor.MethodType;
import io.grpc.ServerServiceDefinition;
import io.grpc.Status;
import io.grpc.stub.ServerCallStreamObserver;
import io.grpc.stub.ServerCalls;
import io.grpc.stub.StreamObserver;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ThreadLocalRandom;

/** The service etcdserverpb.Lease. */
final class LeaseService {
    private static final String NAME = "etcdserverpb.Lease";

    /** Both limits are those of etcd; the lower one with its default election time-out of a second. */
    private static final long MIN_TTL_SECONDS = 2;

    private static final long MAX_TTL_SECONDS = 9_000_000_000L;

    /** How many renewals of a stream may wait for an answer. etcd's client sends those of all its leases in one stream. */
    private static final int RENEWALS_AT_ONCE = 1000;

    static final MethodDescriptor<LeaseGrantRequest, LeaseGrantResponse> GRANT = EtcdServices.method(
            NAME, "LeaseGrant", LeaseGrantRequest.getDefaultInstance(), LeaseGrantResponse.getDefaultInstance());
    static final MethodDescriptor<LeaseRevokeRequest, LeaseRevokeResponse> REVOKE = EtcdServices.method(
            NAME, "LeaseRevoke", LeaseRevokeRequest.getDefaultInstance(), LeaseRevokeResponse.getDefaultInstance());
    static final MethodDescriptor<LeaseKeepAliveRequest, LeaseKeepAliveResponse> KEEP_ALIVE = EtcdServices.method(
                    NAME,
                    "LeaseKeepAlive",
                    LeaseKeepAliveRequest.getDefaultInstance(),
                    LeaseKeepAliveResponse.getDefaultInstance())
            .toBuilder()
            .setType(MethodType.BIDI_STREAMING)
            .build();
    static final MethodDescriptor<LeaseTimeToLiveRequest, LeaseTimeToLiveResponse> TIME_TO_LIVE = EtcdServices.method(
            NAME,
            "LeaseTimeToLive",
            LeaseTimeToLiveRequest.getDefaultInstance(),
            LeaseTimeToLiveResponse.getDefaultInstance());
    static final MethodDescriptor<LeaseLeasesRequest, LeaseLeasesResponse> LEASES = EtcdServices.method(
            NAME, "LeaseLeases", LeaseLeasesRequest.getDefaultInstance(), LeaseLeasesResponse.getDefaultInstance());

    private final EtcdServices services;
    private final LeaseRenewals renewals;
    private final Set<KeepAlive> streams = ConcurrentHashMap.newKeySet();
    private CompletableFuture<?> expiry = CompletableFuture.completedFuture(null);

    LeaseService(EtcdServices services) {
        this.services = services;
        this.renewals = new LeaseRenewals(services);
    }

    ServerServiceDefinition definition() {
        return ServerServiceDefinition.builder(NAME)
                .addMethod(GRANT, EtcdServices.handler(this::grant))
                .addMethod(REVOKE, EtcdServices.handler(this::revoke))
                .addMethod(KEEP_ALIVE, ServerCalls.asyncBidiStreamingCall(this::keepAlive))
                .addMethod(TIME_TO_LIVE, EtcdServices.handler(this::timeToLive))
                .addMethod(LEASES, EtcdServices.handler(this::leases))
                .build();
    }

    private CompletableFuture<LeaseGrantResponse> grant(LeaseGrantRequest request) throws RefusedException {
        if (request.getTTL() > MAX_TTL_SECONDS) {
            throw new RefusedException(EtcdError.LEASE_TTL_TOO_LARGE);
        }
        LeaseGrantRequest.Builder whole = request.toBuilder().setTTL(Math.max(MIN_TTL_SECONDS, request.getTTL()));
        Command.Builder command = Command.newBuilder();
        long random = ThreadLocalRandom.current().nextLong(1, Long.MAX_VALUE);
        if (request.getID() == 0) {
            whole.setID(random);
        } else {
            command.setGrant(random);
        }
        return services.write(command.setLeaseGrant(whole), OutcomeCase.LEASE_GRANT, result -> {
            LeaseGrantResponse response = result.getLeaseGrant();
            return response.toBuilder()
                    .setHeader(services.header(response.getHeader().getRevision()))
                    .build();
        });
    }

    private CompletableFuture<LeaseRevokeResponse> revoke(LeaseRevokeRequest request) {
        return services.write(
                Command.newBuilder().setLeaseRevoke(request),
                OutcomeCase.LEASE_REVOKE,
                result -> LeaseRevokeResponse.newBuilder()
                        .setHeader(services.header(
                                result.getLeaseRevoke().getHeader().getRevision()))
                        .build());
    }

    private CompletableFuture<LeaseTimeToLiveResponse> timeToLive(LeaseTimeToLiveRequest request) {
        return services.then(services.state(false), state -> {
            LeaseTimeToLiveResponse.Builder response = LeaseTimeToLiveResponse.newBuilder()
                    .setHeader(services.header(state.revision()))
                    .setID(request.getID());
            Lease lease = state.leases().get(request.getID());
            if (lease == null) {
                return response.setTTL(-1).build();
            }
            if (request.getKeys()) {
                response.addAllKeys(lease.keys());
            }
            return response.setTTL(services.backend().leaseClock().secondsLeft(lease))
                    .setGrantedTTL(lease.ttl())
                    .build();
        });
    }

    private CompletableFuture<LeaseLeasesResponse> leases(LeaseLeasesRequest request) {
        return services.thenAtLength(services.state(false), state -> {
            LeaseLeasesResponse.Builder response =
                    LeaseLeasesResponse.newBuilder().setHeader(services.header(state.revision()));
            state.leases()
                    .keySet()
                    .forEach(id -> response.addLeases(LeaseStatus.newBuilder().setID(id)));
            return response.build();
        });
    }

    /** A client's stream of renewals. */
    private final class KeepAlive implements ClientStream<LeaseKeepAliveRequest, LeaseKeepAliveResponse> {
        private final ServerCallStreamObserver<LeaseKeepAliveResponse> client;
        private boolean ended;

        /** How many requests wait for their answers, and whether more can come. */
        private int unanswered;

        private boolean hasLastRequest;

        /** How many requests the stream may take when the client reads again. */
        private int owed;

        KeepAlive(ServerCallStreamObserver<LeaseKeepAliveResponse> client) {
            this.client = client;
        }

        @Override
        public void onNext(LeaseKeepAliveRequest request) {
            synchronized (this) {
                unanswered++;
            }
            var _ = services.then(
                            renewals.renew(request.getID()),
                            ttl -> LeaseKeepAliveResponse.newBuilder()
                                    .setHeader(services.header(
                                            services.backend().currentState().revision()))
                                    .setID(request.getID())
                                    .setTTL(ttl)
                                    .build())
                    .whenComplete((response, failure) -> {
                        if (failure == null) {
                            send(response);
                        } else {
                            fail(EtcdStatus.of(failure));
                        }
                    });
        }

        private synchronized void send(LeaseKeepAliveResponse response) {
            if (!ended) {
                client.onNext(response);
                unanswered--;
                owed++;
                ready();
                completeIfDone();
            }
        }

        @Override
        public synchronized void onCompleted() {
            hasLastRequest = true;
            completeIfDone();
        }

        private void completeIfDone() {
            if (hasLastRequest && unanswered == 0 && end()) {
                client.onCompleted();
            }
        }

        /** Takes as many requests as were answered, while the client reads the answers. */
        synchronized void ready() {
            if (!ended && owed > 0 && client.isReady()) {
                client.request(owed);
                owed = 0;
            }
        }

        @Override
        public ServerCallStreamObserver<LeaseKeepAliveResponse> client() {
            return client;
        }

        @Override
        public synchronized boolean end() {
            boolean wasOpen = !ended;
            ended = true;
            streams.remove(this);
            return wasOpen;
        }
    }

    private StreamObserver<LeaseKeepAliveRequest> keepAlive(StreamObserver<LeaseKeepAliveResponse> client) {
        ServerCallStreamObserver<LeaseKeepAliveResponse> observer =
                (ServerCallStreamObserver<LeaseKeepAliveResponse>) client;
        KeepAlive stream = new KeepAlive(observer);
        streams.add(stream);
        services.leaderNeed().guard(stream::fail);
        observer.setOnCancelHandler(stream::end);
        observer.setOnReadyHandler(stream::ready);
        observer.disableAutoRequest();
        observer.request(RENEWALS_AT_ONCE);
        return stream;
    }

    /** Ends all streams. */
    void end(Status status) {
        streams.forEach(stream -> stream.fail(status));
    }

    /** Lets the group end the leases that nobody has renewed, if this member leads. */
    void endLeases() {
        ServerStatus status = services.backend().status();
        if (status.leader() == status.memberId() && expiry.isDone()) {
            LeaseExpiry ended = services.backend().leaseClock().ended(status.term());
            if (ended.getLeasesCount() > 0) {
                expiry = services.backend().write(Command.newBuilder().setLeaseExpiry(ended), services.deadline());
            }
        }
    }
}
