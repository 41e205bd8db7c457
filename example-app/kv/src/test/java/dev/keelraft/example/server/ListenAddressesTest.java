package dev.keelraft.example.server;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.net.BindException;
import java.net.URI;
import java.util.List;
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
}
