package dev.keelraft.multiraft.internal.tcp;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.keelraft.testsupport.Ports;
import java.io.IOException;
import java.net.ConnectException;
import java.net.InetSocketAddress;
import java.net.ServerSocket;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

class AddressesTest {
    private final Path file;

    AddressesTest(@TempDir Path directory) {
        file = directory.resolve("addresses");
    }

    @Test
    void the_file_wins_over_the_founders_and_the_own_address_wins_over_all() throws IOException {
        Addresses first = new Addresses(file, 2, "b:2", Map.of(1L, "a:1", 2L, "b:2"));
        first.put(999, "[::1]:9");
        first.put(1, "moved:1");

        Addresses second = new Addresses(file, 2, "own:2", Map.of(1L, "a:1", 2L, "b:2", 30L, "c:3"));
        second.put(2, "own:2");
        assertThatThrownBy(() -> second.put(2, "other:2"))
                .hasMessage("process 2 is this process, at own:2: restart it to change its address");

        assertThat(second.book()).isEqualTo(Map.of(1L, "moved:1", 2L, "own:2", 30L, "c:3", 999L, "[::1]:9"));
        assertThat(second.peers()).containsExactly(1L, 30L, 999L);
    }

    @Test
    void what_a_process_says_about_others_counts_unless_they_were_reached() throws IOException {
        Addresses addresses = new Addresses(file, 1, "a:1", Map.of(2L, "b:2", 3L, "c:3"));
        addresses.learn(5, "e:5", Map.of());

        addresses.learn(2, "new:2", Map.of(1L, "old:1", 3L, "new:3", 4L, "d:4", 5L, "old:5"));

        assertThat(file).content().isEqualToNormalizingNewlines("1=a:1\n2=new:2\n3=new:3\n4=d:4\n5=e:5\n");
        addresses.doubt(5);
        assertThat(addresses.confirmed()).isEqualTo(Map.of(1L, "a:1", 2L, "new:2"));
    }

    @Test
    void a_book_that_never_changes_has_no_file() throws IOException {
        new Addresses(file, 1, "a:1", Map.of(2L, "b:2")).put(2, "b:2");

        assertThat(file).doesNotExist();
    }

    @Test
    void a_failed_save_keeps_the_old_file_and_is_repeated() throws IOException {
        Addresses addresses = new Addresses(file, 1, "a:1", Map.of());
        addresses.put(2, "b:2");
        Path obstacle = Files.createDirectory(file.resolveSibling("addresses.new"));

        addresses.put(3, "c:3");
        assertThat(addresses.peers()).containsExactly(2L, 3L);
        assertThat(Files.readAllLines(file)).containsExactly("1=a:1", "2=b:2");

        Files.delete(obstacle);
        addresses.put(3, "c:3");
        assertThat(Files.readAllLines(file)).contains("3=c:3");
    }

    @ParameterizedTest
    @ValueSource(strings = {"2", "2=b", "two=b:2", "0=b:2", "1000=b:2", "2=b:65536", "2=::1:2", "2=b c:2"})
    void an_invalid_line_is_named(String line) throws IOException {
        Files.writeString(file, "\n" + line + "\n");

        assertThatThrownBy(() -> new Addresses(file, 1, "a:1", Map.of()))
                .isInstanceOf(IOException.class)
                .hasMessageContainingAll("'" + line + "'", file.toString());
    }

    @Test
    void an_invalid_entry_changes_nothing() throws IOException {
        Addresses addresses = new Addresses(file, 1, "a:1", Map.of());

        assertThatThrownBy(() -> addresses.put(1000, "b:2")).hasMessage("invalid process id 1000: use 1 to 999");
        assertThatThrownBy(() -> addresses.put(2, "b")).hasMessage("invalid address 'b': write HOST:PORT");
        assertThat(addresses.peers()).isEmpty();
    }

    @Test
    void an_ipv6_address_is_written_in_brackets() {
        assertThat(Addresses.resolve("[::1]:9").getAddress().getHostAddress()).isEqualTo("0:0:0:0:0:0:0:1");
    }

    @Test
    void each_address_of_a_name_is_tried() throws IOException {
        Sockets sockets = new Sockets(1000, true, cause -> {});
        InetSocketAddress closed = Addresses.resolve(Ports.reserveAddress());
        try (ServerSocket port = Transport.listen("127.0.0.1:0")) {
            var open = (InetSocketAddress) port.getLocalSocketAddress();

            assertThat(sockets.connect("name", List.of(closed, open), 1000)
                            .socket
                            .getPort())
                    .isEqualTo(open.getPort());
            assertThatThrownBy(() -> sockets.connect("name", List.of(closed, closed), 1000))
                    .isInstanceOf(ConnectException.class);
        } finally {
            sockets.close();
        }
    }

    @Test
    void a_refusal_where_the_process_has_listened_counts_although_another_address_has_no_route() throws IOException {
        Sockets sockets = new Sockets(1000, true, cause -> {});
        InetSocketAddress useless = InetSocketAddress.createUnresolved("name", 1);
        InetSocketAddress own;
        try (ServerSocket port = Transport.listen("127.0.0.1:0")) {
            own = (InetSocketAddress) port.getLocalSocketAddress();
            sockets.connect("name", List.of(useless, own), 1000).close();
        }
        try {
            for (var addresses : List.of(List.of(useless, own), List.of(own, useless))) {
                assertThatThrownBy(() -> sockets.connect("name", addresses, 1000))
                        .isInstanceOf(ConnectException.class);
                assertThatThrownBy(() -> sockets.connect("other", addresses, 1000))
                        .isNotInstanceOf(ConnectException.class);
            }
        } finally {
            sockets.close();
        }
    }
}
