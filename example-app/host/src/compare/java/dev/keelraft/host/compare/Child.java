package dev.keelraft.host.compare;

import static java.nio.charset.StandardCharsets.UTF_8;

import dev.keelraft.host.internal.disk.StoreDirectories;
import java.io.BufferedReader;
import java.io.IOException;
import java.io.PrintStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.stream.Stream;

/** The process of a {@link Member}, and what Linux says about it. */
final class Child implements AutoCloseable {
    /** The unit of the times in {@code /proc}, which Linux keeps the same on all usual processors. */
    private static final double TICKS_PER_SECOND = 100;

    private final Process process;
    private final PrintStream orders;
    private final BufferedReader answers;
    private final Path proc;
    final Path log;

    Child(List<String> command, Map<String, String> environment, Path log) throws IOException {
        this.log = log;
        ProcessBuilder builder = new ProcessBuilder(command).redirectError(log.toFile());
        builder.environment().put("GOGC", "400");
        builder.environment().putAll(environment);
        process = builder.start();
        orders = new PrintStream(process.getOutputStream(), true, UTF_8);
        answers = process.inputReader(UTF_8);
        proc = Path.of("/proc", Long.toString(process.pid()));
    }

    long pid() {
        return process.pid();
    }

    /** Sends the process a signal, such as STOP. */
    void signal(String name) throws IOException {
        if (name.equals("KILL")) {
            process.toHandle().destroyForcibly();
        } else if (new ProcessBuilder("sh", "-c", "kill -" + name + " " + pid())
                        .start()
                        .onExit()
                        .join()
                        .exitValue()
                != 0) {
            throw new IOException("the member has ended: see " + log);
        }
    }

    /** Gives an order, and returns the numbers in the answer. A member that takes two minutes is killed. */
    long[] ask(String order) throws IOException {
        CompletableFuture<Boolean> answered = new CompletableFuture<>();
        var _ = answered.orTimeout(2, TimeUnit.MINUTES)
                .exceptionally(late -> process.toHandle().destroyForcibly());
        try {
            orders.println(order);
            for (String line = answers.readLine(); line != null; line = answers.readLine()) {
                if (line.startsWith("= ")) {
                    return Stream.of(line.substring(2).split(" ", -1))
                            .mapToLong(Long::parseLong)
                            .toArray();
                }
            }
            throw new IOException("a member has no answer to \"" + order + "\": see " + log);
        } finally {
            answered.complete(true);
        }
    }

    private static double secondsIn(String stat) {
        String[] fields = stat.substring(stat.lastIndexOf(')') + 2).split(" ", -1);
        return (Long.parseLong(fields[11]) + Long.parseLong(fields[12])) / TICKS_PER_SECOND;
    }

    /** Returns the processor time of the process. */
    double seconds() throws IOException {
        return secondsIn(Files.readString(proc.resolve("stat")));
    }

    /** Returns the processor time of the JVM's compilers. */
    double compilerSeconds() throws IOException {
        double seconds = 0;
        for (Path task : StoreDirectories.list(proc.resolve("task"))) {
            try {
                String stat = Files.readString(task.resolve("stat"));
                seconds += stat.contains("CompilerThre") ? secondsIn(stat) : 0;
            } catch (IOException e) {
                // The thread has ended.
            }
        }
        return seconds;
    }

    /** Returns the highest resident memory since the start, in MiB. */
    double peakMebibytes() throws IOException {
        return Long.parseLong(Files.readString(proc.resolve("status")).replaceFirst("(?s).*VmHWM:\\s*(\\d+).*", "$1"))
                / 1024.0;
    }

    @Override
    public void close() {
        process.destroyForcibly().onExit().join();
    }
}
