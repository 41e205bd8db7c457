package dev.keelraft.example.demo;

import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Locale;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/** A server process, which can be started again after it was killed. This class is thread-safe. */
public final class ServerProcess {
    /** Several times the processor time that a server needs until it is in full service. */
    private static final Duration START_WORK_MAX = Duration.ofSeconds(20);

    /** Less processor time than this, in the time that a demo waits, is what an idle server uses. */
    private static final Duration START_WORK_STEP = Duration.ofSeconds(1);

    private final String name;
    private final List<String> command;
    private final Path log;
    private @Nullable Process process;
    private boolean ended;
    private boolean closed;

    /**
     * Creates a server, without starting it.
     *
     * @param command used for each start
     * @param log the output of the server is appended to this file
     */
    public ServerProcess(String name, List<String> command, Path log) {
        this.name = name;
        this.command = List.copyOf(command);
        this.log = log;
    }

    String name() {
        return name;
    }

    /** Starts the server, for the first time or again. Does nothing after {@link #killPermanently}. */
    public synchronized void start() throws IOException {
        if (closed) {
            return;
        }
        process = new ProcessBuilder(command)
                .redirectErrorStream(true)
                .redirectOutput(ProcessBuilder.Redirect.appendTo(log.toFile()))
                .start();
        process.getOutputStream().close();
        ended = false;
    }

    /** Returns the id of the process, or 0 if the server was never started. */
    public synchronized long pid() {
        return process == null ? 0 : process.pid();
    }

    /** Returns whether the server runs, and the demo has not stopped it. */
    public synchronized boolean isRunning() {
        return process != null && !ended && process.isAlive();
    }

    /** Returns whether the server has ended, although the demo has not stopped it. */
    public synchronized boolean hasEndedByItself() {
        return process != null && !ended && !process.isAlive();
    }

    /**
     * Returns a number that grows while the server works on its start: a JVM shows no other sign of progress before it opens its ports. The
     * number has a bound, so a server that spins does not seem to get further. It stays 0 if the system does not tell the processor time.
     */
    public synchronized long workOfStart() {
        Duration used = process == null
                ? Duration.ZERO
                : process.info().totalCpuDuration().orElse(Duration.ZERO);
        return Math.min(used.dividedBy(START_WORK_STEP), START_WORK_MAX.dividedBy(START_WORK_STEP));
    }

    /** Kills the server with SIGKILL, so that it cannot write or close anything. Returns when the process has ended. */
    public void kill() throws InterruptedException {
        Process killed = end();
        if (killed != null) {
            killed.destroyForcibly();
            killed.waitFor();
        }
    }

    /** Kills the server, and prevents another start. */
    void killPermanently() throws InterruptedException {
        synchronized (this) {
            closed = true;
        }
        kill();
    }

    /** Sends SIGTERM, or kills the server on Windows, and returns at once. {@link #awaitEnd} waits for the end. */
    void terminate() {
        Process terminated = end();
        if (terminated != null) {
            terminated.destroy();
        }
    }

    /** Waits for the end after {@link #terminate}, and kills the server if that takes too long. */
    void awaitEnd(Duration patience) throws InterruptedException {
        Process awaited;
        synchronized (this) {
            awaited = process;
        }
        if (awaited != null) {
            awaited.waitFor(patience.toMillis(), TimeUnit.MILLISECONDS);
            // Windows may report the exit code while the process still has open files. This call waits for its end.
            kill();
        }
    }

    private synchronized @Nullable Process end() {
        ended = true;
        return process;
    }

    /** Returns the last lines that the server has printed. */
    public List<String> logTail(int lines) {
        List<String> all;
        try {
            all = new String(Files.readAllBytes(log), StandardCharsets.UTF_8)
                    .lines()
                    .toList();
        } catch (IOException e) {
            return List.of("(no log: " + e + ")");
        }
        return all.subList(Math.max(0, all.size() - lines), all.size());
    }

    /** Returns whether the server has ended because another program uses its port. */
    boolean portWasTaken() {
        return hasEndedByItself()
                && logTail(50).stream()
                        .anyMatch(line -> line.toLowerCase(Locale.ROOT).contains("address already in use"));
    }
}
