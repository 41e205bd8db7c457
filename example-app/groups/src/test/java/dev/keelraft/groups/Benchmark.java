package dev.keelraft.groups;

import static java.util.concurrent.TimeUnit.MILLISECONDS;
import static java.util.concurrent.TimeUnit.SECONDS;

import java.io.File;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.SplittableRandom;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.BooleanSupplier;
import java.util.stream.IntStream;
import java.util.stream.LongStream;
import java.util.stream.Stream;

/** Measures three processes under a skewed load, when idle, and through kills. The README has the command. */
public final class Benchmark {
    private static final int GROUPS = 10_000;
    private static final int CLIENTS = 8;
    private static final int WRITES_PER_CALL = 96;
    private static final int WAITING_GROUPS = 100;
    private static final String NOTE = "x".repeat(1000);
    private static final int IDLE_SECONDS = 20;

    private final Path directory;
    private final Processes processes;
    private final Client client;

    private Benchmark(Path directory, Processes processes) {
        this.directory = directory;
        this.processes = processes;
        client = new Client(processes.addresses, GROUPS);
    }

    /** Takes a directory on the disk to measure. The logs stay in a new folder there. */
    public static void main(String[] args) throws Exception {
        Path directory = Files.createTempDirectory(Path.of(args[0]), "groups");
        try (Processes processes = new Processes(directory)) {
            new Benchmark(directory, processes).run();
        }
    }

    private void run() throws Exception {
        for (int first = 0; first < GROUPS; first += 1000) {
            client.create(first, first + 1000);
            client.write(IntStream.range(first, first + 1000), "");
        }
        awaitSpread("created");
        client.write(IntStream.range(0, GROUPS), "");
        long elections = sum("elections", 1, 2, 3);
        load();
        idle();
        System.out.println("elections during load and idle time: " + (sum("elections", 1, 2, 3) - elections));
        for (int member = 1; member <= 3; member++) {
            System.out.println("member " + member + ": live heap " + liveHeap(member) + " MiB");
        }
        for (int member = 1; member <= 3; member++) {
            restart(member);
        }
        for (int member = 1; member <= 3; member++) {
            System.out.println("member " + member + " has all " + client.check(member) + " acknowledged writes");
        }
    }

    /** Writes until the log has dropped three times as many segments as it has ever had at once. */
    private void load() throws Exception {
        AtomicBoolean runs = new AtomicBoolean(true);
        ExecutorService threads = Executors.newFixedThreadPool(CLIENTS);
        long start = System.nanoTime();
        List<CompletableFuture<LongStream>> calls = IntStream.range(0, CLIENTS)
                .mapToObj(seed -> CompletableFuture.supplyAsync(() -> write(seed, runs), threads))
                .toList();
        threads.shutdown();
        Set<File> seen = new HashSet<>();
        int maxSegments = 1;
        long maxBytes = 0;
        while (seen.size() < 4 * maxSegments && calls.stream().noneMatch(CompletableFuture::isDone)) {
            SECONDS.sleep(1);
            List<File> files = filesIn(directory.resolve("member-1").toFile()).toList();
            List<File> segments = files.stream()
                    .filter(file -> file.getName().endsWith(".wal"))
                    .toList();
            seen.addAll(segments);
            maxSegments = Math.max(maxSegments, segments.size());
            maxBytes = Math.max(
                    maxBytes,
                    files.stream()
                            .mapToLong(file -> Math.max(4096, file.length()))
                            .sum());
        }
        runs.set(false);
        long[] nanos =
                calls.stream().flatMapToLong(CompletableFuture::join).sorted().toArray();
        double seconds = secondsSince(start);
        System.out.printf(
                "load: %.0f s, %.0f writes/s; a call: p50 %.0f ms, p99 %.0f ms, longest %.0f ms; disk at most %d MiB; %d segments in all%n",
                seconds,
                nanos.length / seconds * WRITES_PER_CALL,
                nanos[nanos.length / 2] / 1e6,
                nanos[nanos.length * 99 / 100] / 1e6,
                nanos[nanos.length - 1] / 1e6,
                maxBytes >> 20,
                seen.size());
    }

    /** Group n gets a share of about 1/n. */
    private LongStream write(long seed, AtomicBoolean runs) {
        SplittableRandom random = new SplittableRandom(seed);
        LongStream.Builder nanos = LongStream.builder();
        while (runs.get()) {
            long start = System.nanoTime();
            client.write(random.doubles(WRITES_PER_CALL).mapToInt(x -> (int) Math.pow(GROUPS + 1, x) - 1), NOTE);
            nanos.add(System.nanoTime() - start);
        }
        return nanos.build();
    }

    private static Stream<File> filesIn(File folder) {
        File[] children = folder.listFiles();
        return children == null ? Stream.of(folder) : Stream.of(children).flatMap(Benchmark::filesIn);
    }

    /** Measures several periods: at first, the log still frees space, and the JVM still compiles. */
    private void idle() throws InterruptedException {
        for (int from = 0; from < 4 * IDLE_SECONDS; from += IDLE_SECONDS) {
            long before = processorNanos();
            SECONDS.sleep(IDLE_SECONDS);
            System.out.printf(
                    "idle from %d s after the load: %.1f %% of a core for each process%n",
                    from, (processorNanos() - before) / 3e7 / IDLE_SECONDS);
        }
    }

    private long processorNanos() {
        return IntStream.of(1, 2, 3)
                .mapToLong(id -> processes
                        .process(id)
                        .info()
                        .totalCpuDuration()
                        .orElseThrow()
                        .toNanos())
                .sum();
    }

    private long liveHeap(int member) throws IOException {
        String jcmd = Path.of(System.getProperty("java.home"), "bin", "jcmd").toString();
        Process process =
                new ProcessBuilder(jcmd, "" + processes.process(member).pid(), "GC.class_histogram").start();
        String text = new String(process.getInputStream().readAllBytes(), StandardCharsets.UTF_8).strip();
        return Long.parseLong(text.substring(text.lastIndexOf(' ') + 1)) >> 20;
    }

    private void restart(int member) throws Exception {
        int[] others = IntStream.of(1, 2, 3).filter(id -> id != member).toArray();
        int[] waiting = IntStream.range(0, GROUPS)
                .filter(group -> client.leader(group) == member)
                .limit(WAITING_GROUPS)
                .toArray();
        long led = sum("leads", member);
        long start = System.nanoTime();
        processes.kill(member);
        client.write(IntStream.of(waiting), "");
        double served = secondsSince(start);
        await(() -> sum("leads", others) == GROUPS);
        double elected = secondsSince(start);
        client.write(IntStream.range(0, GROUPS), "");
        await(() -> sum("awake", others) == 0);
        long votes = sum("elections", others) - sum("transfers", others);
        start = System.nanoTime();
        processes.start(member);
        await(() -> client.post(member, List.of("status")).get(0).startsWith("ok"));
        client.check(member);
        double returned = secondsSince(start);
        awaitSpread("member " + member + " is back");
        System.out.printf(
                "kill of member %d with %d leaders: %d waiting groups served after %.2f s, all elected after %.2f s; has all writes %.1f s after its start; elections without a transfer since: %d%n",
                member,
                led,
                waiting.length,
                served,
                elected,
                returned,
                sum("elections", 1, 2, 3) - sum("transfers", 1, 2, 3) - votes);
        client.write(IntStream.range(0, GROUPS), "");
    }

    private void awaitSpread(String when) throws InterruptedException {
        long start = System.nanoTime();
        await(() -> sum("misplaced", 1, 2, 3) == 0 && sum("awake", 1, 2, 3) == 0);
        System.out.printf(
                "%s: the members lead %d, %d and %d groups after %.0f s%n",
                when, sum("leads", 1), sum("leads", 2), sum("leads", 3), secondsSince(start));
    }

    private long sum(String name, int... members) {
        return IntStream.of(members)
                .mapToLong(member -> Long.parseLong(
                        client.post(member, List.of("status")).get(0).replaceAll(".* " + name + "=(\\d+).*", "$1")))
                .sum();
    }

    private void await(BooleanSupplier condition) throws InterruptedException {
        for (long start = System.nanoTime(); !condition.getAsBoolean(); MILLISECONDS.sleep(100)) {
            if (secondsSince(start) > 120) {
                throw new IllegalStateException("no progress: "
                        + IntStream.of(1, 2, 3)
                                .mapToObj(id -> client.post(id, List.of("status")))
                                .toList());
            }
        }
    }

    private static double secondsSince(long nanos) {
        return (System.nanoTime() - nanos) / 1e9;
    }
}
