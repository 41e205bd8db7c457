package dev.keelraft.host.compare;

import static java.nio.charset.StandardCharsets.UTF_8;

import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;

/**
 * Checks that each library waits for its disks. While {@code strace} delays the syncs of two members, no majority has a command early, so no answer
 * may come early.
 */
final class SyncCheck {
    private static final int DELAY_MILLIS = 200;
    private static final Row ROW = new Row(1, 128, 1);

    private SyncCheck() {}

    static void run(Settings settings) throws IOException {
        System.out.println(
                "| library | fastest answer, ms | with both followers slow | with the leader and a follower slow | waits |\n| --- | --- | --- | --- | --- |");
        boolean allWait = true;
        for (Library library : settings.libraries()) {
            try (Cluster cluster = new Cluster(library)) {
                cluster.start(1, settings);
                double usual = cluster.run(ROW, 1000).fastest();
                double followers = fastest(cluster, cluster.members.subList(1, 3), settings);
                double leader = fastest(cluster, cluster.members.subList(0, 2), settings);
                // The latencies are rounded down.
                boolean waits = usual < DELAY_MILLIS / 2.0 && Math.min(followers, leader) > 0.97 * DELAY_MILLIS;
                System.out.printf(
                        Locale.ROOT,
                        "| %s | %.1f | %.0f | %.0f | %s |%n",
                        library.title,
                        usual,
                        followers,
                        leader,
                        waits ? "yes" : "NO");
                allWait &= waits;
            }
        }
        if (!allWait) {
            throw new IllegalStateException("a library answers before its disks have the command");
        }
    }

    private static double fastest(Cluster cluster, List<Child> slow, Settings settings) throws IOException {
        List<Process> tracers = new ArrayList<>();
        try {
            for (Child member : slow) {
                Process strace = new ProcessBuilder(
                                "strace",
                                "-f",
                                "-e",
                                "trace=fsync,fdatasync",
                                "-e",
                                "inject=fsync,fdatasync:delay_exit=" + 1000 * DELAY_MILLIS,
                                "-o",
                                settings.directory()
                                        .resolve("syncs-" + tracers.size())
                                        .toString(),
                                "-p",
                                Long.toString(member.pid()))
                        .start();
                tracers.add(strace);
                String first = String.valueOf(strace.errorReader(UTF_8).readLine());
                if (!first.contains("attached")) {
                    throw new IOException("strace cannot delay the syncs: " + first);
                }
            }
            cluster.run(ROW, 500);
            return cluster.run(ROW, 1500).fastest();
        } finally {
            tracers.forEach(strace -> {
                strace.destroy();
                strace.onExit().join();
            });
        }
    }
}
