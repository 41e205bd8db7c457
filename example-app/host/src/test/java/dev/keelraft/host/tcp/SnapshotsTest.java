package dev.keelraft.host.tcp;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.catchThrowable;

import dev.keelraft.host.FaultyProxy;
import dev.keelraft.host.internal.net.Address;
import dev.keelraft.testsupport.Await;
import dev.keelraft.testsupport.LongRun;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Map;
import java.util.Random;
import java.util.concurrent.atomic.AtomicBoolean;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** What snapshots do over TCP beyond the contract of all transports. */
class SnapshotsTest {
    @TempDir
    Path directory;

    private final TestHost sender = new TestHost();
    private final TestHost receiver = new TestHost();
    private TcpTransport from = new TcpTransport(1, 1, "127.0.0.1:0", TcpOptions.defaults());
    private TcpTransport to = from;
    private @Nullable FaultyProxy opened;

    /** Starts both members, and returns the proxy between them. */
    private FaultyProxy start(TcpOptions options) throws IOException {
        from = new TcpTransport(1, 1, "127.0.0.1:0", options);
        to = new TcpTransport(1, 2, "127.0.0.1:0", options);
        to.members(Map.of(1L, "127.0.0.1:1"));
        to.start(receiver);
        FaultyProxy proxy = new FaultyProxy(to.port());
        opened = proxy;
        from.members(Map.of(2L, "127.0.0.1:" + proxy.port()));
        from.start(sender);
        return proxy;
    }

    @AfterEach
    void close() throws IOException {
        from.close();
        to.close();
        if (opened != null) {
            opened.close();
        }
    }

    private byte[] send(int bytes) throws IOException {
        byte[] content = new byte[bytes];
        new Random(bytes).nextBytes(content);
        Path file = Files.write(Files.createTempFile(directory, "snapshot", ""), content);
        from.sendSnapshot(TestHost.GROUP, TestHost.snapshot(1, 2), FileChannel.open(file));
        return content;
    }

    @Test
    void a_transfer_continues_after_each_broken_connection() throws IOException {
        FaultyProxy proxy = start(
                TcpTransportTest.options().maxSnapshotBytesPerSecond(8 << 20).build());
        byte[] content = send(4 << 20);
        for (int part = 1; part <= 3; part++) {
            int position = part << 20;
            Await.that(
                    "part " + part,
                    () -> !receiver.sinks.isEmpty()
                            && receiver.sinks.get(0).bytes.size() >= position);
            proxy.cut();
        }
        Await.that("a report", () -> !sender.snapshots.isEmpty());
        assertThat(sender.snapshots).containsExactly(true);
        assertThat(receiver.sinks).as("one sink takes the whole file").hasSize(1);
        assertThat(receiver.sinks.get(0).bytes.toByteArray()).isEqualTo(content);
        assertThat(proxy.passedBytes()).as("the parts are not sent again").isLessThan(6 << 20);
    }

    @Test
    void more_snapshots_than_are_sent_or_received_at_a_time_arrive_one_after_the_other() throws IOException {
        start(TcpTransportTest.options()
                .maxSnapshotsSent(3)
                .maxSnapshotsReceived(1)
                .build());
        for (int i = 0; i < 10; i++) {
            send(100_000 + i);
        }
        Await.that("all reports", () -> sender.snapshots.size() == 10);
        assertThat(sender.snapshots).containsOnly(true);
        assertThat(receiver.sinks).hasSize(10).allMatch(sink -> sink.finished);
    }

    @Test
    @LongRun
    void the_limit_of_bytes_a_second_holds_for_all_snapshots_together() throws IOException {
        start(TcpTransportTest.options().maxSnapshotBytesPerSecond(1 << 20).build());
        long start = System.nanoTime();
        send(1 << 20);
        send(1 << 20);
        Await.that("all reports", () -> sender.snapshots.size() == 2);
        assertThat(System.nanoTime() - start).isGreaterThan(1_800_000_000L);
        assertThat(sender.snapshots).containsOnly(true);
    }

    @Test
    void a_receiver_that_has_restarted_gets_the_file_from_the_beginning() throws IOException {
        start(TcpTransportTest.options().maxSnapshotBytesPerSecond(4 << 20).build());
        byte[] content = send(2 << 20);
        Await.that(
                "a part",
                () -> !receiver.sinks.isEmpty() && receiver.sinks.get(0).bytes.size() > 100_000);
        int port = to.port();
        to.close();
        Await.that("the first sink is aborted", () -> receiver.sinks.get(0).aborted);
        to = new TcpTransport(
                1, 2, "127.0.0.1:" + port, TcpTransportTest.options().build());
        to.members(Map.of(1L, "127.0.0.1:1"));
        to.start(receiver);
        Await.that("a report", () -> !sender.snapshots.isEmpty());
        assertThat(sender.snapshots).containsExactly(true);
        assertThat(receiver.sinks).hasSize(2);
        assertThat(receiver.sinks.get(1).bytes.toByteArray()).isEqualTo(content);
    }

    /** The proxy falls silent for the present connections when the receiver has its first chunk. */
    private void startWithSilentBreak() throws IOException {
        FaultyProxy proxy = start(
                TcpTransportTest.options().snapshotTimeout(Duration.ofHours(1)).build());
        AtomicBoolean isFirst = new AtomicBoolean(true);
        receiver.beforeChunk = () -> {
            if (isFirst.getAndSet(false)) {
                proxy.pause();
            }
        };
    }

    @Test
    @LongRun
    void a_transfer_continues_when_its_connection_falls_silent() throws IOException {
        startWithSilentBreak();
        byte[] content = send(1 << 20);

        Await.that("a report", () -> !sender.snapshots.isEmpty());
        assertThat(sender.snapshots).containsExactly(true);
        assertThat(receiver.sinks).hasSize(1);
        assertThat(receiver.sinks.get(0).bytes.toByteArray()).isEqualTo(content);
    }

    /** Offers a snapshot as member 1, over a connection whose frames the test writes and reads. */
    private Connection offer(long transfer) throws IOException {
        Connection connection = new Sockets(TcpTransportTest.options().build(), Buffers.forMembers(), true)
                .connect(new Address("127.0.0.1", to.port()));
        connection.greet(new Identity(1, 1, 1, 100, 100).hello(2, Hello.SNAPSHOT, Hello.RECEIPTS, new byte[0]));
        connection.expectStart();
        connection.hello();
        new SnapshotOffer(transfer, TestHost.GROUP, 1 << 20, TestHost.snapshot(1, 2)).write(connection.out);
        connection.flush();
        return connection;
    }

    @Test
    void a_receiver_confirms_even_single_bytes() throws IOException {
        start(TcpOptions.defaults());
        try (Connection connection = offer(1)) {
            while (connection.in.next(9).get() != FrameType.CONTINUE_AT) {
                // The host has been slow.
            }
            connection.wire.write(ByteBuffer.allocate(8).putInt(0, SnapshotReceiver.CHUNK_BYTES_MAX));
            connection.timeout(1);

            Await.that(
                    "a receipt",
                    () -> catchThrowable(() -> {
                                connection.wire.write(ByteBuffer.allocate(1));
                                connection.in.expectEmpty(FrameType.ALIVE);
                            })
                            == null);
        }
    }

    @Test
    @LongRun
    void an_interrupted_transfer_makes_way_for_another() throws IOException {
        start(TcpTransportTest.options()
                .snapshotTimeout(Duration.ofHours(1))
                .maxSnapshotsReceived(1)
                .build());
        offer(1).close();
        Await.that("the first transfer", () -> !receiver.sinks.isEmpty());
        send(100);

        Await.that("a report", () -> !sender.snapshots.isEmpty());
        assertThat(sender.snapshots).containsExactly(true);
        assertThat(receiver.sinks.get(0).aborted).isTrue();
    }
}
