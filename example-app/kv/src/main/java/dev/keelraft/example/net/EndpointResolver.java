package dev.keelraft.example.net;

import io.grpc.Attributes;
import io.grpc.ChannelCredentials;
import io.grpc.EquivalentAddressGroup;
import io.grpc.InsecureChannelCredentials;
import io.grpc.NameResolver;
import io.grpc.Status;
import io.grpc.StatusOr;
import io.grpc.netty.shaded.io.grpc.netty.NettyChannelBuilder;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.URI;
import java.net.UnknownHostException;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.Executor;
import java.util.logging.Level;
import java.util.logging.Logger;
import org.jspecify.annotations.Nullable;

/**
 * Gives a gRPC channel the addresses of one server, which can have several endpoints.
 *
 * <p>It looks up names each time the channel asks, and caches nothing: after a restart a server can have another
 * address under the same name, as pods in Kubernetes do. gRPC's own resolver caches addresses for 30 seconds, and
 * refuses names with an underscore.
 *
 * <p>This class is thread-safe.
 */
public final class EndpointResolver extends NameResolver.Factory {
    /** Looks up the addresses of a host. */
    public interface Lookup {
        /** Returns one or more addresses. Blocks until the name servers answer or time out. */
        InetAddress[] addressesOf(String host) throws UnknownHostException;
    }

    /**
     * gRPC logs a warning of two lines for each failed lookup. It is switched off here, because the user of the channel
     * also gets the failures, and logs only changes. This field keeps the logger and its level from garbage collection.
     */
    private static final Logger CHANNELS = Logger.getLogger("io.grpc.internal.ManagedChannelImpl");

    static {
        CHANNELS.setLevel(Level.SEVERE);
    }

    private final List<Endpoint> endpoints;
    private final Lookup lookup;

    /** The running lookups, one per name: if name servers do not answer, more attempts must not use up the threads. */
    private final Map<String, CompletableFuture<List<InetAddress>>> underWay = new ConcurrentHashMap<>();

    private volatile int turn;

    /**
     * Creates a resolver, without a lookup.
     *
     * @param endpoints of the server, at least one
     */
    public EndpointResolver(List<Endpoint> endpoints, Lookup lookup) {
        if (endpoints.isEmpty()) {
            throw new IllegalArgumentException("a server must have at least one endpoint");
        }
        this.endpoints = List.copyOf(endpoints);
        this.lookup = lookup;
    }

    /** Returns a builder for a channel to this server, without TLS and without retries. */
    public NettyChannelBuilder channel() {
        return channel(InsecureChannelCredentials.create());
    }

    /** Returns a builder for a channel to this server, without retries. */
    // The method that is not deprecated registers a resolver for the whole JVM. Here each server needs its own.
    @SuppressWarnings("deprecation")
    public NettyChannelBuilder channel(ChannelCredentials credentials) {
        return NettyChannelBuilder.forTarget(getDefaultScheme() + ":///server", credentials)
                .nameResolverFactory(this)
                .disableRetry();
    }

    /**
     * Selects the next endpoint of the server; after the last endpoint, the next address of the first endpoint. A
     * channel uses the selection when it connects after it was {@linkplain io.grpc.ManagedChannel#enterIdle idle}.
     */
    public void next() {
        turn = turn + 1 & Integer.MAX_VALUE;
    }

    @Override
    public NameResolver newNameResolver(URI target, NameResolver.Args arguments) {
        Executor offload = arguments.getOffloadExecutor();
        return new Attempt(offload == null ? Runnable::run : offload);
    }

    @Override
    public String getDefaultScheme() {
        return "keel";
    }

    private CompletableFuture<List<InetAddress>> addressesOf(String host, Executor executor) {
        CompletableFuture<List<InetAddress>> found = new CompletableFuture<>();
        CompletableFuture<List<InetAddress>> earlier = underWay.putIfAbsent(host, found);
        if (earlier != null) {
            return earlier;
        }
        executor.execute(() -> {
            List<InetAddress> addresses = List.of();
            try {
                addresses = List.of(lookup.addressesOf(host));
            } catch (UnknownHostException e) {
                // The name has no address at present.
            } finally {
                underWay.remove(host);
                found.complete(addresses);
            }
        });
        return found;
    }

    /** Resolves one endpoint, until the channel becomes idle. */
    private final class Attempt extends NameResolver {
        private final int number = turn;
        private final Endpoint endpoint = endpoints.get(number % endpoints.size());
        private final Executor executor;
        private volatile @Nullable Listener2 listener;

        Attempt(Executor executor) {
            this.executor = executor;
        }

        @Override
        public String getServiceAuthority() {
            return endpoints.get(0).toString();
        }

        @Override
        public void start(Listener2 channel) {
            listener = channel;
            refresh();
        }

        @Override
        public void refresh() {
            var _ = addressesOf(endpoint.host(), executor).thenAccept(addresses -> {
                Listener2 told = listener;
                if (told != null) {
                    told.onResult(ResolutionResult.newBuilder()
                            .setAddressesOrError(addresses.isEmpty() ? unknown() : groups(addresses))
                            .build());
                }
            });
        }

        private StatusOr<List<EquivalentAddressGroup>> groups(List<InetAddress> addresses) {
            // The certificate must be for this endpoint, and the channel has only one authority for all of them.
            Attributes called = Attributes.newBuilder()
                    .set(EquivalentAddressGroup.ATTR_AUTHORITY_OVERRIDE, endpoint.toString())
                    .build();
            List<EquivalentAddressGroup> groups = new ArrayList<>();
            for (InetAddress address : addresses) {
                groups.add(new EquivalentAddressGroup(new InetSocketAddress(address, endpoint.port()), called));
            }
            // The channel stays with the first address that accepts a connection, even if no answer ever comes from
            // there.
            Collections.rotate(groups, -(number / endpoints.size() % groups.size()));
            return StatusOr.fromValue(groups);
        }

        private StatusOr<List<EquivalentAddressGroup>> unknown() {
            return StatusOr.fromStatus(
                    Status.UNAVAILABLE.withDescription("the name " + endpoint.host() + " has no address at present"));
        }

        @Override
        public void shutdown() {
            listener = null;
        }
    }
}
