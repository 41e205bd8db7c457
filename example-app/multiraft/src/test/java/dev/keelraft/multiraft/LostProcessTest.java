package dev.keelraft.multiraft;

import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.keelraft.testsupport.LongRun;
import dev.keelraft.testsupport.Ports;
import java.io.IOException;
import java.io.OutputStream;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.HexFormat;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import javax.net.ssl.SSLContext;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** A rescue names process 2 as lost, and something answers at its address. */
@LongRun
class LostProcessTest {
    private static final String RUNS = "process 2 is named as lost, but it runs";

    private final Path directory;
    private final LocalCluster cluster;
    private final String address;

    LostProcessTest(@TempDir Path directory) throws IOException {
        this.directory = directory;
        cluster = new LocalCluster(directory, 2, true);
        address = Objects.requireNonNull(cluster.founders.get(2));
        cluster.start(1);
        cluster.start(2);
        cluster.create(7);
        cluster.close();
    }

    @AfterEach
    void close() {
        cluster.close();
    }

    /** A context without a key fails each handshake. */
    private static MultiRaft.Builder secured(MultiRaft.Builder builder, boolean usesTls) throws Exception {
        return usesTls ? builder.tls(SSLContext.getDefault()) : builder;
    }

    private List<String> plan(boolean usesTls) throws Exception {
        return secured(cluster.builder(1), usesTls).planRescue(List.of(2), directory);
    }

    private void assertRescues(boolean usesTls) throws Exception {
        assertThat(plan(usesTls)).anyMatch(line -> line.startsWith("group 7: to force"));
    }

    @ParameterizedTest
    @CsvSource({"false, false", "false, true", "true, false", "true, true"})
    void a_process_runs_although_it_refuses_the_connection(boolean rescueUsesTls, boolean processUsesTls)
            throws Exception {
        cluster.start(2, secured(cluster.builder(2), processUsesTls));

        assertThatThrownBy(() -> plan(rescueUsesTls)).hasMessageContaining(RUNS);
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void another_cluster_or_another_id_is_not_the_lost_process(boolean isOtherCluster) throws Exception {
        cluster.start(
                3,
                isOtherCluster
                        ? MultiRaft.builder(2, directory.resolve("other"), Map.of(2, address))
                        : cluster.builder(3).address(address));

        assertRescues(false);
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void another_cluster_that_cannot_say_so_needs_another_address_in_the_file(boolean usesTls) throws Exception {
        cluster.start(2, secured(MultiRaft.builder(2, directory.resolve("other"), Map.of(2, address)), true));
        Path file = directory.resolve("process 1").resolve("ADDRESSES");
        assertThatThrownBy(() -> plan(usesTls)).hasMessageContainingAll(RUNS, "2=HOST:PORT", file.toString());

        Files.writeString(file, "2=" + Ports.reserveAddress());

        assertRescues(usesTls);
    }

    @ParameterizedTest
    @CsvSource({
        "false, ''",
        "true, ''",
        "false, HTTP/1.1 400 Bad Request",
        "true, HTTP/1.1 400 Bad Request",
        "true, SSH-2.0-server"
    })
    void another_program_or_a_mapped_port_without_a_process_is_not_the_lost_process(boolean usesTls, String answer)
            throws Exception {
        try (ServerSocket port = listen()) {
            serve(port, answer.getBytes(ISO_8859_1), answer.getBytes(ISO_8859_1));

            assertRescues(usesTls);
        }
    }

    @ParameterizedTest
    @CsvSource({"true, 15030300020228", "false, 894b45454c470d0a00036e6f21"})
    void one_answer_counts_although_the_next_connection_gets_none(boolean usesTls, String answer) throws Exception {
        try (ServerSocket port = listen()) {
            serve(port, HexFormat.of().parseHex(answer), new byte[0]);

            assertThatThrownBy(() -> plan(usesTls)).hasMessageContaining(RUNS);
        }
    }

    private ServerSocket listen() throws IOException {
        return new ServerSocket(Integer.parseInt(address.split(":", 2)[1]), 8, InetAddress.getLoopbackAddress());
    }

    private static void serve(ServerSocket port, byte[] first, byte[] later) {
        new Thread(() -> {
                    for (byte[] answer = first; !port.isClosed(); answer = later) {
                        try (Socket connection = port.accept()) {
                            connection.getOutputStream().write(answer);
                            connection.shutdownOutput();
                            connection.getInputStream().transferTo(OutputStream.nullOutputStream());
                        } catch (IOException closed) {
                            // The caller has gone, or the test has ended.
                        }
                    }
                })
                .start();
    }
}
