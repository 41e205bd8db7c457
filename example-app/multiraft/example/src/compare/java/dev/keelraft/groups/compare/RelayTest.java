package dev.keelraft.groups.compare;

import static org.assertj.core.api.Assertions.assertThat;

import dev.keelraft.testsupport.Ports;
import java.io.IOException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.util.SplittableRandom;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

@Timeout(60)
class RelayTest {
    private static final InetAddress LOOPBACK = InetAddress.getLoopbackAddress();
    private static final long MILLI = 1_000_000;

    @Test
    void bytes_wait_for_earlier_ones_and_an_idle_line_saves_no_capacity() {
        Line line = new Line(0);

        assertThat(line.send(12_500, 0)).isEqualTo(16 * MILLI);
        assertThat(line.send(25_000, 0)).isEqualTo(18 * MILLI);
        assertThat(line.send(12_500, 100 * MILLI)).isEqualTo(116 * MILLI);
    }

    @Test
    void a_relay_carries_all_bytes_in_order_and_each_direction_ends_alone() throws IOException {
        byte[] bytes = new byte[40_000];
        new SplittableRandom(1).nextBytes(bytes);
        int port = Ports.reserve();
        try (ServerSocket server = new ServerSocket(0, 1, LOOPBACK)) {
            Relay relay = new Relay(port, server.getLocalPort());
            try (relay;
                    Socket caller = new Socket(LOOPBACK, port);
                    Socket target = server.accept()) {
                caller.getOutputStream().write(bytes);
                caller.shutdownOutput();
                assertThat(target.getInputStream().readAllBytes()).isEqualTo(bytes);

                target.getOutputStream().write(7);
                assertThat(caller.getInputStream().read()).isEqualTo(7);

                relay.close();
                assertThat(caller.getInputStream().read()).isEqualTo(-1);
            }
        }
    }

    @Test
    void a_relay_closes_a_connection_to_a_process_that_does_not_listen_yet() throws IOException {
        int port = Ports.reserve();
        Relay relay = new Relay(port, Ports.reserve());
        try (relay;
                Socket caller = new Socket(LOOPBACK, port)) {
            assertThat(caller.getInputStream().read()).isEqualTo(-1);
        }
    }
}
