package dev.keelraft.example.server;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import com.google.protobuf.Message;
import dev.keelraft.example.etcd.wire.PutRequest;
import dev.keelraft.example.etcd.wire.RangeRequest;
import dev.keelraft.testsupport.Await;
import dev.keelraft.testsupport.LongRun;
import io.grpc.CallOptions;
import io.grpc.ClientCall;
import io.grpc.ManagedChannel;
import io.grpc.Metadata;
import io.grpc.MethodDescriptor;
import io.grpc.Status;
import io.grpc.StatusRuntimeException;
import io.grpc.netty.shaded.io.grpc.netty.NettyChannelBuilder;
import io.grpc.protobuf.ProtoUtils;
import java.io.IOException;
import java.net.URI;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Tests a member in a separate process, with more data than its heap has room for. */
@LongRun
class HeapFullTest {
    private static final ByteString VALUE = ByteString.copyFrom(new byte[400_000]);
    private static final Duration POLL_PAUSE = Duration.ofMillis(200);

    @TempDir
    private Path directory = Path.of("");

    private List<URI> urls = List.of();
    private Optional<ServerProcess> running = Optional.empty();

    @BeforeEach
    void findPorts() throws IOException {
        urls = TestCluster.freeUrls(2);
    }

    @AfterEach
    void kill() throws InterruptedException {
        if (running.isPresent()) {
            running.get().kill();
        }
    }

    private ServerProcess start(String maxHeap) throws IOException {
        ServerProcess process = new ServerProcess(
                directory, 1, urls.subList(0, 1), urls.subList(1, 2), List.of(maxHeap), List.of(), Map.of());
        running = Optional.of(process);
        return process;
    }

    private static void awaitFirstPut(TestClient client) {
        Await.that(
                "the member to serve",
                POLL_PAUSE,
                () -> errorOfPut(client, "first").isEmpty());
    }

    /** Puts a value; returns the error that the client has received, or empty if the value was stored. */
    private static Optional<String> errorOfPut(TestClient client, String key) {
        try {
            client.put(key, VALUE);
            return Optional.empty();
        } catch (StatusRuntimeException e) {
            return Optional.of(String.valueOf(e.getMessage()));
        }
    }

    /** With this heap G1 gives a region of 1 MiB to each array of more than half of that. */
    @Test
    void large_values_and_their_past_do_not_fill_the_heap() throws Exception {
        ServerProcess member = start("-Xmx128m");
        ByteString large = ByteString.copyFrom(new byte[540_000]);
        try (TestClient client = new TestClient(urls.get(1))) {
            awaitFirstPut(client);
            for (int i = 0; i < 400; i++) {
                client.put("k" + i % 90, large);
            }
        }
        assertThat(member.log()).containsOnlyOnce("the history is limited to");
    }

    @Test
    void a_client_that_sends_or_asks_for_more_than_the_memory_ends_no_member() throws Exception {
        ServerProcess member = start("-Xmx64m");
        try (TestClient client = new TestClient(urls.get(1))) {
            awaitFirstPut(client);
            ByteString key = ByteString.copyFromUtf8("first");
            for (Message request : List.of(
                    PutRequest.newBuilder().setKey(key).setValue(VALUE).build(),
                    RangeRequest.newBuilder().setKey(key).setSerializable(true).build())) {
                ManagedChannel greedy = NettyChannelBuilder.forAddress(
                                "127.0.0.1", urls.get(1).getPort())
                        .usePlaintext()
                        .flowControlWindow(1 << 16)
                        .build();
                try {
                    assertThat(callWithoutReading(greedy, request)).succeedsWithin(Await.PATIENCE);
                } finally {
                    greedy.shutdownNow();
                }
                Await.that(
                        "another client is served",
                        () -> errorOfPut(client, "first").isEmpty());
            }
        }
        assertThat(member.isAlive()).as(member::log).isTrue();
        assertThat(member.log()).doesNotContain("OutOf");
    }

    /** Begins 1,000 calls, and returns what completes when one of them fails. */
    private static CompletableFuture<Status> callWithoutReading(ManagedChannel channel, Message request) {
        boolean isPut = request instanceof PutRequest;
        MethodDescriptor<Message, Message> method = MethodDescriptor.newBuilder(
                        ProtoUtils.marshaller(request), ProtoUtils.marshaller(request))
                .setType(MethodDescriptor.MethodType.UNARY)
                .setFullMethodName("etcdserverpb.KV/" + (isPut ? "Put" : "Range"))
                .build();
        CompletableFuture<Status> failure = new CompletableFuture<>();
        for (int i = 0; i < 1000 && !failure.isDone(); i++) {
            ClientCall<Message, Message> call = channel.newCall(method, CallOptions.DEFAULT);
            call.start(
                    new ClientCall.Listener<>() {
                        @Override
                        public void onClose(Status status, Metadata trailers) {
                            if (!status.isOk()) {
                                failure.complete(status);
                            }
                        }
                    },
                    new Metadata());
            call.sendMessage(request);
            // The member keeps a put whose call is not complete.
            if (!isPut) {
                call.halfClose();
            }
        }
        return failure;
    }

    @Test
    void writes_are_refused_before_the_heap_is_full_and_a_heap_that_is_too_small_ends_the_process() throws Exception {
        ServerProcess member = start("-Xmx64m");
        try (TestClient client = new TestClient(urls.get(1))) {
            awaitFirstPut(client);
            int stored = 0;
            Optional<String> error = Optional.empty();
            while (error.isEmpty()) {
                error = errorOfPut(client, "k" + stored++);
                assertThat(stored).as("values that fit into the heap").isLessThan(160);
            }
            assertThat(error).contains("RESOURCE_EXHAUSTED: etcdserver: mvcc: database space exceeded");
            assertThat(stored).isGreaterThan(20);
            assertThat(client.get("first").getKvs(0).getValue()).isEqualTo(VALUE);

            assertThat(client.delete("k0").getDeleted()).isEqualTo(1);
            assertThat(client.delete("k1").getDeleted()).isEqualTo(1);
            assertThat(errorOfPut(client, "k0"))
                    .as("after two values were deleted")
                    .isEmpty();
        }
        member.kill();

        ServerProcess smaller = start("-Xmx16m");
        assertThat(smaller.awaitEnd()).as(smaller::log).isEqualTo(6);
        assertThat(smaller.log().lines().reduce("", (before, line) -> line))
                .contains("exit code 6", "OutOfMemoryError", "a larger heap than 16 MiB");
    }
}
