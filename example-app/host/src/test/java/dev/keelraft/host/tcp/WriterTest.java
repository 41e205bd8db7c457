package dev.keelraft.host.tcp;

import static dev.keelraft.host.tcp.TestHost.GROUP;
import static dev.keelraft.host.tcp.TestHost.heartbeat;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.keelraft.host.internal.net.Address;
import dev.keelraft.host.transport.Traffic;
import dev.keelraft.model.Body;
import dev.keelraft.model.Message;
import dev.keelraft.model.MessageType;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.SocketTimeoutException;
import java.nio.ByteBuffer;
import java.nio.channels.ServerSocketChannel;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.FutureTask;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/**
 * Tests which messages their sender writes itself, over a real connection. The test does the work of the
 * network's thread.
 */
class WriterTest {
    private static final long NO_SIGNS_MILLIS = 600_000;

    private final TcpOptions options = TcpTransportTest.options().build();
    private final Sockets sockets = new Sockets(options, Buffers.forMembers(), true);
    private final MemberQueue queue = new MemberQueue(options, new QueueBudget(options.queueBytes), new Traffic(1));
    private final AtomicInteger wakeUps = new AtomicInteger();
    private Connection sender;
    private Connection receiver;
    private Writer writer;

    @BeforeEach
    void connect() throws IOException {
        try (ServerSocketChannel port =
                ServerSocketChannel.open().bind(new InetSocketAddress(InetAddress.getLoopbackAddress(), 0))) {
            sender = sockets.connect(new Address("127.0.0.1", port.socket().getLocalPort()));
            sender.greet(new Identity(TestHost.CLUSTER, 1, 1, 1_000, 1_000).hello(2, Hello.MESSAGES, 1, new byte[0]));
            receiver = sockets.accept(sockets.add(port.accept()));
            receiver.hello();
        }
        sender.wire.channel.configureBlocking(false);
        writer = new Writer(sender, queue, NO_SIGNS_MILLIS, wakeUps::incrementAndGet);
        assertThat(writer.writesAtOnce(frame(0, 0)))
                .as("the first message of a group")
                .isFalse();
    }

    @AfterEach
    void close() {
        queue.close();
        sender.close();
        receiver.close();
    }

    private static Frame.OfMessage frame(long number, int contextBytes) {
        Body body = new Body.Heartbeat(number, new byte[contextBytes]);
        return new Frame.OfMessage(GROUP, new Message(MessageType.HEARTBEAT, 1, 2, 1, body));
    }

    private void assertArrives(Frame frame) throws IOException {
        ByteBuffer expected = ByteBuffer.allocate(1 + frame.bytes()).put(frame.type());
        frame.write(expected);
        assertThat(receiver.in.next(1 << 20)).isEqualTo(expected.flip());
    }

    @Test
    void a_small_message_needs_no_other_thread() throws IOException {
        assertThat(writer.writesAtOnce(frame(1, 0))).isTrue();
        assertArrives(frame(1, 0));
    }

    @Test
    void large_messages_and_those_of_changing_groups_belong_into_the_queue() {
        assertThat(writer.writesAtOnce(frame(1, Writer.AT_ONCE_BYTES))).isFalse();
        assertThat(writer.writesAtOnce(new Frame.OfMessage(GROUP + 1, heartbeat(1, 2, 2))))
                .isFalse();
    }

    @Test
    void a_message_does_not_overtake_one_in_the_queue() {
        queue.offer(frame(1, 0));
        assertThat(writer.writesAtOnce(frame(2, 0))).isFalse();
    }

    @Test
    void a_message_does_not_overtake_one_that_the_thread_has_taken() {
        queue.offer(frame(1, 0));
        assertThat(queue.poll()).isNotNull();
        assertThat(writer.writesAtOnce(frame(2, 0))).isFalse();
    }

    @Test
    void a_sender_does_not_wait_for_a_full_socket_and_the_thread_writes_the_rest() throws Exception {
        int contextBytes = 10_001;
        int written = 0;
        while (writer.writesAtOnce(frame(written, contextBytes))) {
            written++;
            assertThat(wakeUps).as("only the message that fills the socket").hasValueLessThan(2);
        }
        assertThat(written).isPositive();
        assertThat(wakeUps).hasValue(1);
        queue.offer(frame(written, contextBytes));
        assertThat(writer.fullNanos()).isPositive();
        FutureTask<Boolean> rest = new FutureTask<>(() -> {
            while (writer.write() != Writer.Rest.NOTHING) {
                Thread.onSpinWait();
            }
            return true;
        });
        new Thread(rest).start();
        for (int i = 0; i <= written; i++) {
            assertArrives(frame(i, contextBytes));
        }
        rest.get();
        assertThat(writer.fullNanos()).isZero();
    }

    @Test
    void an_interrupt_of_the_sender_closes_nothing_and_stays() throws IOException {
        Thread.currentThread().interrupt();
        try {
            assertThat(writer.writesAtOnce(frame(1, 0))).isTrue();
        } finally {
            assertThat(Thread.interrupted()).isTrue();
        }
        assertArrives(frame(1, 0));
    }

    @Test
    void reading_keeps_its_time_out() throws IOException {
        receiver.timeout(1);
        assertThatThrownBy(() -> receiver.in.next(1)).isInstanceOf(SocketTimeoutException.class);
    }

    @Test
    void a_close_ends_the_wait_of_a_reader_and_reaches_the_other_process() {
        CompletableFuture<Void> reading = CompletableFuture.runAsync(
                () -> assertThatThrownBy(() -> receiver.in.next(1))
                        .isInstanceOf(IOException.class)
                        .isNotInstanceOf(SocketTimeoutException.class),
                task -> new Thread(task).start());
        receiver.close();
        reading.join();
        assertThatThrownBy(() -> sender.in.next(1)).hasMessageContaining("has closed the connection");
    }
}
