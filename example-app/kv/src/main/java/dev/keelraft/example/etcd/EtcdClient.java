package dev.keelraft.example.etcd;

import dev.keelraft.example.etcd.wire.PutRequest;
import dev.keelraft.example.etcd.wire.PutResponse;
import dev.keelraft.example.etcd.wire.RangeRequest;
import dev.keelraft.example.etcd.wire.RangeResponse;
import dev.keelraft.example.etcd.wire.StatusRequest;
import dev.keelraft.example.etcd.wire.StatusResponse;
import dev.keelraft.example.etcd.wire.TxnRequest;
import dev.keelraft.example.etcd.wire.TxnResponse;
import dev.keelraft.example.net.Endpoint;
import dev.keelraft.example.net.EndpointResolver;
import io.grpc.CallOptions;
import io.grpc.ManagedChannel;
import io.grpc.Status;
import io.grpc.StatusRuntimeException;
import io.grpc.stub.ClientCalls;
import io.grpc.stub.StreamObserver;
import java.net.InetAddress;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.TimeUnit;

/**
 * A client of exactly one member, for the demo and the benchmark. It never switches to another member and never repeats
 * a call, so the caller knows the outcome of each call. Works with any server that has etcd's API.
 *
 * <p>This class is thread-safe. A failed call throws a {@link StatusRuntimeException}, or passes it to the observer.
 */
public final class EtcdClient implements AutoCloseable {
    /** More than a server sends in answer to a request of 1.5 MiB, or for a page of reasonable size. */
    private static final int MAX_INBOUND_MESSAGE_BYTES = 64 * 1024 * 1024;

    private final String endpoint;
    private final ManagedChannel channel;

    /**
     * Creates a client. It connects at the first call.
     *
     * @param endpoint address of the member: {@code http://HOST:PORT}, or {@code HOST:PORT}
     * @throws IllegalArgumentException if the endpoint has neither form
     */
    public EtcdClient(String endpoint) {
        Endpoint address = parse(endpoint);
        this.endpoint = endpoint;
        channel = new EndpointResolver(List.of(address), InetAddress::getAllByName)
                .channel()
                // Handlers run on the thread of the connection, which saves a thread switch. They are short.
                .directExecutor()
                .maxInboundMessageSize(MAX_INBOUND_MESSAGE_BYTES)
                .build();
    }

    private static Endpoint parse(String text) {
        Endpoint endpoint;
        try {
            endpoint = Endpoint.parse(text.contains("://") ? text : "http://" + text);
        } catch (IllegalArgumentException e) {
            throw new IllegalArgumentException(
                    "endpoint '" + text + "' is not of the form http://HOST:PORT: " + e.getMessage(), e);
        }
        if (endpoint.isSecure()) {
            throw new IllegalArgumentException("endpoint '" + text
                    + "' is not of the form http://HOST:PORT: the demo and the benchmark have no certificates");
        }
        if (endpoint.port() == 0) {
            throw new IllegalArgumentException(
                    "endpoint '" + text + "' is not of the form http://HOST:PORT: no server has port 0");
        }
        return endpoint;
    }

    /** Returns the address of the member, as it was given. */
    public String endpoint() {
        return endpoint;
    }

    /**
     * Reconnects at once if the member was unreachable. Otherwise gRPC can wait up to two minutes after a long outage.
     */
    public void reconnect() {
        channel.resetConnectBackoff();
    }

    /** Reads keys. Blocks for at most {@code timeout}. */
    public RangeResponse range(RangeRequest request, Duration timeout) {
        return ClientCalls.blockingUnaryCall(channel, KvService.RANGE, options(timeout), request);
    }

    /** Executes a transaction. Blocks for at most {@code timeout}. */
    public TxnResponse txn(TxnRequest request, Duration timeout) {
        return ClientCalls.blockingUnaryCall(channel, KvService.TXN, options(timeout), request);
    }

    /** Returns the status of the member. Blocks for at most {@code timeout}. */
    public StatusResponse status(Duration timeout) {
        return ClientCalls.blockingUnaryCall(
                channel, MaintenanceService.STATUS, options(timeout), StatusRequest.getDefaultInstance());
    }

    /** Writes a key. Blocks for at most {@code timeout}. */
    public PutResponse put(PutRequest request, Duration timeout) {
        return ClientCalls.blockingUnaryCall(channel, KvService.PUT, options(timeout), request);
    }

    /**
     * Writes a key, and returns at once.
     *
     * @param observer gets the outcome once, on the thread of the connection, possibly before this method returns; must
     *     not block
     */
    public void put(PutRequest request, Duration timeout, StreamObserver<PutResponse> observer) {
        ClientCalls.asyncUnaryCall(channel.newCall(KvService.PUT, options(timeout)), request, observer);
    }

    /** Reads keys, and returns at once. The observer is called as for {@link #put}. */
    public void range(RangeRequest request, Duration timeout, StreamObserver<RangeResponse> observer) {
        ClientCalls.asyncUnaryCall(channel.newCall(KvService.RANGE, options(timeout)), request, observer);
    }

    private static CallOptions options(Duration timeout) {
        return CallOptions.DEFAULT.withDeadlineAfter(timeout.toNanos(), TimeUnit.NANOSECONDS);
    }

    /** Returns why a call failed, in one line: the status, and the error of the connection if it was the cause. */
    public static String reason(StatusRuntimeException failure) {
        Status status = failure.getStatus();
        StringBuilder reason = new StringBuilder(status.getCode().name());
        if (status.getDescription() != null) {
            reason.append(": ").append(status.getDescription());
        }
        if (status.getCause() != null) {
            reason.append(": ").append(status.getCause().getMessage());
        }
        return reason.toString();
    }

    /** Closes the connection. Unfinished calls fail. */
    @Override
    public void close() {
        channel.shutdownNow();
    }
}
