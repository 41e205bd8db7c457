package dev.keelraft.example.etcd;

import com.google.protobuf.ByteString;
import dev.keelraft.example.etcd.wire.LockRequest;
import dev.keelraft.example.etcd.wire.LockResponse;
import dev.keelraft.example.etcd.wire.UnlockRequest;
import dev.keelraft.example.etcd.wire.UnlockResponse;
import io.grpc.MethodDescriptor;
import io.grpc.ServerServiceDefinition;
import java.util.concurrent.CompletableFuture;

/** The service v3lockpb.Lock, which jetcd uses. Clients that are written in Go lock by themselves. */
final class LockService {
    private static final String NAME = "v3lockpb.Lock";

    static final MethodDescriptor<LockRequest, LockResponse> LOCK =
            EtcdServices.method(NAME, "Lock", LockRequest.getDefaultInstance(), LockResponse.getDefaultInstance());
    static final MethodDescriptor<UnlockRequest, UnlockResponse> UNLOCK = EtcdServices.method(
            NAME, "Unlock", UnlockRequest.getDefaultInstance(), UnlockResponse.getDefaultInstance());

    private final EtcdServices services;
    private final Turns turns;

    LockService(EtcdServices services, Turns turns) {
        this.services = services;
        this.turns = turns;
    }

    ServerServiceDefinition definition() {
        return ServerServiceDefinition.builder(NAME)
                .addMethod(LOCK, EtcdServices.handler(this::lock))
                .addMethod(UNLOCK, EtcdServices.handler(this::unlock))
                .build();
    }

    private CompletableFuture<LockResponse> lock(LockRequest request) {
        return turns.join(request.getName(), request.getLease(), ByteString.EMPTY)
                .thenApply(own -> LockResponse.newBuilder()
                        .setHeader(services.header(
                                services.backend().currentState().revision()))
                        .setKey(own.getKey())
                        .build());
    }

    private CompletableFuture<UnlockResponse> unlock(UnlockRequest request) {
        return turns.delete(request.getKey())
                .thenApply(revision -> UnlockResponse.newBuilder()
                        .setHeader(services.header(revision))
                        .build());
    }
}
