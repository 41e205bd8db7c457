package dev.keelraft.wal;

import java.io.IOException;
import java.util.List;
import java.util.Locale;
import java.util.Map;

/** The parts of {@link LogComparison} that open a log with 4 GiB of entries of 1 KiB, each time after a kill. The more groups share a write of raft-engine, the less its open reads. */
record OpenParts(Rounds rounds, int groups, int entriesInFrame, int groupsInWrite) {
    private static final int ENTRIES = 4 << 20;
    private static final int OPENS = 7;

    private record Open(double millis, long readBytes) {}

    void run(LogPrograms programs, ComparisonTable table) throws IOException {
        for (var log : programs.fresh().entrySet()) {
            if (!log.getKey().equals("etcd")) {
                rounds.start(log.getKey(), log.getValue());
            }
        }
        int frames = ENTRIES / groups / entriesInFrame;
        rounds.run(
                1, "size 1024", "open", "fill " + groups + " " + entriesInFrame + " " + frames + " " + groupsInWrite);
        long last = (long) frames * entriesInFrame;
        String title = String.format(Locale.ROOT, "%,d × %d, ", groups, entriesInFrame)
                + (groups > 1 ? String.format(Locale.ROOT, "%,d groups in a write, ", groupsInWrite) : "");
        Map<String, List<Open>> cold = rounds.run(OPENS, (log, _) -> open(log, last, true));
        table.cost(title + "cold, ms", cold, Open::millis);
        rounds.run(1, (log, _) -> open(log, last, false));
        table.cost(title + "cached, ms", rounds.run(OPENS, (log, _) -> open(log, last, false)), Open::millis);
        table.highestCost(title + "MiB read", cold, open -> open.readBytes() / 1048576.0);
        for (LogProcess log : rounds.logs()) {
            log.expect(last, "check " + (groups - 1) + " 1");
        }
    }

    private static Open open(LogProcess log, long lastIndex, boolean isCold) throws IOException {
        log.restart();
        log.run("size 1024");
        if (isCold) {
            log.files().dropFromPageCache();
        }
        long before = log.readBytes();
        return new Open(log.expect(lastIndex, "open").seconds() * 1e3, log.readBytes() - before);
    }
}
