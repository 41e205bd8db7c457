package dev.keelraft.groups;

import static java.nio.charset.StandardCharsets.UTF_8;

import dev.keelraft.groups.compare.DefaultLeaders;
import dev.keelraft.multiraft.MultiRaft;
import dev.keelraft.multiraft.Status;
import java.io.IOException;
import java.io.InputStream;
import java.io.RandomAccessFile;
import java.net.Proxy;
import java.net.URI;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.LockSupport;
import java.util.stream.IntStream;
import java.util.stream.Stream;

/**
 * Measures what operations cost the clients of real processes with 256 MiB of heap, and checks each acknowledged write.
 * Arguments: a directory on the disk to measure, and any of {@code groups}, {@code states}, {@code damage} and {@code
 * rescue}; by default all.
 */
final class Drill {
    private static final List<String> PARTS = List.of("groups", "states", "damage", "rescue");
    private static final int FEW_GROUPS = 400;
    private static final int GROUPS = 10_000;
    private static final int SEGMENT_BYTES = 16 << 20;
    private static final int STATES = 40;
    private static final int STATE_MEBIBYTES = 32;

    private interface Step {
        void run() throws Exception;
    }

    private final Processes processes;
    private final Client client;
    private final int groups;

    private Drill(Processes processes, int groups) {
        this.processes = processes;
        this.groups = groups;
        client = new Client(processes.clientAddresses, groups);
        client.create(0, groups);
    }

    public static void main(String[] args) throws Exception {
        Thread.setDefaultUncaughtExceptionHandler((thread, cause) -> {
            cause.printStackTrace();
            System.exit(1);
        });
        List<String> parts = args.length > 1 ? List.of(args) : PARTS;
        System.out.println(
                "| operation | seconds | writes/s | p99 of a call, ms | longest, ms | unknown outcomes | elections besides transfers |");
        System.out.println("| --- | --- | --- | --- | --- | --- | --- |");
        for (String part : PARTS) {
            if (parts.contains(part)) {
                Path directory = Files.createTempDirectory(Files.createDirectories(Path.of(args[0])), "drill");
                List<String> program = List.of(
                        "-XX:+UseParallelGC", "-XX:TieredStopAtLevel=1", "-Dpart=" + part, Member.class.getName());
                try (Processes processes = new Processes(directory, 4, program)) {
                    switch (part) {
                        case "groups" -> new Drill(processes, GROUPS).manyGroups();
                        case "states" -> new Drill(processes, STATES).largeStates();
                        case "damage" -> new Drill(processes, FEW_GROUPS).damage();
                        default -> new Drill(processes, FEW_GROUPS).lostMajority();
                    }
                }
            }
        }
    }

    private void manyGroups() throws Exception {
        client.write(IntStream.range(0, groups), "");
        await(1, "misplaced=0 ");
        await(2, "misplaced=0 ");
        await(3, "misplaced=0 ");
        measure("10,000 groups, no fault", () -> TimeUnit.SECONDS.sleep(15));
        Process delay = delaySyncs(1, 500);
        measure("one disk begins to take 500 ms, until its process leads nothing", () -> await(1, "leads=0 "));
        measure("with that disk", () -> TimeUnit.SECONDS.sleep(15));
        delay.destroy();
        delay.waitFor();
        measure("the disk is fast again, until its process is healthy", () -> await(1, "slow=false"));
        measure("a rolling restart of three processes", () -> {
            for (int id = 1; id <= 3; id++) {
                await(id, "safeToStop=true");
                processes.process(id).destroy();
                processes.process(id).waitFor();
                processes.start(id);
            }
            await(3, "safeToStop=true");
        });
        measure("`replace 1 4` after `kill -9` of 1", () -> {
            processes.kill(1);
            replace();
        });
    }

    /** Lets each sync of a process's log take longer, until the returned strace ends. */
    private Process delaySyncs(int id, int millis) throws IOException {
        try (Stream<Path> threads =
                Files.list(Path.of("/proc/" + processes.process(id).pid() + "/task"))) {
            for (Path thread : threads.toList()) {
                if (Files.readString(thread.resolve("comm")).strip().equals("keel-" + id + " log")) {
                    String delay = "inject=fdatasync:delay_exit=" + 1000 * millis;
                    return new ProcessBuilder("strace", "-o", "/dev/null", "-e", delay, "-p", "" + thread.getFileName())
                            .start();
                }
            }
        }
        throw new IllegalStateException("process " + id + " has no thread for its log");
    }

    private void largeStates() throws Exception {
        for (int i = 0; i < STATE_MEBIBYTES; i++) {
            client.write(IntStream.range(0, groups), FileMachine.GROW);
        }
        // Snapshots become due when the log's segments grow old.
        for (int i = 0; i < 150; i++) {
            client.write(IntStream.range(0, 25 * groups).map(each -> each % groups), "x".repeat(1000));
        }
        TimeUnit.SECONDS.sleep(15);
        measure("40 states of 32 MiB, no fault", () -> TimeUnit.SECONDS.sleep(5));
        measure("`replace 1 4`", this::replace);
    }

    private void damage() throws Exception {
        writeUntilSnapshot();
        IntStream.rangeClosed(1, 3).forEach(id -> await(id, "misplaced=0 "));
        client.write(IntStream.range(0, groups), "");
        int leader = client.leader(0);
        int lost = leader % 3 + 1;
        // The rest of the first segment gets entries that this leader must read for the new disk.
        int[] led = IntStream.range(1, groups)
                .filter(group -> client.leader(group) == leader)
                .toArray();
        for (int bytes = 0; bytes < 3 * SEGMENT_BYTES; bytes += 1000 * led.length) {
            client.write(IntStream.of(led), "x".repeat(1000));
        }
        flipBit(firstFile(leader, "wal").orElseThrow(), SEGMENT_BYTES * 7L / 8);
        flipBit(firstFile(leader, "snap").orElseThrow(), 0);
        measure("400 groups: a disk is replaced while a leader has a damaged segment and a damaged snapshot", () -> {
            processes.kill(lost);
            processes.wipe(lost);
            processes.start(lost);
            client.move(lost, "repair " + lost);
            await(leader, "safeToStop=true");
        });
        measure("then `kill -9` and a restart of all", () -> {
            IntStream.rangeClosed(1, 3).forEach(processes::kill);
            startFounders();
        });
        IntStream.rangeClosed(1, 2).forEach(client::check);
    }

    private void lostMajority() throws Exception {
        writeUntilSnapshot();
        measure("400 groups, no fault", () -> TimeUnit.SECONDS.sleep(5));
        // Process 3 has each acknowledged write now, so the rescue must keep all.
        processes.kill(1);
        measure("two of three directories are lost, until all groups have three voters again", () -> {
            TimeUnit.SECONDS.sleep(5); // Each of these writes needs process 3.
            for (int id = 1; id <= 2; id++) {
                processes.kill(id);
                processes.wipe(id);
            }
            processes.kill(3);
            rescue();
            startFounders();
            client.changeVoters("1,2,3");
        });
        IntStream.rangeClosed(1, 2).forEach(client::check);
    }

    private void rescue() throws IOException {
        Path data = processes.data(3);
        List<String> flags = new ArrayList<>(processes.flags(3));
        flags.add("--lost=1,2");
        Map<Path, Integer> before = RescueCommandTest.hashes(data);
        RescueCommandTest.rescue(flags);
        if (!before.equals(RescueCommandTest.hashes(data))) {
            throw new IllegalStateException("the plan has changed " + data);
        }
        flags.add("--force");
        RescueCommandTest.rescue(flags);
    }

    /** Begins with process 3, which tells empty directories that they are new stores. */
    private void startFounders() throws IOException {
        for (int id = 3; id >= 1; id--) {
            processes.start(id);
            await(id, "ready=true");
        }
    }

    /** Gives group 0 a snapshot on each founder. */
    private void writeUntilSnapshot() throws IOException {
        for (int id = 1; id <= 3; id++) {
            while (firstFile(id, "snap").isEmpty()) {
                client.write(IntStream.generate(() -> 0).limit(5000), "");
            }
        }
    }

    private Optional<Path> firstFile(int id, String kind) throws IOException {
        try (Stream<Path> files = Files.list(processes.data(id).resolve("raft").resolve(kind))) {
            return files.filter(file -> file.toString().endsWith("." + kind))
                    .sorted()
                    .findFirst();
        }
    }

    private static void flipBit(Path path, long offset) throws IOException {
        try (RandomAccessFile file = new RandomAccessFile(path.toFile(), "rw")) {
            file.seek(offset);
            int intact = file.read();
            file.seek(offset);
            file.write(intact ^ 1);
        }
    }

    /** Moves all members of process 1 to a new process, which is killed and restarted in the middle. */
    private void replace() throws IOException {
        processes.start(4);
        while (figure(4, "groups") < groups / 3) {
            client.post(2, List.of("replace 1 4"));
        }
        processes.kill(4);
        processes.start(4);
        client.move(2, "replace 1 4");
    }

    private void await(int id, String text) {
        while (!figures(id).contains(text)) {
            if (!processes.process(id).isAlive()) {
                throw new IllegalStateException("process " + id + " has ended: see " + processes.data(id) + ".txt");
            }
            LockSupport.parkNanos(TimeUnit.MILLISECONDS.toNanos(200));
        }
    }

    private long figure(int id, String name) {
        String figures = figures(id);
        return figures.isEmpty() ? 0 : Long.parseLong(figures.replaceAll(".* " + name + "=(\\d+).*", "$1"));
    }

    /** Returns the line of {@link Member#figures}, or nothing if the process does not answer. */
    private String figures(int id) {
        URI uri = URI.create("http://" + processes.clientAddresses.get(id - 1) + "/figures");
        try (InputStream in = uri.toURL().openConnection(Proxy.NO_PROXY).getInputStream()) {
            return new String(in.readAllBytes(), UTF_8);
        } catch (IOException down) {
            return "";
        }
    }

    private long ownElections() {
        return IntStream.rangeClosed(1, 4)
                .mapToLong(id -> figure(id, "elections"))
                .sum();
    }

    private void measure(String name, Step step) throws Exception {
        List<Long> pids = pids();
        long elections = ownElections();
        long unknown = client.unknownOutcomes.get();
        Load load = new Load(client, groups);
        step.run();
        String figures = load.stop();
        String elected = pids.equals(pids()) ? Long.toString(ownElections() - elections) : "";
        System.out.println("| " + name + " | " + figures + " | " + (client.unknownOutcomes.get() - unknown) + " | "
                + elected + " |");
        client.check(figure(4, "groups") == groups ? 4 : 3);
    }

    /** The counts of a process begin again at each start. */
    private List<Long> pids() {
        return IntStream.rangeClosed(1, 3)
                .mapToObj(id -> processes.process(id))
                .filter(Process::isAlive)
                .map(Process::pid)
                .toList();
    }

    /** Clients that write without a pause, each to its own groups. */
    private static final class Load {
        private static final int CLIENTS = 8;
        private static final int WRITES_PER_CALL = 50;

        private final List<Thread> threads = new ArrayList<>();
        private final List<Long> nanos = new ArrayList<>();
        private final long begin = System.nanoTime();
        private final int writesPerCall;
        private volatile boolean isOver;

        Load(Client client, int groups) {
            int share = groups / CLIENTS;
            writesPerCall = Math.min(share, WRITES_PER_CALL);
            for (int i = 0; i < CLIENTS; i++) {
                int first = i * share;
                threads.add(new Thread(() -> run(client, first, share)));
            }
            threads.forEach(Thread::start);
        }

        private void run(Client client, int first, int share) {
            for (int at = 0; !isOver; at = (at + writesPerCall) % share) {
                long start = System.nanoTime();
                client.write(IntStream.range(first + at, first + at + writesPerCall), "x".repeat(100));
                synchronized (nanos) {
                    nanos.add(System.nanoTime() - start);
                }
            }
        }

        String stop() throws InterruptedException {
            double seconds = (System.nanoTime() - begin) / 1e9;
            isOver = true;
            for (Thread thread : threads) {
                thread.join();
            }
            nanos.sort(null);
            return "%.1f | %,.0f | %,d | %,d"
                    .formatted(
                            seconds,
                            nanos.size() * writesPerCall / seconds,
                            nanos.get(nanos.size() * 99 / 100) / 1_000_000,
                            nanos.get(nanos.size() - 1) / 1_000_000);
        }
    }

    /** A process of the example with the state of the drill's part, and a path for the figures that the drill waits for. */
    static final class Member {
        private Member() {}

        public static void main(String[] args) throws IOException {
            boolean hasFiles = System.getProperty("part").equals("states");
            Path data = Path.of(args[1].replaceFirst("--data=", ""));
            Server server = LocalServers.open(List.of(args), group -> hasFiles ? new FileMachine(data) : new Numbers());
            server.http.createContext("/figures", exchange -> {
                try (exchange) {
                    exchange.sendResponseHeaders(200, 0);
                    exchange.getResponseBody().write(figures(server.raft).getBytes(UTF_8));
                }
            });
            Main.serve(server);
        }

        private static String figures(MultiRaft raft) {
            Status status = raft.status().join();
            List<Long> led = status.groups(Status.Condition.LEADING);
            long misplaced = led.stream()
                    .filter(group -> raft.leader(group)
                            .filter(leader -> leader.process() != DefaultLeaders.of(group))
                            .isPresent())
                    .count();
            long elections = raft.metrics().stream()
                    .filter(metric -> metric.name().equals("keel_elections_total")
                            && !metric.labels().containsValue("transfer"))
                    .mapToLong(metric -> (long) metric.value())
                    .sum();
            return "ready=%b groups=%d leads=%d misplaced=%d elections=%d slow=%b safeToStop=%b"
                    .formatted(
                            !status.stores().isEmpty(),
                            status.voters().size(),
                            led.size(),
                            misplaced,
                            elections,
                            status.isSlow(),
                            status.isSafeToStop());
        }
    }
}
