package dev.keelraft.host.bank;

import static java.util.Objects.requireNonNull;

import dev.keelraft.host.Health;
import dev.keelraft.host.fixtures.Console;
import dev.keelraft.host.fixtures.MemberProcess;
import dev.keelraft.host.tcp.RaftClient;
import dev.keelraft.host.tcp.TcpOptions;
import dev.keelraft.testsupport.Await;
import dev.keelraft.testsupport.Ports;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentSkipListMap;
import java.util.concurrent.Executor;
import java.util.concurrent.TimeUnit;
import java.util.stream.Collectors;
import java.util.stream.IntStream;

/**
 * The processes of one bank on 127.0.0.1, with the ids 1 to 5. Like a supervisor, this class restarts each process that
 * ends, until {@link #stop} or {@link #kill} disables its member.
 */
public final class BankProcesses implements AutoCloseable {
    /** Frequent questions would take the processors from the members. */
    static final Duration POLL_PAUSE = Duration.ofMillis(50);

    private static final int MOST = 5;
    /** A restart may wait for the lock, whose owner needs the common pool to learn that a process has ended. */
    private static final Executor AFTER_PAUSE =
            CompletableFuture.delayedExecutor(300, TimeUnit.MILLISECONDS, Thread::startVirtualThread);

    private final Class<?> main;
    private final List<String> options;
    private final List<String> lastArguments;
    private final List<Integer> clientPorts = Ports.reserve(MOST);
    private final Map<Integer, MemberProcess> running = new ConcurrentSkipListMap<>();
    private final Map<Integer, List<String>> moreOptions = new TreeMap<>();
    private List<Integer> ports = Ports.reserve(MOST);
    private final Path directory;
    private final long cluster = 78;

    /**
     * Starts no member yet.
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
    }

    public String addressOf(int member) {
        return "127.0.0.1:" + ports.get(member - 1);
    }

    /** Returns the address at which a member serves clients. */
    public String clientAddressOf(int member) {
        return "127.0.0.1:" + clientPorts.get(member - 1);
    }

    public Path directoryOf(int member) {
        return directory.resolve("data" + member);
    }

    /** Returns what a member has logged. */
    String logOf(int member) {
        try {
            return Files.readString(directory.resolve("log" + member));
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    public long cluster() {
        return cluster;
    }

    /** Gives all members other addresses for their later starts. */
    synchronized void move() throws IOException {
        ports = Ports.reserve(MOST);
    }

    /** Returns the addresses of the members from 1 to this one. */
    Map<Long, String> upTo(int last) {
        return IntStream.rangeClosed(1, last).boxed().collect(Collectors.toMap(Long::valueOf, this::addressOf));
    }

    /** Returns a client that knows the addresses of all members, also of later ones. */
    public RaftClient connect() {
        return RaftClient.connect(
                cluster,
                IntStream.rangeClosed(1, MOST).mapToObj(this::clientAddressOf).toList(),
                TcpOptions.defaults());
    }

    /** Starts the members 1 to 3. */
    public BankProcesses startThree() throws IOException {
        for (int member = 1; member <= 3; member++) {
            start(member);
        }
        return this;
    }

    /** Starts a member, with some more options for its JVM. */
    public synchronized void start(int member, String... more) throws IOException {
        moreOptions.put(member, List.of(more));
        launch(member);
    }

    private void launch(int member) throws IOException {
        List<String> arguments = new ArrayList<>(List.of(
                Long.toString(cluster),
                Integer.toString(member),
                directoryOf(member).toString(),
                clientAddressOf(member),
                IntStream.rangeClosed(1, Math.max(3, member))
                        .mapToObj(each -> each + "=" + addressOf(each))
                        .collect(Collectors.joining(","))));
        arguments.addAll(lastArguments);
        // RocksDB unpacks its library there, and a killed process leaves it.
        List<String> all = new ArrayList<>(List.of("-Djava.io.tmpdir=" + directory));
        all.addAll(options);
        all.addAll(requireNonNull(moreOptions.get(member)));
        MemberProcess process = new MemberProcess(main, all, arguments, directory.resolve("log" + member));
        running.put(member, process);
        var _ = process.ended().thenRunAsync(() -> restart(member, process), AFTER_PAUSE);
    }

    private synchronized void restart(int member, MemberProcess ended) {
        if (ended.equals(running.get(member))) {
            try {
                launch(member);
            } catch (IOException e) {
                throw new UncheckedIOException(e);
            }
        }
    }

    /** Waits until the supervisor has restarted a member, and returns the new process. */
    MemberProcess awaitRestart(int id) {
        MemberProcess before = member(id);
        Await.that("the restart of member " + id, () -> !member(id).equals(before));
        return member(id);
    }

    /** Kills the processes of some members at once. The supervisor restarts them. */
    synchronized void crash(List<Integer> members) {
        members.forEach(id -> member(id).kill());
    }

    /** Kills the process of a member, which the supervisor restarts with an empty directory. Returns the old one. */
    synchronized Path loseDisk(int id) throws IOException {
        member(id).kill();
        return Files.move(directoryOf(id), directory.resolve("lost" + id));
    }

    /** Disables a member, and ends it as {@code kill -9} does. */
    public synchronized void kill(int member) {
        requireNonNull(running.remove(member)).kill();
    }

    /** Disables a member, and lets it close its host. */
    synchronized void stop(int member) {
        requireNonNull(running.remove(member)).stop();
    }

    public List<Integer> members() {
        return List.copyOf(running.keySet());
    }

    public MemberProcess member(int id) {
        return requireNonNull(running.get(id));
    }

    /** Types a line into the console of a member, until it does not fail. */
    public String ask(int member, String line) {
        return Await.value(
                "an answer to " + line,
                POLL_PAUSE,
                () -> member(member).tryAsk(line).filter(answer -> !answer.startsWith(Console.FAILED)));
    }

    /** Waits until a member says that its health is so. */
    void await(int member, Health.State state) {
        Await.that(
                "member " + member + " is " + state,
                POLL_PAUSE,
                () -> ask(member, "health").contains("state=" + state + ","));
    }

    /** Returns the member that leads, as soon as a running one does. */
    public int leader() {
        return Await.value(
                "a leader",
                POLL_PAUSE,
                () -> members().stream()
                        .filter(id -> ask(id, "status").contains("leader=" + id + ","))
                        .findFirst());
    }

    @Override
    public void close() {
        members().forEach(this::kill);
    }
}
