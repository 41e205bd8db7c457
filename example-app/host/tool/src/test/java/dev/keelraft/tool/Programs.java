package dev.keelraft.tool;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.util.List;
import java.util.stream.Stream;

/** Runs programs of the system. */
final class Programs {
    private Programs() {}

    /** Returns whether the program exists and succeeds. Its output goes to the log of the test. */
    static boolean runs(Object... command) {
        try {
            Process process = new ProcessBuilder(
                            Stream.of(command).map(String::valueOf).toList())
                    .redirectErrorStream(true)
                    .start();
            process.getInputStream().transferTo(System.err);
            return process.onExit().join().exitValue() == 0;
        } catch (IOException e) {
            return false;
        }
    }

    static void run(Object... command) {
        assertThat(runs(command)).as("the success of %s", List.of(command)).isTrue();
    }
}
