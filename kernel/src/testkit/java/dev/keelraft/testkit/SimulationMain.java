package dev.keelraft.testkit;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Iterator;
import java.util.List;
import java.util.concurrent.atomic.AtomicLong;
import java.util.concurrent.atomic.AtomicReference;

/**
 * Runs simulations from the command line, without a build tool:
 *
 * <pre>
 *   java -cp ... dev.keelraft.testkit.SimulationMain --seconds 900 --cores 2
 *   java -cp ... dev.keelraft.testkit.SimulationMain --runs 10000 --first 1
 *   java -cp ... dev.keelraft.testkit.SimulationMain --seed 17 --picture run.html
 *   java -cp ... dev.keelraft.testkit.SimulationMain --seed 17 --schedule 1200:CRASH:2:0:17:800
 * </pre>
 *
 * <p>The exit status is 0 if no rule was violated, 1 if one was, and 2 for invalid arguments. After a violation the
 * program prints the smallest schedule that it found and the arguments that repeat the run, and writes a page that shows it to
 * {@code keel-simulation-SEED.html}. {@code --help} lists all options.
 */
public final class SimulationMain {
    private static final String HELP = """
        Simulates Raft groups under faults, one group for each seed, and checks the rules of Raft at every step.

        Many runs:
          --seconds N       stop after N seconds of CPU time, summed over all cores (default 60)
          --runs N          stop after N runs, whatever time they take
          --first SEED      first seed (default: a new one); each run takes the next seed
          --cores N         number of threads (default 1)
          --hashes          print a hash of the events of each run; equal runs have equal hashes

        One run:
          --seed SEED       simulate only this seed
          --schedule FAULTS replace the faults of the seed: at:KIND:member:other:amount:millis,... or none
          --picture FILE    write a page that shows the run, in one HTML file

        Both:
          --members N       number of initial members (default: drawn for each run)
          --clients N       number of clients (default: drawn for each run)
          --millis N        how long faults occur, in milliseconds of virtual time (default 30000)
          --faults N        average number of faults per minute of virtual time (default 60)
          --hosts KIND      careful: hosts do more than they must; drawn: each run draws their choices (default)

        Exit status: 0 if no rule was violated, 1 if one was, 2 for invalid arguments.
        """;

    private long seconds = 60;
    private long runs;
    private int cores = 1;
    private long firstSeed = Lives.firstSeed();
    private boolean single;
    private String schedule = "";
    private String picture = "";
    private boolean hashes;
    private SimulationOptions options = SimulationOptions.defaults();

    private final AtomicLong nextSeed = new AtomicLong();
    private final AtomicReference<Report> failed = new AtomicReference<>();

    private SimulationMain() {}

    /** Runs the simulations that the arguments describe, and exits. */
    public static void main(String[] args) throws InterruptedException, IOException {
        if (List.of(args).contains("--help")) {
            System.out.print(HELP);
            return;
        }
        SimulationMain main = new SimulationMain();
        try {
            main.read(args);
        } catch (IllegalArgumentException e) {
            System.err.println(e.getMessage());
            System.err.println("--help lists all options");
            System.exit(2);
        }
        System.exit(main.single ? main.runOne() : main.runMany());
    }

    private void read(String[] args) {
        Iterator<String> rest = List.of(args).iterator();
        while (rest.hasNext()) {
            String name = rest.next();
            if (name.equals("--hashes")) {
                hashes = true;
            } else if (rest.hasNext()) {
                read(name, rest.next());
            } else {
                throw new IllegalArgumentException("unknown option, or missing value: " + name);
            }
        }
    }

    private void read(String name, String value) {
        switch (name) {
            case "--seconds" -> seconds = Long.parseLong(value);
            case "--runs" -> {
                runs = Long.parseLong(value);
                seconds = 0;
            }
            case "--cores" -> cores = Integer.parseInt(value);
            case "--first" -> firstSeed = Long.parseLong(value);
            case "--seed" -> {
                firstSeed = Long.parseLong(value);
                single = true;
            }
            case "--schedule" -> schedule = value;
            case "--picture" -> picture = value;
            case "--members", "--clients", "--millis", "--hosts", "--faults" ->
                options = options.withArgument(name.substring(2), value);
            default -> throw new IllegalArgumentException("unknown option: " + name);
        }
    }

    private int runOne() throws IOException {
        SimulationOptions traced = picture.isEmpty() ? options : options.withTrace();
        Report report = schedule.isEmpty()
                ? Simulation.run(traced, firstSeed)
                : Simulation.run(traced, firstSeed, Schedule.parse(schedule.equals("none") ? "" : schedule));
        if (!picture.isEmpty()) {
            Files.writeString(Path.of(picture), report.picture());
        }
        System.out.println(report.command());
        System.out.println(report.setup());
        System.out.println("trace " + Long.toHexString(report.traceHash()) + ", " + report.millis() + " ms, "
                + report.operations() + " operations checked");
        System.out.println(report.violation().map(Violation::getMessage).orElse("no rule was violated"));
        return report.violation().isPresent() ? 1 : 0;
    }

    private int runMany() throws InterruptedException, IOException {
        nextSeed.set(firstSeed);
        Lives sum = new Lives(firstSeed);
        List<Thread> threads = new ArrayList<>();
        for (int i = 0; i < cores; i++) {
            Thread thread = new Thread(() -> work(sum), "simulation-" + i);
            thread.start();
            threads.add(thread);
        }
        long printed = System.nanoTime();
        for (Thread thread : threads) {
            while (thread.isAlive()) {
                thread.join(500);
                if (System.nanoTime() - printed > 10_000_000_000L) {
                    printed = System.nanoTime();
                    System.out.println(sum);
                }
            }
        }
        System.out.println(sum);
        System.out.println(sum.coverage());
        Report first = failed.get();
        if (first == null) {
            return 0;
        }
        Report smallest = Simulation.shrink(options, first);
        Report shown = Simulation.run(options.withTrace(), smallest.seed(), smallest.schedule());
        Path file = Path.of("keel-simulation-" + smallest.seed() + ".html");
        Files.writeString(file, shown.picture());
        System.out.println(smallest.violation().map(Violation::getMessage).orElse("the violation did not occur again"));
        System.out.println("to repeat the run: " + smallest.command());
        System.out.println("to see the run, open " + file.toAbsolutePath());
        return 1;
    }

    private void work(Lives sum) {
        while (failed.get() == null && (seconds == 0 || !sum.hasUsed(seconds))) {
            long seed = nextSeed.getAndIncrement();
            if (runs > 0 && seed >= firstSeed + runs) {
                return;
            }
            Report report = sum.simulate(options, seed);
            if (hashes) {
                System.out.println(seed + " " + Long.toHexString(report.traceHash()));
            }
            if (report.violation().isPresent()) {
                failed.compareAndSet(null, report);
            }
        }
    }
}
