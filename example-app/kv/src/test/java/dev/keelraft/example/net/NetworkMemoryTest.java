package dev.keelraft.example.net;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.google.protobuf.ByteString;
import com.google.protobuf.BytesValue;
import dev.keelraft.testsupport.Await;
import io.grpc.CallOptions;
import io.grpc.ManagedChannel;
import io.grpc.MethodDescriptor;
import io.grpc.Server;
import io.grpc.ServerServiceDefinition;
import io.grpc.inprocess.InProcessChannelBuilder;
import io.grpc.inprocess.InProcessServerBuilder;
import io.grpc.protobuf.ProtoUtils;
import io.grpc.stub.ClientCalls;
import io.grpc.stub.ServerCallStreamObserver;
import io.grpc.stub.ServerCalls;
import java.io.IOException;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.Test;

class NetworkMemoryTest {
    private static final BytesValue EMPTY = BytesValue.getDefaultInstance();
    private static final MethodDescriptor<BytesValue, BytesValue> STREAM = MethodDescriptor.newBuilder(
                    ProtoUtils.marshaller(EMPTY), ProtoUtils.marshaller(EMPTY))
            .setType(MethodDescriptor.MethodType.SERVER_STREAMING)
            .setFullMethodName("test/Stream")
            .build();

    /** Otherwise its watches, or the thread of its backup, would stay. */
    @Test
    void a_service_hears_that_its_stream_has_ended_for_lack_of_memory() throws IOException {
        CompletableFuture<Boolean> isCancelled = new CompletableFuture<>();
        String name = InProcessServerBuilder.generateName();
        Server server = InProcessServerBuilder.forName(name)
                .addService(ServerServiceDefinition.builder("test")
                        .addMethod(STREAM, ServerCalls.asyncServerStreamingCall((request, answers) -> {
                            ServerCallStreamObserver<BytesValue> client =
                                    (ServerCallStreamObserver<BytesValue>) answers;
                            client.setOnCancelHandler(() -> isCancelled.complete(client.isCancelled()));
                            client.onNext(BytesValue.of(ByteString.copyFrom(new byte[1 << 20])));
                        }))
                        .build())
                .intercept(new NetworkMemory(1 << 20))
                .build()
                .start();
        ManagedChannel channel = InProcessChannelBuilder.forName(name).build();
        try {
            assertThatThrownBy(
                            ClientCalls.blockingServerStreamingCall(channel, STREAM, CallOptions.DEFAULT, EMPTY)::next)
                    .hasMessageContaining("no memory for this answer");
            assertThat(isCancelled).succeedsWithin(Await.PATIENCE).isEqualTo(true);
        } finally {
            channel.shutdownNow();
            server.shutdownNow();
        }
    }
}
