package dev.keelraft.host.tcp;

import static org.assertj.core.api.Assertions.assertThat;

import dev.keelraft.testsupport.LongRun;
import java.io.IOException;
import java.net.Socket;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.security.KeyStore;
import java.util.List;
import java.util.Random;
import java.util.concurrent.FutureTask;
import javax.net.ssl.SSLContext;
import javax.net.ssl.SSLSocket;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** TLS over channels that split records at any byte, in both directions. */
@LongRun
class TlsChannelTest {
    @TempDir
    static Path directory;

    private static SSLContext context;

    private final Buffers buffers = Buffers.forClients();
    private PiecemealChannel serverWire;
    private TlsChannel client;
    private TlsChannel server;

    @BeforeAll
    static void makeCertificate() throws Exception {
        KeyStore key = Certificates.make(directory, "member", "localhost");
        context = Certificates.context(key, key);
    }

    private TlsChannel channel(PiecemealChannel wire, String protocol, boolean isClient) throws IOException {
        TlsRecords records = new TlsRecords(wire, new Socket(), buffers);
        SSLSocket socket = (SSLSocket) context.getSocketFactory().createSocket(records, "localhost", 1, false);
        socket.setEnabledProtocols(new String[] {protocol});
        socket.setUseClientMode(isClient);
        wire.splitsWrites = false;
        return new TlsChannel(socket, records, wire, buffers);
    }

    @BeforeEach
    void connect() throws Exception {
        connect("TLSv1.3", 1000);
    }

    private void connect(String protocol, int mostBytes) throws Exception {
        List<PiecemealChannel> wires = PiecemealChannel.pair(mostBytes, mostBytes);
        serverWire = wires.get(1);
        client = channel(wires.get(0), protocol, true);
        server = channel(serverWire, protocol, false);
        FutureTask<Boolean> accepted = new FutureTask<>(() -> {
            server.shakeHands();
            return true;
        });
        new Thread(accepted).start();
        client.shakeHands();
        accepted.get();
        wires.forEach(wire -> wire.splitsWrites = true);
    }

    /** Reads into targets of random lengths, so that some records fit and others do not. */
    private static void assertArrives(TlsChannel from, TlsChannel to, int bytes) throws IOException {
        Random random = new Random(bytes);
        byte[] sent = new byte[bytes];
        random.nextBytes(sent);
        ByteBuffer source = ByteBuffer.wrap(sent);
        ByteBuffer target = ByteBuffer.allocate(bytes);
        for (int calls = 0; target.position() < bytes; calls++) {
            assertThat(calls).as("calls for %d bytes", bytes).isLessThan(10_000 + 4 * bytes);
            from.write(source);
            int most = 1 + random.nextInt(random.nextBoolean() ? 100 : 40_000);
            assertThat(to.read(target.limit(Math.min(bytes, target.position() + most))))
                    .isNotNegative();
        }
        assertThat(target.array()).isEqualTo(sent);
    }

    @ParameterizedTest
    @CsvSource({"TLSv1.3, 1", "TLSv1.3, 13", "TLSv1.3, 100000", "TLSv1.2, 1", "TLSv1.2, 13", "TLSv1.2, 100000"})
    void bytes_arrive_unchanged_however_the_records_are_split(String protocol, int mostBytes) throws Exception {
        connect(protocol, mostBytes);
        for (int bytes : new int[] {1, 300, 16_384, 16_385, mostBytes == 1 ? 2 : 200_000}) {
            assertArrives(client, server, bytes);
            assertArrives(server, client, bytes);
        }
    }

    /* The JDK changes the keys by itself after 137 GB. */
    @Test
    void a_change_of_the_keys_loses_nothing_whether_its_side_reads_or_writes_next() throws IOException {
        client.socket.startHandshake();
        assertArrives(client, server, 50_000);
        assertArrives(server, client, 50_000);
        client.socket.startHandshake();
        assertArrives(server, client, 50_000);
        assertArrives(client, server, 50_000);
    }

    @Test
    void the_bytes_before_the_end_arrive() throws IOException {
        client.write(ByteBuffer.wrap(new byte[5000]));
        client.endOutput();
        ByteBuffer target = ByteBuffer.allocate(6000);
        for (int calls = 0; calls < 10_000 && server.read(target) >= 0; calls++) {
            client.flush();
        }
        assertThat(target.position()).isEqualTo(5000);
        assertThat(server.read(target)).isEqualTo(-1);
    }

    @Test
    void a_connection_that_breaks_inside_a_record_ends() throws IOException {
        client.write(ByteBuffer.wrap(new byte[16_000]));
        assertThat(client.flush()).isFalse();
        serverWire.close();
        ByteBuffer target = ByteBuffer.allocate(20_000);
        while (server.read(target) >= 0) {
            assertThat(target.position()).isZero();
        }
    }
}
