package dev.keelraft.wal;

import dev.keelraft.wal.LogProcess.Turn;
import java.io.IOException;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;

/**
 * The parts of {@link LogComparison} that run {@link SteadyLoad}, with the commands of {@link SteadyWorker}.
 *
 * <ul>
 *   <li>A write has 48 entries of 512 to 1,536 bytes, and one sync. Its groups are drawn by Zipf's law. A tenth of
 *       the groups is idle, and never releases its entries. Every 256 MiB, each other group compacts if it has at
 *       least 50 entries.
 *   <li>Each log first writes 768 MiB, or 1.5 GiB with 10,000 groups. Seven turns of 128 MiB follow. Before each
 *       turn, the log's files are dropped from the page cache.
 *   <li>With snapshot files, a second thread writes and syncs 64 bytes for each snapshot, and deletes the replaced
 *       files. Otherwise Keel's snapshots share one empty file.
 *   <li>raft-engine reuses files of 64 MiB, and purges on a second thread. Its purge threshold determines its disk
 *       space: 512 MiB, or 768 MiB with 10,000 groups, instead of the default 10 GiB. A group that a purge names
 *       compacts early if it has 16 committed entries.
 *   <li>A catch-up reads whole groups from the files, 1 MiB at a time. Among 1,000 groups, it skips the ten busiest.
 *       Keel uses {@code readInBackground}; raft-engine reads on the calling thread.
 *   <li>Heap is the JVM's heap after a collection, or raft-engine's resident anonymous memory, after the last turn.
 *       Disk is the allocated space after each turn, without snapshot files.
 * </ul>
 */
final class SteadyParts {
    private static final int TURNS = 7;
    private static final int WARM_UP_READS = 8;
    private static final double MIB = 1 << 20;

    /** These writes have 128 MiB of payload. */
    private static final int WRITES_PER_TURN = SteadyLoad.WRITES_PER_PERIOD / 2;

    private record Written(double mibPerSecond, double p99Millis, double longestMillis, double diskMib) {}

    private final Rounds rounds;
    private final int groups;

    /** Starts the workers, which create their logs. */
    SteadyParts(LogPrograms programs, Rounds rounds, int groups) throws IOException {
        this.rounds = rounds;
        this.groups = groups;
        for (var log : programs.steady().entrySet()) {
            List<String> command = new ArrayList<>(log.getValue());
            command.add(Integer.toString(groups));
            rounds.start(log.getKey(), command);
        }
        rounds.run(1, "populate");
    }

    void writes(ComparisonTable throughput, ComparisonTable latency, ComparisonTable space) throws IOException {
        // Both logs must reach the size at which they copy old entries and reuse files. Fewer syncs shorten the wait.
        rounds.run(groups > 1000 ? 12 : 6, "write " + WRITES_PER_TURN + " 16 no-files");
        for (String snapshots : List.of("no-files", "files")) {
            rounds.run(1, "write " + WRITES_PER_TURN / 2 + " 1 " + snapshots);
            var found = rounds.run(TURNS, (log, round) -> writeCold(log, snapshots));
            String title = groupsTitle() + (snapshots.equals("files") ? ", snapshot files" : "");
            throughput.speed("writes, " + title + ", MiB/s", found, Written::mibPerSecond);
            latency.cost(title + ": p99, ms", found, Written::p99Millis);
            latency.cost(title + ": longest in 128 MiB, ms", found, Written::longestMillis);
            latency.highestCost(title + ": longest of all, ms", found, Written::longestMillis);
            // Only once: a collection between the turns would do the collector's work outside the measured time.
            space.cost(title + ": heap, MiB", rounds.run(1, "heap"), turn -> turn.result() / MIB);
            space.cost(title + ": disk, MiB", found, Written::diskMib);
        }
        check();
    }

    private static Written writeCold(LogProcess log, String snapshots) throws IOException {
        log.files().dropFromPageCache();
        Turn turn = log.run("write " + WRITES_PER_TURN + " 1 " + snapshots);
        List<Long> results = turn.results();
        return new Written(
                mibPerSecond(turn),
                results.get(1) / 1e6,
                results.get(2) / 1e6,
                log.files().diskBytes() / MIB);
    }

    void catchUp(ComparisonTable throughput) throws IOException {
        rounds.run(1, "write " + (groups == 1 ? WRITES_PER_TURN / 2 : WRITES_PER_TURN * 2) + " 64 never");
        String title = groups == 1 ? "catch-up of one group" : "catch-up among " + groupsTitle();
        Rounds.Work<Turn> cached = (log, round) -> read(log, round, 40);
        // Fewer groups, because each group brings pages of other groups into the cache.
        Rounds.Work<Turn> cold = (log, round) -> {
            log.files().dropFromPageCache();
            return read(log, round, 200);
        };
        rounds.run(WARM_UP_READS, cached);
        throughput.speed(title + ", cached, MiB/s", rounds.run(TURNS, cached), SteadyParts::mibPerSecond);
        throughput.speed(title + ", cold, MiB/s", rounds.run(TURNS, cold), SteadyParts::mibPerSecond);
        check();
    }

    /* Skips the ten busiest groups, which would outweigh the typical ones. */
    private Turn read(LogProcess log, int round, int step) {
        return log.run("read " + (groups == 1 ? 0 : 10 + round) + " " + step);
    }

    /** Kills each process, and lets a new one check its log. All logs must have received the same load. */
    private void check() throws IOException {
        Map<String, Long> checksums = new HashMap<>();
        for (LogProcess log : rounds.logs()) {
            checksums.put(log.name(), log.run("record").result());
            log.restart();
            log.expect(groups, "check 37");
            log.kill();
        }
        if (checksums.values().stream().distinct().count() > 1) {
            throw new IllegalStateException("the workers have made different loads, with the checksums " + checksums);
        }
    }

    private String groupsTitle() {
        return String.format(Locale.ROOT, "%,d groups", groups);
    }

    private static double mibPerSecond(Turn turn) {
        return turn.results().get(0) / MIB / turn.seconds();
    }
}
