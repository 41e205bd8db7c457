package dev.keelraft.tool;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import bank.Bank;
import dev.keelraft.host.AdminPort;
import dev.keelraft.host.RequestFailure;
import dev.keelraft.host.internal.admin.AdminWire;
import dev.keelraft.host.tcp.RaftNode;
import dev.keelraft.testsupport.LongRun;
import dev.keelraft.testsupport.Ports;
import java.io.DataInputStream;
import java.io.DataOutputStream;
import java.io.IOException;
import java.io.OutputStream;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.net.UnknownHostException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.GeneralSecurityException;
import java.security.MessageDigest;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** The tool passes over members that fail in any way, and ends by its deadline. */
@LongRun
class NextMemberTest {
    @TempDir
    Path directory;

    private final List<AutoCloseable> open = new ArrayList<>();

    /** What a port sends after the first bytes of its reply. */
    private interface Reply {
        void writeTo(DataOutputStream out) throws IOException;
    }

    @AfterEach
    void close() throws Exception {
        for (AutoCloseable each : open) {
            each.close();
        }
    }

    @Test
    void a_backup_comes_from_the_first_member_that_has_a_whole_and_current_one() throws Exception {
        String sound = member();
        Path first = directory.resolve("first");
        Call.untilSuccess(() -> Call.of("backup", first, "--at", sound));
        byte[] stale = asNotCurrent(Files.readAllBytes(first));
        String broken = port(out -> sendData(Arrays.copyOf(stale, 20), out));
        String isolated = port(out -> {
            sendData(stale, out);
            out.writeByte(AdminWire.ROWS);
            out.writeInt(0);
        });
        String others = broken + " " + isolated + ", " + failing(RequestFailure.TIMEOUT) + ",";

        Call.of("backup", directory.resolve("stale"), "--at", others).failed(1, "is stored, but is not current");
        Call.of("backup", directory.resolve("current"), "--at", others + sound).succeeded();
        Call.of("backup", first, "--at", others + sound).succeeded();
    }

    @Test
    void a_refusal_of_the_group_is_final_and_a_failure_of_a_member_is_not() throws IOException {
        String sound = member();

        Call.of("status", "--at", failing(RequestFailure.STOPPED) + "," + sound).succeeded();
        Call.of("status", "--at", failing(RequestFailure.CHANGE_REFUSED) + "," + sound)
                .failed(1, "cannot change");
    }

    @Test
    void a_member_that_always_asks_to_wait_does_not_outlast_the_deadline() throws IOException {
        String stuck = port(out -> {
            while (true) {
                out.writeByte(AdminWire.WAITING);
            }
        });

        Call.of("backup", directory.resolve("backup"), "--at", stuck, "--timeout=1")
                .failed(3, stuck);
        assertThat(directory).isEmptyDirectory();
    }

    @Test
    void each_ip_address_of_a_name_gets_its_turn() throws IOException {
        AtomicInteger requests = new AtomicInteger();
        String answersThird = port(out -> {
            if (requests.incrementAndGet() == 3) {
                out.writeByte(AdminWire.ROWS);
                out.writeInt(0);
            }
        });
        InetAddress ip = InetAddress.getLoopbackAddress();
        Remote remote = new Remote(host -> switch (host) {
            case "bank" -> new InetAddress[] {ip, ip, ip};
            default -> throw new UnknownHostException(host);
        });
        remote.addresses = List.of("unknown:1", answersThird.replace("127.0.0.1", "bank"));

        var rows =
                remote.ask(exchange -> exchange.run(OutputStream.nullOutputStream(), () -> {}), any -> true, "status");

        assertThat(rows).isEmpty();
        assertThat(requests).hasValue(3);
    }

    @Test
    void the_code_of_a_failure_decides_and_not_its_text() throws IOException {
        Remote remote = new Remote();
        remote.addresses = List.of(
                failing(RequestFailure.CHANGE_REFUSED.text(), "TIMEOUT"),
                failing("second", "CHANGE_REFUSED"),
                failing("third", ""));
        assertThatThrownBy(() -> remote.ask(
                        exchange -> exchange.run(OutputStream.nullOutputStream(), () -> {}), any -> true, "remove"))
                .hasMessageEndingWith("second");
    }

    private String failing(String text, String code) throws IOException {
        return port(out -> {
            out.writeByte(AdminWire.FAILED);
            out.writeUTF(text);
            out.writeUTF(code);
        });
    }

    private String member() throws IOException {
        String address = Ports.reserveAddress();
        RaftNode<Bank> node = RaftNode.builder(1, directory.resolve("data"), address, List.of(address))
                .startOnDisk(Bank::new);
        open.add(node);
        return "127.0.0.1:" + AdminPort.open(node.host(), "127.0.0.1:0").port();
    }

    private String failing(RequestFailure failure) throws IOException {
        return failing(failure.text(), failure.name());
    }

    private String port(Reply reply) throws IOException {
        ServerSocket server = new ServerSocket();
        server.bind(new InetSocketAddress(InetAddress.getLoopbackAddress(), 0));
        open.add(server);
        new Thread(() -> serve(server, reply)).start();
        return "127.0.0.1:" + server.getLocalPort();
    }

    private static void serve(ServerSocket server, Reply reply) {
        while (!server.isClosed()) {
            try (Socket socket = server.accept()) {
                DataInputStream in = new DataInputStream(socket.getInputStream());
                DataOutputStream out = new DataOutputStream(socket.getOutputStream());
                out.writeInt(in.readInt());
                var _ = AdminWire.read(in, 100);
                reply.writeTo(out);
            } catch (IOException e) {
                // The tool has gone, or the test is over.
            }
        }
    }

    private static void sendData(byte[] data, DataOutputStream out) throws IOException {
        out.writeByte(AdminWire.DATA);
        out.writeInt(data.length);
        out.write(data);
    }

    /* BackupFile has the layout. */
    private static byte[] asNotCurrent(byte[] backup) throws GeneralSecurityException {
        backup[12] = 0;
        MessageDigest digest = MessageDigest.getInstance("SHA-256");
        digest.update(backup, 0, backup.length - 32);
        digest.digest(backup, backup.length - 32, 32);
        return backup;
    }
}
