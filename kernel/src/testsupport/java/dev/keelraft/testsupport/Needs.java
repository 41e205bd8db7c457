package dev.keelraft.testsupport;

import static org.junit.jupiter.api.Assumptions.abort;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import java.io.File;
import java.io.IOException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.nio.file.FileSystemException;
import java.nio.file.FileSystems;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.stream.Stream;

/** Skips a test, with the reason, if this system lacks what the test needs. */
public final class Needs {
    private Needs() {}

    /** Needs 127.0.0.2 and 127.0.0.3. By default, macOS has only 127.0.0.1. */
    public static void moreLoopbackAddresses() {
        for (String address : new String[] {"127.0.0.2", "127.0.0.3"}) {
            try {
                new ServerSocket(0, 1, InetAddress.getByName(address)).close();
            } catch (IOException e) {
                abort("this machine does not have the address " + address + ": " + e.getMessage());
            }
        }
    }

    /** Needs signals. Windows can only kill another process. */
    public static void signals() {
        assumeTrue(ProcessHandle.current().supportsNormalTermination(), "this system has no signals");
    }

    /** Needs a POSIX shell under the name {@code sh}, which understands the paths of this JVM. */
    public static void shell() {
        posixFiles();
        assumeTrue(Files.isExecutable(Path.of("/bin/sh")), "this system has no /bin/sh");
    }

    /** Needs a program in a folder of the PATH. */
    public static void program(String name) {
        assumeTrue(
                Stream.of(System.getenv().getOrDefault("PATH", "").split(File.pathSeparator))
                        .anyMatch(folder -> Files.isExecutable(Path.of(folder, name))),
                "this system has no " + name);
    }

    /** Needs POSIX files: they have permissions and keys, and can be renamed, replaced and read while they are in use. */
    public static void posixFiles() {
        assumeTrue(
                FileSystems.getDefault().supportedFileAttributeViews().contains("posix"),
                "this system has no POSIX file system");
    }

    /** Creates a symbolic link. On Windows, this needs a privilege. */
    public static void symbolicLink(Path link, Path target) throws IOException {
        try {
            Files.createSymbolicLink(link, target);
        } catch (FileSystemException | UnsupportedOperationException e) {
            abort("this user cannot create symbolic links: " + e);
        }
        assumeTrue(Files.isSymbolicLink(link), "this system has no symbolic links");
    }
}
