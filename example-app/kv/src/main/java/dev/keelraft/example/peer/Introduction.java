package dev.keelraft.example.peer;

import dev.keelraft.example.net.Endpoint;
import dev.keelraft.example.net.EndpointResolver;
import dev.keelraft.example.net.Tls;
import dev.keelraft.example.peer.wire.ClusterDescription;
import dev.keelraft.example.peer.wire.DescribeRequest;
import io.grpc.CallOptions;
import io.grpc.Channel;
import io.grpc.ManagedChannel;
import io.grpc.MethodDescriptor;
import io.grpc.MethodDescriptor.MethodType;
import io.grpc.ServerServiceDefinition;
import io.grpc.StatusRuntimeException;
import io.grpc.protobuf.ProtoUtils;
import io.grpc.stub.ClientCalls;
import io.grpc.stub.ServerCalls;
import io.grpc.stub.StreamObserver;
import java.io.IOException;
import java.net.InetAddress;
import java.net.URI;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.function.Function;

/** Tells a process that wants to join a cluster the id of this cluster and its members. */
public final class Introduction {
    private static final String SERVICE = "keel.kv.Introduction";

    private static final MethodDescriptor<DescribeRequest, ClusterDescription> DESCRIBE =
            MethodDescriptor.<DescribeRequest, ClusterDescription>newBuilder()
                    .setType(MethodType.UNARY)
                    .setFullMethodName(MethodDescriptor.generateFullMethodName(SERVICE, "Describe"))
                    .setRequestMarshaller(ProtoUtils.marshaller(DescribeRequest.getDefaultInstance()))
                    .setResponseMarshaller(ProtoUtils.marshaller(ClusterDescription.getDefaultInstance()))
                    .build();

    private Introduction() {}

    static ServerServiceDefinition service(Function<Boolean, CompletableFuture<ClusterDescription>> description) {
        return ServerServiceDefinition.builder(SERVICE)
                .addMethod(DESCRIBE, ServerCalls.asyncUnaryCall((request, observer) -> {
                    var _ = description.apply(request.getAtOnce()).thenAccept(answer -> {
                        observer.onNext(answer);
                        observer.onCompleted();
                    });
                }))
                .build();
    }

    /** Asks the member at the other end of a channel for what it knows, without waiting. */
    static CompletableFuture<ClusterDescription> ask(Channel channel, Duration timeout) {
        CompletableFuture<ClusterDescription> answer = new CompletableFuture<>();
        ClientCalls.asyncUnaryCall(
                channel.newCall(
                        DESCRIBE, CallOptions.DEFAULT.withDeadlineAfter(timeout.toNanos(), TimeUnit.NANOSECONDS)),
                DescribeRequest.newBuilder().setAtOnce(true).build(),
                new StreamObserver<>() {
                    @Override
                    public void onNext(ClusterDescription description) {
                        answer.complete(description);
                    }

                    @Override
                    public void onError(Throwable failure) {
                        answer.completeExceptionally(failure);
                    }

                    @Override
                    public void onCompleted() {}
                });
        return answer;
    }

    /**
     * Asks a member to describe its cluster.
     *
     * @param url the peer URL of the member
     * @param tls for a URL that begins with {@code https}
     * @param atOnce whether the member answers with what it knows, and does not ask for the newest members first
     * @throws IOException if the process at the URL does not answer in time, or is not a member
     */
    public static ClusterDescription ask(URI url, Optional<Tls> tls, boolean atOnce, Duration timeout)
            throws IOException {
        ManagedChannel channel = new EndpointResolver(List.of(Endpoint.of(url)), InetAddress::getAllByName)
                .channel(Tls.ofCaller(tls))
                .proxyDetector(address -> null) // members connect directly, not through the JVM's web proxy
                .build();
        try {
            return ClientCalls.blockingUnaryCall(
                    channel,
                    DESCRIBE,
                    CallOptions.DEFAULT.withDeadlineAfter(timeout.toNanos(), TimeUnit.NANOSECONDS),
                    DescribeRequest.newBuilder().setAtOnce(atOnce).build());
        } catch (StatusRuntimeException e) {
            throw new IOException(url + ": " + Reasons.of(e.getStatus()), e);
        } finally {
            channel.shutdownNow();
        }
    }
}
