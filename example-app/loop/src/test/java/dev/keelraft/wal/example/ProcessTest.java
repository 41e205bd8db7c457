package dev.keelraft.wal.example;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import dev.keelraft.map.Endpoint.Answer;
import dev.keelraft.map.Exit;
import dev.keelraft.testsupport.Await;
import dev.keelraft.testsupport.LongRun;
import dev.keelraft.testsupport.Ports;
import java.io.IOException;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse.BodyHandlers;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Runs {@link Member} as processes, which must either work, or end and say why. */
@LongRun
class ProcessTest {
    private static final HttpClient CLIENT =
            HttpClient.newBuilder().version(HttpClient.Version.HTTP_1_1).build();
    private static final Duration PAUSE = Duration.ofMillis(50);
    private static final int STATE_MIB = 24;

    private final List<Process> processes = new ArrayList<>();
    private final List<Integer> ports = new ArrayList<>();

    @TempDir
    private Path directory;

    @AfterEach
    void kill() {
        processes.forEach(process -> process.destroyForcibly().onExit().join());
    }

    @ParameterizedTest
    @CsvSource({"thread, planned failure", "heap-in-apply, OutOfMemoryError", "heap-in-handler, OutOfMemoryError"})
    void a_dead_thread_or_a_full_heap_ends_the_process(String request, String cause) throws IOException {
        choosePorts(1);
        Process process = start(1, 24, "run");
        await(1, "size");
        ask(1, request);
        assertEnds(process, cause);
    }

    @Test
    void a_failed_start_ends_the_process() throws IOException {
        choosePorts(1);
        start(1, 256, "snapshot-often");
        await(1, "grow");
        Await.that("a stored snapshot", () -> Integer.parseInt(await(1, "large")) >= 2);
        kill();
        assertEnds(start(1, STATE_MIB, "run"), "OutOfMemoryError");
        assertEnds(start(1, 256, "wrong-restore"), "NumberFormatException");
    }

    @Test
    void the_heap_that_the_tutorial_names_is_enough_to_send_the_state() throws IOException {
        int heapMib = STATE_MIB + 8 * STATE_MIB + 128;
        choosePorts(3);
        start(1, heapMib, "snapshot-often");
        start(2, heapMib, "snapshot-often");
        await(1, "grow");
        for (int i = 0; i < 5 * STATE_MIB; i++) {
            await(1, "large");
        }
        start(3, heapMib, "run");
        assertThat(await(3, "size")).isEqualTo(STATE_MIB + " MiB");
        assertThat(directory.resolve("3.log")).content().contains("restores");
        assertThat(processes).allMatch(Process::isAlive);
    }

    private void assertEnds(Process process, String cause) {
        Await.that("the end of the process", () -> !process.isAlive());
        assertThat(directory.resolve("1.log")).content().contains("the process ends", cause);
        assertThat(process.exitValue()).isEqualTo(1);
    }

    private void choosePorts(int count) throws IOException {
        for (int i = 0; i < count; i++) {
            ports.add(Ports.reserve());
        }
    }

    private Process start(int id, int heapMib, String mode) throws IOException {
        Path data = directory.resolve("m" + id);
        String java = Path.of(System.getProperty("java.home"), "bin", "java").toString();
        String founders = IntStream.range(0, ports.size())
                .mapToObj(i -> (i + 1) + "=" + ports.get(i))
                .collect(Collectors.joining(","));
        List<String> command = new ArrayList<>(List.of(java, "-cp", System.getProperty("java.class.path")));
        command.addAll(List.of("-Xmx" + heapMib + "m", "-XX:+UseG1GC", "-XX:TieredStopAtLevel=1", "-Dmode=" + mode));
        command.addAll(List.of(Service.class.getName(), "--id=" + id, "--data=" + data, "--founders=" + founders));
        if (!Files.exists(data)) {
            command.add("--first-start");
        }
        Process process = new ProcessBuilder(command)
                .redirectError(directory.resolve(id + ".log").toFile())
                .start();
        processes.add(process);
        return process;
    }

    private String await(int id, String request) {
        return Await.value(request, PAUSE, () -> Optional.of(ask(id, request)).filter(body -> !body.isEmpty()));
    }

    /** Returns the body of the answer, or nothing after a failure. */
    private String ask(int id, String request) {
        URI uri = URI.create("http://127.0.0.1:" + ports.get(id - 1) + "/" + request);
        return CLIENT.sendAsync(
                        HttpRequest.newBuilder(uri).timeout(Await.PATIENCE).build(), BodyHandlers.ofString())
                .handle((answer, failure) -> failure == null && answer.statusCode() == 200 ? answer.body() : "")
                .join();
    }

    /** A user's program. A command returns how many snapshots of the grown state have begun: all but the last are stored. */
    static final class Service implements MachineApplication.Machine {
        private static Object[] leak = {};
        private byte[] state = {};
        private int snapshots;

        public static void main(String[] flags) {
            Member.Api api = (member, request) ->
                    serve(member, request.getRequestURI().getPath().substring(1));
            if ("snapshot-often".equals(System.getProperty("mode"))) {
                Exit.onUncaught();
                new Member(new Service(), flags, api, 10);
            } else {
                Member.run(new Service(), flags, api);
            }
        }

        private static Answer serve(Member member, String request) throws IOException {
            switch (request) {
                case "thread" ->
                    new Thread(() -> {
                                throw new IllegalStateException("planned failure");
                            })
                            .start();
                case "heap-in-handler" -> fillHeap();
                case "size" -> {}
                default -> {
                    return member.write(request.equals("large") ? new byte[1 << 20] : request.getBytes(UTF_8));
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
        public byte[] apply(long index, byte[] command) {
            switch (new String(command, UTF_8)) {
                case "grow" -> state = new byte[STATE_MIB << 20];
                case "heap-in-apply" -> fillHeap();
                default -> {}
            }
            return Integer.toString(snapshots).getBytes(UTF_8);
        }

        @Override
        public byte[] query(byte[] question) {
            return ((state.length >> 20) + " MiB").getBytes(UTF_8);
        }

        @Override
        public byte[] snapshot() {
            snapshots += state.length > 0 ? 1 : 0;
            return state.clone();
        }

        @Override
        public void restore(byte[] snapshot) {
            System.err.println("restores");
            if ("wrong-restore".equals(System.getProperty("mode"))) {
                throw new NumberFormatException("planned failure");
            }
            state = snapshot.clone();
        }
    }
}
