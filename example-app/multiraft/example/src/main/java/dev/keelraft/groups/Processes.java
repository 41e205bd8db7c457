package dev.keelraft.groups;

import java.io.File;
import java.io.IOException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.ConcurrentHashMap;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import java.util.stream.Stream;

/** Processes on free ports of this machine. The first three are the founders, and start at once. */
final class Processes implements AutoCloseable {
    final List<String> clientAddresses;
    private final List<String> addresses;
    private final Path directory;
    private final List<String> program;
    private final Map<Integer, Process> running = new ConcurrentHashMap<>();

    /** Starts the founders. The program is the options of the JVM, and the main class. */
    Processes(Path directory, int count, List<String> program) throws IOException {
        this.directory = directory;
        this.program = program;
        List<String> free = freeAddresses(2 * count);
        addresses = free.subList(0, count);
        clientAddresses = free.subList(count, 2 * count);
        Runtime.getRuntime().addShutdownHook(new Thread(this::close));
        for (int id = 1; id <= Client.FOUNDERS; id++) {
            start(id);
        }
    }

    private static List<String> freeAddresses(int count) throws IOException {
        if (count == 0) {
            return List.of();
        }
        try (ServerSocket socket = new ServerSocket(0, 1, InetAddress.getLoopbackAddress())) {
            return Stream.concat(Stream.of("127.0.0.1:" + socket.getLocalPort()), freeAddresses(count - 1).stream())
                    .toList();
        }
    }

    void start(int id) throws IOException {
        Path data = data(id);
        List<String> command = new ArrayList<>();
        command.add(Path.of(System.getProperty("java.home"), "bin", "java").toString());
        command.addAll(List.of("-Xmx256m", "-cp", System.getProperty("java.class.path")));
        command.addAll(program);
        command.addAll(flags(id));
        ProcessBuilder builder = new ProcessBuilder(command);
        running.put(
                id,
                builder.redirectErrorStream(true)
                        .redirectOutput(ProcessBuilder.Redirect.appendTo(new File(data + ".txt")))
                        .start());
    }

    List<String> flags(int id) {
        return flags(id, data(id), addresses, clientAddresses);
    }

    static List<String> flags(int id, Path data, List<String> addresses, List<String> clientAddresses) {
        String founders = IntStream.range(0, Math.min(Client.FOUNDERS, addresses.size()))
                .mapToObj(i -> (i + 1) + "=" + addresses.get(i))
                .collect(Collectors.joining(","));
        return List.of(
                "--id=" + id,
                "--data=" + data,
                "--founders=" + founders,
                "--address=" + addresses.get(id - 1),
                "--clients=" + clientAddresses.get(id - 1));
    }

    Process process(int id) {
        return Objects.requireNonNull(running.get(id));
    }

    /** Ends a process as {@code kill -9} does. */
    void kill(int id) {
        process(id).destroyForcibly().onExit().join();
    }

    /** Deletes the directory of a process that does not run. */
    void wipe(int id) throws IOException {
        RescueCommand.deleteAll(data(id));
    }

    Path data(int id) {
        return directory.resolve("member-" + id);
    }

    @Override
    public void close() {
        running.keySet().forEach(this::kill);
    }
}
