package dev.keelraft.testsupport;

import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.platform.engine.discovery.DiscoverySelectors.selectMethod;
import static org.junit.platform.launcher.core.LauncherDiscoveryRequestBuilder.request;

import java.io.IOException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import net.jqwik.api.Example;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.platform.launcher.core.LauncherFactory;

class TestDeadlinesTest {
    /** Only the test below runs these methods, each in a JVM of its own. */
    static class Subjects {
        public static void main(String[] args) {
            LauncherFactory.create()
                    .execute(request()
                            .selectors(selectMethod(Subjects.class, args[0]))
                            .build());
        }

        /** Shortens the deadline only now, so that a slow start of the JVM cannot miss it. */
        private static void shortenDeadline() {
            System.setProperty(TestDeadlines.PROPERTY, "1");
        }

        @Test
        void accepts() throws IOException {
            try (ServerSocket server = new ServerSocket(0, 1, InetAddress.getLoopbackAddress())) {
                shortenDeadline();
                server.accept().close();
            }
        }

        @Example
        void loops() {
            shortenDeadline();
            while (true) {
                Thread.onSpinWait();
            }
        }

        @Test
        @LongRun
        void joins() {
            shortenDeadline();
            new CompletableFuture<>().join();
        }

        @Test
        @Timeout(2)
        void outlastsTimeout() {
            shortenDeadline();
            new CompletableFuture<>().join();
        }
    }

    @Test
    void the_build_gives_its_tests_a_deadline() {
        // Only Maven sets this property, and an IDE sets neither.
        if (System.getProperty("keel.maven.home") != null) {
            assertThat(System.getProperty(TestDeadlines.PROPERTY)).containsOnlyDigits();
        }
    }

    @LongRun
    @ParameterizedTest
    @CsvSource({"accepts, 1", "loops, 1", "joins, 6", "outlastsTimeout, 3"})
    void a_test_that_hangs_ends_its_jvm_with_its_name_and_its_stack(String method, int seconds, @TempDir Path directory)
            throws Exception {
        Path errors = directory.resolve("errors");
        Process process = new ProcessBuilder(
                        Path.of(System.getProperty("java.home"), "bin", "java").toString(),
                        "-XX:TieredStopAtLevel=1",
                        "-D" + TestDeadlines.PROPERTY + "=" + Await.SECONDS,
                        "-cp",
                        System.getProperty("java.class.path"),
                        Subjects.class.getName(),
                        method)
                .redirectOutput(ProcessBuilder.Redirect.DISCARD)
                .redirectError(errors.toFile())
                .start();
        try {
            assertThat(process.waitFor(Await.SECONDS, TimeUnit.SECONDS)).isTrue();
        } finally {
            process.destroyForcibly();
        }

        assertThat(process.exitValue()).isOne();
        assertThat(Files.readString(errors))
                .contains(
                        "FAILED " + Subjects.class.getName() + "#" + method,
                        "still runs after " + seconds + " s",
                        "Subjects." + method + "(TestDeadlinesTest.java:");
    }
}
