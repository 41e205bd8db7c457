package dev.keelraft.example.peer;

import dev.keelraft.host.Transport;
import dev.keelraft.host.TransportContract;
import dev.keelraft.testsupport.LongRun;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.time.Duration;
import java.util.List;

@LongRun
class PeerTransportTest extends TransportContract {
    private static final Duration KEEPALIVE_TIMEOUT = Duration.ofSeconds(2);

    private static final PeerOptions OPTIONS = new PeerOptions(
            2 << 20, 64 << 20, QUEUE_MESSAGES, QUEUE_BYTES, Duration.ofSeconds(3), SNAPSHOT_SILENCE, KEEPALIVE_TIMEOUT);

    @Override
    protected Transport create(long cluster, long member, int port) {
        return new PeerTransport(
                cluster,
                TestNet.peer(member, port),
                List.of(),
                OPTIONS,
                List.of(new InetSocketAddress(InetAddress.getLoopbackAddress(), port)));
    }

    @Override
    protected String address(int port) {
        return "http://" + super.address(port);
    }

    /** gRPC sends no ping before a connection was silent for 10 seconds. */
    @Override
    protected Duration silence() {
        return PeerTransport.KEEPALIVE.plus(KEEPALIVE_TIMEOUT);
    }

    /** The messages of this transport do not name a group. */
    @Override
    protected long group(long group) {
        return PeerTransport.GROUP;
    }
}
