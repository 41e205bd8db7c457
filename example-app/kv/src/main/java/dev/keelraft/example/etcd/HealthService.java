package dev.keelraft.example.etcd;

import dev.keelraft.example.etcd.wire.HealthCheckRequest;
import dev.keelraft.example.etcd.wire.HealthCheckResponse;
import dev.keelraft.example.etcd.wire.HealthCheckResponse.ServingStatus;
import io.grpc.MethodDescriptor;
import io.grpc.ServerServiceDefinition;
import io.grpc.Status;
import java.util.concurrent.CompletableFuture;

/** The service grpc.health.v1.Health, which probes ask. As in etcd, a member without a leader serves too: a restart would not help it. */
final class HealthService {
    private static final String NAME = "grpc.health.v1.Health";

    static final MethodDescriptor<HealthCheckRequest, HealthCheckResponse> CHECK = EtcdServices.method(
            NAME, "Check", HealthCheckRequest.getDefaultInstance(), HealthCheckResponse.getDefaultInstance());

    ServerServiceDefinition definition() {
        return ServerServiceDefinition.builder(NAME)
                .addMethod(CHECK, EtcdServices.handler(this::check))
                .build();
    }

    private CompletableFuture<HealthCheckResponse> check(HealthCheckRequest request) {
        if (!request.getService().isEmpty()) {
            return CompletableFuture.failedFuture(
                    Status.NOT_FOUND.withDescription("unknown service").asException());
        }
        return CompletableFuture.completedFuture(HealthCheckResponse.newBuilder()
                .setStatus(ServingStatus.SERVING)
                .build());
    }
}
