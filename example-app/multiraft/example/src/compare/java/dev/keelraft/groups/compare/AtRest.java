package dev.keelraft.groups.compare;

import java.io.IOException;
import java.time.Duration;

/** Measures a cluster without load. */
final class AtRest {
    private static final Duration MAX_WAIT = Duration.ofSeconds(40);

    /** The JIT counts as quiet below this share of a processor, for the three processes together. */
    private static final double MAX_JIT_SHARE = 0.02;

    private AtRest() {}

    static void measureIdle(Cluster cluster, Duration length, Results.Recorder recorder) throws IOException {
        Stopwatch waited = new Stopwatch();
        boolean hasEnded = awaitEndOfWork(cluster, length.dividedBy(2));
        recorder.note("measured after a wait of " + Math.round(waited.seconds()) + " s"
                + (hasEnded ? "" : ", **while the JIT or the disk was still busy**"));
        Usage used = watch(cluster, length);
        recorder.figure("an idle process, % of a processor", 100 * used.total() / used.clock() / Cluster.IDS.size());
    }

    /** Waits until the processes have neither written to the disk nor compiled for a while. */
    private static boolean awaitEndOfWork(Cluster cluster, Duration quietLength) throws IOException {
        Stopwatch waited = new Stopwatch();
        Stopwatch quiet = new Stopwatch();
        while (!quiet.exceeds(quietLength) && !waited.exceeds(MAX_WAIT)) {
            Usage used = watch(cluster, quietLength.dividedBy(3));
            if (used.writtenBytes() > 0 || used.jit() > MAX_JIT_SHARE * used.clock()) {
                quiet = new Stopwatch();
            }
        }
        return quiet.exceeds(quietLength);
    }

    private static Usage watch(Cluster cluster, Duration length) throws IOException {
        Usage before = Usage.of(cluster.pids());
        Stopwatch.sleep(length);
        return before.untilNow(cluster.pids());
    }

    /** Takes the largest process. Resident memory comes first, because the collection for the live heap changes it. */
    static void measureMemory(Cluster cluster, Results.Recorder recorder) throws IOException {
        long resident = 0;
        long threads = 0;
        for (long pid : cluster.pids()) {
            resident = Math.max(resident, Usage.residentBytes(pid));
            threads = Math.max(threads, Usage.threadCount(pid));
        }
        long heap = cluster.ask("heap", Cluster.IDS).stream()
                .mapToLong(answer -> answer[0])
                .max()
                .orElseThrow();
        recorder.figure("live heap of a process, MiB", heap / 1048576.0);
        recorder.figure("resident memory of a process, MiB", resident / 1048576.0);
        recorder.figure("threads of a process", (double) threads);
    }
}
