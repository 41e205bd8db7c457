package dev.keelraft.groups;

import static java.nio.charset.StandardCharsets.UTF_8;

import dev.keelraft.multiraft.StateMachine;
import dev.keelraft.testsupport.Await;
import dev.keelraft.testsupport.Ports;
import java.io.IOException;
import java.net.InetAddress;
import java.net.Socket;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.function.LongFunction;
import picocli.CommandLine;
import picocli.CommandLine.Model.OptionSpec;

/** Founders in the JVM of a test. */
final class LocalServers implements AutoCloseable {
    final List<String> addresses;
    final List<String> clientAddresses;
    private final Path directory;
    private final Map<Integer, Server> running = new HashMap<>();

    LocalServers(Path directory, int count) throws IOException {
        this.directory = directory;
        addresses = reserveAddresses(count);
        clientAddresses = reserveAddresses(count);
    }

    static List<String> reserveAddresses(int count) throws IOException {
        List<String> addresses = new ArrayList<>();
        for (int i = 0; i < count; i++) {
            addresses.add(Ports.reserveAddress());
        }
        return addresses;
    }

    Path data(int id) {
        return directory.resolve("member-" + id);
    }

    List<String> flags(int id) {
        return Processes.flags(id, data(id), addresses, clientAddresses);
    }

    void start(int... ids) throws IOException {
        for (int id : ids) {
            start(id, flags(id), group -> new Numbers());
        }
    }

    void start(int id, List<String> typed, LongFunction<StateMachine> machines) throws IOException {
        running.put(id, open(typed, machines));
    }

    /** Opens a server with the flags of {@link Main}, and another state. */
    static Server open(List<String> typed, LongFunction<StateMachine> machines) throws IOException {
        Flags flags = new Flags();
        CommandLine line = new CommandLine(flags);
        line.getCommandSpec()
                .addOption(OptionSpec.builder("--clients").type(String.class).build());
        String clients = line.parseArgs(typed.toArray(String[]::new)).matchedOptionValue("--clients", "");
        return new Server(flags, clients, machines);
    }

    Server server(int id) {
        return Objects.requireNonNull(running.get(id));
    }

    Socket connect(int id) throws IOException {
        return new Socket(
                InetAddress.getLoopbackAddress(),
                Integer.parseInt(clientAddresses.get(id - 1).replaceAll(".*:", "")));
    }

    /** Returns the status and the body of the answer, or the exception. */
    String ask(int id, String methodAndPath, String body) {
        String length = body.isEmpty() ? "" : "Content-Length: " + body.getBytes(UTF_8).length + "\r\n";
        return exchange(id, methodAndPath + " HTTP/1.0\r\n" + length + "\r\n" + body)
                .replaceFirst("(?s)^\\S+ (\\d+ ).*?\r\n\r\n", "$1")
                .strip();
    }

    /** Sends the whole request before it reads. Returns the answer with its headers, or the exception. */
    String exchange(int id, String request) {
        try (Socket socket = connect(id)) {
            socket.setSoTimeout(1000 * Await.SECONDS);
            socket.getOutputStream().write(request.getBytes(UTF_8));
            return new String(socket.getInputStream().readAllBytes(), UTF_8);
        } catch (IOException e) {
            return e.toString();
        }
    }

    void insist(int id, String line) {
        Await.that("'" + line + "' succeeds", () -> ask(id, "POST /", line).startsWith("200 ok"));
    }

    @Override
    public void close() {
        running.values().parallelStream().forEach(Server::close);
    }
}
