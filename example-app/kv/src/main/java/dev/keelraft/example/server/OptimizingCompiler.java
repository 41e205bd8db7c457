package dev.keelraft.example.server;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.Stream;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Lets requests go before the JVM's optimizing compiler, which is busy for minutes after a start. The JVM has one option for the priority of all
 * compilers, but the quick one must not wait: until it has run, code is interpreted. The launcher {@code keel-kv} asks for this, together with
 * options that let quickly compiled code do the work meanwhile. Without those, a member would be slower for longer.
 */
final class OptimizingCompiler {
    private static final Logger LOG = LoggerFactory.getLogger(OptimizingCompiler.class);

    /** Linux keeps 15 characters of a thread's name. */
    private static final String THREAD_NAME = "C2 CompilerThre";

    private OptimizingCompiler() {}

    /** Lowers its priority if the property {@code keel.optimizer.nice} has a number, and this is Linux. */
    static void yieldToRequests() {
        Path threads = Path.of("/proc/self/task");
        String niceness = System.getProperty("keel.optimizer.nice", "");
        if (niceness.isEmpty() || !Files.isDirectory(threads)) {
            return;
        }
        List<String> command = new ArrayList<>(List.of("renice", "-n", niceness, "-p"));
        try (Stream<Path> all = Files.list(threads)) {
            all.filter(OptimizingCompiler::isCompiler)
                    .forEach(thread -> command.add(thread.getFileName().toString()));
            new ProcessBuilder(command)
                    .redirectOutput(ProcessBuilder.Redirect.DISCARD)
                    .redirectError(ProcessBuilder.Redirect.DISCARD)
                    .start();
        } catch (IOException e) {
            LOG.debug("the priority of the compiler stays as it is", e);
        }
    }

    private static boolean isCompiler(Path thread) {
        try {
            return Files.readString(thread.resolve("comm")).startsWith(THREAD_NAME);
        } catch (IOException e) {
            // The thread has ended.
            return false;
        }
    }
}
