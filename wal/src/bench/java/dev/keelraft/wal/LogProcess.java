package dev.keelraft.wal;

import java.io.File;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collections;
import java.util.List;

/**
 * The process of one log in {@link LogComparison}. It is suspended between its turns, so that its background work
 * counts, and does not slow another log.
 */
final class LogProcess {
    /** The time of some commands together, and all their results. */
    record Turn(double seconds, List<Long> results) {
        /** Returns the highest result. */
        long result() {
            return Collections.max(results);
        }
    }

    private final String name;
    private final ProcessBuilder builder;
    private Process process;

    LogProcess(String name, List<String> command, Path directory) throws IOException {
        this.name = name;
        this.builder = new ProcessBuilder(command).directory(directory.toFile()).redirectErrorStream(true);
        this.process = builder.start();
    }

    String name() {
        return name;
    }

    LogFiles files() {
        return new LogFiles(new File(builder.directory(), "log"));
    }

    /** Returns how many bytes the process has read with system calls. */
    long readBytes() throws IOException {
        String rchar =
                Files.readAllLines(Path.of("/proc/" + process.pid() + "/io")).getFirst();
        return Long.parseLong(rchar.substring(rchar.indexOf(' ') + 1));
    }

    /** Kills the process, and starts a new one in the same directory. */
    void restart() throws IOException {
        kill();
        process = builder.start();
    }

    Turn expect(long result, String command) {
        Turn turn = run(command);
        if (turn.result() != result) {
            throw new IllegalStateException(name + ": " + command + " returns " + turn.result() + ", not " + result);
        }
        return turn;
    }

    /** Runs commands of {@link LogWorker} or {@link SteadyWorker}. */
    Turn run(String... commands) {
        try {
            // The commands wait in the pipe, so the process gets no idle time before them.
            process.getOutputStream().write((String.join("\n", commands) + "\n").getBytes(StandardCharsets.UTF_8));
            process.getOutputStream().flush();
            signal("CONT");
            long nanos = 0;
            List<Long> results = new ArrayList<>();
            for (int i = 0; i < commands.length; i++) {
                String[] answer = answer().split(" ", -1);
                nanos += Long.parseLong(answer[1]);
                Arrays.stream(answer).skip(2).map(Long::valueOf).forEach(results::add);
            }
            signal("STOP");
            return new Turn(nanos / 1e9, results);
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
