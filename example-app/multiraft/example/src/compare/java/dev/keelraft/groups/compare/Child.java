package dev.keelraft.groups.compare;

import static java.nio.charset.StandardCharsets.UTF_8;

import java.io.BufferedReader;
import java.io.IOException;
import java.io.PrintStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.stream.Stream;

/** The process of one member. It gets an order in a line, and answers with a line of numbers after {@code "= "}. */
final class Child {
    private final Process process;
    private final PrintStream orders;
    private final BufferedReader answers;
    private final Path log;

    Child(ProcessBuilder command, Path log) throws IOException {
        this.log = log;
        process = command.redirectError(ProcessBuilder.Redirect.appendTo(log.toFile()))
                .start();
        orders = new PrintStream(process.getOutputStream(), true, UTF_8);
        answers = process.inputReader(UTF_8);
    }

    long pid() {
        return process.pid();
    }

    void tell(String order) {
        orders.println(order);
    }

    /** Waits for the answer to an order. Kills the process after the timeout. */
    long[] answer(String order, Duration timeout) throws IOException {
        CompletableFuture<Boolean> answered = new CompletableFuture<>();
        var _ = answered.orTimeout(timeout.toMillis(), TimeUnit.MILLISECONDS)
                .exceptionally(late -> process.toHandle().destroyForcibly());
        try {
            for (String line = answers.readLine(); line != null; line = answers.readLine()) {
                if (line.startsWith("= ")) {
                    return Stream.of(line.substring(2).split(" ", -1))
                            .mapToLong(Long::parseLong)
                            .toArray();
                }
                Files.writeString(log, line + "\n", StandardOpenOption.APPEND);
            }
            String cause = answered.isDone() ? "has not answered within " + timeout.toSeconds() + " s" : "has ended";
            throw new IOException("a member " + cause + " after the order '" + order + "': see " + log);
        } finally {
            answered.complete(true);
        }
    }

    /** Lets the process end by itself, so that a profiler can write its file. Kills it after five seconds. */
    void end() {
        orders.close();
        process.onExit().completeOnTimeout(process, 5, TimeUnit.SECONDS).join();
        kill();
    }

    /** Ends the process as {@code kill -9} does. */
    void kill() {
        process.destroyForcibly().onExit().join();
    }
}
