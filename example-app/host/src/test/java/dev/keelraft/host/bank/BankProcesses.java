package dev.keelraft.host.bank;

import static java.util.Objects.requireNonNull;

import dev.keelraft.host.JavaProcess;
import dev.keelraft.host.tcp.FreePorts;
import dev.keelraft.testsupport.Await;
import java.io.BufferedReader;
import java.io.IOException;
import java.io.InputStreamReader;
import java.net.InetAddress;
import java.net.Socket;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.ConcurrentSkipListMap;
import java.util.stream.Collectors;
import java.util.stream.IntStream;

/** The processes of one bank on 127.0.0.1. Any thread may ask them; one starts and kills them. */
public final class BankProcesses implements AutoCloseable {
    static final String FAILED = "failed: ";

    private final Path directory;
    private final Class<?> main;
    private final List<String> options;
    private final List<String> lastArguments;
    private final List<Integer> ports = FreePorts.find(8);
    private final Map<Integer, Process> running = new ConcurrentSkipListMap<>();

    /**
     * Starts the members 1 to 3. Member 4 can join later.
     *
     * @param main takes the arguments of {@link BankMember}
     * @param options for the JVMs
     */
    public BankProcesses(
            Path directory, Class<?> main, List<String> options, BankMember.Store store, long snapshotLogBytes)
            throws IOException {
        this.directory = directory;
        this.main = main;
        this.options = options;
        this.lastArguments = List.of(store.name(), Long.toString(snapshotLogBytes));
        for (int member = 1; member <= 3; member++) {
            start(member);
        }
    }

    public String addressOf(int member) {
        return "127.0.0.1:" + ports.get(2 * member - 2);
    }

    public Path directoryOf(int member) {
        return directory.resolve("data" + member);
    }

    public void start(int member) throws IOException {
        List<String> arguments = new ArrayList<>(List.of(
                Integer.toString(member),
                directoryOf(member).toString(),
                Integer.toString(ports.get(2 * member - 1)),
                IntStream.rangeClosed(1, Math.max(3, member))
                        .mapToObj(each -> each + "=" + addressOf(each))
                        .collect(Collectors.joining(","))));
        arguments.addAll(lastArguments);
        // RocksDB unpacks its library there, and a killed process leaves it.
        List<String> all = new ArrayList<>(List.of("-Djava.io.tmpdir=" + directory));
        all.addAll(options);
        running.put(member, JavaProcess.start(main, all, arguments, directory.resolve("log" + member)));
    }

    /** Ends a member as {@code kill -9} does. */
    public void kill(int member) {
        requireNonNull(running.remove(member)).destroyForcibly().onExit().join();
    }

    public List<Integer> members() {
        return List.copyOf(running.keySet());
    }

    public long pidOf(int member) {
        return requireNonNull(running.get(member)).pid();
    }

    /** Sends a line once. Returns empty if it has failed. */
    public Optional<String> tryToAsk(int member, String line) {
        try (Socket socket = new Socket(InetAddress.getLoopbackAddress(), ports.get(2 * member - 1))) {
            socket.setSoTimeout(1_000 * Await.SECONDS);
            socket.getOutputStream().write((line + "\n").getBytes(StandardCharsets.UTF_8));
            return Optional.ofNullable(
                            new BufferedReader(new InputStreamReader(socket.getInputStream(), StandardCharsets.UTF_8))
                                    .readLine())
                    .filter(answer -> !answer.startsWith(FAILED));
        } catch (IOException e) {
            return Optional.empty();
        }
    }

    /** Sends a line until a member answers it. */
    public String ask(int member, String line) {
        return Await.value(
                "an answer of member " + member + " to " + line, Duration.ofMillis(20), () -> tryToAsk(member, line));
    }

    /** Returns the member that leads, as soon as a running one does. */
    public int leader() {
        return Await.value(
                "a leader",
                () -> members().stream()
                        .filter(member -> ask(member, "leader").equals(member.toString()))
                        .findFirst());
    }

    @Override
    public void close() {
        members().forEach(this::kill);
    }
}
