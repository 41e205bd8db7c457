package dev.keelraft.groups;

import static java.nio.charset.StandardCharsets.UTF_8;
import static java.util.Objects.requireNonNull;
import static org.assertj.core.api.Assertions.assertThat;

import dev.keelraft.groups.transport.Transport;
import dev.keelraft.map.Flags;
import dev.keelraft.map.Links;
import dev.keelraft.testsupport.Await;
import java.io.IOException;
import java.net.ServerSocket;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.IntStream;
import java.util.zip.ZipEntry;
import java.util.zip.ZipInputStream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Starts four processes on directories that release 0.9.0 has written. {@code .ci/compat/README.md} describes the data. */
class StoredDirectoriesTest {
    /** These addresses identify the cluster. The file {@code ADDRESSES} overrides them. */
    private static final String FOUNDERS = "1=127.0.0.1:27921,2=127.0.0.1:27922,3=127.0.0.1:27923";

    private final List<ServerSocket> ports = new ArrayList<>();
    private final List<String> addresses = new ArrayList<>();
    private final List<Server> servers = new ArrayList<>();

    @AfterEach
    void stop() throws IOException {
        servers.forEach(Server::close);
        for (ServerSocket port : ports) {
            port.close();
        }
    }

    @Test
    void the_groups_of_0_9_0_keep_their_writes_and_complete_their_moves(@TempDir Path data) throws IOException {
        unpack(data);
        useFreePorts(data);
        start(data);

        assertThat(post(4, "status")).contains("store=1865020420 ");
        await("create 6", "refused group 6 was removed", 2);
        // Only the stored data says that groups 3 and 4 are leaving process 1.
        for (int group : List.of(1, 3, 4)) {
            await("read " + group, "refused group " + group + " was removed, or has moved away", 1);
        }
        // Process 4 has a tombstone of group 2, so the new member needs a serial above that in the snapshot.
        await("move 2 1 4", "ok moved", 1, 2, 3, 4);
        for (int group = 1; group <= 5; group++) {
            for (int process : List.of(2, 3, 4)) {
                await("read " + group, "ok all below " + group + ", and 2 more", process);
            }
        }
    }

    private static void unpack(Path data) throws IOException {
        try (var zip = new ZipInputStream(
                requireNonNull(StoredDirectoriesTest.class.getResourceAsStream("/directories-0.9.0.zip")))) {
            for (ZipEntry entry = zip.getNextEntry(); entry != null; entry = zip.getNextEntry()) {
                if (entry.isDirectory()) {
                    Files.createDirectories(data.resolve(entry.getName()));
                } else {
                    Files.copy(zip, data.resolve(entry.getName()));
                }
            }
        }
    }

    /** Gives each process the stored file {@code ADDRESSES}, in which only the numbers of the ports are replaced. */
    private void useFreePorts(Path data) throws IOException {
        String book = Files.readString(data.resolve("1/ADDRESSES"));
        for (int id = 1; id <= 4; id++) {
            ServerSocket port = Transport.bind("127.0.0.1:0");
            ports.add(port);
            addresses.add("127.0.0.1:" + port.getLocalPort());
            book = book.replace(id + "=127.0.0.1:2792" + id, id + "=" + addresses.get(id - 1));
        }
        for (int id = 1; id <= 4; id++) {
            Files.writeString(data.resolve(id + "/ADDRESSES"), book);
        }
    }

    private void start(Path data) throws IOException {
        for (ServerSocket port : ports) {
            String id = Integer.toString(servers.size() + 1);
            Flags flags = Flags.parse(
                    "--id=" + id,
                    "--data=" + data.resolve(id),
                    "--founders=" + FOUNDERS,
                    "--address=" + port.getLocalPort());
            servers.add(new Server(flags, () -> port, Main.APPLICATION));
        }
    }

    /** Repeats a request until one of the processes gives the answer. */
    private void await(String request, String answer, int... processes) {
        Await.that(
                "'" + answer + "' as the answer to '" + request + "'",
                Duration.ofMillis(50),
                () -> IntStream.of(processes).anyMatch(id -> post(id, request).startsWith(answer)));
    }

    private String post(int process, String request) {
        servers.forEach(server -> assertThat(server.failure).isNotDone());
        try {
            var answer = Links.call(FOUNDERS, "POST", addresses.get(process - 1) + "/", request.getBytes(UTF_8));
            return new String(answer.body(), UTF_8);
        } catch (IOException e) {
            return "unknown " + e;
        }
    }
}
