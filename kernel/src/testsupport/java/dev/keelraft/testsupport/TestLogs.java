package dev.keelraft.testsupport;

import static java.nio.charset.StandardCharsets.UTF_8;

import java.io.FileOutputStream;
import java.io.IOException;
import java.io.OutputStream;
import java.io.PrintStream;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.List;
import java.util.logging.ConsoleHandler;
import java.util.logging.Logger;
import org.junit.platform.engine.TestExecutionResult;
import org.junit.platform.engine.support.descriptor.ClassSource;
import org.junit.platform.launcher.TestExecutionListener;
import org.junit.platform.launcher.TestIdentifier;
import org.junit.platform.launcher.TestPlan;

/**
 * Writes what the tests of a class print or log to a file, and shows the end of that file when a test fails. The system property {@code
 * keel.test.logs} names the folder of the files. Without the property, as in an IDE, this class does nothing. JUnit loads it as a service.
 */
public final class TestLogs implements TestExecutionListener {
    private static final String FOLDER = System.getProperty("keel.test.logs", "");
    private static final int LINES_SHOWN = 100;

    /** Loggers keep the stream that they find at their start. So there is one stream, and only its file changes. */
    private static final CurrentFile FILE = new CurrentFile();

    private static final PrintStream CONSOLE = System.out;

    /** The number of test plans that run. Some tests start a plan of their own, and expect its tests to fail. */
    private static int plans;

    static {
        // Already now, because test engines log while they look for tests.
        if (!FOLDER.isEmpty()) {
            FILE.changeTo(Path.of(FOLDER, "start.log"));
            PrintStream stream = new PrintStream(FILE, true, UTF_8);
            System.setOut(stream);
            System.setErr(stream);
            // JUnit may have logged already, and then the JDK's handler still has the earlier stream.
            Logger root = Logger.getLogger("");
            Arrays.stream(root.getHandlers()).forEach(root::removeHandler);
            root.addHandler(new ConsoleHandler());
        }
    }

    /** Creates the listener. */
    public TestLogs() {}

    private static boolean isActive() {
        return !FOLDER.isEmpty() && plans == 1;
    }

    @Override
    public void testPlanExecutionStarted(TestPlan plan) {
        plans++;
    }

    @Override
    public void testPlanExecutionFinished(TestPlan plan) {
        plans--;
    }

    @Override
    public void executionStarted(TestIdentifier test) {
        if (isActive() && test.getSource().orElse(null) instanceof ClassSource source) {
            FILE.changeTo(Path.of(FOLDER, source.getClassName() + ".log"));
        }
        if (isActive() && test.isTest()) {
            System.out.println("---- " + test.getDisplayName());
        }
    }

    @Override
    public void executionFinished(TestIdentifier test, TestExecutionResult result) {
        if (isActive() && result.getStatus() == TestExecutionResult.Status.FAILED) {
            CONSOLE.println(test.getDisplayName() + " has failed. " + FILE.end());
        }
    }

    private static final class CurrentFile extends OutputStream {
        private OutputStream out = OutputStream.nullOutputStream();
        private Path path = Path.of("");

        synchronized void changeTo(Path file) {
            try {
                out.close();
                Files.createDirectories(file.resolveSibling(""));
                // A channel would be closed by an interrupt of any thread that logs.
                out = new FileOutputStream(file.toFile());
                path = file;
            } catch (IOException e) {
                throw new UncheckedIOException(e);
            }
        }

        synchronized String end() {
            try {
                List<String> lines =
                        new String(Files.readAllBytes(path), UTF_8).lines().toList();
                List<String> last = lines.subList(Math.max(0, lines.size() - LINES_SHOWN), lines.size());
                return "The end of " + path + ":\n" + String.join("\n", last);
            } catch (IOException e) {
                return "Its log cannot be read: " + e;
            }
        }

        @Override
        public synchronized void write(int value) throws IOException {
            out.write(value);
        }

        @Override
        public synchronized void write(byte[] bytes, int offset, int length) throws IOException {
            out.write(bytes, offset, length);
        }
    }
}
