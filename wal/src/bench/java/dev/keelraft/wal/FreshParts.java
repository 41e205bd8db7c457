package dev.keelraft.wal;

import dev.keelraft.wal.LogProcess.Turn;
import java.io.IOException;
import java.util.List;
import java.util.Map;

/** The parts of {@link LogComparison} that measure a new log, with the commands of {@link LogWorker}. */
final class FreshParts {
    private static final int WARM_UP_TURNS = 2;
    private static final int TURNS = 7;
    private static final int OPENS = 21;
    private static final int GROUPS = 1000;

    /** Writes 64 MiB in 4,096 entries. */
    private static final String LARGE = "append 1 64 64";

    private final String part;
    private final Rounds rounds;
    private final ComparisonTable table;

    FreshParts(String part, Rounds rounds, ComparisonTable table) {
        this.part = part;
        this.rounds = rounds;
        this.table = table;
    }

    void run(LogPrograms programs) throws IOException {
        for (var log : programs.fresh().entrySet()) {
            rounds.start(log.getKey(), log.getValue());
        }
        rounds.run(1, (log, round) -> open(log, 0));
        switch (part) {
            case "small" -> small();
            case "fresh" -> fresh();
            case "releases" -> releases();
            case "groups" -> groups();
            case "reopen" -> opens();
            default -> reads();
        }
    }

    private void small() throws IOException {
        rounds.run(1, "append 1 1 30000");
        table.speed("1 × 128 B, syncs/s", warmTurns("append 1 1 1000"), turn -> 1000 / turn.seconds());
        table.speed("100 × 128 B, syncs/s", warmTurns("append 1 100 1000"), turn -> 1000 / turn.seconds());
        check(1, 1, 30_000 + (WARM_UP_TURNS + TURNS) * 101_000);
    }

    private void fresh() throws IOException {
        large("fresh directory", warmTurns(LARGE, LARGE));
        check(1, 1, (WARM_UP_TURNS + TURNS) * 8192);
    }

    private void releases() throws IOException {
        rounds.run(1, LARGE);
        large("with releases", warmTurns(LARGE, "release 4096", LARGE, "release 4096"));
        long released = (WARM_UP_TURNS + TURNS) * 8192;
        check(1, released + 1, released + 4096);
    }

    private void large(String title, Map<String, List<Turn>> found) {
        table.speed("64 × 16 KiB, " + title + ", MiB/s", found, turn -> 128 / turn.seconds());
        table.cost("its longest write in 128 MiB, ms", found, turn -> turn.result() / 1e6);
    }

    /* A turn fills one of Keel's segments, so each turn pays for the zeros of the next one. */
    private void groups() throws IOException {
        table.speed(
                "1,000 groups × 128 B, fresh directory, syncs/s",
                warmTurns("append " + GROUPS + " 1 270"),
                turn -> 270 / turn.seconds());
        check(GROUPS, 1, (WARM_UP_TURNS + TURNS) * 270);
    }

    private void opens() throws IOException {
        rounds.run(1, "append " + GROUPS + " 1 1200");
        reopenings("1,000 groups", 1200);
        check(GROUPS, 1, 1200);
    }

    private void reads() throws IOException {
        int last = 1_200_000;
        rounds.run(1, "append 1 100 " + last / 100);
        reopenings("one group", last);
        // That is more than Keel's cache holds.
        int count = 200_000;
        var scans = rounds.run(TURNS, (log, round) -> log.expect(count, "check 0 " + (last - count + 1)));
        table.cost("sequential read, ns", scans, turn -> turn.seconds() * 1e9 / count);
        table.cost(
                "random read, µs",
                rounds.run(TURNS, (log, round) -> log.expect(5000, "random 5000")),
                turn -> turn.seconds() * 1e6 / 5000);
    }

    private void reopenings(String title, long last) throws IOException {
        table.cost(
                "first open of " + title + " after a kill, ms",
                rounds.run(1, (log, round) -> reopen(log, last)),
                turn -> turn.seconds() * 1e3);
        table.cost(
                "later opens of " + title + ", ms",
                rounds.run(OPENS, (log, round) -> reopen(log, last)),
                turn -> turn.seconds() * 1e3);
    }

    /** Kills each process, and lets a new one compare the payloads of every 37th group, from the first to the last. */
    private void check(int groups, long first, long last) throws IOException {
        for (LogProcess log : rounds.logs()) {
            reopen(log, last);
            for (int group = 0; group < groups; group += 37) {
                log.expect(last - first + 1, "check " + group + " " + first);
            }
            log.kill();
        }
    }

    private Map<String, List<Turn>> warmTurns(String... turn) throws IOException {
        rounds.run(WARM_UP_TURNS, turn);
        return rounds.run(TURNS, turn);
    }

    private Turn reopen(LogProcess log, long lastIndex) throws IOException {
        log.restart();
        return open(log, lastIndex);
    }

    /** Opens the log, which must end at an index. */
    private Turn open(LogProcess log, long lastIndex) {
        int payloadBytes = part.equals("fresh") || part.equals("releases") ? 16 << 10 : 128;
        log.run("size " + payloadBytes);
        return log.expect(lastIndex, "open");
    }
}
