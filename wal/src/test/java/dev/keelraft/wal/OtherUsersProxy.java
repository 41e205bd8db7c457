package dev.keelraft.wal;

import static org.junit.jupiter.api.Assumptions.assumeTrue;

import java.io.BufferedReader;
import java.io.IOException;
import java.io.InputStream;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.atomic.AtomicLong;
import java.util.stream.Stream;

/**
 * A process of the user {@code nobody} that passes each connection on to a port of 127.0.0.1. So the processes at both
 * sides talk with another user. Skips the test where it cannot run.
 */
public final class OtherUsersProxy implements AutoCloseable {
    public static final String UID = "65534";

    private static final List<String> AS_NOBODY =
            List.of("setpriv", "--reuid=" + UID, "--regid=" + UID, "--clear-groups");

    private final Process process;
    private final BufferedReader answers;
    private final int port;

    /** Starts the proxy. Its class goes into {@code folder}, because the other user may be unable to read the checkout. */
    public OtherUsersProxy(Path folder, int target) throws IOException, InterruptedException {
        String java = Path.of(System.getProperty("java.home"), "bin", "java").toString();
        Root.assume();
        assumeTrue(Files.isReadable(Path.of("/proc/net/tcp")), "the system does not list its sockets");
        Root.run(asNobody(java, "-version"));
        String name = Main.class.getName().replace('.', '/') + ".class";
        Path classes = Files.createTempDirectory(folder, "proxy");
        Path copy = classes.resolve(name);
        Files.createDirectories(copy.getParent());
        try (InputStream in = Objects.requireNonNull(Main.class.getResourceAsStream("/" + name))) {
            Files.copy(in, copy);
        }
        for (Path each = copy; each.startsWith(folder); each = Objects.requireNonNull(each.getParent())) {
            Files.setPosixFilePermissions(each, PosixFilePermissions.fromString("rwxr-xr-x"));
        }
        Root.run(asNobody("test", "-r", copy.toString()));
        process = new ProcessBuilder(asNobody(
                        java,
                        "-Xmx32m",
                        "-XX:-UsePerfData",
                        "-cp",
                        classes.toString(),
                        Main.class.getName(),
                        "" + target))
                .directory(classes.toFile())
                .redirectError(ProcessBuilder.Redirect.DISCARD)
                .start();
        answers = process.inputReader();
        port = Integer.parseInt(answers.readLine());
    }

    private static String[] asNobody(String... command) {
        return Stream.concat(AS_NOBODY.stream(), Stream.of(command)).toArray(String[]::new);
    }

    public int port() {
        return port;
    }

    public String address() {
        return "127.0.0.1:" + port;
    }

    /** Returns how many bytes its callers have sent. */
    public long receivedBytes() throws IOException {
        process.getOutputStream().write(0);
        process.getOutputStream().flush();
        return Long.parseLong(answers.readLine());
    }

    @Override
    public void close() {
        process.destroyForcibly().onExit().join();
    }

    /** Prints its port, and then its count for each byte of its input. Ends with that input. */
    public static final class Main {
        private Main() {}

        public static void main(String[] arguments) throws IOException {
            InetAddress loopback = InetAddress.ofLiteral("127.0.0.1");
            ServerSocket port = new ServerSocket(0, 50, loopback);
            AtomicLong received = new AtomicLong();
            Thread.startVirtualThread(() -> {
                while (true) {
                    try {
                        Socket caller = port.accept();
                        Thread.startVirtualThread(() -> serve(caller, Integer.parseInt(arguments[0]), received));
                    } catch (IOException e) {
                        return;
                    }
                }
            });
            System.out.println(port.getLocalPort());
            while (System.in.read() >= 0) {
                System.out.println(received.get());
            }
        }

        private static void serve(Socket caller, int port, AtomicLong received) {
            try (caller;
                    Socket target = new Socket(caller.getLocalAddress(), port)) {
                Thread.startVirtualThread(() -> copy(target, caller, new AtomicLong()));
                copy(caller, target, received);
            } catch (IOException e) {
                // The target does not listen yet.
            }
        }

        private static void copy(Socket from, Socket to, AtomicLong count) {
            byte[] bytes = new byte[8192];
            try (to) {
                for (int read = from.getInputStream().read(bytes);
                        read >= 0;
                        read = from.getInputStream().read(bytes)) {
                    count.addAndGet(read);
                    to.getOutputStream().write(bytes, 0, read);
                }
            } catch (IOException e) {
                // One side has closed its connection.
            }
        }
    }
}
