package dev.keelraft.host;

import static java.nio.charset.StandardCharsets.UTF_8;
import static java.util.Objects.requireNonNull;
import static org.assertj.core.api.Assertions.assertThat;

import dev.keelraft.testsupport.Await;
import java.io.BufferedReader;
import java.io.IOException;
import java.io.PrintStream;
import java.io.UncheckedIOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import operator.Console;

/** A member in a JVM of its own, whose {@link Console} the tests use. */
public final class MemberProcess {
    private final Process process;
    private final PrintStream lines;
    private final BufferedReader answers;

    /** Starts the process. Its log is appended to a file. */
    public MemberProcess(Class<?> main, List<String> options, List<String> arguments, Path log) throws IOException {
        process = JavaProcess.of(main, options, arguments)
                .redirectError(ProcessBuilder.Redirect.appendTo(log.toFile()))
                .start();
        lines = new PrintStream(process.getOutputStream(), true, UTF_8);
        answers = process.inputReader(UTF_8);
    }

    /** Types a line, and returns the answer. Each request of the console has a time-out. */
    public synchronized String askOnce(String line) {
        lines.println(line);
        try {
            return requireNonNull(answers.readLine(), () -> "the process has ended without an answer to " + line);
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    /** Types a line until it does not fail. */
    public String ask(String line) {
        return Await.value(
                "an answer to " + line,
                Duration.ofMillis(20),
                () -> Optional.of(askOnce(line)).filter(answer -> !answer.startsWith(Console.FAILED)));
    }

    /** Returns the leader that the member knows, or 0. */
    public int leader() {
        return Integer.parseInt(ask("status").replaceFirst(".*leader=(\\d+).*", "$1"));
    }

    public long pid() {
        return process.pid();
    }

    /** Sends a signal such as {@code STOP}. */
    public void signal(String name) throws IOException {
        assertThat(new ProcessBuilder("sh", "-c", "kill -" + name + " " + pid())
                        .start()
                        .onExit()
                        .join()
                        .exitValue())
                .isZero();
    }

    /** Ends the process as {@code kill} does, and waits for that. */
    public void stop() {
        process.toHandle().destroy();
        Await.that("the end of a member", () -> !process.isAlive());
    }

    /** Ends the process as {@code kill -9} does. */
    public void kill() {
        process.destroyForcibly().onExit().join();
    }
}
