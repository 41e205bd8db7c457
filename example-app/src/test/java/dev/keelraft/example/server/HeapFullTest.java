package dev.keelraft.example.server;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import dev.keelraft.testsupport.Await;
import dev.keelraft.testsupport.LongRun;
import io.grpc.StatusRuntimeException;
import java.io.IOException;
import java.net.URI;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Tests a member in a separate process, with more data than its heap has room for. */
@LongRun
class HeapFullTest {
    private static final ByteString VALUE = ByteString.copyFrom(new byte[400_000]);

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

    /** Puts a value; returns the error that the client has received, or empty if the value was stored. */
    private static Optional<String> errorOfPut(TestClient client, String key) {
        try {
            client.put(key, VALUE);
            return Optional.empty();
        } catch (StatusRuntimeException e) {
            return Optional.of(String.valueOf(e.getMessage()));
        }
    }

    @Test
    void writes_are_refused_before_the_heap_is_full_and_a_heap_that_is_too_small_ends_the_process() throws Exception {
        ServerProcess member = start("-Xmx64m");
        try (TestClient client = new TestClient(urls.get(1))) {
            Await.that("the member to serve", () -> errorOfPut(client, "first").isEmpty());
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
