package dev.keelraft.example.peer;

import dev.keelraft.host.TransportHandler;
import io.grpc.Metadata;
import io.grpc.ServerStreamTracer;
import io.grpc.StatusException;
import java.time.Duration;

/** Tells the host that a large message of a peer is still arriving: see {@link TransportHandler#receiving}. */
final class SlowMessages extends ServerStreamTracer.Factory {
    private final Handshake handshake;
    private final TransportHandler handler;

    SlowMessages(Handshake handshake, TransportHandler handler) {
        this.handshake = handshake;
        this.handler = handler;
    }

    @Override
    public ServerStreamTracer newServerStreamTracer(String method, Metadata headers) {
        try {
            if (!method.equals(PeerMethods.SNAPSHOT.getFullMethodName())) {
                return tracerOf(handshake.checkCaller(headers).id());
            }
        } catch (StatusException e) {
            // The call is refused later.
        }
        return new ServerStreamTracer() {};
    }

    /* gRPC calls both methods on the thread of the connection, and the second one for each part of a message. */
    private ServerStreamTracer tracerOf(long peer) {
        return new ServerStreamTracer() {
            private long beginNanos;

            @Override
            public void inboundMessage(int number) {
                beginNanos = System.nanoTime();
            }

            @Override
            public void inboundWireSize(long bytes) {
                handler.receiving(peer, Duration.ofNanos(System.nanoTime() - beginNanos));
            }
        };
    }
}
