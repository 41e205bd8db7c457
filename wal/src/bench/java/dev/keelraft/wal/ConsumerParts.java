package dev.keelraft.wal;

import java.io.IOException;
import java.util.List;
import java.util.Map;

/** The parts of {@link LogComparison} in which consumers scan a log of 128 MiB in the page cache. Its entries have 1 KiB. */
final class ConsumerParts {
    private static final int ENTRIES = 128 << 10;
    private static final int TURNS = 5;

    /** The floor for the scans of one turn, so that few consumers take long enough. */
    private static final int MIN_SCANS = 8;

    private record Scans(double mebibytesPerSecond, double readPerReturned) {}

    private final Rounds rounds;
    private final int entriesPerFrame;

    ConsumerParts(Rounds rounds, int entriesPerFrame) {
        this.rounds = rounds;
        this.entriesPerFrame = entriesPerFrame;
    }

    void run(LogPrograms programs, ComparisonTable table) throws IOException {
        for (var log : programs.fresh().entrySet()) {
            if (!log.getKey().equals("etcd")) {
                rounds.start(log.getKey(), log.getValue());
            }
        }
        // The last append commits those before it.
        rounds.run(
                1,
                "size 1024",
                "open",
                "append 1 " + entriesPerFrame + " " + ENTRIES / entriesPerFrame,
                "append 1 1 1");
        rounds.run(2, (log, round) -> scan(log, 1));
        for (int threads : List.of(1, 8, 64)) {
            String row = "frames of " + entriesPerFrame + " KiB, " + threads + " at once: ";
            Map<String, List<Scans>> found = rounds.run(TURNS, (log, round) -> scan(log, threads));
            table.speed(row + "MiB/s", found, Scans::mebibytesPerSecond);
            table.cost(row + "bytes read for each one", found, Scans::readPerReturned);
            table.cost(row + "the node's read takes, times", catchUp(threads), times -> times);
        }
    }

    private static Scans scan(LogProcess log, int threads) throws IOException {
        long entries = (long) threads * LogWorker.ENTRIES_PER_SCAN;
        int repetitions = Math.max(1, MIN_SCANS / threads);
        long before = log.readBytes();
        double seconds = 0;
        for (int i = 0; i < repetitions; i++) {
            seconds += log.expect(entries, "consume " + threads + " " + LogWorker.ENTRIES_PER_SCAN)
                    .seconds();
        }
        double kibibytes = (double) entries * repetitions;
        return new Scans(kibibytes / 1024 / seconds, (log.readBytes() - before) / 1024.0 / kibibytes);
    }

    private Map<String, List<Double>> catchUp(int threads) throws IOException {
        Map<String, List<Double>> found = rounds.run(TURNS, (log, round) -> {
            if (!log.name().startsWith("keel")) {
                return Double.NaN;
            }
            List<Long> nanos = log.run("beside 0 1", "beside " + threads + " 1").results();
            return (double) nanos.get(1) / nanos.get(0);
        });
        found.keySet().removeIf(name -> !name.startsWith("keel"));
        return found;
    }
}
