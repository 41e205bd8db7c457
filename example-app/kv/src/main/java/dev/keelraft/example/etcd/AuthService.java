package dev.keelraft.example.etcd;

import dev.keelraft.example.etcd.wire.AuthStatusRequest;
import dev.keelraft.example.etcd.wire.AuthStatusResponse;
import dev.keelraft.example.etcd.wire.AuthenticateRequest;
import dev.keelraft.example.etcd.wire.AuthenticateResponse;
import dev.keelraft.example.kv.EtcdError;
import dev.keelraft.example.kv.RefusedException;
import io.grpc.MethodDescriptor;
import io.grpc.ServerServiceDefinition;
import java.util.concurrent.CompletableFuture;

/** The service etcdserverpb.Auth: tells clients that there are no users. They then go on without a password. */
final class AuthService {
    private static final String NAME = "etcdserverpb.Auth";

    static final MethodDescriptor<AuthStatusRequest, AuthStatusResponse> STATUS = EtcdServices.method(
            NAME, "AuthStatus", AuthStatusRequest.getDefaultInstance(), AuthStatusResponse.getDefaultInstance());
    static final MethodDescriptor<AuthenticateRequest, AuthenticateResponse> AUTHENTICATE = EtcdServices.method(
            NAME, "Authenticate", AuthenticateRequest.getDefaultInstance(), AuthenticateResponse.getDefaultInstance());

    private final EtcdServices services;

    AuthService(EtcdServices services) {
        this.services = services;
    }

    ServerServiceDefinition definition() {
        return ServerServiceDefinition.builder(NAME)
                .addMethod(STATUS, EtcdServices.handler(request -> status()))
                .addMethod(AUTHENTICATE, EtcdServices.handler(request -> {
                    throw new RefusedException(EtcdError.AUTH_NOT_ENABLED);
                }))
                .build();
    }

    private CompletableFuture<AuthStatusResponse> status() {
        long revision = services.backend().currentState().revision();
        return CompletableFuture.completedFuture(AuthStatusResponse.newBuilder()
                .setHeader(services.header(revision))
                .setAuthRevision(1)
                .build());
    }
}
