package dev.keelraft.example.server;

import dev.keelraft.example.Main;
import dev.keelraft.testsupport.Await;
import java.io.IOException;
import java.net.URI;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.TimeUnit;

/** Runs a member in a separate process, which a test can kill with SIGKILL, as if its machine had crashed. */
final class ServerProcess {
    private final List<String> command = new ArrayList<>();
    private final Map<String, String> environment;
    private final Path log;
    private Process process;
    private int starts;

    /** Starts one of several members; the other members have the same list of peers. */
    ServerProcess(Path directory, int member, List<URI> peers, List<URI> clients, List<String> more)
            throws IOException {
        this(directory, member, peers, clients, List.of(), more, Map.of());
    }

    /** Starts a member with options for its JVM, and with additional environment variables. */
    ServerProcess(
            Path directory,
            int member,
            List<URI> peers,
            List<URI> clients,
            List<String> jvmOptions,
            List<String> more,
            Map<String, String> environment)
            throws IOException {
        this.environment = environment;
        String name = "m" + member;
        StringBuilder cluster = new StringBuilder();
        for (int i = 1; i <= peers.size(); i++) {
            cluster.append(i == 1 ? "" : ",").append('m').append(i).append('=').append(peers.get(i - 1));
        }
        command.add(Path.of(System.getProperty("java.home"), "bin", "java").toString());
        // Surefire passes the class path to the JVM of the tests under a different name.
        command.addAll(List.of(
                "-cp",
                System.getProperty("surefire.test.class.path", System.getProperty("java.class.path")),
                "-Dlogback.configurationFile=logback.xml",
                "-Xmx256m",
                "-XX:TieredStopAtLevel=1"));
        command.addAll(jvmOptions);
        command.add(Main.class.getName());
        command.addAll(List.of(
                "server",
                "--name=" + name,
                "--data-dir=" + directory.resolve(name),
                "--listen-client-urls=" + clients.get(member - 1),
                "--advertise-client-urls=" + clients.get(member - 1),
                "--listen-peer-urls=" + peers.get(member - 1),
                "--initial-advertise-peer-urls=" + peers.get(member - 1),
                "--initial-cluster=" + cluster,
                "--heartbeat-interval=50",
                "--election-timeout=500"));
        command.addAll(more);
        log = directory.resolve(name + ".log");
        process = run();
    }

    private Process run() throws IOException {
        ProcessBuilder builder = new ProcessBuilder(command)
                .redirectErrorStream(true)
                .redirectOutput(ProcessBuilder.Redirect.appendTo(log.toFile()));
        builder.environment().putAll(environment);
        starts++;
        return builder.start();
    }

    /** Kills the process with SIGKILL. */
    void kill() throws InterruptedException {
        process.destroyForcibly().waitFor();
    }

    /** Restarts the member with its existing data. */
    void restart() throws IOException {
        process = run();
    }

    /** Sends SIGTERM, without waiting for the end. */
    void terminate() {
        process.destroy();
    }

    /** Sends SIGTERM; returns the exit code. */
    int stop() throws InterruptedException {
        process.destroy();
        return awaitEnd();
    }

    /** Waits until the process has ended; returns the exit code. */
    int awaitEnd() throws InterruptedException {
        if (!process.waitFor(Await.SECONDS, TimeUnit.SECONDS)) {
            throw new AssertionError("it does not end:\n" + log());
        }
        return process.exitValue();
    }

    int starts() {
        return starts;
    }

    long pid() {
        return process.pid();
    }

    boolean isAlive() {
        return process.isAlive();
    }

    /** Returns the output of the process. */
    String log() {
        try {
            return Files.readString(log);
        } catch (IOException e) {
            return e.toString();
        }
    }
}
