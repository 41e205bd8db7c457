package dev.keelraft.host;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIOException;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import dev.keelraft.host.fixtures.Diary;
import dev.keelraft.host.fixtures.LocalNetwork;
import dev.keelraft.host.fixtures.VirtualHosts;
import dev.keelraft.host.internal.admin.AdminServer;
import dev.keelraft.host.internal.admin.AdminToken;
import dev.keelraft.host.internal.admin.AdminWire;
import dev.keelraft.host.tcp.Certificates;
import dev.keelraft.testsupport.Await;
import dev.keelraft.testsupport.LongRun;
import java.io.DataInputStream;
import java.io.DataOutputStream;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.Socket;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.Semaphore;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Supplier;
import javax.net.ssl.SSLContext;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** The limits of the admin port. Its clock stands still unless a test moves it. */
class AdminPortTest {
    private final VirtualHosts hosts = new VirtualHosts();
    private final AtomicLong nanos = new AtomicLong();
    private final List<AutoCloseable> open = new ArrayList<>();

    @AfterEach
    void close() throws Exception {
        for (AutoCloseable each : open) {
            each.close();
        }
    }

    @Test
    void a_large_request_is_refused_before_it_has_arrived() throws IOException {
        Socket socket = connect(listen(Optional.empty()));
        DataOutputStream out = new DataOutputStream(socket.getOutputStream());
        out.writeInt(AdminWire.MAGIC);
        out.writeInt(256);
        out.writeUTF("x".repeat(10_000));
        out.writeShort(10_000);

        assertThat(replyOf(socket, AdminWire.FAILED).readUTF()).contains("more than 16384 bytes");
    }

    @Test
    void a_port_with_tls_reads_no_request_without_it() throws IOException {
        Socket socket = connect(listen(Optional.of(() -> Certificates.context(null))));
        new DataOutputStream(socket.getOutputStream()).writeInt(AdminWire.MAGIC);

        assertThat(replyOf(socket, AdminWire.FAILED).readUTF()).contains("needs TLS");
    }

    @Test
    void silent_connections_give_way_to_an_operator_and_time_out() throws IOException {
        int port = listen(Optional.empty());
        List<Socket> silent = new ArrayList<>();
        while (silent.size() < AdminServer.MAX_STRANGERS) {
            silent.add(connect(port));
        }

        replyOf(ask(port, "status"), AdminWire.ROWS);
        assertThat(silent.get(0).getInputStream().read()).isEqualTo(-1);

        nanos.addAndGet(TimeUnit.SECONDS.toNanos(6));
        for (Socket socket : silent) {
            assertThat(socket.getInputStream().read()).isEqualTo(-1);
        }
    }

    @ParameterizedTest
    @ValueSource(strings = {"backup", "add", "remove", "transfer", "raise"})
    void without_tls_a_backup_or_a_change_needs_the_token_and_no_proof_for_another_port(String verb)
            throws IOException {
        int port = listen(Optional.empty());
        Socket socket = ask(port, verb);
        DataInputStream in = replyOf(socket, AdminWire.CHALLENGE);
        String rule = in.readUTF();
        Path token = hosts.directory(1).resolve("admin-token");
        assertThat(in.readUTF()).isEqualTo(token.toAbsolutePath().toString());

        InetSocketAddress other = new InetSocketAddress(InetAddress.getLoopbackAddress(), port ^ 1);
        new DataOutputStream(socket.getOutputStream()).writeUTF(AdminToken.proof(token, in.readUTF(), other));

        assertThat(in.readByte()).isEqualTo(AdminWire.FAILED);
        assertThat(in.readUTF()).isEqualTo(rule).contains("as the owner of that file");
    }

    @Test
    void only_its_owner_reads_the_token_and_a_part_of_one_is_replaced(@TempDir Path directory) throws IOException {
        Path file = Files.createFile(directory.resolve("admin-token"));
        InetSocketAddress port = new InetSocketAddress(InetAddress.getLoopbackAddress(), 1);
        assertThatIOException().isThrownBy(() -> AdminToken.proof(file, "a", port));

        String proof = AdminToken.proof(new AdminToken(directory).file(), "a", port);

        assertThat(AdminToken.proof(new AdminToken(directory).file(), "a", port))
                .isEqualTo(proof)
                .isNotEqualTo(AdminToken.proof(file, "b", port));
        assertThatIOException()
                .as("a false port names another file")
                .isThrownBy(() -> AdminToken.proof(Files.copy(file, directory.resolve("key")), "a", port));
        assumeTrue(directory.getFileSystem().supportedFileAttributeViews().contains("posix"), "no POSIX permissions");
        assertThat(PosixFilePermissions.toString(Files.getPosixFilePermissions(file)))
                .isEqualTo("rw-------");
    }

    @Test
    void one_request_too_many_is_told_so() throws IOException {
        int port = listen(Optional.empty());
        for (int i = 0; i < AdminServer.MAX_REQUESTS; i++) {
            replyOf(ask(port, "status"), AdminWire.ROWS);
        }

        assertThat(replyOf(ask(port, "status"), AdminWire.FAILED).readUTF()).isEqualTo(AdminWire.BUSY);
    }

    @Test
    @LongRun
    void a_backup_fails_if_the_thread_of_the_group_is_stuck(@TempDir Path directory) throws Exception {
        HostOptions options =
                HostOptions.builder().requestTimeout(Duration.ofMillis(10)).build();
        Semaphore stuck = new Semaphore(0);
        open.add(stuck::release);
        RaftHost host = RaftHost.open(directory, 1, 1, new LocalNetwork().of(1), options);
        open.add(host);
        var _ = host.group(1, Diary::new, Map.of(1L, "a"))
                .withTimeout(Await.PATIENCE)
                .read(diary -> {
                    stuck.acquireUninterruptibly();
                    return true;
                });
        Await.that("the query", stuck::hasQueuedThreads);

        assertThat(ToolRequests.send(host, "backup", ""))
                .failsWithin(Await.PATIENCE)
                .withThrowableThat()
                .withMessageContaining("stuck");
    }

    private int listen(Optional<Supplier<SSLContext>> tls) throws IOException {
        hosts.startDiary(1, 1);
        AdminServer server = new AdminServer(
                new InetSocketAddress(InetAddress.getLoopbackAddress(), 0),
                hosts.host(1).administration(),
                tls,
                nanos::get);
        open.add(server);
        return server.port();
    }

    private Socket connect(int port) throws IOException {
        Socket socket = new Socket();
        open.add(socket);
        socket.connect(new InetSocketAddress(InetAddress.getLoopbackAddress(), port));
        socket.setSoTimeout((int) Await.PATIENCE.toMillis());
        return socket;
    }

    private Socket ask(int port, String verb) throws IOException {
        Socket socket = connect(port);
        DataOutputStream out = new DataOutputStream(socket.getOutputStream());
        out.writeInt(AdminWire.MAGIC);
        AdminWire.write(List.of(verb, ""), out);
        return socket;
    }

    private static DataInputStream replyOf(Socket socket, byte tag) throws IOException {
        DataInputStream in = new DataInputStream(socket.getInputStream());
        assertThat(in.readInt()).isEqualTo(AdminWire.MAGIC);
        assertThat(in.readByte()).isEqualTo(tag);
        return in;
    }
}
