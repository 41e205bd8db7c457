package dev.keelraft.groups.compare;

import java.io.IOException;
import java.io.PrintStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;

/** The command. It prints the tables to the standard output, and its progress to the standard error. */
public final class Comparison {
    private static final Path IN_ROOT = Path.of("example-app/multiraft/example");

    /** The directory of this example. The command runs in it, or in the root of the repository. */
    static final Path MODULE = (Files.isDirectory(IN_ROOT) ? IN_ROOT : Path.of("")).toAbsolutePath();

    private final Options options;
    private final PrintStream out;
    private final Results results;
    private final List<Cluster> clusters = new CopyOnWriteArrayList<>();
    private boolean isFinished;

    private Comparison(Options options, PrintStream out, PrintStream progress) {
        this.options = options;
        this.out = out;
        results = new Results(progress);
    }

    public static void main(String[] args) {
        System.exit(run(System.out, System.err, args));
    }

    /** Returns 0, or 1 after a failure, or 2 if a flag is wrong. */
    static int run(PrintStream out, PrintStream progress, String... args) {
        if (List.of(args).contains("--help")) {
            out.println(Options.USAGE);
            return 0;
        }
        Comparison comparison;
        try {
            comparison = new Comparison(Options.parse(args), out, progress);
        } catch (IllegalArgumentException e) {
            progress.println(e.getMessage() + "\n--help lists the flags.");
            return 2;
        }
        Runtime.getRuntime().addShutdownHook(new Thread(comparison::finish));
        try {
            comparison.build();
            new Schedule(comparison.options, comparison.clusters, comparison.results).run();
        } catch (IOException e) {
            progress.println(e.getMessage());
            return 1;
        } finally {
            comparison.finish();
        }
        return comparison.results.hasFailed() ? 1 : 0;
    }

    private void build() throws IOException {
        if (!Files.isDirectory(Path.of("/proc/self/task"))) {
            throw new IOException("the comparison needs Linux: it reads processor times from /proc");
        }
        Path run = createRunDirectory();
        results.say("the output of the members is in " + run);
        String fileSystem = Files.getFileStore(run).type();
        results.note(Runtime.getRuntime().availableProcessors() + " processors; the logs are on " + fileSystem + "."
                + (fileSystem.matches("tmpfs|ramfs") ? " **That is memory: give --directory a disk.**" : ""));
        for (Side side : options.sides()) {
            Path home = Files.createDirectory(run.resolve(side.name()));
            if (side.build(home)) {
                clusters.add(new Cluster(side, home));
            } else {
                results.note("Go is not installed, so " + side.name() + " is not measured.");
            }
        }
        if (clusters.isEmpty()) {
            throw new IOException("no side is left: install Go, or add keel to --sides");
        }
    }

    private Path createRunDirectory() throws IOException {
        try {
            return Files.createTempDirectory(Files.createDirectories(options.directory()), "run-");
        } catch (IOException e) {
            throw new IOException("cannot write to --directory " + options.directory() + ": " + e, e);
        }
    }

    /** Prints what has been measured, and ends all processes. This also runs after Ctrl-C. */
    private synchronized void finish() {
        if (isFinished || clusters.isEmpty()) {
            return;
        }
        isFinished = true;
        results.silence();
        List<String> sides =
                clusters.stream().map(cluster -> cluster.side.name()).toList();
        out.print(new Report(options, sides, results).markdown());
        out.flush();
        for (Cluster cluster : clusters) {
            try {
                cluster.close();
            } catch (IOException e) {
                out.println("- cannot clean up: " + e);
            }
        }
    }
}
