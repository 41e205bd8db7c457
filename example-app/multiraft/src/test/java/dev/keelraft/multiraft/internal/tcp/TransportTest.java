package dev.keelraft.multiraft.internal.tcp;

import static dev.keelraft.multiraft.internal.tcp.FramesTest.frame;
import static dev.keelraft.multiraft.internal.tcp.Member.next;
import static java.util.concurrent.TimeUnit.MILLISECONDS;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.google.protobuf.CodedInputStream;
import com.sun.net.httpserver.HttpServer;
import dev.keelraft.testsupport.Await;
import dev.keelraft.testsupport.LongRun;
import java.io.ByteArrayOutputStream;
import java.io.DataOutputStream;
import java.io.IOException;
import java.io.OutputStream;
import java.net.ServerSocket;
import java.net.Socket;
import java.net.SocketException;
import java.nio.ByteBuffer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Collections;
import java.util.IdentityHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Random;
import java.util.Set;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.Semaphore;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Tests transports with each other, and with plain sockets that play a faulty peer. */
@Timeout(value = 60, threadMode = Timeout.ThreadMode.SEPARATE_THREAD)
class TransportTest {
    private static final int WAIT_MILLIS = 1000 * Member.WAIT_SECONDS;
    /** No timeout ends a connection before the test has failed. */
    private static final SocketLimits PATIENT = new SocketLimits(10 * WAIT_MILLIS, 10 * WAIT_MILLIS, 0, 64, 64);

    private static final SocketLimits SHORT_SILENCE = new SocketLimits(400, 10 * WAIT_MILLIS, 0, 64, 64);
    private static final SocketLimits SHORT_CALLS = new SocketLimits(1000, 150, 0, 64, 64);

    private final List<AutoCloseable> opened = new ArrayList<>();
    private final Path directory;
    /** Plays the port of process 9. */
    private final ServerSocket fake;

    TransportTest(@TempDir Path directory) throws IOException {
        this.directory = directory;
        fake = port();
    }

    @AfterEach
    void closeAll() throws Exception {
        for (AutoCloseable resource : opened) {
            resource.close();
        }
    }

    // Packets

    @Test
    void packets_of_any_size_arrive_in_order() throws Exception {
        Member one = start(1, PATIENT);
        Member two = start(2, PATIENT, one);
        Random random = new Random(1);
        List<String> packets = new ArrayList<>();
        for (int count = 0; count < 3000; count++) {
            packets.add(count + "x".repeat(count == 1500 ? 5 << 20 : random.nextInt(1000)));
        }

        two.send(7, "for an unknown process");
        two.send(2, "for the sender");
        packets.forEach(packet -> two.send(1, packet));

        for (String packet : packets) {
            assertThat(next(one.packets).equals("2:" + packet)).isTrue();
        }
        assertThat(one.warnings).isEmpty();
        assertThat(two.warnings).isEmpty();
    }

    @ParameterizedTest
    @CsvSource({"too large, it has more than 66060288 bytes", "unencodable, the codec has failed"})
    void a_packet_that_cannot_be_sent_costs_only_itself(String packet, String reason) throws Exception {
        Member one = start(1, PATIENT);
        Member two = start(2, PATIENT, one);

        List.of("before", packet, "after").forEach(each -> two.send(1, each));

        assertThat(List.of(next(one.packets), next(one.packets))).containsExactly("2:before", "2:after");
        assertThat(two.warnings).singleElement().asString().contains("dropped a packet for process 1", reason);
    }

    @ParameterizedTest
    @CsvSource({"1, 16384", "1048576, 32", "50000000, 1"})
    void a_peer_that_does_not_answer_has_a_bounded_queue_and_delays_no_other(long bytes, int kept) throws Exception {
        Member one = start(1, PATIENT);
        Member two = startBesideFake(2, PATIENT, one);
        two.send(9, "first");
        Connection slow = accept(fake);

        for (int count = 0; count < 20_000; count++) {
            two.transport.send(9, "queued", bytes);
        }
        two.send(1, "other");
        assertThat(next(one.packets)).isEqualTo("2:other");

        FrameReader<String> frames = welcome(slow);
        for (int left = 1 + kept; left > 0; ) {
            List<String> frame = frames.read();
            assertThat(frame).hasSizeLessThanOrEqualTo(Math.min(left, 1 + FrameWriter.FULL_BYTES / "queued".length()));
            left -= frame.size();
        }
        two.send(9, "last");
        assertThat(frames.read()).containsExactly("last");
    }

    @Test
    void a_receiver_that_takes_nothing_gets_four_calls() throws Exception {
        Member one = start(1, PATIENT);
        one.takes = false;
        Connection peer = greet(one);

        for (int count = 1; count <= 6; count++) {
            write(peer, frame("" + count));
        }

        for (int count = 1; count <= 4; count++) {
            assertThat(next(one.packets)).isEqualTo("9:" + count);
        }
        assertThat(one.packets.poll(50, MILLISECONDS)).isNull();
        next(one.untaken).run();
        assertThat(next(one.packets)).isEqualTo("9:5");

        // The sixth frame still waits for a permit. It must not arrive after the frames of a newer connection.
        write(greet(one), frame("newer"));
        next(one.untaken).run();
        assertThat(next(one.packets)).isEqualTo("9:newer");
    }

    @Test
    void a_malformed_frame_closes_its_connection_with_one_warning() throws Exception {
        Member one = start(1, PATIENT);
        byte[] damaged = frame("packet");
        damaged[10]++;
        byte[] huge = ByteBuffer.allocate(8).putInt((64 << 20) + 1).array();

        for (byte[] bytes : List.of(damaged, damaged, huge, new byte[8], frame("valid", "invalid"))) {
            Connection peer = greet(one);
            write(peer, bytes);
            awaitEnd(peer);
        }

        String closed = "closed the connection from process 9: ";
        assertThat(List.of(next(one.warnings), next(one.warnings), next(one.warnings)))
                .containsExactlyInAnyOrder(
                        closed + "wrong checksum of a frame",
                        closed + "invalid length of a frame: it must be from 1 to 67108864",
                        closed + "malformed packet: java.lang.IllegalArgumentException: the codec refuses it");
        write(greet(one), frame("healthy"));
        assertThat(next(one.packets)).isEqualTo("9:healthy");
        assertThat(one.warnings).isEmpty();
    }

    @Test
    void garbage_delivers_nothing_and_leaves_the_member_working() throws Exception {
        Member one = start(1, PATIENT);
        byte[] greeting = bytes(greeting(9, address(fake), 1, Greeting.PACKETS));
        Random random = new Random(2);

        for (int round = 0; round < 100; round++) {
            byte[] garbage = new byte[1 + random.nextInt(100)];
            random.nextBytes(garbage);
            // A valid start leads the garbage to each field of the greeting, and to the first frame.
            int valid = Math.min(greeting.length, 1 + round);
            try (Connection peer = connect(one)) {
                peer.out.write(greeting, 0, valid);
                write(peer, garbage);
                peer.socket.shutdownOutput();
                awaitEnd(peer);
            }
        }

        write(greet(one), frame("healthy"));
        assertThat(next(one.packets)).isEqualTo("9:healthy");
        assertThat(one.addresses.peers()).containsExactly(9L);
        assertThat(one.warnings)
                .isNotEmpty()
                .doesNotHaveDuplicates()
                .noneMatch(line -> line.matches("(?s).*\\p{Cc}.*"));
    }

    // Broken connections

    @Test
    void a_process_that_ends_is_reported_and_is_reached_again_after_its_restart() throws Exception {
        Member one = start(1, PATIENT);
        Member two = start(2, PATIENT, one);
        two.pingUntil(1, one.packets);
        one.pingUntil(2, two.packets);

        two.close();
        assertThat(next(one.ended)).isEqualTo(2);
        assertThat(one.pingUntil(2, one.warnings)).startsWith("cannot reach process 2 at " + two.address);
        assertThatThrownBy(() -> one.transport.call(2, (in, out) -> 0)).hasMessageContaining("refused");
        assertThat(one.warnings).isEmpty();

        Member restarted = start("test", 2, Transport.listen(two.address), PATIENT);
        assertThat(one.pingUntil(2, restarted.packets)).isEqualTo("1:ping");
        assertThat(one.warnings).containsExactly("INFO process 2 is reachable again at " + two.address);

        one.warnings.clear();
        restarted.close();
        assertThat(one.pingUntil(2, one.warnings)).startsWith("cannot reach process 2");
    }

    @Test
    void a_connection_that_the_host_gives_up_is_replaced_by_the_next_packet() throws Exception {
        Member one = startBesideFake(1, PATIENT);
        one.send(9, "first");
        Connection dead = accept(fake);
        assertThat(welcome(dead).read()).containsExactly("first");

        one.transport.reconnect(9);
        one.send(9, "second");

        awaitEnd(dead);
        assertThat(welcome(accept(fake)).read()).containsExactly("second");
        assertThat(one.warnings).isEmpty();
    }

    @Test
    void a_greeting_leaves_a_live_connection_to_its_sender_alone() throws Exception {
        Member one = startBesideFake(1, PATIENT);
        one.send(9, "first");
        FrameReader<String> frames = welcome(accept(fake));
        assertThat(frames.read()).containsExactly("first");

        write(greet(one), frame("greeted"));
        next(one.packets);
        one.send(9, "second");

        assertThat(frames.read()).containsExactly("second");
    }

    @LongRun
    @Test
    void a_greeting_ends_a_handshake_with_its_sender_that_hangs() throws Exception {
        Member one = startBesideFake(1, new SocketLimits(10_000, WAIT_MILLIS, 0, 64, 64));
        one.send(9, "first");
        accept(fake);

        String warning = null;
        while (warning == null) {
            greet(one);
            warning = one.warnings.poll(200, MILLISECONDS);
        }

        assertThat(warning).startsWith("cannot reach process 9").doesNotContain("timed out");
    }

    @Test
    void a_reset_is_not_an_end_until_the_port_closes() throws Exception {
        Member one = start(1, PATIENT);
        Connection peer = greet(one);

        peer.socket.setSoLinger(true, 0);
        peer.close();
        accept(fake);
        accept(fake);
        assertThat(one.ended).isEmpty();

        // The port closes after the connection, as that of a killed process can.
        greet(one).close();
        accept(fake);
        fake.close();
        assertThat(next(one.ended)).isEqualTo(9);
        assertThat(one.warnings).isEmpty();
    }

    @Test
    void a_newer_connection_replaces_the_older_one_and_is_no_end() throws Exception {
        Member one = start(1, PATIENT);
        fake.close();
        Connection older = greet(one);

        Connection newer = greet(one);

        awaitEnd(older);
        write(newer, frame("newer"));
        assertThat(next(one.packets)).isEqualTo("9:newer");
        assertThat(one.ended.poll(50, MILLISECONDS)).isNull();
    }

    @Test
    void a_silent_connection_is_closed_and_is_no_end() throws Exception {
        Member one = start(1, SHORT_SILENCE);
        fake.close();
        Connection stranger = connect(one);
        write(stranger, new byte[] {(byte) (Greeting.MAGIC >>> 56)});

        awaitEnd(greet(one));
        awaitEnd(stranger);

        assertThat(next(one.warnings)).isEqualTo("closed the connection from process 9: Read timed out");
        assertThat(one.ended.poll(50, MILLISECONDS)).isNull();
    }

    @ParameterizedTest
    @CsvSource({"1", "20000000"})
    void a_connection_whose_far_end_has_vanished_or_reads_nothing_is_replaced(int bytes) throws Exception {
        Member one = startBesideFake(1, SHORT_SILENCE);
        one.send(9, "x".repeat(bytes));
        welcome(accept(fake));

        assertThat(one.pingUntil(9, one.warnings)).contains("process 9 has acknowledged nothing for 400 ms");

        one.send(9, "ping");
        assertThat(welcome(accept(fake)).read()).contains("ping");
    }

    @Test
    void a_frame_that_arrives_slowly_is_acknowledged_meanwhile() throws Exception {
        Member one = start(1, new SocketLimits(1000, 1000, 0, 64, 64));
        Connection peer = greet(one);
        byte[] frame = frame("x".repeat(5000));

        int sent = 0;
        while (peer.in.available() == 0) {
            write(peer, new byte[] {frame[sent++]});
            assertThat(one.packets.poll(2, MILLISECONDS)).isNull();
        }

        peer.out.write(frame, sent, frame.length - sent);
        peer.out.flush();
        assertThat(next(one.packets)).hasSize(5002);
    }

    // Greetings

    @Test
    void a_new_process_becomes_known_and_learns_the_others() throws Exception {
        Member one = start(1, PATIENT);
        Member two = start(2, PATIENT, one);
        two.pingUntil(1, one.packets);
        Member added = start(999, PATIENT, one);
        two.send(999, "too early");

        added.transport.call(1, (in, out) -> 0);
        assertThat(added.addresses.peers()).containsExactly(1L, 2L);
        added.send(2, "hello");
        assertThat(next(two.packets)).isEqualTo("999:hello");
        two.send(999, "welcome");

        assertThat(next(added.packets)).isEqualTo("2:welcome");
        assertThat(one.addresses.peers()).containsExactly(2L, 999L);
    }

    @Test
    void a_book_that_cannot_be_saved_is_reported_and_stops_nothing() throws Exception {
        Member one = start(1, PATIENT);
        Files.createDirectory(directory.resolve(Addresses.resolve(one.address).getPort() + ".new"));

        start(2, PATIENT, one).send(1, "hello");

        assertThat(next(one.packets)).isEqualTo("2:hello");
        assertThat(next(one.warnings)).startsWith("cannot save the addresses");
    }

    @ParameterizedTest
    @CsvSource(
            delimiter = '|',
            value = {
                "other | 1 | belongs to cluster 'other', and the receiver to 'test'",
                "test  | 3 | wants process 3, but has reached process 1"
            })
    void both_ends_report_a_refusal_once(String cluster, long to, String reason) throws Exception {
        Member one = start(1, PATIENT);
        Member two = start(cluster, 2, port(), PATIENT);
        two.addresses.put(to, one.address);

        assertThat(two.pingUntil(to, two.warnings)).contains("cannot reach process " + to, reason);
        assertThatThrownBy(() -> two.transport.call(to, (in, out) -> 0)).hasMessageContaining(reason);

        assertThat(one.warnings).singleElement().asString().contains("refused a connection", reason);
        assertThat(two.warnings).isEmpty();
        assertThat(one.addresses.peers()).isEmpty();
    }

    @Test
    void another_version_another_program_and_the_own_id_are_refused() throws Exception {
        Member one = start(1, PATIENT);
        byte[] version = bytes(greeting(9, address(fake), 1, Greeting.PACKETS));
        byte[] magic = version.clone();
        version[11] = 1;
        magic[1] = 'P';

        assertRefused(one, version, "the sender has protocol version 1, and the receiver has 2");
        assertRefused(one, magic, "the sender is not a member");
        assertRefused(one, bytes(greeting(1, address(fake), 1, Greeting.PACKETS)), "has the receiver's id");
        assertRefused(one, bytes(greeting(1000, address(fake), 1, Greeting.PACKETS)), "invalid process id 1000");
        assertRefused(one, bytes(greeting(9, address(fake), 1, 'X')), "invalid kind of connection");
    }

    @Test
    void a_second_process_with_an_id_is_refused_until_the_first_has_ended() throws Exception {
        Member one = start(1, PATIENT);
        Member first = start(2, PATIENT, one);
        Member second = start(2, PATIENT, one);
        first.send(1, "first");
        assertThat(next(one.packets)).isEqualTo("2:first");

        String reason = "process 2 runs at " + first.address + " and at " + second.address;
        assertThat(second.pingUntil(1, second.warnings)).contains(reason);
        assertThatThrownBy(() -> second.transport.call(1, (in, out) -> 0)).hasMessageContaining(reason);
        assertThat(one.addresses.book()).containsEntry(2L, first.address);

        first.close();
        assertThat(second.pingUntil(1, one.packets)).isEqualTo("2:ping");
        assertThat(one.addresses.book()).containsEntry(2L, second.address);
    }

    @Test
    void an_http_server_is_reported_as_no_member() throws Exception {
        HttpServer old = HttpServer.create(Addresses.resolve("127.0.0.1:0"), 0);
        opened.add(() -> old.stop(0));
        old.start();
        Member one = start(1, PATIENT);
        one.addresses.put(2, "127.0.0.1:" + old.getAddress().getPort());

        assertThat(one.pingUntil(2, one.warnings)).contains("the program there is not a member");
    }

    // Calls

    @Test
    void a_call_streams_in_both_directions_and_leaves_the_packets_alone() throws Exception {
        Member one = start(1, PATIENT);
        Connection packets = greet(one);
        byte[] state = new byte[3 << 20];
        new Random(3).nextBytes(state);
        one.answer = (in, out) -> {
            out.write(in.readNBytes(state.length));
            out.write(7);
            return 0;
        };

        Connection call = connect(one);
        greeting(9, address(fake), 1, Greeting.CALL).write(call.out);
        Greeting.readAnswer(call.in);
        byte[] answer = start(2, PATIENT, one).transport.call(1, (in, out) -> {
            out.write(state);
            out.flush();
            return in.readAllBytes();
        });

        assertThat(ByteBuffer.wrap(answer))
                .isEqualTo(ByteBuffer.allocate(state.length + 1)
                        .put(state)
                        .put((byte) 7)
                        .flip());
        assertThat(List.of(next(one.callers), next(one.callers))).containsExactlyInAnyOrder(2L, 9L);
        write(packets, frame("still open"));
        assertThat(next(one.packets)).isEqualTo("9:still open");
    }

    private static SocketLimits keeping(int millis) {
        return new SocketLimits(10 * WAIT_MILLIS, 10 * WAIT_MILLIS, millis, 64, 64);
    }

    /** Makes three calls, and returns how many connections have carried them. */
    private static int connectionsOfThreeCalls(Member caller, Member receiver) throws IOException {
        receiver.answer = (in, out) -> {
            out.write(in.read() + 1);
            return 0;
        };
        Set<Object> streams = Collections.newSetFromMap(new IdentityHashMap<>());
        for (int sent : new int[] {1, 'N', 3}) {
            int answer = caller.transport.call(receiver.id, (in, out) -> {
                streams.add(in);
                out.write(sent);
                out.flush();
                return in.read();
            });
            assertThat(answer).isEqualTo(sent + 1);
        }
        return streams.size();
    }

    @ParameterizedTest
    @CsvSource({"true, 3600000, 3600000, 1", "true, 0, 3600000, 3", "true, 3600000, 0, 3", "false, 3600000, 3600000, 3"
    })
    void calls_share_a_connection_until_either_end_finds_it_too_old_or_closes_it(
            boolean allowsFurtherCalls, int callerMillis, int receiverMillis, int connections) throws Exception {
        Member one = start(1, keeping(receiverMillis));
        one.allowsFurtherCalls = allowsFurtherCalls;
        Member two = start(2, keeping(callerMillis), one);

        assertThat(connectionsOfThreeCalls(two, one)).isEqualTo(connections);
        assertThat(one.warnings).isEmpty();
        assertThat(two.warnings).isEmpty();
    }

    @Test
    void a_kept_connection_that_no_call_needs_is_closed() throws Exception {
        Member one = start(1, keeping(3_600_000));
        one.allowsFurtherCalls = true;
        BlockingQueue<Integer> lastReads = new LinkedBlockingQueue<>();
        one.answer = (in, out) -> lastReads.add(in.read());
        Member two = start(2, new SocketLimits(400, 10 * WAIT_MILLIS, 3_600_000, 64, 64), one);

        two.transport.call(1, (in, out) -> 0);

        assertThat(next(lastReads)).isEqualTo(-1);
    }

    @Test
    void a_call_times_out_in_a_read_and_in_a_write() throws Exception {
        Member one = start(1, PATIENT);
        Member two = start(2, SHORT_CALLS, one);
        Semaphore never = new Semaphore(0);
        one.answer = (in, out) -> {
            never.acquireUninterruptibly();
            return 0;
        };

        try {
            assertThatThrownBy(() -> two.transport.call(1, (in, out) -> in.read()))
                    .hasMessageContaining("Read timed out");
            assertThatThrownBy(() -> two.transport.call(1, (in, out) -> flood(out)))
                    .hasMessageContaining("timed out");
        } finally {
            never.release(2);
        }
    }

    @Test
    void the_far_end_of_a_call_times_out_too() throws Exception {
        Member one = start(1, new SocketLimits(WAIT_MILLIS * 10, 100, 0, 64, 64));
        Member two = start(2, PATIENT, one);

        assertThat(two.transport.<Integer>call(1, (in, out) -> in.read())).isEqualTo(-1);
    }

    @Test
    void a_failed_call_costs_only_itself() throws Exception {
        Member one = start(1, PATIENT);
        Member two = start(2, PATIENT, one);
        one.answer = (in, out) -> {
            throw new IllegalArgumentException("unknown question");
        };

        assertThat(two.transport.<Integer>call(1, (in, out) -> in.read())).isEqualTo(-1);
        assertThat(next(one.warnings)).contains("process 2", "unknown question");
        assertThatThrownBy(() -> two.transport.call(7, (in, out) -> 0))
                .hasMessage("the address of process 7 is unknown");
    }

    // The port

    @LongRun
    @Test
    void a_peer_that_gets_no_packets_keeps_no_thread_until_it_gets_one() throws Exception {
        Member one = startBesideFake(1, SHORT_SILENCE);
        one.send(9, "first");
        welcome(accept(fake));

        Await.that(
                "the link has ended",
                () -> Thread.getAllStackTraces().values().stream()
                        .flatMap(Stream::of)
                        .noneMatch(call -> call.getClassName().equals(Link.class.getName())));

        one.send(9, "second");
        welcome(accept(fake));
    }

    @Test
    void a_connection_that_never_sends_a_byte_is_closed() throws Exception {
        assertThat(connect(start(1, new SocketLimits(50, 50, 0, 64, 64))).in.read())
                .isEqualTo(-1);
    }

    @Test
    void silent_connections_cannot_use_up_the_connections_of_members() throws Exception {
        Member one = start(1, new SocketLimits(10 * WAIT_MILLIS, 10 * WAIT_MILLIS, 0, 2, 1));
        Connection oldestSilent = connect(one);
        connect(one);
        write(greet(one), frame("member"));

        assertThat(next(one.packets)).isEqualTo("9:member");
        awaitEnd(oldestSilent);
        assertThatThrownBy(() -> greet(one)).hasMessageContaining("too many connections");
    }

    @Test
    void a_connection_that_has_ended_frees_its_place() throws Exception {
        Member one = start(1, new SocketLimits(10 * WAIT_MILLIS, 10 * WAIT_MILLIS, 0, 1, 1));
        Member two = start(2, PATIENT, one);
        one.answer = (in, out) -> 0;

        for (int count = 0; count < 3; count++) {
            assertThat(two.transport.<Integer>call(1, (in, out) -> in.read())).isEqualTo(-1);
        }
    }

    @Test
    void a_port_in_use_is_named() {
        assertThatThrownBy(() -> Transport.listen(address(fake)))
                .isInstanceOf(IOException.class)
                .hasMessageStartingWith("cannot listen at " + address(fake) + ": ");
    }

    @Test
    void closing_ends_all_connections_and_reports_nothing() throws Exception {
        Member one = startBesideFake(1, PATIENT);
        one.send(9, "waits for the answer to its greeting");
        Connection outgoing = accept(fake);
        Connection incoming = greet(one);
        fake.close();

        one.close();

        for (Connection connection : List.of(outgoing, incoming)) {
            awaitEnd(connection);
        }
        for (Thread thread : Thread.getAllStackTraces().keySet()) {
            if (thread.getName().startsWith("transport ")) {
                thread.join(WAIT_MILLIS);
                assertThat(thread.isAlive()).as(thread.getName()).isFalse();
            }
        }
        one.send(9, "after the end");
        assertThatThrownBy(() -> one.transport.call(9, (in, out) -> 0)).hasMessageContaining("the transport is closed");
        assertThat(one.warnings).isEmpty();
        assertThat(one.ended).isEmpty();
    }

    private Member start(long id, SocketLimits limits, Member... known) throws IOException {
        Member member = start("test", id, port(), limits);
        for (Member peer : known) {
            member.addresses.put(peer.id, peer.address);
        }
        return member;
    }

    private Member startBesideFake(long id, SocketLimits limits, Member... known) throws IOException {
        Member member = start(id, limits, known);
        member.addresses.put(9, address(fake));
        return member;
    }

    private Member start(String cluster, long id, ServerSocket port, SocketLimits limits) throws IOException {
        port.setSoTimeout(0);
        Addresses addresses = new Addresses(directory.resolve("" + port.getLocalPort()), id, address(port), Map.of());
        return keep(new Member(cluster, addresses, port, Optional.empty(), limits));
    }

    private ServerSocket port() throws IOException {
        ServerSocket port = keep(Transport.listen("127.0.0.1:0"));
        port.setSoTimeout(WAIT_MILLIS);
        return port;
    }

    private static String address(ServerSocket port) {
        return "127.0.0.1:" + port.getLocalPort();
    }

    private Connection connect(Member member) throws IOException {
        Socket socket = new Socket();
        socket.connect(Addresses.resolve(member.address));
        return keep(new Connection(socket, WAIT_MILLIS));
    }

    private Connection accept(ServerSocket port) throws IOException {
        return keep(new Connection(port.accept(), WAIT_MILLIS));
    }

    private <T extends AutoCloseable> T keep(T resource) {
        opened.add(resource);
        return resource;
    }

    /** Opens a connection for packets as process 9. */
    private Connection greet(Member member) throws IOException {
        Connection connection = connect(member);
        greeting(9, address(fake), member.id, Greeting.PACKETS).write(connection.out);
        Greeting.readAnswer(connection.in);
        return connection;
    }

    /** Accepts a greeting. The returned reader acknowledges nothing. */
    private static FrameReader<String> welcome(Connection connection) throws IOException {
        Greeting.read(connection.in);
        Greeting.accept(1, new Book(Map.of(), Map.of()), connection.out);
        return new FrameReader<>(
                connection.in, OutputStream.nullOutputStream(), CodedInputStream::readString, 0, () -> false);
    }

    private static Greeting greeting(long from, String address, long to, int kind) {
        return new Greeting("test", from, address, to, kind, new Book(Map.of(from, address), Map.of()));
    }

    private static byte[] bytes(Greeting greeting) throws IOException {
        ByteArrayOutputStream bytes = new ByteArrayOutputStream();
        greeting.write(new DataOutputStream(bytes));
        return bytes.toByteArray();
    }

    private void assertRefused(Member member, byte[] greeting, String reason) throws Exception {
        Connection connection = connect(member);
        write(connection, greeting);
        assertThatThrownBy(() -> Greeting.readAnswer(connection.in)).hasMessageContaining(reason);
        assertThat(next(member.warnings)).contains(reason);
    }

    private static void write(Connection connection, byte[] bytes) throws IOException {
        connection.out.write(bytes);
        connection.out.flush();
    }

    private static int flood(OutputStream out) throws IOException {
        byte[] mebibyte = new byte[1 << 20];
        while (true) {
            out.write(mebibyte);
        }
    }

    /** Returns when the far end has closed the connection, and throws after a timeout. */
    private static void awaitEnd(Connection connection) throws IOException {
        try {
            connection.in.transferTo(OutputStream.nullOutputStream());
        } catch (SocketException reset) {
            // A socket that is closed with unread bytes sends a reset.
        }
    }
}
