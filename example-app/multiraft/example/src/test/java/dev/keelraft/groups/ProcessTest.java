package dev.keelraft.groups;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import dev.keelraft.testsupport.Await;
import dev.keelraft.testsupport.LongRun;
import dev.keelraft.testsupport.Needs;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.net.Socket;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.Queue;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Tests what only a process of its own shows: its end, its log, and its limits. */
@LongRun
class ProcessTest {
    private final LocalServers servers;
    private final Path log;
    private final List<AutoCloseable> opened = new ArrayList<>();

    ProcessTest(@TempDir Path directory) throws IOException {
        servers = new LocalServers(directory, 1);
        log = directory.resolve("log");
    }

    @AfterEach
    void stop() throws Exception {
        servers.close();
        for (AutoCloseable resource : opened) {
            resource.close();
        }
    }

    @Test
    void a_restart_with_too_little_heap_ends_with_its_cause() throws IOException {
        servers.start(1);
        new Client(servers.clientAddresses, 10_000).create(0, 10_000);
        servers.close();

        for (String heap : List.of("-Xmx16m", "-Xmx32m")) {
            assertEndsWithFullHeap(start(List.of(), heap, "-XX:+UseSerialGC", Main.class.getName()));
        }
    }

    @ParameterizedTest
    @ValueSource(strings = {"-XX:+UseG1GC", "-XX:+UseSerialGC"})
    void a_state_that_outgrows_the_heap_ends_the_process_with_its_cause(String collector) throws IOException {
        Process process = start(List.of(), "-Xmx32m", collector, Growing.class.getName());
        servers.insist(1, "status");

        servers.ask(1, "POST /", "create 7");

        assertEndsWithFullHeap(process);
    }

    @Test
    void an_orderly_run_logs_only_its_begin_and_its_end() throws IOException {
        Needs.signals();
        for (int start = 0; start < 2; start++) {
            Process process = start(List.of(), Main.class.getName());
            servers.insist(1, "create 7");
            process.destroy();
            Await.that("the process ends", () -> !process.isAlive());

            assertThat(Files.readAllLines(log))
                    .filteredOn(line -> line.contains("process 1"))
                    .map(line -> line.replaceFirst("^[\\d-]{10}T[\\d:.]{12}[+-]\\d{4} INFO process 1: ", ""))
                    // In a shutdown hook, the JDK's logger may have closed already.
                    .filteredOn(line -> !line.equals("closes as planned"))
                    .containsExactly("serves at " + servers.addresses.get(0) + " as store 1");
        }
    }

    @Test
    void the_log_names_the_port_that_the_system_has_chosen_for_clients() throws IOException {
        servers.clientAddresses.set(0, "0");
        start(List.of(), Main.class.getName());

        servers.clientAddresses.set(0, Await.value("the log names the port", this::loggedClientAddress));

        servers.insist(1, "create 7");
    }

    @ParameterizedTest
    @ValueSource(strings = {"", "POST /"})
    void idle_clients_leave_open_files_for_the_log(String sent) throws IOException {
        Needs.shell();
        assumeTrue(Files.isDirectory(Path.of("/proc/self/fd")), "this system does not list open files");
        Process process = start(List.of("sh", "-c", "ulimit -n 256 && exec \"$@\"", "sh"), Main.class.getName());
        servers.insist(1, "create 7");

        List<Socket> clients = new ArrayList<>();
        for (int i = 0; i < 300; i++) {
            clients.add(servers.connect(1));
            opened.add(clients.get(i));
            clients.get(i).getOutputStream().write(sent.getBytes(UTF_8));
        }

        assertThat(servers.ask(1, "GET /", "")).doesNotStartWith("200");
        try (Stream<Path> files = Files.list(Path.of("/proc/" + process.pid() + "/fd"))) {
            assertThat(files).hasSizeLessThan(128);
        }
        for (Socket client : clients) {
            client.close();
        }
        servers.insist(1, "add 7 0");
    }

    private Optional<String> loggedClientAddress() {
        try {
            return Pattern.compile("INFO serves clients at (127\\.0\\.0\\.1:\\d+)\\R")
                    .matcher(Files.readString(log))
                    .results()
                    .map(line -> line.group(1))
                    .findFirst();
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    private void assertEndsWithFullHeap(Process process) throws IOException {
        Await.that("the process ends", () -> !process.isAlive());
        assertThat(process.exitValue()).isOne();
        assertThat(Files.readString(log)).contains("the process ends after a failure", "OutOfMemoryError");
    }

    private Process start(List<String> launcher, String... program) throws IOException {
        List<String> command = new ArrayList<>(launcher);
        command.add(Path.of(System.getProperty("java.home"), "bin", "java").toString());
        command.addAll(List.of("-XX:TieredStopAtLevel=1", "-cp", System.getProperty("java.class.path")));
        command.addAll(List.of(program));
        command.addAll(servers.flags(1));
        Process process = new ProcessBuilder(command)
                .redirectErrorStream(true)
                .redirectOutput(log.toFile())
                .start();
        opened.add(() -> process.destroyForcibly().waitFor());
        return process;
    }

    /** A process whose first state fills the heap with small objects, and keeps them. */
    static final class Growing {
        private static final Queue<Long> KEPT = new ConcurrentLinkedQueue<>();

        private Growing() {}

        public static void main(String[] args) throws IOException {
            Main.haltOnUncaught();
            Main.serve(LocalServers.open(List.of(args), group -> {
                while (true) {
                    KEPT.add(group);
                }
            }));
        }
    }
}
