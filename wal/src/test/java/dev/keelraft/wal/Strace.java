package dev.keelraft.wal;

import static org.junit.jupiter.api.Assumptions.abort;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import dev.keelraft.testsupport.Await;
import java.io.BufferedReader;
import java.io.IOException;
import java.io.InputStreamReader;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.concurrent.TimeUnit;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * Attaches strace (5.6 or later), a tracer of system calls, to a running process: strace counts the calls of each
 * thread from then on, and changes the n-th.
 */
final class Strace implements AutoCloseable {
    private static final Pattern CALL = Pattern.compile("^(\\d+) +(\\w+)\\(");

    private final Process process;

    private Strace(Process process) {
        this.process = process;
    }

    /** Skips the test if strace does not exist, or may not trace. */
    static void assumeUsable() throws IOException, InterruptedException {
        assumeTrue(System.getProperty("os.name").equals("Linux"), "strace and its fault injection are for Linux alone");
        try {
            Process process = new ProcessBuilder(
                            "strace", "-f", "-o", "/dev/null", "-e", "inject=fsync:error=EIO", "true")
                    .redirectErrorStream(true)
                    .start();
            String text = new String(process.getInputStream().readAllBytes(), StandardCharsets.UTF_8);
            assumeTrue(process.waitFor() == 0, "strace cannot trace here: " + text);
        } catch (IOException e) {
            abort("strace is not installed");
        }
    }

    /**
     * Attaches to a process and all its threads, and returns when that is done.
     *
     * @param output the file to which strace writes the calls
     * @param expressions of {@code -e}: which calls strace traces, and how it changes them
     */
    static Strace attach(long pid, Path output, String... expressions) throws IOException {
        List<String> command = new ArrayList<>(List.of("strace", "-f", "-o", output.toString(), "-p", "" + pid));
        for (String expression : expressions) {
            command.addAll(List.of("-e", expression));
        }
        Process process = new ProcessBuilder(command)
                .redirectOutput(ProcessBuilder.Redirect.DISCARD)
                .start();
        BufferedReader messages =
                new BufferedReader(new InputStreamReader(process.getErrorStream(), StandardCharsets.UTF_8));
        for (String line = messages.readLine(); line != null; line = messages.readLine()) {
            if (line.contains(" attached")) {
                return new Strace(process);
            }
            if (line.contains("not permitted")) {
                abort("strace may not attach to a process here: " + line);
            }
        }
        throw new IOException("strace has ended without attaching");
    }

    /** Waits until strace has ended, which happens when the traced process ends. */
    void await() throws InterruptedException {
        if (!process.waitFor(Await.SECONDS, TimeUnit.SECONDS)) {
            throw new AssertionError("strace does not end");
        }
    }

    /**
     * Returns the calls in strace's output, each as strace writes it. All calls must come from one thread; otherwise
     * the counts mean nothing.
     */
    static List<String> calls(Path output) throws IOException {
        Map<String, List<String>> byThread = new TreeMap<>();
        for (String line : Files.readAllLines(output, StandardCharsets.ISO_8859_1)) {
            Matcher call = CALL.matcher(line);
            if (call.find()) {
                byThread.computeIfAbsent(call.group(1), thread -> new ArrayList<>())
                        .add(line.substring(call.start(2)));
            }
        }
        if (byThread.size() != 1) {
            throw new AssertionError("calls were made by " + byThread.size() + " threads: " + byThread.keySet());
        }
        return byThread.values().iterator().next();
    }

    /** Returns the names of these calls, each with the number of its calls. */
    static Map<String, Integer> counted(List<String> calls) {
        Map<String, Integer> counts = new TreeMap<>();
        for (String call : calls) {
            counts.merge(call.substring(0, call.indexOf('(')), 1, Integer::sum);
        }
        return counts;
    }

    /**
     * Ends strace at once; the traced process continues. While strace delays a call, it ignores every weaker signal.
     */
    @Override
    public void close() {
        process.destroyForcibly();
    }
}
