package dev.keelraft.loop.example;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import com.sun.net.httpserver.HttpExchange;
import dev.keelraft.RawNode;
import dev.keelraft.Status;
import dev.keelraft.loop.Compaction;
import dev.keelraft.loop.Machine;
import dev.keelraft.loop.example.Member.Answer;
import dev.keelraft.testsupport.Await;
import dev.keelraft.testsupport.LongRun;
import java.io.BufferedReader;
import java.io.DataInputStream;
import java.io.DataOutputStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.InputStreamReader;
import java.net.InetAddress;
import java.net.Socket;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Set;
import java.util.SplittableRandom;
import java.util.TreeSet;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Runs {@link Member} as processes, which must either work, or end and say why. */
@LongRun
class ProcessTest extends Processes {
    private static final int STATE_MIB = Integer.getInteger("keel.loop.stateMib", 160);
    private static final int HEAP_MIB = Integer.getInteger("keel.loop.heapMib", 80);

    private final List<String> acknowledged = new ArrayList<>();
    private int writes;

    @ParameterizedTest
    @CsvSource({"thread, planned failure", "heap-in-apply, OutOfMemoryError", "heap-in-handler, OutOfMemoryError"})
    void a_dead_thread_or_a_full_heap_ends_the_process(String request, String cause) throws IOException {
        choosePorts(1);
        Process process = start(1, 24, "run");
        await(1, "ann");
        ask(1, request);
        assertEnds(process, cause);
    }

    @Test
    void a_pool_of_clients_keeps_its_connections() throws IOException {
        choosePorts(1);
        start(1, HEAP_MIB, "run");
        await(1, "votes");
        List<Socket> pool = new ArrayList<>();
        try {
            while (pool.size() < 300) {
                pool.add(new Socket(InetAddress.ofLiteral("127.0.0.1"), ports.getFirst()));
                assertAnswers(pool.getLast());
            }
            for (Socket kept : pool) {
                assertAnswers(kept);
            }
        } finally {
            for (Socket socket : pool) {
                socket.close();
            }
        }
    }

    private static void assertAnswers(Socket socket) throws IOException {
        socket.getOutputStream().write("HEAD /votes HTTP/1.1\r\nHost: member\r\n\r\n".getBytes(UTF_8));
        BufferedReader in = new BufferedReader(new InputStreamReader(socket.getInputStream(), UTF_8));
        assertThat(in.lines().takeWhile(line -> !line.isEmpty()).toList()).contains("HTTP/1.1 200 OK");
    }

    @Test
    void a_failed_start_ends_the_process() throws IOException {
        choosePorts(1);
        start(1, HEAP_MIB, "run");
        awaitSnapshot(1);
        kill();
        assertEnds(start(1, HEAP_MIB, "wrong-restore"), "NumberFormatException");
    }

    @Test
    void a_state_that_is_larger_than_the_heap_reaches_a_new_member_and_no_kill_loses_a_write() throws IOException {
        choosePorts(3);
        for (int id = 1; id <= 3; id++) {
            start(id, HEAP_MIB, "run");
        }
        await(1, "grow");
        awaitSnapshot(1, 2, 3);
        kill(3);

        // Kill each member while the transfer runs. The writes continue.
        start(1003, HEAP_MIB, "run");
        for (int victim : List.of(1003, 1, 2)) {
            Await.that("a transfer", PAUSE, () -> tryWrite() && hasSnapshotFile(1003));
            kill(victim);
            start(victim, HEAP_MIB, "run");
        }
        Await.that(
                "the vote of the new member",
                PAUSE,
                () -> tryWrite() && ask(1003, "votes").equals("true"));
        kill(1);
        Await.that("a write", PAUSE, this::tryWrite);

        assertThat(await(1003, "names").split(" ")).containsAll(acknowledged);
        assertThat(directory.resolve("1003.log")).content().contains("has restored " + STATE_MIB + " MiB");
        assertThat(List.of(2, 1003)).allMatch(id -> process(id).isAlive());
    }

    /** Writes until the members have released their first entries. */
    private void awaitSnapshot(int... ids) {
        for (int id : ids) {
            Await.that(
                    "a snapshot",
                    PAUSE,
                    () -> tryWrite() && ask(id, "compacted").equals("true"));
        }
    }

    private boolean tryWrite() {
        String name = "n" + ++writes;
        return !ask(1 + writes % Math.min(2, ports.size()), name).isEmpty() && acknowledged.add(name);
    }

    private boolean hasSnapshotFile(int id) {
        String[] files = directory.resolve("m" + id + "/raft/snap").toFile().list();
        return files != null && files.length > 0;
    }

    private void assertEnds(Process process, String cause) {
        Await.that("the end of the process", () -> !process.isAlive());
        assertThat(directory.resolve("1.log")).content().contains(cause);
        assertThat(process.exitValue()).isEqualTo(1);
    }

    private Process start(int id, int heapMib, String mode) throws IOException {
        return start(id, Service.class, "-Xmx" + heapMib + "m", "-XX:+UseG1GC", "-Dmode=" + mode, "-Dmib=" + STATE_MIB);
    }

    /** A user's program. Its state is a set of names. With the name "grow", its snapshots also have many generated bytes. */
    static final class Service implements Machine, Compaction {
        private static Object[] leak = {};
        private final Set<String> names = new TreeSet<>();

        public static void main(String[] flags) {
            Service service = new Service();
            Member.run(_ -> service, Member.OPTIONS, flags, Service::serve, service);
        }

        private static Answer serve(Member member, HttpExchange exchange) {
            String request = exchange.getRequestURI().getPath().substring(1);
            switch (request) {
                case "thread" ->
                    new Thread(() -> {
                                throw new IllegalStateException("planned failure");
                            })
                            .start();
                case "heap-in-handler" -> fillHeap();
                case "votes", "compacted" -> {
                    Status status = member.loop.call(RawNode::status).join();
                    boolean votes = status.confState().voters().contains(status.id())
                            && !status.confState().isJoint();
                    return new Answer(200, "" + (request.equals("votes") ? votes : status.firstIndex() > 1));
                }
                case "names" -> {}
                default -> {
                    return member.write(request.getBytes(UTF_8));
                }
            }
            return member.read(new byte[0]);
        }

        private static void fillHeap() {
            while (true) {
                leak = new Object[] {leak};
            }
        }

        @Override
        public boolean isDue(long entries, long entryBytes, long snapshotBytes) {
            return entries >= (snapshotBytes == 0 ? 10 : 200);
        }

        @Override
        public long releaseUpTo(long snapshotIndex, long safeIndex, long defaultIndex) {
            return safeIndex;
        }

        @Override
        public byte[] apply(long index, byte[] command) {
            String name = new String(command, UTF_8);
            if (name.equals("heap-in-apply")) {
                fillHeap();
            }
            names.add(name);
            return command;
        }

        @Override
        public byte[] query(byte[] question) {
            return String.join(" ", names).getBytes(UTF_8);
        }

        @Override
        public Capture capture() {
            byte[] text = query(new byte[0]);
            int mib = generatedMib();
            return out -> {
                new DataOutputStream(out).writeInt(text.length);
                out.write(text);
                for (int i = 0; i < mib; i++) {
                    out.write(block(i));
                }
            };
        }

        private int generatedMib() {
            return names.contains("grow") ? Integer.getInteger("mib") : 0;
        }

        private static byte[] block(int number) {
            byte[] block = new byte[1 << 20];
            new SplittableRandom(number).nextBytes(block);
            return block;
        }

        @Override
        public void clear() {
            names.clear();
        }

        @Override
        public void restore(InputStream in) throws IOException {
            if ("wrong-restore".equals(System.getProperty("mode"))) {
                throw new NumberFormatException("planned failure");
            }
            names.addAll(List.of(new String(in.readNBytes(new DataInputStream(in).readInt()), UTF_8).split(" ")));
            for (int i = 0; i < generatedMib(); i++) {
                if (!Arrays.equals(in.readNBytes(1 << 20), block(i))) {
                    throw new IOException("block " + i + " differs");
                }
            }
            System.err.println("has restored " + generatedMib() + " MiB");
        }
    }
}
