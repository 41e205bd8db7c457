package dev.keelraft.example.etcd;

import com.google.protobuf.ByteString;
import dev.keelraft.example.etcd.wire.CampaignRequest;
import dev.keelraft.example.etcd.wire.CampaignResponse;
import dev.keelraft.example.etcd.wire.Compare;
import dev.keelraft.example.etcd.wire.Compare.CompareTarget;
import dev.keelraft.example.etcd.wire.DeleteRangeRequest;
import dev.keelraft.example.etcd.wire.KeyValue;
import dev.keelraft.example.etcd.wire.LeaderKey;
import dev.keelraft.example.etcd.wire.LeaderRequest;
import dev.keelraft.example.etcd.wire.LeaderResponse;
import dev.keelraft.example.etcd.wire.ProclaimRequest;
import dev.keelraft.example.etcd.wire.ProclaimResponse;
import dev.keelraft.example.etcd.wire.PutRequest;
import dev.keelraft.example.etcd.wire.RequestOp;
import dev.keelraft.example.etcd.wire.ResignRequest;
import dev.keelraft.example.etcd.wire.ResignResponse;
import dev.keelraft.example.etcd.wire.ResponseHeader;
import dev.keelraft.example.etcd.wire.TxnRequest;
import dev.keelraft.example.kv.KeyRange;
import dev.keelraft.example.kv.RefusedException;
import dev.keelraft.example.kv.wire.Command;
import dev.keelraft.example.kv.wire.Result.OutcomeCase;
import io.grpc.MethodDescriptor;
import io.grpc.MethodDescriptor.MethodType;
import io.grpc.ServerServiceDefinition;
import io.grpc.Status;
import io.grpc.stub.ServerCallStreamObserver;
import io.grpc.stub.ServerCalls;
import io.grpc.stub.StreamObserver;
import java.util.HashSet;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.Executor;

/** The service v3electionpb.Election, which jetcd uses: the clients of an election {@linkplain Turns take turns} in leading. */
final class ElectionService {
    private static final String NAME = "v3electionpb.Election";

    static final MethodDescriptor<CampaignRequest, CampaignResponse> CAMPAIGN = EtcdServices.method(
            NAME, "Campaign", CampaignRequest.getDefaultInstance(), CampaignResponse.getDefaultInstance());
    static final MethodDescriptor<ProclaimRequest, ProclaimResponse> PROCLAIM = EtcdServices.method(
            NAME, "Proclaim", ProclaimRequest.getDefaultInstance(), ProclaimResponse.getDefaultInstance());
    static final MethodDescriptor<LeaderRequest, LeaderResponse> LEADER = EtcdServices.method(
            NAME, "Leader", LeaderRequest.getDefaultInstance(), LeaderResponse.getDefaultInstance());
    static final MethodDescriptor<LeaderRequest, LeaderResponse> OBSERVE = EtcdServices.method(
                    NAME, "Observe", LeaderRequest.getDefaultInstance(), LeaderResponse.getDefaultInstance())
            .toBuilder()
            .setType(MethodType.SERVER_STREAMING)
            .build();
    static final MethodDescriptor<ResignRequest, ResignResponse> RESIGN = EtcdServices.method(
            NAME, "Resign", ResignRequest.getDefaultInstance(), ResignResponse.getDefaultInstance());

    private final EtcdServices services;
    private final Turns turns;
    private final Set<Observer> observers = ConcurrentHashMap.newKeySet();

    ElectionService(EtcdServices services, Turns turns) {
        this.services = services;
        this.turns = turns;
        services.backend().history().listen(this::published);
    }

    private void published(long from, long to) {
        if (observers.isEmpty()) {
            return;
        }
        Set<Observer> concerned = new HashSet<>();
        boolean areKnown = services.backend()
                .history()
                .forEach(
                        from,
                        to,
                        revision -> revision.changes()
                                .forEach(change -> observers.stream()
                                        .filter(observer -> observer.keys.contains(
                                                change.now().getKey()))
                                        .forEach(concerned::add)));
        (areKnown ? concerned : observers).forEach(Observer::wake);
    }

    ServerServiceDefinition definition() {
        return ServerServiceDefinition.builder(NAME)
                .addMethod(CAMPAIGN, EtcdServices.handler(this::campaign))
                .addMethod(PROCLAIM, EtcdServices.handler(this::proclaim))
                .addMethod(LEADER, EtcdServices.handler(this::leader))
                .addMethod(OBSERVE, ServerCalls.asyncServerStreamingCall(this::observe))
                .addMethod(RESIGN, EtcdServices.handler(this::resign))
                .build();
    }

    private CompletableFuture<CampaignResponse> campaign(CampaignRequest request) {
        return turns.join(request.getName(), request.getLease(), request.getValue())
                .thenCompose(own -> {
                    LeaderKey leader = LeaderKey.newBuilder()
                            .setName(request.getName())
                            .setKey(own.getKey())
                            .setRev(own.getCreateRevision())
                            .setLease(own.getLease())
                            .build();
                    // A client that campaigns again may have another value.
                    return own.getValue().equals(request.getValue())
                            ? CompletableFuture.completedFuture(leader)
                            : put(leader, request.getValue()).thenApply(header -> leader);
                })
                .thenApply(leader -> CampaignResponse.newBuilder()
                        .setHeader(header())
                        .setLeader(leader)
                        .build());
    }

    private ResponseHeader header() {
        return services.header(services.backend().currentState().revision());
    }

    private CompletableFuture<ProclaimResponse> proclaim(ProclaimRequest request) {
        return put(request.getLeader(), request.getValue())
                .thenApply(header ->
                        ProclaimResponse.newBuilder().setHeader(header).build());
    }

    private CompletableFuture<ResponseHeader> put(LeaderKey leader, ByteString value) {
        PutRequest put = PutRequest.newBuilder()
                .setKey(leader.getKey())
                .setValue(value)
                .setLease(leader.getLease())
                .build();
        return ifLeading(leader, RequestOp.newBuilder().setRequestPut(put), true);
    }

    private CompletableFuture<ResignResponse> resign(ResignRequest request) {
        DeleteRangeRequest delete = DeleteRangeRequest.newBuilder()
                .setKey(request.getLeader().getKey())
                .build();
        return ifLeading(request.getLeader(), RequestOp.newBuilder().setRequestDeleteRange(delete), false)
                .thenApply(
                        header -> ResignResponse.newBuilder().setHeader(header).build());
    }

    /** Executes an operation if the key of a leader is still the same. */
    private CompletableFuture<ResponseHeader> ifLeading(
            LeaderKey leader, RequestOp.Builder operation, boolean isNeeded) {
        TxnRequest request = TxnRequest.newBuilder()
                .addCompare(Compare.newBuilder()
                        .setKey(leader.getKey())
                        .setTarget(CompareTarget.CREATE)
                        .setCreateRevision(leader.getRev()))
                .addSuccess(operation)
                .build();
        return services.write(Command.newBuilder().setTxn(request), OutcomeCase.TXN, result -> {
            if (isNeeded && !result.getTxn().getSucceeded()) {
                throw Status.UNKNOWN.withDescription("election: not leader").asRuntimeException();
            }
            return services.header(result.getTxn().getHeader().getRevision());
        });
    }

    private CompletableFuture<LeaderResponse> leader(LeaderRequest request) {
        return services.then(services.state(false), state -> {
            Optional<KeyValue> leader = turns.first(request.getName());
            if (leader.isEmpty()) {
                throw Status.UNKNOWN.withDescription("election: no leader").asRuntimeException();
            }
            return LeaderResponse.newBuilder()
                    .setHeader(services.header(state.revision()))
                    .setKv(leader.get())
                    .build();
        });
    }

    private void observe(LeaderRequest request, StreamObserver<LeaderResponse> client) {
        Observer observer = new Observer(
                request.getName(), (ServerCallStreamObserver<LeaderResponse>) client, services.executorOfCall());
        observers.add(observer);
        services.leaderNeed().guard(status -> end(observer, status));
        observer.wake();
    }

    /** A client that hears who leads, and what the leader proclaims. If it reads slowly, it hears only the newest. */
    private final class Observer {
        private final ByteString name;
        private final KeyRange keys;
        private final ServerCallStreamObserver<LeaderResponse> client;
        private final Executor executor;
        private KeyValue told = KeyValue.getDefaultInstance();

        Observer(ByteString name, ServerCallStreamObserver<LeaderResponse> client, Executor executor) {
            this.name = name;
            this.keys = Turns.keysOf(name);
            this.client = client;
            this.executor = executor;
            client.setOnCancelHandler(() -> observers.remove(this));
            client.setOnReadyHandler(this::wake);
        }

        void wake() {
            executor.execute(this::look);
        }

        private synchronized void look() {
            if (!observers.contains(this) || !client.isReady()) {
                return;
            }
            try {
                Optional<KeyValue> leader = turns.first(name);
                if (leader.isPresent() && !leader.get().equals(told)) {
                    told = leader.get();
                    client.onNext(LeaderResponse.newBuilder()
                            .setHeader(header())
                            .setKv(leader.get())
                            .build());
                }
            } catch (RefusedException e) {
                observers.remove(this);
                client.onError(EtcdStatus.of(e).asRuntimeException());
            }
        }
    }

    /** Ends all streams. */
    void end(Status status) {
        observers.forEach(observer -> end(observer, status));
    }

    private void end(Observer observer, Status status) {
        if (observers.remove(observer)) {
            observer.executor.execute(() -> observer.client.onError(status.asRuntimeException()));
        }
    }
}
