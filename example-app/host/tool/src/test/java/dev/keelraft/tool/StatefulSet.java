package dev.keelraft.tool;

import static java.nio.charset.StandardCharsets.UTF_8;
import static java.util.Objects.requireNonNull;

import bank.Bank;
import bank.BankServer;
import dev.keelraft.host.fixtures.JavaProcess;
import dev.keelraft.host.fixtures.Release;
import dev.keelraft.host.internal.disk.StoreDirectories;
import dev.keelraft.testsupport.Await;
import dev.keelraft.testsupport.Ports;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.net.InetAddress;
import java.net.Socket;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.function.ObjIntConsumer;
import java.util.stream.Collectors;

/** Plays Kubernetes for the bank: pods with one command line, stable addresses, and volumes that outlive them. */
final class StatefulSet implements AutoCloseable {
    static final long CLUSTER = 78;
    static final int MOST = 5;
    static final Duration POLL_PAUSE = Duration.ofMillis(50);

    private final Path directory;
    private final Class<?> program;
    private final List<Integer> ports = Ports.reserve(4 * MOST);
    private final Map<Integer, Process> pods = new TreeMap<>();
    private volatile CompletableFuture<Boolean> endOfStart = CompletableFuture.completedFuture(true);

    /** How many versions of the schema the image of later starts has. */
    int image = 1;

    /** The release of Keel in the image of later starts. */
    Release release = Release.THIS_BUILD;

    /** Adjusts the process of a pod, by its number, before later starts. */
    ObjIntConsumer<ProcessBuilder> template = (process, pod) -> {};

    /** The usual program of a pod. */
    public static final class Pod {
        public static void main(String[] arguments) throws IOException {
            BankServer.run(arguments, Pod::openBank);
        }

        private static Bank openBank(Path store) throws IOException {
            return new Bank(
                    store, Arrays.copyOf(new String[] {Bank.ACCOUNTS, Bank.COUNTS}, Integer.getInteger("image")));
        }

        private Pod() {}
    }

    StatefulSet(Path directory) throws IOException {
        this(directory, Pod.class);
    }

    /** Creates a set whose pods run another program, with the arguments of {@link BankServer}. */
    StatefulSet(Path directory, Class<?> program) throws IOException {
        this.directory = directory;
        this.program = program;
    }

    String address(int pod) {
        return "127.0.0.1:" + ports.get(3 * pod);
    }

    String forClients(int pod) {
        return "127.0.0.1:" + ports.get(3 * pod + 1);
    }

    String forOperators(int pod) {
        return "127.0.0.1:" + adminPort(pod);
    }

    private int adminPort(int pod) {
        return ports.get(3 * pod + 2);
    }

    int debuggerPort(int pod) {
        return ports.get(3 * MOST + pod);
    }

    String initialMembers() {
        return address(0) + "," + address(1) + "," + address(2);
    }

    Path volume(int pod) {
        return directory.resolve("volume" + pod);
    }

    /** Returns the file with the output of all processes of a release in a pod. */
    Path log(int pod, Release ofRelease) {
        return directory.resolve("log" + pod + "-" + ofRelease);
    }

    /** Returns what the processes of this build have written in a pod. */
    String output(int pod) {
        Path log = log(pod, Release.THIS_BUILD);
        try {
            return Files.exists(log) ? new String(Files.readAllBytes(log), UTF_8) : "";
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    Set<Integer> running() {
        return pods.keySet();
    }

    /** Starts the pods below a number that do not run, and ends the others. */
    void scale(int replicas) throws IOException {
        for (int pod = 0; pod < MOST; pod++) {
            if (pod >= replicas) {
                end(pod, false);
            } else if (!pods.containsKey(pod)) {
                start(pod);
            }
        }
    }

    private void start(int pod) throws IOException {
        List<String> options = new ArrayList<>(release.jvmOptions());
        // The driver unpacks its library in the temporary directory, and a killed process leaves it there.
        options.addAll(List.of("-Xmx128m", "-Dimage=" + image, "-Djava.io.tmpdir=" + directory));
        List<String> arguments =
                List.of(volume(pod).toString(), address(pod), initialMembers(), forClients(pod), forOperators(pod));
        ProcessBuilder process = JavaProcess.of(program, options, arguments)
                .redirectErrorStream(true)
                .redirectOutput(
                        ProcessBuilder.Redirect.appendTo(log(pod, release).toFile()));
        process.environment().put("CLUSTER_ID", Long.toString(CLUSTER));
        template.accept(process, pod);
        pods.put(pod, process.start());
    }

    /** Returns the option that gives the tool the admin ports of all running pods. */
    String at() {
        return "--at=" + running().stream().map(this::forOperators).collect(Collectors.joining(","));
    }

    /** Waits until the running pods are ready, and are the only members. Returns their ids, in the order of the pods. */
    List<String> awaitReady() {
        awaitAdminPorts();
        return Await.value("the members " + running(), Duration.ofMillis(200), () -> {
            List<Call> health = running().stream()
                    .map(pod -> Call.of("health", "--json", "--at", forOperators(pod)))
                    .takeWhile(call -> call.exitCode() == 0)
                    .toList();
            if (health.size() < running().size()) {
                return Optional.empty();
            }
            List<String> ids =
                    health.stream().map(call -> call.column("member").get(0)).toList();
            Call members = Call.of("members", "--json", at());
            return Optional.of(ids)
                    .filter(any -> Set.copyOf(members.column("id")).equals(Set.copyOf(ids))
                            && !members.column("role").contains("learner"));
        });
    }

    /* A connection costs far less than a run of the tool. */
    private void awaitAdminPorts() {
        endOfStart = new CompletableFuture<>();
        for (int pod : running()) {
            Await.that("the admin port of pod " + pod, POLL_PAUSE, () -> isOpen(adminPort(pod)));
        }
        endOfStart.complete(true);
    }

    private static boolean isOpen(int port) {
        try {
            new Socket(InetAddress.getLoopbackAddress(), port).close();
            return true;
        } catch (IOException e) {
            return false;
        }
    }

    /** Returns a future that is incomplete only while {@link #awaitReady} waits for a pod to open its ports. */
    CompletableFuture<Boolean> endOfStart() {
        return endOfStart.copy();
    }

    void transferLeadership(int pod) {
        Call.untilSuccess(() -> Call.of("transfer", address(pod), at()));
    }

    void signal(int pod, String name) {
        Programs.run(
                "sh",
                "-c",
                "kill -" + name + " " + requireNonNull(pods.get(pod)).pid());
    }

    void end(int pod, boolean kills) {
        Process process = pods.remove(pod);
        if (process != null) {
            if (kills) {
                process.destroyForcibly();
            } else {
                process.destroy();
            }
            Await.that("the end of pod " + pod, POLL_PAUSE, () -> !process.isAlive());
        }
    }

    void loseVolume(int pod) throws IOException {
        end(pod, true);
        for (Path file : StoreDirectories.list(volume(pod))) {
            StoreDirectories.delete(file);
        }
    }

    void killAll() {
        pods.values().forEach(Process::destroyForcibly);
        List.copyOf(pods.keySet()).forEach(pod -> end(pod, true));
    }

    @Override
    public void close() {
        killAll();
    }
}
