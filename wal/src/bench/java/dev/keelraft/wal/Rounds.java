package dev.keelraft.wal;

import dev.keelraft.wal.LogProcess.Turn;
import java.io.Closeable;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Collections;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Random;

/** The processes of one part of {@link LogComparison}. In a round, each process has one turn, in random order. */
final class Rounds implements Closeable {
    /** What a log does in its turn. The rounds count from 0. */
    interface Work<T> {
        T run(LogProcess log, int round) throws IOException;
    }

    private final Path directory;
    private final List<LogProcess> logs = new ArrayList<>();
    private final Random order = new Random(1);

    Rounds(Path disk) throws IOException {
        directory = Files.createTempDirectory(disk, "keel-logs");
    }

    void start(String name, List<String> command) throws IOException {
        logs.add(new LogProcess(name, command, Files.createTempDirectory(directory, "log")));
    }

    List<LogProcess> logs() {
        return List.copyOf(logs);
    }

    /** Runs the same commands in each turn. */
    Map<String, List<Turn>> run(int count, String... commands) throws IOException {
        return run(count, (log, round) -> log.run(commands));
    }

    /** Runs some rounds, and returns the results of each log in the order of the rounds. */
    <T> Map<String, List<T>> run(int count, Work<T> work) throws IOException {
        Map<String, List<T>> found = new HashMap<>();
        for (int round = 0; round < count; round++) {
            Collections.shuffle(logs, order);
            for (LogProcess log : logs) {
                found.computeIfAbsent(log.name(), name -> new ArrayList<>()).add(work.run(log, round));
            }
        }
        return found;
    }

    /** Kills the processes, and deletes their files. */
    @Override
    public void close() throws IOException {
        logs.forEach(LogProcess::kill);
        Trees.delete(directory);
    }
}
