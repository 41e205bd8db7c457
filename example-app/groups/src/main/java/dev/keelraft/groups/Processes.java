package dev.keelraft.groups;

import java.io.File;
import java.io.IOException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.ConcurrentHashMap;
import java.util.stream.Stream;

/** Three members in processes of their own, on free ports of this machine. */
final class Processes implements AutoCloseable {
    final List<String> addresses = freeAddresses();
    private final Path directory;
    private final Map<Integer, Process> running = new ConcurrentHashMap<>();

    Processes(Path directory) throws IOException {
        this.directory = directory;
        Runtime.getRuntime().addShutdownHook(new Thread(this::close));
        for (int id = 1; id <= addresses.size(); id++) {
            start(id);
        }
    }

    static List<String> freeAddresses() throws IOException {
        try (ServerSocket one = freePort();
                ServerSocket two = freePort();
                ServerSocket three = freePort()) {
            return Stream.of(one, two, three)
                    .map(socket -> "127.0.0.1:" + socket.getLocalPort())
                    .toList();
        }
    }

    private static ServerSocket freePort() throws IOException {
        return new ServerSocket(0, 1, InetAddress.getLoopbackAddress());
    }

    void start(int id) throws IOException {
        String java = Path.of(System.getProperty("java.home"), "bin", "java").toString();
        Path data = directory.resolve("member-" + id);
        ProcessBuilder builder = new ProcessBuilder(
                java,
                "-Xmx256m",
                "-cp",
                System.getProperty("java.class.path"),
                Main.class.getName(),
                "--id=" + id,
                "--data=" + data,
                "--founders=" + Client.founders(addresses));
        running.put(
                id,
                builder.redirectErrorStream(true)
                        .redirectOutput(ProcessBuilder.Redirect.appendTo(new File(data + ".txt")))
                        .start());
    }

    Process process(int id) {
        return Objects.requireNonNull(running.get(id));
    }

    /** Ends a process as {@code kill -9} does. */
    void kill(int id) {
        process(id).destroyForcibly().onExit().join();
    }

    @Override
    public void close() {
        running.keySet().forEach(this::kill);
    }
}
