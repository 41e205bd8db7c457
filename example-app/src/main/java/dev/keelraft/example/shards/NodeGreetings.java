package dev.keelraft.example.shards;

import com.google.protobuf.ByteString;
import dev.keelraft.example.shards.wire.Request;
import dev.keelraft.host.Transport;
import dev.keelraft.host.TransportHandler;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.lang.reflect.InvocationTargetException;
import java.lang.reflect.Proxy;
import org.jspecify.annotations.Nullable;

/**
 * Applies the {@linkplain TransportHandler#greeting greetings} of hosts to the requests between nodes, which do not use the
 * transport. Otherwise the controller of another deployment could make a node delete its groups. Any thread.
 */
final class NodeGreetings {
    private final long self;
    private volatile @Nullable TransportHandler host;

    NodeGreetings(long self) {
        this.self = self;
    }

    /** Returns the transport for the host. A host shows its greetings only to its transport. */
    Transport attachedTo(Transport transport) {
        return (Transport) Proxy.newProxyInstance(
                Transport.class.getClassLoader(), new Class<?>[] {Transport.class}, (proxy, method, arguments) -> {
                    if (arguments != null && arguments[0] instanceof TransportHandler handler) {
                        host = handler;
                    }
                    try {
                        return method.invoke(transport, arguments);
                    } catch (InvocationTargetException e) {
                        throw e.getTargetException();
                    }
                });
    }

    Request addTo(Request request) {
        TransportHandler handler = host;
        return handler == null
                ? request
                : request.toBuilder()
                        .setNode(self)
                        .setGreeting(ByteString.copyFrom(handler.greeting()))
                        .build();
    }

    /** Throws if the host refuses the node that asks. */
    void check(Request request) {
        TransportHandler handler = host;
        try {
            if (handler != null) {
                handler.checkGreeting(request.getNode(), request.getGreeting().toByteArray(), true);
            }
        } catch (IOException e) {
            throw new UncheckedIOException(e.getMessage(), e);
        }
    }
}
