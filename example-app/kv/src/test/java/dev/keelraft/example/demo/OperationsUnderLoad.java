package dev.keelraft.example.demo;

import dev.keelraft.example.etcd.EtcdClient;
import dev.keelraft.example.etcd.Etcdctl;
import dev.keelraft.example.etcd.wire.StatusResponse;
import dev.keelraft.example.files.Directories;
import dev.keelraft.host.tcp.FreePorts;
import dev.keelraft.testsupport.Await;
import io.grpc.StatusRuntimeException;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.TreeMap;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicLong;
import java.util.concurrent.locks.LockSupport;
import java.util.function.BooleanSupplier;
import org.jspecify.annotations.Nullable;

/**
 * Measures what operators do to a running cluster: upgrade and restart all members, replace a dead one, grow and shrink. Twelve writers
 * write all the time. Prints the longest time without an acknowledged write for each step, and at the end whether any was lost. Needs
 * etcdctl.
 *
 * <pre>java -cp ... dev.keelraft.example.demo.OperationsUnderLoad OLD.jar NEW.jar</pre>
 */
final class OperationsUnderLoad {
    private static final int SLOTS = 5;

    /** How long the cluster runs undisturbed after each step. */
    private static final Duration BETWEEN = Duration.ofSeconds(3);

    private final Path directory;
    private final List<Integer> ports;
    private final List<EtcdClient> clients = new ArrayList<>();

    /** The running members by their places; a place has the same ports for all of its members. */
    private final Map<Integer, Member> members = new TreeMap<>();

    private final Workload workload = new Workload(Text.builtIn(), 12);
    private final Ledger ledger = new Ledger(workload);
    private final Pace pace = new Pace();
    private int names;

    /** A member and how it was started first. */
    private static final class Member {
        private final String name;
        private final String cluster;
        private final String state;
        private @Nullable ServerProcess process;

        Member(String name, String cluster, String state) {
            this.name = name;
            this.cluster = cluster;
            this.state = state;
        }

        ServerProcess process() {
            return Objects.requireNonNull(process);
        }
    }

    private OperationsUnderLoad(Path directory) throws IOException {
        this.directory = directory;
        this.ports = FreePorts.find(2 * SLOTS);
        for (int place = 0; place < SLOTS; place++) {
            clients.add(new EtcdClient(clientUrl(place)));
        }
    }

    /** Runs all steps. */
    public static void main(String[] arguments) throws Exception {
        Path directory = Files.createTempDirectory("keel-operations-");
        OperationsUnderLoad run = new OperationsUnderLoad(directory);
        boolean good = false;
        try {
            good = run.run(arguments[0], arguments[1]);
        } finally {
            for (Member member : run.members.values()) {
                member.process().kill();
            }
        }
        if (good) {
            Directories.delete(directory);
        }
        System.exit(good ? 0 : 1);
    }

    private boolean run(String oldJar, String newJar) throws Exception {
        String founders = "m1=" + peerUrl(0) + ",m2=" + peerUrl(1) + ",m3=" + peerUrl(2);
        for (int place = 0; place < 3; place++) {
            members.put(place, new Member("m" + (place + 1), founders, "new"));
            start(place, oldJar);
        }
        names = 3;
        awaitAll();
        Writers writers = new Writers(workload, ledger, pace, clients.subList(0, 3), Duration.ofMillis(500));
        writers.start();
        step("undisturbed", () -> {});
        step("upgrade, one after the other", () -> restartAll(newJar));
        step("go back to the old version", () -> restartAll(oldJar));
        step("upgrade again", () -> restartAll(newJar));
        step("rolling restart", () -> restartAll(newJar));
        step("kill -9 a follower and replace it", () -> {
            int dead = placeOf(false);
            member(dead).process().kill();
            remove(dead);
            add(dead, newJar);
        });
        step("kill -9 the leader and replace it", () -> {
            int dead = placeOf(true);
            member(dead).process().kill();
            remove(dead);
            add(dead, newJar);
        });
        step("grow from 3 to 5", () -> {
            add(3, newJar);
            add(4, newJar);
        });
        step("shrink from 5 to 3, the leader first", () -> {
            for (int i = 0; i < 2; i++) {
                int place = placeOf(i == 0);
                remove(place);
                ServerProcess process = member(place).process();
                members.remove(place);
                process.awaitEnd(Await.PATIENCE);
            }
        });
        writers.stop(Await.PATIENCE);
        boolean good = writers.failure() == null && ledger.violationCount() == 0;
        for (int place : members.keySet()) {
            ReadBack.Result result = new ReadBack(workload, ledger, clients.get(place), Await.PATIENCE).read();
            good &= result.isGood();
            System.out.printf("%s: %s%n", member(place).name, result);
        }
        System.out.printf(
                "%s: %,d writes acknowledged, %d violations %s %s%n",
                good ? "GOOD" : "BAD",
                ledger.acknowledgedCount(),
                ledger.violationCount(),
                ledger.violations(),
                writers.failure());
        return good;
    }

    private interface Step {
        void run() throws Exception;
    }

    private void step(String name, Step step) throws Exception {
        AtomicLong longest = new AtomicLong();
        AtomicBoolean done = new AtomicBoolean();
        long countBefore = pace.count();
        long start = System.nanoTime();
        Thread watch = new Thread(() -> {
            long last = System.nanoTime();
            long count = pace.count();
            while (!done.get()) {
                LockSupport.parkNanos(1_000_000);
                long now = System.nanoTime();
                longest.accumulateAndGet(now - last, Math::max);
                if (pace.count() != count) {
                    count = pace.count();
                    last = now;
                }
            }
        });
        watch.start();
        step.run();
        double seconds = (System.nanoTime() - start) / 1e9;
        Thread.sleep(BETWEEN.toMillis());
        done.set(true);
        watch.join();
        double all = (System.nanoTime() - start) / 1e9;
        System.out.printf(
                "%-40s %5.1f s, longest stall %,5d ms, %,6.0f writes/s%n",
                name, seconds, longest.get() / 1_000_000, (pace.count() - countBefore) / all);
    }

    private void restartAll(String jar) throws Exception {
        for (int place : List.copyOf(members.keySet())) {
            member(place).process().terminate();
            member(place).process().awaitEnd(Await.PATIENCE);
            start(place, jar);
            awaitAll();
        }
    }

    private void remove(int place) throws Exception {
        String id = idOf(member(place).name);
        etcdctl("member", "remove", id);
    }

    private void add(int place, String jar) throws Exception {
        String name = "m" + ++names;
        String output = etcdctl("member", "add", name, "--peer-urls=" + peerUrl(place));
        String cluster = output.lines()
                .filter(line -> line.startsWith("ETCD_INITIAL_CLUSTER="))
                .findFirst()
                .orElseThrow()
                .replaceAll("^[^\"]*\"|\"$", "");
        members.put(place, new Member(name, cluster, "existing"));
        start(place, jar);
        awaitAll();
    }

    private Member member(int place) {
        return Objects.requireNonNull(members.get(place));
    }

    private void start(int place, String jar) throws IOException {
        Member member = member(place);
        List<String> java = List.of(
                Path.of(System.getProperty("java.home"), "bin", "java").toString(), "-Xmx512m", "-jar", jar, "server");
        List<String> command = Servers.command(
                java, directory, member.name, clientUrl(place), peerUrl(place), member.cluster, member.state);
        member.process = new ServerProcess(member.name, command, directory.resolve(member.name + ".log"));
        member.process.start();
        clients.get(place).reconnect();
    }

    /** Waits until all members know the same leader, and have applied nearly the same. */
    private void awaitAll() {
        await(() -> {
            List<StatusResponse> all = new ArrayList<>();
            for (int place : members.keySet()) {
                if (!member(place).process().isRunning()) {
                    throw new IllegalStateException(member(place).name + " has ended; see " + directory);
                }
                try {
                    all.add(clients.get(place).status(Duration.ofMillis(500)));
                } catch (StatusRuntimeException e) {
                    return false;
                }
            }
            long highest =
                    all.stream().mapToLong(StatusResponse::getRaftIndex).max().orElse(0);
            return all.stream()
                    .allMatch(status -> status.getLeader() != 0
                            && status.getLeader() == all.get(0).getLeader()
                            && status.getRaftAppliedIndex() > highest - 1000);
        });
    }

    private int placeOf(boolean leads) {
        for (int place : members.keySet()) {
            StatusResponse status = clients.get(place).status(Duration.ofSeconds(5));
            if (leads == (status.getLeader() == status.getHeader().getMemberId())) {
                return place;
            }
        }
        throw new IllegalStateException("no such member");
    }

    private String idOf(String name) throws Exception {
        return etcdctl("member", "list")
                .lines()
                .filter(line -> line.contains(", " + name + ","))
                .findFirst()
                .orElseThrow()
                .split(",", -1)[0];
    }

    /** Runs a command through any member that answers, again while the cluster is busy with a change. */
    private String etcdctl(String... arguments) {
        String[] text = {""};
        await(() -> {
            for (int place : members.keySet()) {
                if (!member(place).process().isRunning()) {
                    continue;
                }
                try {
                    Etcdctl.Output output = Etcdctl.run(clientUrl(place), "", arguments);
                    text[0] = output.text();
                    if (output.exitCode() == 0) {
                        return true;
                    }
                    System.out.println("  " + String.join(" ", arguments) + ": "
                            + output.text().strip());
                } catch (IOException | InterruptedException e) {
                    throw new IllegalStateException(e);
                }
            }
            return false;
        });
        return text[0];
    }

    private static void await(BooleanSupplier condition) {
        long deadline = System.nanoTime() + Await.PATIENCE.toNanos();
        while (!condition.getAsBoolean()) {
            if (System.nanoTime() - deadline > 0) {
                throw new IllegalStateException("not within " + Await.PATIENCE);
            }
            LockSupport.parkNanos(20_000_000);
        }
    }

    private String clientUrl(int place) {
        return "http://127.0.0.1:" + ports.get(2 * place);
    }

    private String peerUrl(int place) {
        return "http://127.0.0.1:" + ports.get(2 * place + 1);
    }
}
