package dev.keelraft.example;

import static org.assertj.core.api.Assertions.assertThat;

import ch.qos.logback.classic.Logger;
import ch.qos.logback.classic.spi.ILoggingEvent;
import ch.qos.logback.core.AppenderBase;
import dev.keelraft.testsupport.Await;
import dev.keelraft.testsupport.LongRun;
import dev.keelraft.testsupport.Needs;
import dev.keelraft.testsupport.Ports;
import java.io.IOException;
import java.io.PrintWriter;
import java.io.Writer;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.TimeUnit;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.slf4j.LoggerFactory;

/**
 * Tests all reasons for which a server or a tool does not start: the last line names the cause and the solution, and no
 * line is a Java stack trace.
 */
class FailedStartTest {
    @TempDir
    private Path directory = Path.of("");

    /** The lines that a user sees: the log and the error stream together. */
    private final List<String> lines = new ArrayList<>();

    private final AppenderBase<ILoggingEvent> log = new AppenderBase<>() {
        @Override
        protected void append(ILoggingEvent event) {
            lines.add(event.getFormattedMessage());
            if (event.getThrowableProxy() != null) {
                lines.add("\tat " + event.getThrowableProxy().getClassName());
            }
        }
    };

    /**
     * The handler before the test. A server replaces it, in order to end its process, which here is the process of the
     * tests.
     */
    private final Thread.@Nullable UncaughtExceptionHandler handler = Thread.getDefaultUncaughtExceptionHandler();

    private String clientPort = "";
    private String peerPort = "";
    private ServerSocket taken = new ServerSocket();

    FailedStartTest() throws IOException {}

    @BeforeEach
    void prepare() throws IOException {
        List<Integer> ports = Ports.reserve(2);
        clientPort = ports.get(0).toString();
        peerPort = ports.get(1).toString();
        taken = new ServerSocket(0, 1, InetAddress.getLoopbackAddress());
        Files.createFile(directory.resolve("file"));
        Files.createDirectories(directory.resolve("of-etcd/member/snap"));
        Files.createDirectories(directory.resolve("damaged"));
        Files.writeString(directory.resolve("damaged/CLUSTER"), "keel cluster 1\n");
        Files.createDirectories(directory.resolve("no-cluster/raft"));
        Files.createDirectories(directory.resolve("odd/CLUSTER"));
        Files.createDirectories(directory.resolve("data/raft/wal"));
        Files.createFile(directory.resolve("data/raft/MARK"));
        Files.createFile(directory.resolve("data/raft/wal/0000000000000001.wal"));
        log.start();
        logger().addAppender(log);
    }

    @AfterEach
    void tidy() throws IOException {
        Thread.setDefaultUncaughtExceptionHandler(handler);
        logger().detachAppender(log);
        taken.close();
    }

    private static Logger logger() {
        return (Logger) LoggerFactory.getLogger("dev.keelraft.example.server");
    }

    private int run(String command) {
        String[] arguments = Stream.of(command.split(" "))
                .map(word -> word.replace("DIR", directory.toString())
                        .replace("TAKEN", Integer.toString(taken.getLocalPort()))
                        .replace("CLIENT", clientPort)
                        .replace("PEER", peerPort))
                .toArray(String[]::new);
        PrintWriter err = new PrintWriter(
                new Writer() {
                    @Override
                    public void write(char[] characters, int from, int length) {
                        new String(characters, from, length).lines().forEach(lines::add);
                    }

                    @Override
                    public void flush() {}

                    @Override
                    public void close() {}
                },
                true);
        return Main.commandLine().setErr(err).execute(arguments);
    }

    private void assertLastLine(String cause, String wayOut) {
        assertThat(lines).noneMatch(line -> line.startsWith("\tat ") || line.contains("Exception"));
        assertThat(lines.stream().filter(line -> !line.isBlank()).reduce((first, second) -> second))
                .hasValueSatisfying(last -> assertThat(last).contains(cause).contains(wayOut));
    }

    private static final String URLS =
            " --listen-client-urls http://127.0.0.1:CLIENT --listen-peer-urls http://127.0.0.1:PEER";

    @ParameterizedTest
    @CsvSource(
            delimiter = '|',
            value = {
                "2 | --data-dir DIR/file         | file is a file, not a directory        | Name another directory",
                "2 | --data-dir DIR/file/data    | file is a file, not a directory        | Name another directory",
                "2 | --data-dir DIR/of-etcd      | holds the data of an etcd server       | Name another directory",
                "2 | --data-dir=                 | --data-dir is empty                    | for example default.keel",
                "3 | --data-dir DIR/damaged      | CLUSTER is damaged                     | Restore it from a backup",
                "3 | --data-dir DIR/no-cluster   | the file CLUSTER is missing            | Restore it from a backup",
                "3 | --data-dir DIR/odd          | CLUSTER is damaged: it is a directory  | Restore it from a backup",
                "2 | --data-dir DIR/n --name     | '--name'                               | keel-kv server --help",
                "2 | --data-dir DIR/n --name a=b | --name \"a=b\"                         | for example m1",
                "2 | --data-dir DIR/n --nam m1   | '--nam'                                | keel-kv server --help",
                "2 | --data-dir DIR/n -name m1   | '-name'                                | Possible solutions: --name",
                "2 | --data-dir DIR/n m1         | 'm1'                                   | keel-kv server --help",
                "2 | --data-dir DIR/n --election-timeout 1s  | '''1s'' is not an int'     | keel-kv server --help",
                "2 | --data-dir DIR/n --initial-cluster m1=http://127.0.0.1:1 | is not among its members | add default=",
            })
    @LongRun
    void a_server(int exitCode, String flags, String cause, String wayOut) {
        assertThat(run("server " + flags + URLS)).isEqualTo(exitCode);
        assertLastLine(cause, wayOut);
        assertThat(directory.resolve("n")).doesNotExist();
    }

    @Test
    void a_server_whose_directory_is_a_link_to_nowhere() throws IOException {
        Needs.symbolicLink(directory.resolve("link"), directory.resolve("nowhere"));
        a_server(2, "--data-dir DIR/link", "link is a link to", "Create that directory");
    }

    @ParameterizedTest
    @CsvSource(
            delimiter = '|',
            value = {
                "--listen-client-urls http://127.0.0.1:TAKEN --listen-peer-urls http://127.0.0.1:PEER",
                "--listen-client-urls http://127.0.0.1:CLIENT --listen-peer-urls http://127.0.0.1:TAKEN",
            })
    @LongRun
    void a_server_whose_port_is_taken(String flags) {
        assertThat(run("server --data-dir DIR/n " + flags)).isEqualTo(1);
        assertLastLine("127.0.0.1:" + taken.getLocalPort() + ": another process uses the port", "use another port");
    }

    @ParameterizedTest
    @CsvSource(
            delimiter = '|',
            value = {
                "2 | serve                                             | 'serve'             | Did you mean: keel-kv server",
                "2 | wal verify DIR/data/raft/wal/0000000000000001.wal | is a part of a log  | name the member's data directory,",
                "2 | wal inspect DIR/data/raft/wal                     | is a part of a log  | name the member's data directory,",
                "2 | wal dump DIR/file                                 | is a file           | name the member's data directory",
                "4 | wal verify DIR/nothing                            | there is no log in  | give the data directory",
            })
    void a_tool(int exitCode, String command, String cause, String wayOut) {
        assertThat(run(command)).isEqualTo(exitCode);
        assertLastLine(cause, wayOut);
    }

    /** Tests in a separate process what depends on the JVM or its environment. The name is Zürich in UTF-8. */
    @ParameterizedTest
    @CsvSource(
            delimiter = '|',
            quoteCharacter = '`',
            value = {
                "2 | LC_ALL=POSIX exec \"$@\" server --name $(printf 'Z\\303\\274rich')"
                        + " | Z??rich has characters that the locale of this process lacks | LC_ALL=C.UTF-8",
                "2 | d=$(printf 'Z\\303\\274rich'); mkdir $d; cd $d; LC_ALL=POSIX exec \"$@\" server"
                        + " | Z??rich has characters that the locale of this process lacks | LC_ALL=C.UTF-8",
                "1 | JAVA_TOOL_OPTIONS=-Xmx6m exec \"$@\" server | MiB is too small | java -Xmx1g",
            })
    @LongRun
    void a_process(int exitCode, String script, String cause, String wayOut) throws Exception {
        Needs.shell();
        Path output = directory.resolve("output");
        Process process = new ProcessBuilder(
                        "sh",
                        "-c",
                        script,
                        "sh",
                        Path.of(System.getProperty("java.home"), "bin", "java").toString(),
                        "-cp",
                        System.getProperty("surefire.test.class.path", System.getProperty("java.class.path")),
                        "-Dlogback.configurationFile=logback.xml",
                        "-XX:TieredStopAtLevel=1",
                        Main.class.getName())
                .directory(directory.toFile())
                .redirectErrorStream(true)
                .redirectOutput(output.toFile())
                .start();
        try {
            assertThat(process.waitFor(Await.SECONDS, TimeUnit.SECONDS))
                    .as("the process ends")
                    .isTrue();
        } finally {
            process.destroyForcibly();
        }
        lines.addAll(Files.readAllLines(output));
        assertThat(process.exitValue()).isEqualTo(exitCode);
        assertLastLine(cause, wayOut);
    }
}
