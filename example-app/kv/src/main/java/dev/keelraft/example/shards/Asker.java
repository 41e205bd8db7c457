package dev.keelraft.example.shards;

import com.google.protobuf.ByteString;
import dev.keelraft.example.shards.wire.Configuration;
import dev.keelraft.example.shards.wire.ControllerAnswer;
import dev.keelraft.example.shards.wire.ControllerCommand;
import dev.keelraft.example.shards.wire.Request;
import dev.keelraft.example.shards.wire.Response;
import io.grpc.CallOptions;
import io.grpc.ManagedChannel;
import io.grpc.MethodDescriptor;
import io.grpc.MethodDescriptor.MethodType;
import io.grpc.netty.shaded.io.grpc.netty.NettyChannelBuilder;
import io.grpc.protobuf.ProtoUtils;
import io.grpc.stub.ClientCalls;
import io.grpc.stub.StreamObserver;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.util.Comparator;
import java.util.Iterator;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.TimeUnit;

/** Asks groups, through any of the nodes that run them. Any thread may call any method; all return at once. */
final class Asker implements AutoCloseable {
    static final MethodDescriptor<Request, Response> ASK = MethodDescriptor.<Request, Response>newBuilder()
            .setType(MethodType.UNARY)
            .setFullMethodName("keel.shards.Node/Ask")
            .setRequestMarshaller(ProtoUtils.marshaller(Request.getDefaultInstance()))
            .setResponseMarshaller(ProtoUtils.marshaller(Response.getDefaultInstance()))
            .build();

    /** A node that does not answer in this time counts as down. Longer than an election. */
    private static final long ANSWER_MILLIS = 3_000;

    private final Map<Long, ManagedChannel> channels = new TreeMap<>();
    private final List<Long> controllers;

    /** The node that has answered last, for each group. */
    private final Map<Long, Long> lastGood = new ConcurrentHashMap<>();

    private final StoreIdentity identity;

    Asker(Map<Long, Node> nodes) {
        this(nodes, new StoreIdentity.OfClient());
    }

    Asker(Map<Long, Node> nodes, StoreIdentity identity) {
        this.identity = identity;
        nodes.values()
                .forEach(node -> channels.put(
                        node.id(),
                        NettyChannelBuilder.forAddress(node.clientHost(), node.clientPort())
                                .usePlaintext()
                                .disableRetry()
                                .build()));
        controllers = nodes.keySet().stream().limit(Node.CONTROLLERS).toList();
    }

    /** Asks a group; fails if none of its nodes answers. */
    CompletableFuture<ByteString> ask(List<Long> nodes, Request request) {
        CompletableFuture<ByteString> answer = new CompletableFuture<>();
        long first = lastGood.getOrDefault(request.getGroup(), 0L);
        // The order is stable, and false comes before true.
        List<Long> order = nodes.stream()
                .sorted(Comparator.comparing((Long node) -> node != first))
                .toList();
        attempt(
                order.iterator(),
                identity.addTo(request),
                answer,
                new IllegalStateException("group " + request.getGroup() + " has no nodes"));
        return answer;
    }

    private void attempt(
            Iterator<Long> nodes, Request request, CompletableFuture<ByteString> answer, Throwable failure) {
        if (!nodes.hasNext()) {
            answer.completeExceptionally(failure);
            return;
        }
        long node = nodes.next();
        ManagedChannel channel = channels.get(node);
        if (channel == null) {
            attempt(nodes, request, answer, new IllegalStateException("there is no node " + node));
            return;
        }
        // A node may just have started again.
        channel.resetConnectBackoff();
        CallOptions options = CallOptions.DEFAULT.withDeadlineAfter(ANSWER_MILLIS, TimeUnit.MILLISECONDS);
        ClientCalls.asyncUnaryCall(channel.newCall(ASK, options), request, new StreamObserver<>() {
            @Override
            public void onNext(Response response) {
                identity.learn(request.getGroup(), response.getGreeting());
                lastGood.put(request.getGroup(), node);
                answer.complete(response.getAnswer());
            }

            @Override
            public void onError(Throwable error) {
                attempt(nodes, request, answer, error);
            }

            @Override
            public void onCompleted() {}
        });
    }

    /** Asks the controller. */
    CompletableFuture<ByteString> askController(Request.Builder request) {
        return ask(controllers, request.setGroup(Shards.CONTROLLER).build());
    }

    /** Opens a session for one command to the controller. */
    CompletableFuture<Long> openSession() {
        return askController(Request.newBuilder().setOpenSession(true))
                .thenApply(answer -> answer.asReadOnlyByteBuffer().getLong());
    }

    /** Changes the configuration. Repeat it in the same session: copies that arrive late change nothing. */
    CompletableFuture<ControllerAnswer> change(long session, ControllerCommand command) {
        return askController(
                        Request.newBuilder().setCommand(command.toByteString()).setSession(session))
                .thenApply(answer -> read(() -> ControllerAnswer.parseFrom(answer)));
    }

    /** Asks a group as a configuration describes it. */
    CompletableFuture<ByteString> ask(Configuration configuration, Request request) {
        return ask(
                configuration.getGroupsList().stream()
                        .filter(group -> group.getId() == request.getGroup())
                        .flatMap(group -> group.getNodesList().stream())
                        .toList(),
                request);
    }

    CompletableFuture<Configuration> newest() {
        return askController(Request.newBuilder().setNewest(true))
                .thenApply(answer -> read(() -> Configuration.parseFrom(answer)));
    }

    /** Reads a message. */
    interface Reading<T> {
        T read() throws IOException;
    }

    static <T> T read(Reading<T> reading) {
        try {
            return reading.read();
        } catch (IOException e) {
            throw new UncheckedIOException("an answer of another version?", e);
        }
    }

    @Override
    public void close() {
        channels.values().forEach(ManagedChannel::shutdownNow);
    }
}
