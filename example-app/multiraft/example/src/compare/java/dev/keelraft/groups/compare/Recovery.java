package dev.keelraft.groups.compare;

import java.io.IOException;
import java.time.Duration;
import java.util.List;

/** Kills the member that leads the most groups, and restarts it. */
final class Recovery {
    private static final int COMMAND_BYTES = 1024;
    private static final int WRITES_BEFORE = 4;
    private static final int WRITES_MISSED = 2;

    private Recovery() {}

    /** The cluster must be new, so that all sides have the same history. */
    static void measure(Cluster cluster, Options options, Results.Recorder recorder) throws IOException {
        // Groups without load become quiescent, and must then notice the failure without their own timers.
        Duration pause = options.idleLength().dividedBy(2);
        write(cluster, WRITES_BEFORE);
        for (int kill = 0; kill < options.kills(); kill++) {
            Stopwatch.sleep(pause);
            cluster.awaitLeaders(false);
            int victim = cluster.busiest();
            int survivor = victim == 1 ? 2 : 1;

            Stopwatch sinceKill = new Stopwatch();
            cluster.kill(victim);
            cluster.check(List.of(survivor));
            recorder.figure("`kill -9` until all groups serve, s", sinceKill.seconds());

            write(cluster, WRITES_MISSED);
            Stopwatch.sleep(pause);

            Stopwatch sinceRestart = new Stopwatch();
            cluster.restart(victim);
            recorder.figure("restart until all groups run, s", sinceRestart.seconds());
            cluster.check(List.of(victim));
            recorder.figure("restart until caught up, s", sinceRestart.seconds());
        }
    }

    private static void write(Cluster cluster, int times) throws IOException {
        for (int i = 0; i < times; i++) {
            cluster.writeToEachGroup(COMMAND_BYTES);
        }
    }
}
