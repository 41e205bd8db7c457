package dev.keelraft.wal.tool.internal;

import dev.keelraft.wal.WalIdentity;
import dev.keelraft.wal.WalInspection;
import dev.keelraft.wal.WalReport;
import dev.keelraft.wal.WalVerdict;
import java.util.List;
import java.util.concurrent.Callable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;

/** The command {@code verify}. */
@Command(
        name = "verify",
        mixinStandardHelpOptions = true,
        sortOptions = false,
        description = {
            "Reads the whole log, and reports what a start of the member would find.",
            "For a damaged log: what can still be read, where to cut the log, and what each group would lose."
        })
final class VerifyCommand implements Callable<Integer> {
    @Mixin
    private LogArgument log = new LogArgument();

    @Option(
            names = "--snapshots",
            description = "read all snapshot files, and exit with 2 if one is damaged, even if the member could start"
                    + " without it")
    private boolean snapshots;

    @Option(names = "--cluster", paramLabel = "ID", description = "exit with 3 if the log belongs to another cluster")
    private String cluster = "";

    @Option(names = "--member", paramLabel = "ID", description = "exit with 3 if the log belongs to another member")
    private String member = "";

    @Override
    public Integer call() {
        WalInspection inspection = expecting(WalInspection.of(log.directory()));
        return log.run((out, progress) -> {
            WalInspection reading = inspection.withProgress(progress);
            WalReport report = (snapshots ? reading.withAllSnapshots() : reading).read();
            List<String> losses =
                    Texts.costsData(report.verdict()) ? inspection.cutLosses(report.verdict()) : List.of();
            if (log.json()) {
                out.line(Json.verdict(report, losses, log));
            } else {
                Texts.verdict(out, report, log);
                losses.forEach(loss -> Texts.field(out, "after a cut", loss));
            }
            boolean bad = report.snapshots().stream().anyMatch(saved -> Texts.isBad(saved.content()));
            return snapshots && bad && report.verdict().opens()
                    ? LogArgument.exitCode(WalVerdict.Kind.CORRUPT)
                    : LogArgument.exitCode(report.verdict());
        });
    }

    private WalInspection expecting(WalInspection inspection) {
        if (cluster.isEmpty() != member.isEmpty()) {
            throw log.wrong("--cluster and --member must be used together");
        }
        if (cluster.isEmpty()) {
            return inspection;
        }
        try {
            return inspection.expecting(new WalIdentity(log.clusterId(cluster), log.id("--member", member)));
        } catch (IllegalArgumentException e) {
            throw log.wrong("--member: " + e.getMessage());
        }
    }
}
