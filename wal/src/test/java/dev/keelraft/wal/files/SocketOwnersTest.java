package dev.keelraft.wal.files;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIOException;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import dev.keelraft.testsupport.Await;
import dev.keelraft.wal.files.SocketOwners.End;
import java.io.IOException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.nio.ByteOrder;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Optional;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** The owners of real sockets, and of those in stored tables. The tests of the hosts have a real other user. */
class SocketOwnersTest {
    private static final InetAddress LOOPBACK = InetAddress.ofLiteral("127.0.0.1");
    private static final End SERVER = End.of(LOOPBACK.getAddress(), 7000);
    private static final End CALLER = End.of(LOOPBACK.getAddress(), 40_000);

    private static final String AT_SERVER = "0000000000000000FFFF00000100007F:1B58";
    private static final String AT_CALLER = "0000000000000000FFFF00000100007F:9C40";
    private static final String NOWHERE = "00000000000000000000000000000000:0000";
    private static final String ROOTS_LISTENER = row(AT_SERVER, NOWHERE, "0A", 0, 11);
    private static final String ROOTS_SERVER = row(AT_SERVER, AT_CALLER, "01", 0, 12);
    private static final String ROOTS_CALLER = row(AT_CALLER, AT_SERVER, "01", 0, 13);
    private static final String UNACCEPTED = row(AT_SERVER, AT_CALLER, "01", 0, 0);

    private final Path directory;

    SocketOwnersTest(@TempDir Path directory) {
        this.directory = directory;
    }

    private static String row(String local, String remote, String state, long user, long inode) {
        return "  17: %s %s %s 00000000:00000000 00:00000000 00000000 %5d        0 %d 1 000000006994a68b 21 4 28 15 -1"
                .formatted(local, remote, state, user, inode);
    }

    private SocketOwners listing(String... rows) throws IOException {
        assumeTrue(ByteOrder.nativeOrder().equals(ByteOrder.LITTLE_ENDIAN), "the rows are little-endian");
        return new SocketOwners(
                List.of(directory.resolve("missing"), Files.write(directory.resolve("tcp"), List.of(rows))));
    }

    private Optional<String> accepting(String... rows) throws IOException {
        return listing(rows).refusal(SERVER, CALLER, true);
    }

    private Optional<String> calling(String... rows) throws IOException {
        return listing(rows).refusal(CALLER, SERVER, false);
    }

    private static Optional<String> refusal(Socket socket, boolean isAccepted) throws IOException {
        return SocketOwners.SYSTEM.refusal(
                End.of(socket.getLocalAddress().getAddress(), socket.getLocalPort()),
                End.of(socket.getInetAddress().getAddress(), socket.getPort()),
                isAccepted);
    }

    @Test
    void the_own_user_passes_before_and_after_the_accept() throws IOException {
        try (ServerSocket port = new ServerSocket(0, 50, LOOPBACK)) {
            for (int i = 0; i < 20; i++) {
                try (Socket caller = new Socket(LOOPBACK, port.getLocalPort())) {
                    assertThat(refusal(caller, false)).isEmpty();
                    try (Socket accepted = port.accept()) {
                        assertThat(refusal(accepted, true)).isEmpty();
                        assertThat(refusal(caller, false)).isEmpty();
                    }
                }
            }
        }
    }

    @Test
    void a_caller_that_has_closed_or_reset_its_connection_is_neither_admitted_nor_accused() throws IOException {
        assumeTrue(Files.isReadable(Path.of("/proc/net/tcp")), "the system does not list its sockets");
        for (boolean resets : List.of(false, true)) {
            try (ServerSocket port = new ServerSocket(0, 50, LOOPBACK)) {
                Socket caller = new Socket(LOOPBACK, port.getLocalPort());
                try (Socket accepted = port.accept()) {
                    caller.setSoLinger(resets, 0);
                    caller.close();
                    Await.that("the end arrives", () -> hasEnded(accepted));

                    assertThatIOException()
                            .isThrownBy(() -> refusal(accepted, true))
                            .withMessageContaining("has closed");
                }
            }
        }
    }

    @Test
    void a_socket_that_this_process_has_closed_is_not_admitted() throws IOException {
        try (ServerSocket port = new ServerSocket(0, 50, LOOPBACK)) {
            Socket caller = new Socket(LOOPBACK, port.getLocalPort());
            caller.close();
            assertThatIOException().isThrownBy(() -> refusal(caller, false));
        }
    }

    private static boolean hasEnded(Socket socket) {
        try {
            return socket.getInputStream().read() < 0;
        } catch (IOException reset) {
            return true;
        }
    }

    @Test
    void a_caller_of_another_user_is_refused_also_with_a_socket_of_the_other_family() throws IOException {
        assertThat(accepting(ROOTS_SERVER, ROOTS_CALLER)).isEmpty();
        assertThat(accepting(ROOTS_SERVER, row("0100007F:9C40", "0100007F:1B58", "01", 4_000_000_000L, 13))
                        .orElseThrow())
                .contains("uid 0 does not trust uid 4000000000", "TLS", "plaintext()");
    }

    @Test
    void the_loopback_of_ipv6_is_checked_too() throws IOException {
        byte[] ip = InetAddress.ofLiteral("::1").getAddress();
        String server = "00000000000000000000000001000000:1B58";
        String caller = "00000000000000000000000001000000:9C40";
        assertThat(listing(row(server, caller, "01", 0, 12), row(caller, server, "01", 1000, 13))
                        .refusal(End.of(ip, 7000), End.of(ip, 40_000), true))
                .isPresent();
    }

    @Test
    void a_socket_without_an_inode_does_not_pass_as_one_of_root() {
        for (String state : List.of("01", "04", "05", "06")) {
            assertThatIOException()
                    .isThrownBy(() -> accepting(ROOTS_LISTENER, ROOTS_SERVER, row(AT_CALLER, AT_SERVER, state, 0, 0)));
        }
        assertThatIOException()
                .isThrownBy(() -> calling(ROOTS_LISTENER, ROOTS_CALLER, row(AT_SERVER, AT_CALLER, "05", 0, 0)));
    }

    @Test
    void an_end_that_is_not_accepted_yet_belongs_to_the_closest_listener() throws IOException {
        String othersWildcard = row("00000000000000000000000000000000:1B58", NOWHERE, "0A", 1000, 14);
        assertThat(calling(othersWildcard, ROOTS_LISTENER, ROOTS_CALLER, UNACCEPTED))
                .isEmpty();
        assertThat(calling(ROOTS_LISTENER, ROOTS_CALLER)).isEmpty();
        assertThat(calling(othersWildcard, ROOTS_CALLER, UNACCEPTED)).isPresent();
        assertThat(calling(row("00000000:1B58", "00000000:0000", "0A", 1000, 14), ROOTS_CALLER))
                .isPresent();
    }

    @Test
    void an_accepted_end_has_its_own_user_and_not_that_of_the_listener() throws IOException {
        assertThat(calling(ROOTS_LISTENER, ROOTS_CALLER, row(AT_SERVER, AT_CALLER, "01", 1000, 12)))
                .isPresent();
    }

    @Test
    void an_open_connection_whose_caller_is_never_listed_is_refused_with_the_remedies() throws IOException {
        assertThat(accepting(ROOTS_LISTENER, ROOTS_SERVER).orElseThrow()).contains("names no user", "plaintext()");
    }

    @Test
    void a_system_that_lists_nothing_of_the_connection_admits_it() throws IOException {
        assertThat(accepting()).isEmpty();
        assertThat(calling("  sl  local_address rem_address", "another format :1B58 "))
                .isEmpty();
        assertThat(new SocketOwners(List.of(directory.resolve("missing"))).refusal(SERVER, CALLER, true))
                .isEmpty();
    }

    @Test
    void a_connection_to_another_machine_is_not_checked() throws IOException {
        End own = End.of(new byte[] {10, 0, 0, 1}, 40_000);
        End other = End.of(new byte[] {10, 0, 0, 2}, 7000);
        assertThat(listing(row("0100000A:9C40", "0200000A:1B58", "01", 0, 13)).refusal(own, other, false))
                .isEmpty();
    }

    @Test
    void a_table_that_fails_admits_no_connection() {
        assertThatIOException().isThrownBy(() -> new SocketOwners(List.of(directory)).refusal(SERVER, CALLER, true));
    }
}
