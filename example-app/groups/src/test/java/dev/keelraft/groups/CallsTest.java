package dev.keelraft.groups;

import static org.assertj.core.api.Assertions.assertThat;

import dev.keelraft.groups.host.Host;
import dev.keelraft.groups.host.Limits;
import dev.keelraft.groups.transport.Transport;
import dev.keelraft.map.Flags;
import dev.keelraft.testsupport.LongRun;
import java.io.IOException;
import java.net.ServerSocket;
import java.nio.file.Path;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** Two servers use their real connections for both calls: the tokens of the founders, and a snapshot. */
class CallsTest {
    @Test
    @LongRun
    @Timeout(value = 120, threadMode = Timeout.ThreadMode.SEPARATE_THREAD)
    void a_compacted_group_moves_as_a_stream(@TempDir Path directory) throws IOException {
        ServerSocket first = Transport.bind("127.0.0.1:0");
        ServerSocket second = Transport.bind("127.0.0.1:0");
        List<String> addresses = List.of("127.0.0.1:" + first.getLocalPort(), "127.0.0.1:" + second.getLocalPort());
        try (Server one = start(1, first, addresses, directory);
                Server two = start(2, second, addresses, directory)) {
            Client client = new Client(addresses, 1);
            Host host = one.host().join();
            assertThat(client.post(1, List.of("create 0 1"))).containsExactly("ok created");
            while (firstIndex(host) < Limits.DEFAULT.entriesPerSnapshot()) {
                client.write(IntStream.generate(() -> 0).limit(1000), "");
            }

            client.move(1, "move 0 1 2");

            assertThat(client.check(2)).isGreaterThan(Limits.DEFAULT.entriesPerSnapshot() - 1000);
            assertThat(firstIndex(two.host().join())).isGreaterThanOrEqualTo(Limits.DEFAULT.entriesPerSnapshot());
        }
    }

    private static Server start(int id, ServerSocket port, List<String> addresses, Path directory) throws IOException {
        Flags flags = Flags.parse(
                "--id=" + id, "--data=" + directory.resolve("" + id), "--founders=" + Client.founders(addresses));
        return new Server(flags, () -> port, Main.APPLICATION);
    }

    private static long firstIndex(Host host) {
        CompletableFuture<Long> index = new CompletableFuture<>();
        host.post(() -> host.call(0, node -> index.complete(node.status().firstIndex())));
        return index.join();
    }
}
