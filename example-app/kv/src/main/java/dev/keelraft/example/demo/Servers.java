package dev.keelraft.example.demo;

import dev.keelraft.example.etcd.EtcdClient;
import dev.keelraft.example.etcd.wire.StatusResponse;
import io.grpc.StatusRuntimeException;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import java.util.stream.Stream;

/** The three server processes of a group, and a client for each. Members are numbered from 0, and named from n1. */
final class Servers {
    /** The number of servers: the smallest group that survives the failure of one member. */
    static final int COUNT = 3;

    private static final Duration STATUS_TIMEOUT = Duration.ofSeconds(5);
    private static final Duration END_PATIENCE = Duration.ofSeconds(5);

    private final List<Integer> ports;
    private final List<ServerProcess> processes;
    private final List<EtcdClient> clients;

    /**
     * Creates the servers, without starting them.
     *
     * @param serverCommand starts a server when etcd's flags are added to it
     * @param directory gets a data directory and a log file for each server
     * @param ports two for each server: for clients and for the other members
     */
    Servers(List<String> serverCommand, Path directory, List<Integer> ports) {
        this.ports = List.copyOf(ports);
        clients = members().map(i -> new EtcdClient(clientUrl(i))).toList();
        processes = members()
                .map(i -> new ServerProcess(
                        memberName(i), command(serverCommand, directory, i), directory.resolve(memberName(i) + ".log")))
                .toList();
    }

    private static Stream<Integer> members() {
        return IntStream.range(0, COUNT).boxed();
    }

    private static String memberName(int member) {
        return "n" + (member + 1);
    }

    /** Returns the member's URL for clients. */
    String clientUrl(int member) {
        return "http://127.0.0.1:" + ports.get(2 * member);
    }

    /** Returns the member's URL for the other members. */
    String peerUrl(int member) {
        return "http://127.0.0.1:" + ports.get(2 * member + 1);
    }

    private List<String> command(List<String> serverCommand, Path directory, int member) {
        String cluster = members().map(i -> memberName(i) + "=" + peerUrl(i)).collect(Collectors.joining(","));
        return command(
                serverCommand, directory, memberName(member), clientUrl(member), peerUrl(member), cluster, "new");
    }

    /** Adds etcd's flags for a member to a command that starts a server. */
    static List<String> command(
            List<String> serverCommand,
            Path directory,
            String name,
            String clientUrl,
            String peerUrl,
            String cluster,
            String clusterState) {
        List<String> command = new ArrayList<>(serverCommand);
        command.addAll(List.of("--name", name));
        command.addAll(List.of("--data-dir", directory.resolve(name).toString()));
        command.addAll(List.of("--listen-client-urls", clientUrl));
        command.addAll(List.of("--advertise-client-urls", clientUrl));
        command.addAll(List.of("--listen-peer-urls", peerUrl));
        command.addAll(List.of("--initial-advertise-peer-urls", peerUrl));
        command.addAll(List.of("--initial-cluster", cluster));
        command.addAll(List.of("--initial-cluster-state", clusterState));
        command.addAll(List.of("--initial-cluster-token", "keel-demo"));
        return command;
    }

    /** Returns the processes, in the order of the members. */
    List<ServerProcess> processes() {
        return processes;
    }

    /** Returns a client for each member, in the order of the members. */
    List<EtcdClient> clients() {
        return clients;
    }

    /** Starts all servers. */
    void start() throws IOException {
        for (ServerProcess process : processes) {
            process.start();
        }
    }

    /** Starts a killed server again, with its data on disk. */
    void restart(int member) throws IOException {
        processes.get(member).start();
        clients.get(member).reconnect();
    }

    /** The leader of a term. */
    record Leader(int member, long term) {}

    /**
     * Returns the member that reports itself as the leader. If an old leader also does, because it does not know its
     * successor yet, returns the one with the higher term.
     *
     * @return empty if no member that answers reports itself as the leader
     */
    Optional<Leader> leader() {
        Leader newest = null;
        for (int i = 0; i < COUNT; i++) {
            Optional<StatusResponse> status = status(i);
            if (status.isPresent()
                    && status.get().getLeader() != 0
                    && status.get().getLeader() == status.get().getHeader().getMemberId()
                    && (newest == null || status.get().getRaftTerm() > newest.term)) {
                newest = new Leader(i, status.get().getRaftTerm());
            }
        }
        return Optional.ofNullable(newest);
    }

    /** Returns the status of the member, or empty if it does not run or does not answer. */
    Optional<StatusResponse> status(int member) {
        if (!processes.get(member).isRunning()) {
            return Optional.empty();
        }
        try {
            // While a server starts, its port is closed, and the client would wait longer after each attempt.
            clients.get(member).reconnect();
            return Optional.of(clients.get(member).status(STATUS_TIMEOUT));
        } catch (StatusRuntimeException e) {
            return Optional.empty();
        }
    }

    /** Returns the index that the member has applied, or 0 if it does not answer. */
    long applied(int member) {
        return status(member).map(StatusResponse::getRaftAppliedIndex).orElse(0L);
    }

    /** Returns a number that grows while servers work on their start. */
    long workOfStart() {
        return processes.stream().mapToLong(ServerProcess::workOfStart).sum();
    }

    /**
     * Checks that each server still runs, unless the demo has killed it.
     *
     * @throws DemoFailedException with the end of the log of a server that has ended by itself
     */
    void requireRunning() throws DemoFailedException {
        for (ServerProcess process : processes) {
            if (process.hasEndedByItself()) {
                throw new DemoFailedException(process.name() + " (pid " + process.pid()
                        + ") has exited unexpectedly. The end of its log:\n"
                        + process.logTail(12).stream()
                                .map(line -> "    " + line)
                                .collect(Collectors.joining("\n")));
            }
        }
    }

    /** Stops all servers with SIGTERM, and kills those that still run after five seconds. */
    void stop() throws InterruptedException {
        closeClients();
        processes.forEach(ServerProcess::terminate);
        for (ServerProcess process : processes) {
            process.awaitEnd(END_PATIENCE);
        }
    }

    /** Kills all servers, and prevents another start. */
    void kill() throws InterruptedException {
        closeClients();
        for (ServerProcess process : processes) {
            process.killPermanently();
        }
    }

    /** Closes the connections. The servers keep running. */
    void closeClients() {
        clients.forEach(EtcdClient::close);
    }
}
