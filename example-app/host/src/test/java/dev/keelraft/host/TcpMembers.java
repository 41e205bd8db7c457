package dev.keelraft.host;

import static java.util.Objects.requireNonNull;

import dev.keelraft.host.tcp.FreePorts;
import dev.keelraft.host.tcp.TcpOptions;
import dev.keelraft.host.tcp.TcpTransport;
import dev.keelraft.testsupport.Await;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.function.Supplier;
import java.util.stream.Collectors;
import java.util.stream.LongStream;

/** Whole hosts with their threads, real files and TCP on 127.0.0.1, with a short tick. */
final class TcpMembers implements AutoCloseable {
    static final long CLUSTER = 5;
    static final long GROUP = 1;
    static final byte[] COMMAND = {1};

    /** The id of the cluster, for later starts. */
    long id = CLUSTER;

    private final Path directory;
    private final Map<Long, String> addresses = new TreeMap<>();
    private final Map<Long, RaftHost> hosts = new TreeMap<>();
    private final Map<Long, Integer> disks = new HashMap<>();

    TcpMembers(Path directory) {
        this.directory = directory;
    }

    static HostOptions.Builder options() {
        return HostOptions.builder()
                .tick(Duration.ofMillis(10))
                .electionTicks(20)
                .loopThreads(1)
                .requestTimeout(Await.PATIENCE);
    }

    String address(long member) {
        return addresses.computeIfAbsent(member, any -> {
            try {
                return "127.0.0.1:" + FreePorts.find(1).get(0);
            } catch (IOException e) {
                throw new UncheckedIOException(e);
            }
        });
    }

    /** Returns the present addresses of the members from 1 to this one. */
    Map<Long, String> upTo(long last) {
        return LongStream.rangeClosed(1, last).boxed().collect(Collectors.toMap(member -> member, this::address));
    }

    Path directory(long member) {
        return directory.resolve(member + "-" + disks.getOrDefault(member, 0));
    }

    TcpTransport transport(long member) {
        return new TcpTransport(id, member, address(member), TcpOptions.defaults());
    }

    RaftHost open(long member, HostOptions.Builder options) throws IOException {
        return open(member, transport(member), options);
    }

    RaftHost open(long member, Transport transport, HostOptions.Builder options) throws IOException {
        RaftHost host = RaftHost.open(directory(member), id, member, transport, options.build());
        hosts.put(member, host);
        return host;
    }

    RaftGroup<Scripted> start(long member, Map<Long, String> founders) throws IOException {
        return open(member, options()).group(GROUP, new Scripted.Script()::machine, founders);
    }

    /** Starts the members 1 to 3. */
    List<RaftGroup<Scripted>> startThree() throws IOException {
        return List.of(start(1, upTo(3)), start(2, upTo(3)), start(3, upTo(3)));
    }

    RaftHost host(long member) {
        return requireNonNull(hosts.get(member));
    }

    void wipe(long member) {
        host(member).close();
        disks.merge(member, 1, Integer::sum);
    }

    void move(long member) {
        host(member).close();
        addresses.remove(member);
    }

    /** Repeats a request while it fails without an effect, as clients do during an election. */
    static <T> T done(Supplier<CompletableFuture<T>> request) {
        return Await.value("an answer", () -> {
            try {
                return Optional.of(request.get().join());
            } catch (CompletionException e) {
                if (e.getCause() instanceof RequestFailedException failed
                        && !failed.failure().mayBeExecuted()) {
                    return Optional.empty();
                }
                throw e;
            }
        });
    }

    /** Executes a command once, whatever happens to the leader, and returns how many the group has executed then. */
    static int write(RaftGroup<Scripted> group) {
        long session = Await.value(
                "a session",
                () -> group.openSession()
                        .thenApply(Optional::of)
                        .exceptionally(TcpMembers::unlessStopped)
                        .join());
        return Await.value(
                "an answer",
                () -> group.propose(session, 1, COMMAND)
                        .thenApply(Optional::of)
                        .exceptionally(TcpMembers::unlessStopped)
                        .join())[0];
    }

    private static <T> Optional<T> unlessStopped(Throwable failure) {
        if (failure.getCause() instanceof RequestFailedException e && e.failure() != RequestFailure.STOPPED) {
            return Optional.empty();
        }
        throw new AssertionError(failure);
    }

    static int read(RaftGroup<Scripted> group) {
        return done(() -> group.read(Scripted::count));
    }

    @Override
    public void close() {
        hosts.values().forEach(RaftHost::stop);
        hosts.values().forEach(RaftHost::close);
    }
}
