package dev.keelraft.example.peer;

import static org.assertj.core.api.Assertions.assertThat;

import io.grpc.netty.shaded.io.netty.buffer.Unpooled;
import io.grpc.netty.shaded.io.netty.channel.embedded.EmbeddedChannel;
import java.util.List;
import org.junit.jupiter.api.Test;

class ConnectionLimitTest {
    private final EmbeddedChannel port = new EmbeddedChannel(ConnectionLimit.ofPeers(2));

    private EmbeddedChannel connect() throws Exception {
        EmbeddedChannel connection = new EmbeddedChannel(false, false);
        port.writeInbound(connection);
        connection.register();
        return connection;
    }

    @Test
    void a_silent_connection_makes_way_for_a_peer() throws Exception {
        EmbeddedChannel speaking = connect();
        speaking.writeInbound(Unpooled.wrappedBuffer(new byte[1]));
        EmbeddedChannel silent = connect();
        EmbeddedChannel next = connect();

        assertThat(List.of(speaking, silent, next)).map(EmbeddedChannel::isOpen).containsExactly(true, false, true);
    }
}
