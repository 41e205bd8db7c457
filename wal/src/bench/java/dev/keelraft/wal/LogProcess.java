package dev.keelraft.wal;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;

/**
 * The process of one log in {@link LogComparison}. It is suspended between its turns, so that its background work
 * counts, and does not slow another log.
 */
final class LogProcess {
    /** The time of some commands together, and the highest of their results. */
    record Turn(double seconds, long result) {}

    private final String name;
    private final ProcessBuilder builder;
    private final int payloadBytes;
    private Process process;

    LogProcess(String name, List<String> command, Path directory, int payloadBytes) throws IOException {
        this.name = name;
        this.payloadBytes = payloadBytes;
        this.builder = new ProcessBuilder(command)
                .directory(Files.createTempDirectory(directory, "log").toFile())
                .redirectErrorStream(true);
        this.process = builder.start();
    }

    String name() {
        return name;
    }

    /** Opens the log, which must end at an index. */
    Turn open(long lastIndex) {
        run("size " + payloadBytes);
        return expect(lastIndex, "open");
    }

    /** Kills the process, and opens the log in a new one. */
    Turn reopen(long lastIndex) {
        kill();
        try {
            process = builder.start();
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
        return open(lastIndex);
    }

    Turn expect(long result, String command) {
        Turn turn = run(command);
        if (turn.result() != result) {
            throw new IllegalStateException(name + ": " + command + " returns " + turn.result() + ", not " + result);
        }
        return turn;
    }

    /** Runs commands of {@link LogWorker}. */
    Turn run(String... commands) {
        try {
            // The commands wait in the pipe, so the process gets no idle time before them.
            process.getOutputStream().write((String.join("\n", commands) + "\n").getBytes(StandardCharsets.UTF_8));
            process.getOutputStream().flush();
            signal("CONT");
            long nanos = 0;
            long result = 0;
            for (int i = 0; i < commands.length; i++) {
                String[] answer = answer().split(" ", -1);
                nanos += Long.parseLong(answer[1]);
                result = Math.max(result, Long.parseLong(answer[2]));
            }
            signal("STOP");
            return new Turn(nanos / 1e9, result);
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    private String answer() throws IOException {
        StringBuilder output = new StringBuilder();
        while (true) {
            String line = process.inputReader(StandardCharsets.UTF_8).readLine();
            if (line == null) {
                throw new IOException(name + " has stopped:" + output);
            }
            if (line.startsWith("= ")) {
                return line;
            }
            output.append('\n').append(line);
        }
    }

    private void signal(String signal) throws IOException {
        new ProcessBuilder("sh", "-c", "kill -" + signal + " " + process.pid())
                .start()
                .onExit()
                .join();
    }

    void kill() {
        process.destroyForcibly().onExit().join();
    }
}
