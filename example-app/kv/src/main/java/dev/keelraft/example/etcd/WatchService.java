package dev.keelraft.example.etcd;

import dev.keelraft.example.etcd.wire.WatchRequest;
import dev.keelraft.example.etcd.wire.WatchResponse;
import io.grpc.MethodDescriptor;
import io.grpc.MethodDescriptor.MethodType;
import io.grpc.ServerServiceDefinition;
import io.grpc.Status;
import io.grpc.stub.ServerCallStreamObserver;
import io.grpc.stub.ServerCalls;
import io.grpc.stub.StreamObserver;
import java.time.Duration;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;

/** The service etcdserverpb.Watch: tells clients of each change of the keys that they watch, once and in order. */
final class WatchService {
    private static final String NAME = "etcdserverpb.Watch";

    static final MethodDescriptor<WatchRequest, WatchResponse> WATCH =
            EtcdServices.method(NAME, "Watch", WatchRequest.getDefaultInstance(), WatchResponse.getDefaultInstance())
                    .toBuilder()
                    .setType(MethodType.BIDI_STREAMING)
                    .build();

    private final EtcdServices services;
    private final Watchers watchers;
    private final Set<WatchStream> streams = ConcurrentHashMap.newKeySet();
    private volatile int progressTicks = ticks(EtcdServices.DEFAULT_PROGRESS_INTERVAL);

    WatchService(EtcdServices services) {
        this.services = services;
        this.watchers = new Watchers(services.backend().history());
    }

    ServerServiceDefinition definition() {
        return ServerServiceDefinition.builder(NAME)
                .addMethod(WATCH, ServerCalls.asyncBidiStreamingCall(this::open))
                .build();
    }

    private StreamObserver<WatchRequest> open(StreamObserver<WatchResponse> observer) {
        ServerCallStreamObserver<WatchResponse> client = (ServerCallStreamObserver<WatchResponse>) observer;
        WatchStream stream = new WatchStream(services, watchers, services.executorOfCall(), client);
        services.leaderNeed().guard(stream::fail);
        streams.add(stream);
        client.disableAutoRequest();
        client.setOnReadyHandler(stream::ready);
        client.setOnCancelHandler(() -> {
            streams.remove(stream);
            stream.end();
        });
        client.setOnCloseHandler(() -> streams.remove(stream));
        client.request(1);
        return stream;
    }

    /** Sets the time after which a quiet watch gets a notice of its progress, if its client wants that. */
    void progressInterval(Duration interval) {
        progressTicks = ticks(interval);
    }

    private static int ticks(Duration interval) {
        return (int) Math.min(Integer.MAX_VALUE, interval.plusMillis(999).toSeconds());
    }

    /** Ends all streams. */
    void end(Status status) {
        streams.forEach(stream -> stream.fail(status));
    }

    /** Lets a second pass. */
    void tick() {
        streams.forEach(stream -> stream.tick(progressTicks));
    }
}
