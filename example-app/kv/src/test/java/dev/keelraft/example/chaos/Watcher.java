package dev.keelraft.example.chaos;

import com.google.protobuf.ByteString;
import dev.keelraft.example.etcd.wire.WatchCreateRequest;
import dev.keelraft.example.etcd.wire.WatchRequest;
import dev.keelraft.example.etcd.wire.WatchResponse;
import dev.keelraft.example.server.TestClient;
import io.grpc.CallOptions;
import io.grpc.ClientCall;
import io.grpc.Metadata;
import io.grpc.MethodDescriptor;
import io.grpc.MethodDescriptor.MethodType;
import io.grpc.Status;
import io.grpc.protobuf.ProtoUtils;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;

/** Watches all keys through one member, from the first revision on. When the stream breaks, it goes on where it was. */
final class Watcher implements AutoCloseable {
    private static final MethodDescriptor<WatchRequest, WatchResponse> WATCH =
            MethodDescriptor.<WatchRequest, WatchResponse>newBuilder()
                    .setType(MethodType.BIDI_STREAMING)
                    .setFullMethodName("etcdserverpb.Watch/Watch")
                    .setRequestMarshaller(ProtoUtils.marshaller(WatchRequest.getDefaultInstance()))
                    .setResponseMarshaller(ProtoUtils.marshaller(WatchResponse.getDefaultInstance()))
                    .build();

    private static final ByteString ALL = ByteString.copyFrom(new byte[1]);
    private static final long PAUSE_MILLIS = 50;

    private final TestClient client;
    private final List<Event> events = new ArrayList<>();
    private final List<Long> arrivals = new ArrayList<>();
    private long next = 2;
    private int streams;
    private String problem = "";
    private boolean closed;

    Watcher(TestClient client) {
        this.client = client;
        open();
    }

    private synchronized void open() {
        if (closed) {
            return;
        }
        streams++;
        client.channel().resetConnectBackoff();
        ClientCall<WatchRequest, WatchResponse> call = client.channel().newCall(WATCH, CallOptions.DEFAULT);
        call.start(new Listener(call), new Metadata());
        call.request(1);
        call.sendMessage(WatchRequest.newBuilder()
                .setCreateRequest(WatchCreateRequest.newBuilder()
                        .setKey(ALL)
                        .setRangeEnd(ALL)
                        .setStartRevision(next))
                .build());
    }

    private final class Listener extends ClientCall.Listener<WatchResponse> {
        private final ClientCall<WatchRequest, WatchResponse> call;

        Listener(ClientCall<WatchRequest, WatchResponse> call) {
            this.call = call;
        }

        @Override
        public void onMessage(WatchResponse response) {
            received(response);
            if (response.getCanceled()) {
                call.cancel("the server has ended the watch", null);
            }
            call.request(1);
        }

        @Override
        public void onClose(Status status, Metadata trailers) {
            CompletableFuture.delayedExecutor(PAUSE_MILLIS, TimeUnit.MILLISECONDS)
                    .execute(Watcher.this::open);
        }
    }

    private synchronized void received(WatchResponse response) {
        if (response.getCompactRevision() != 0) {
            problem = "the member has forgotten revisions before " + response.getCompactRevision();
        }
        long now = System.nanoTime();
        response.getEventsList().forEach(event -> {
            events.add(new Event(
                    event.getKv().getModRevision(),
                    event.getKv().getKey().toStringUtf8(),
                    event.getKv().getValue().toStringUtf8()));
            arrivals.add(now);
            next = event.getKv().getModRevision() + 1;
        });
    }

    /** Returns the first revision that the watcher was not told of. */
    synchronized long next() {
        return next;
    }

    /** Returns everything that the watcher was told of, in this order. */
    synchronized List<Event> events() {
        return List.copyOf(events);
    }

    /** Returns the times of the {@link #events()}. */
    synchronized List<Long> arrivals() {
        return List.copyOf(arrivals);
    }

    /** Returns how often the watcher had to open a stream. */
    synchronized int streams() {
        return streams;
    }

    /** Returns why the watcher cannot have all events, or nothing. */
    synchronized String problem() {
        return problem;
    }

    @Override
    public synchronized void close() {
        closed = true;
    }
}
