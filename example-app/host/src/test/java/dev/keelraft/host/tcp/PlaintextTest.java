package dev.keelraft.host.tcp;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIllegalArgumentException;

import dev.keelraft.host.HostOptions;
import dev.keelraft.host.RaftHost;
import dev.keelraft.host.fixtures.Diary;
import dev.keelraft.host.fixtures.QuietHosts;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.nio.file.Path;
import java.util.List;
import org.assertj.core.api.ThrowableAssert.ThrowingCallable;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** No port opens beyond the loopback without TLS, unless the user says so. */
@ExtendWith(QuietHosts.class)
class PlaintextTest {
    @TempDir
    Path directory;

    private RaftHost host(String listen, TcpOptions options) throws IOException {
        return RaftHost.open(directory, 1, 1, new TcpTransport(1, 1, listen, options), HostOptions.defaults());
    }

    private static void assertRefused(ThrowingCallable opening) {
        assertThatIllegalArgumentException().isThrownBy(opening).withMessageContainingAll("tls", "plaintext()");
    }

    @ParameterizedTest
    @ValueSource(strings = {"0.0.0.0:7000", "0.0.0.0:0"})
    void each_port_refuses_an_address_that_strangers_can_reach(String address) throws IOException {
        assertRefused(() -> RaftNode.builder(1, directory, "127.0.0.1:7000", List.of("127.0.0.1:7000"))
                .listen(address)
                .start(Diary::new));
        assertThat(directory).isEmptyDirectory();
        assertRefused(() -> host(address, TcpOptions.defaults()));

        try (RaftHost host = host("localhost:0", TcpOptions.defaults())) {
            assertRefused(() -> ClientPort.open(host, address, TcpOptions.defaults()));
        }
    }

    @ParameterizedTest
    @ValueSource(strings = {"::", "192.0.2.1", "2001:db8::1"})
    void tls_or_plaintext_allows_any_address(String ip) {
        InetSocketAddress address = new InetSocketAddress(ip, 7000);
        assertRefused(() -> TcpOptions.defaults().checkPort(address));

        TcpOptions.builder().plaintext().build().checkPort(address);
        TcpOptions.builder().tls(() -> Certificates.context(null)).build().checkPort(address);
    }
}
