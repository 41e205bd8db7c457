package dev.keelraft.wal;

import static org.junit.jupiter.api.Assumptions.abort;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import java.io.IOException;
import java.io.RandomAccessFile;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.util.List;

/** Runs commands that only the superuser of a Linux system may run: mounts, and changes of the user. */
final class Root {
    private Root() {}

    /** Skips the test unless it runs as root. */
    static void assume() {
        assumeTrue(System.getProperty("os.name").equals("Linux"), "for Linux alone");
        assumeTrue(System.getProperty("user.name").equals("root"), "only root may mount, or become another user");
    }

    /** Runs a command. Skips the test if the command does not exist, or fails, as a mount does in most containers. */
    static void run(String... command) throws InterruptedException {
        try {
            Process process = new ProcessBuilder(List.of(command))
                    .redirectErrorStream(true)
                    .start();
            String text = new String(process.getInputStream().readAllBytes(), StandardCharsets.UTF_8);
            assumeTrue(process.waitFor() == 0, String.join(" ", command) + ": " + text);
        } catch (IOException e) {
            abort(e.toString());
        }
    }

    /* Fills the file system twice, because the first force frees some space again. */
    static void fill(Path path) throws IOException {
        for (int i = 0; i < 2; i++) {
            try (RandomAccessFile filler = new RandomAccessFile(path.toFile(), "rw")) {
                filler.seek(filler.length());
                for (int bytes = 1 << 20; bytes >= 512; ) {
                    try {
                        filler.write(new byte[bytes]);
                    } catch (IOException full) {
                        bytes /= 2;
                    }
                }
                filler.getFD().sync();
            }
        }
    }
}
