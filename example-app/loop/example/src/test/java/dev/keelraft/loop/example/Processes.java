package dev.keelraft.loop.example;

import dev.keelraft.testsupport.Await;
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
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.TreeMap;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.io.TempDir;

/** The base of the tests that run {@link Member} as processes. */
abstract class Processes {
    static final Duration PAUSE = Duration.ofMillis(50);
    private static final HttpClient CLIENT =
            HttpClient.newBuilder().version(HttpClient.Version.HTTP_1_1).build();

    final List<Integer> ports = new ArrayList<>();
    final List<String> flagsOfFirstStart = new ArrayList<>();
    final List<String> flagsOfRestart = new ArrayList<>();
    private final Map<Integer, Process> processes = new TreeMap<>();

    @TempDir
    Path directory;

    @AfterEach
    void kill() {
        processes.keySet().forEach(this::kill);
    }

    Process process(int id) {
        return Objects.requireNonNull(processes.get(id));
    }

    void kill(int id) {
        process(id).destroyForcibly().onExit().join();
    }

    void choosePorts(int count) throws IOException {
        for (int i = 0; i < count; i++) {
            ports.add(Ports.reserve());
        }
    }

    Process start(int id, Class<?> program, String... options) throws IOException {
        Path data = directory.resolve("m" + id);
        String java = Path.of(System.getProperty("java.home"), "bin", "java").toString();
        String founders = IntStream.range(0, ports.size())
                .mapToObj(i -> (i + 1) + "=" + ports.get(i))
                .collect(Collectors.joining(","));
        List<String> command = new ArrayList<>(List.of(java, "-cp", System.getProperty("java.class.path")));
        command.add("-XX:TieredStopAtLevel=1");
        command.addAll(List.of(options));
        command.addAll(List.of(program.getName(), "--id=" + id, "--data=" + data, "--founders=" + founders));
        if (!Files.exists(data)) {
            command.add("--first-start");
            command.addAll(flagsOfFirstStart);
        } else {
            command.addAll(flagsOfRestart);
        }
        Process process = new ProcessBuilder(command)
                .redirectError(ProcessBuilder.Redirect.appendTo(
                        directory.resolve(id + ".log").toFile()))
                .start();
        processes.put(id, process);
        return process;
    }

    private URI uriOf(int id, String request) {
        return URI.create("http://127.0.0.1:" + ports.get(id % Flags.GENERATION - 1) + "/" + request);
    }

    String await(int id, String request) {
        return Await.value(request, PAUSE, () -> Optional.of(ask(id, request)).filter(body -> !body.isEmpty()));
    }

    /** Returns the body of the answer, or nothing after a failure. */
    String ask(int id, String request) {
        return ask(id, "GET", request);
    }

    String ask(int id, String method, String request) {
        return CLIENT.sendAsync(
                        HttpRequest.newBuilder(uriOf(id, request))
                                .method(method, HttpRequest.BodyPublishers.noBody())
                                .timeout(Await.PATIENCE)
                                .build(),
                        BodyHandlers.ofString())
                .handle((answer, failure) -> failure == null && answer.statusCode() == 200 ? answer.body() : "")
                .join();
    }
}
