package dev.keelraft.wal;

import dev.keelraft.model.Entry;
import dev.keelraft.model.HardState;
import dev.keelraft.model.Snapshot;
import dev.keelraft.testsupport.Await;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.util.List;
import java.util.concurrent.TimeUnit;

/** Runs a second process with the same classes, which does one operation on a log and prints the result. */
final class OtherProcess {
    static final WalIdentity IDENTITY = new WalIdentity(5, 1);

    private OtherProcess() {}

    /**
     * Runs in the other JVM: {@code open} opens the log, {@code mend} repairs it, {@code hold} keeps the log open until the input ends, and
     * {@code die} ends the process after some synced entries.
     */
    public static void main(String[] arguments) throws IOException {
        Path directory = Path.of(arguments[1]);
        if (arguments[0].equals("open")) {
            try (Wal wal = Wal.open(directory, IDENTITY, WalOptions.defaults())) {
                System.out.print("opened " + wal.recovered().lastIndex());
            } catch (WalLocked e) {
                System.out.print("locked");
            }
        } else if (arguments[0].equals("mend")) {
            try {
                WalRepair.of(directory).mend();
            } catch (WalLocked e) {
                System.out.print("locked");
            }
        } else if (arguments[0].equals("hold")) {
            try (Wal wal = Wal.open(directory, IDENTITY, WalOptions.defaults())) {
                System.out.println("holding " + wal.recovered().lastIndex());
                while (System.in.read() >= 0) {
                    // Wait.
                }
            }
        } else {
            die(directory, Integer.parseInt(arguments[2]));
        }
    }

    private static void die(Path directory, int entries) {
        WalOptions options = WalOptions.defaults().withSegmentBytes(WalOptions.MIN_SEGMENT_BYTES);
        Wal wal = Wal.open(directory, IDENTITY, options);
        long next = wal.recovered().lastIndex() + 1;
        for (int i = 0; i < entries; i++) {
            wal.append(
                    HardState.EMPTY,
                    Snapshot.NONE,
                    SnapshotFile.NONE,
                    List.of(Entry.normal(1, next + i, new byte[700])));
            wal.sync();
        }
        Runtime.getRuntime().halt(3);
    }

    /** Runs the process, and returns its output. */
    static String run(String... arguments) throws IOException, InterruptedException {
        Process process = start(arguments);
        String output = new String(process.getInputStream().readAllBytes(), StandardCharsets.UTF_8);
        if (!process.waitFor(Await.SECONDS, TimeUnit.SECONDS)) {
            process.destroyForcibly();
            throw new IOException("the other process does not end");
        }
        return output;
    }

    static Process start(String... arguments) throws IOException {
        Path java = Path.of(System.getProperty("java.home"), "bin", "java");
        List<String> command = new java.util.ArrayList<>(
                List.of(java.toString(), "-cp", System.getProperty("java.class.path"), OtherProcess.class.getName()));
        command.addAll(List.of(arguments));
        return new ProcessBuilder(command)
                .redirectError(ProcessBuilder.Redirect.INHERIT)
                .start();
    }
}
