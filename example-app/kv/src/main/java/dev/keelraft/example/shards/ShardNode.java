package dev.keelraft.example.shards;

import com.google.protobuf.ByteString;
import dev.keelraft.example.shards.wire.Configuration;
import dev.keelraft.example.shards.wire.ControllerCommand;
import dev.keelraft.example.shards.wire.Group;
import dev.keelraft.example.shards.wire.Page;
import dev.keelraft.example.shards.wire.Parcel;
import dev.keelraft.example.shards.wire.Request;
import dev.keelraft.example.shards.wire.Response;
import dev.keelraft.example.shards.wire.StoreCommand;
import dev.keelraft.host.HostOptions;
import dev.keelraft.host.RaftGroup;
import dev.keelraft.host.RaftHost;
import dev.keelraft.host.tcp.TcpOptions;
import dev.keelraft.host.tcp.TcpTransport;
import io.grpc.Server;
import io.grpc.ServerServiceDefinition;
import io.grpc.Status;
import io.grpc.netty.shaded.io.grpc.netty.NettyServerBuilder;
import io.grpc.stub.ServerCalls;
import io.grpc.stub.StreamObserver;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.Executors;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** A process that runs groups: its part of the controller, and the stores that the controller gives it. All share one log. */
public final class ShardNode implements AutoCloseable {
    private static final Logger LOG = LoggerFactory.getLogger(ShardNode.class);

    private static final long CLUSTER = 0x5ba2d5L;
    private static final long ROUND_MILLIS = 50;

    /** Fits into an entry of the log, also with one large value. */
    private static final int PAGE_BYTES = 256 << 10;

    private final long id;
    private final Map<Long, Node> nodes;
    private final RaftHost host;
    private final Server server;
    private final Asker asker;
    private final StoreIdentity.OfNode identity;
    private final ScheduledExecutorService rounds = Executors.newSingleThreadScheduledExecutor();
    private final @Nullable RaftGroup<Controller> controller;
    private final Map<Long, RaftGroup<ShardStore>> stores = new ConcurrentHashMap<>();

    /** The groups that were split off from others, and have data here. */
    private final Set<Long> begun = ConcurrentHashMap.newKeySet();

    /** What a node does for a group and has not finished. */
    private final Map<Long, CompletableFuture<?>> steps = new ConcurrentHashMap<>();

    private volatile Configuration configuration = Shards.none();

    /**
     * Starts a node.
     *
     * @param directory of its log; the parent must exist
     * @param nodes all nodes, the same on each
     * @param tcp for the port of the nodes. That for clients is at the same host, so it opens only if that one may
     */
    public ShardNode(long id, Path directory, Map<Long, Node> nodes, HostOptions options, TcpOptions tcp)
            throws IOException {
        Node self = nodes.get(id);
        if (self == null) {
            throw new IllegalArgumentException("node " + id + " is not in the list of nodes");
        }
        this.id = id;
        this.nodes = nodes;

        host = RaftHost.open(
                directory,
                CLUSTER,
                id,
                new TcpTransport(CLUSTER, id, self.peers(), tcp),
                options.toBuilder().onNewGroup(begun::add).build());
        begun.addAll(host.groups());
        List<Long> founders = nodes.keySet().stream().limit(Node.CONTROLLERS).toList();
        identity = new StoreIdentity.OfNode(host, founders.contains(id));
        asker = new Asker(nodes, identity);
        controller = founders.contains(id) ? host.group(Shards.CONTROLLER, Controller::new, addresses(founders)) : null;
        server = NettyServerBuilder.forAddress(new InetSocketAddress(self.clientHost(), self.clientPort()))
                .addService(ServerServiceDefinition.builder("keel.shards.Node")
                        .addMethod(Asker.ASK, ServerCalls.asyncUnaryCall(this::answer))
                        .build())
                .build()
                .start();
        var _ = rounds.scheduleWithFixedDelay(this::round, 0, ROUND_MILLIS, TimeUnit.MILLISECONDS);
    }

    private Map<Long, String> addresses(List<Long> members) {
        Map<Long, String> addresses = new TreeMap<>();
        nodes.values().stream()
                .filter(node -> members.contains(node.id()))
                .forEach(node -> addresses.put(node.id(), node.peers()));
        return addresses;
    }

    // ---------------------------------------------------------------- requests

    private void answer(Request request, StreamObserver<Response> client) {
        CompletableFuture<ByteString> answer;
        try {
            identity.check(request);
            answer = request.getGroup() == Shards.CONTROLLER ? ofController(request) : ofStore(request);
        } catch (IOException | RuntimeException e) {
            answer = CompletableFuture.failedFuture(e);
        }
        var _ = answer.whenComplete((value, failure) -> {
            if (failure != null) {
                client.onError(Status.UNAVAILABLE
                        .withDescription("node " + id + ": " + failure.getMessage())
                        .asRuntimeException());
            } else {
                client.onNext(Response.newBuilder()
                        .setAnswer(value)
                        .setGreeting(identity.greeting())
                        .build());
                client.onCompleted();
            }
        });
    }

    private CompletableFuture<ByteString> ofController(Request request) {
        if (controller == null) {
            throw new IllegalStateException("does not run the controller");
        }
        return switch (request.getRequestCase()) {
            case COMMAND ->
                controller
                        .propose(request.getSession(), 1, request.getCommand().toByteArray())
                        .thenApply(ByteString::copyFrom);
            case OPEN_SESSION ->
                controller
                        .openSession()
                        .thenApply(session -> ByteString.copyFrom(
                                ByteBuffer.allocate(Long.BYTES).putLong(session).flip()));
            case CONFIGURATION ->
                controller.read(state -> state.at(request.getConfiguration())
                        .map(Configuration::toByteString)
                        .orElse(ByteString.EMPTY));
            case NEWEST -> controller.read(state -> state.newest().toByteString());
            default -> throw new IllegalStateException("the controller has no keys");
        };
    }

    private CompletableFuture<ByteString> ofStore(Request request) {
        RaftGroup<ShardStore> store = store(request.getGroup());
        return switch (request.getRequestCase()) {
            case COMMAND -> store.propose(request.getCommand().toByteArray()).thenApply(ByteString::copyFrom);
            case KEY -> store.read(state -> state.get(request.getKey()).toByteString());
            case PAGE ->
                store.read(state -> state.page(
                                request.getPage().getParcel(), request.getPage().getAfter(), PAGE_BYTES)
                        .map(Page::toByteString)
                        .orElse(ByteString.EMPTY));
            default -> throw new IllegalStateException("a store has no configurations");
        };
    }

    RaftGroup<ShardStore> store(long group) {
        RaftGroup<ShardStore> store = stores.get(group);
        if (store == null) {
            throw new IllegalStateException("does not run group " + group);
        }
        return store;
    }

    // ---------------------------------------------------------------- what the node does by itself

    /** Starts new groups, deletes those that have ended, and takes the next steps of those that it leads. */
    private void round() {
        try {
            var _ = askForConfiguration();
            for (Group group : configuration.getGroupsList()) {
                if (group.getNodesList().contains(id) && !stores.containsKey(group.getId()) && mayStart(group)) {
                    stores.put(group.getId(), start(group));
                }
            }
            // A group may have ended while this node was down. So what counts is the log, and not what is running.
            for (long group : host.groups()) {
                if (Shards.hasEnded(configuration, group) && isIdle(group)) {
                    stores.remove(group);
                    begun.remove(group);
                    steps.put(group, host.delete(group));
                }
            }
            steps.values().removeIf(CompletableFuture::isDone);
            stores.forEach((group, store) -> {
                if (store.status().leader() == id && isIdle(group)) {
                    steps.put(group, store.read(Mover::steps).thenCompose(next -> take(group, store, next)));
                }
            });
        } catch (IOException | RuntimeException e) {
            LOG.warn("node {} tries again: {}", id, e.toString());
        }
    }

    /** A group that is split off begins with the data of another one, and not by itself. */
    private boolean mayStart(Group group) {
        return group.getSplitFrom() == 0 || begun.contains(group.getId());
    }

    private RaftGroup<ShardStore> start(Group group) throws IOException {
        Map<Long, String> members = addresses(group.getNodesList());
        return group.getSplitFrom() == 0
                ? host.group(group.getId(), () -> new ShardStore(group), members)
                : host.join(group.getId(), () -> new ShardStore(group), members);
    }

    CompletableFuture<Void> askForConfiguration() {
        return asker.newest().thenAccept(this::learn);
    }

    /** Keeps the newest configuration. The answers may come in another order. */
    private synchronized void learn(Configuration newest) {
        if (newest.getNumber() > configuration.getNumber()) {
            configuration = newest;
        }
    }

    private boolean isIdle(long group) {
        CompletableFuture<?> last = steps.get(group);
        return last == null || last.isDone();
    }

    private CompletableFuture<?> take(long group, RaftGroup<ShardStore> store, List<Mover.Step> next) {
        List<CompletableFuture<?>> all = new ArrayList<>();
        for (Mover.Step step : next) {
            all.add(step.take(new Others()).thenCompose(command -> propose(group, store, command)));
        }
        return CompletableFuture.allOf(all.toArray(new CompletableFuture<?>[0]));
    }

    private static CompletableFuture<Boolean> propose(
            long group, RaftGroup<ShardStore> store, Optional<StoreCommand> command) {
        if (command.isEmpty()) {
            return CompletableFuture.completedFuture(false);
        }
        Configuration next = command.get().getConfigure();
        Optional<Group> begins = Shards.splitOff(next, group);
        return begins.isPresent()
                ? store.split(begins.get().getId(), next.toByteArray())
                : store.propose(command.get().toByteArray()).thenApply(answer -> true);
    }

    private final class Others implements Mover.Others {
        @Override
        public CompletableFuture<Optional<Configuration>> configuration(long number) {
            if (number > configuration.getNumber()) {
                return CompletableFuture.completedFuture(Optional.empty());
            }
            return asker.askController(Request.newBuilder().setConfiguration(number))
                    .thenApply(answer -> answer.isEmpty()
                            ? Optional.empty()
                            : Optional.of(Asker.read(() -> Configuration.parseFrom(answer))));
        }

        @Override
        public CompletableFuture<Optional<Page>> page(Parcel parcel, ByteString after) {
            Request request = Request.newBuilder()
                    .setGroup(parcel.getGroup())
                    .setPage(Page.newBuilder().setParcel(parcel).setAfter(after))
                    .build();
            return asker.ask(configuration, request)
                    .thenApply(answer -> answer.isEmpty()
                            ? Optional.empty()
                            : Optional.of(Asker.read(() -> Page.parseFrom(answer))));
        }

        @Override
        public CompletableFuture<?> delete(Parcel parcel) {
            return asker.ask(
                    configuration,
                    Request.newBuilder()
                            .setGroup(parcel.getGroup())
                            .setCommand(StoreCommand.newBuilder()
                                    .setDelete(parcel)
                                    .build()
                                    .toByteString())
                            .build());
        }

        @Override
        public CompletableFuture<?> end(long group) {
            ControllerCommand command =
                    ControllerCommand.newBuilder().setEnd(group).build();
            return asker.openSession().thenCompose(session -> asker.change(session, command));
        }
    }

    /** Returns the ids of the groups that have data on this node. */
    List<Long> groups() {
        return host.groups();
    }

    /** Completes when the node has stopped: empty if it was closed, otherwise with what has failed. */
    CompletableFuture<Optional<Throwable>> ended() {
        return host.ended();
    }

    /** Hands over what the node leads, and stops. */
    @Override
    public void close() {
        rounds.shutdownNow();
        host.close();
        server.shutdownNow();
        asker.close();
    }
}
