package dev.keelraft.testsupport;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.io.IOException;
import java.net.BindException;
import java.net.DatagramSocket;
import java.net.InetAddress;
import java.net.ServerSocket;
import org.junit.jupiter.api.Test;

class PortsTest {
    @Test
    void a_port_is_free_for_a_server_and_is_given_to_nobody_else() throws IOException {
        InetAddress loopback = InetAddress.getLoopbackAddress();

        int port = Ports.reserve();

        new ServerSocket(port, 1, loopback).close();
        assertThat(port).as("below the ports that the system assigns").isLessThan(32_768);
        assertThat(Ports.reserve()).isNotEqualTo(port);
        assertThatThrownBy(() -> new DatagramSocket(port, loopback).close())
                .as("the reservation of another JVM")
                .isInstanceOf(BindException.class);
    }
}
