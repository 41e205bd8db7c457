package dev.keelraft.example.server;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.net.BindException;
import java.net.InetAddress;
import java.net.URI;
import java.net.UnknownHostException;
import java.util.List;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.Test;

/** Tests the reasons why a server cannot listen, also when the operating system gives them in the user's language. */
class ListenAddressesTest {
    private static String explained(String url, ListenAddresses.Attempt attempt) throws ServerFailure {
        ServerFailure failure = ListenAddresses.of("--listen-peer-urls", List.of(URI.create(url)))
                .failure(new IOException("Failed to bind", new BindException("Adresse schon belegt")), attempt);
        assertThat(failure.kind()).isEqualTo(ServerFailure.Kind.OTHER);
        return String.valueOf(failure.getMessage());
    }

    private static void refuse(boolean refused) throws IOException {
        if (refused) {
            throw new BindException("Gerade nicht");
        }
    }

    @Test
    void an_address_of_another_machine_a_taken_port_and_a_privileged_one_are_told_apart() throws Exception {
        assertThat(explained("http://127.0.0.9:2380", (host, port) -> refuse(true)))
                .isEqualTo("--listen-peer-urls 127.0.0.9:2380: this machine does not have that address (Gerade nicht)."
                        + " Use one that it has, or 0.0.0.0 for all of them.");
        assertThat(explained("http://127.0.0.1:2380", (host, port) -> refuse(port == 2380)))
                .isEqualTo("--listen-peer-urls 127.0.0.1:2380: another process uses the port (Gerade nicht). Stop that"
                        + " process, or use another port.");
        assertThat(explained("http://127.0.0.1:80", (host, port) -> refuse(port == 80)))
                .contains("another process uses the port, or this user may not use ports below 1024");
        assertThat(explained("http://127.0.0.1:2380", (host, port) -> refuse(false)))
                .as("the port is free again")
                .contains("cannot listen there: Adresse schon belegt");
    }

    @Test
    void a_server_waits_while_its_name_is_unknown_or_stale_but_not_for_an_ip_address() throws Exception {
        InetAddress own = InetAddress.getLoopbackAddress();
        InetAddress stale = InetAddress.getByName("127.0.0.9");
        AtomicInteger lookups = new AtomicInteger();
        OwnName.Lookup late = host -> switch (lookups.incrementAndGet()) {
            case 1 -> throw new UnknownHostException(host);
            case 2, 4 -> new InetAddress[] {stale};
            case 3 -> new InetAddress[] {stale, own};
            default -> throw new AssertionError("one lookup too many");
        };
        OwnName name = new OwnName(late, (host, port) -> refuse(host.equals(stale)), 0);

        assertThat(name.await("--listen-peer-urls", "kv-0")).isEqualTo(own);
        assertThat(name.await("--listen-peer-urls", "127.0.0.9")).isEqualTo(stale);
    }
}
