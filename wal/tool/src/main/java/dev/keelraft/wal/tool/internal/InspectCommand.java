package dev.keelraft.wal.tool.internal;

import dev.keelraft.wal.WalInspection;
import dev.keelraft.wal.WalReport;
import java.util.concurrent.Callable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;

/** The command {@code inspect}. */
@Command(
        name = "inspect",
        mixinStandardHelpOptions = true,
        sortOptions = false,
        description = {
            "Shows what a log contains: its member, segments, groups, snapshots and other files.",
            "Reads the whole log."
        })
final class InspectCommand implements Callable<Integer> {
    @Mixin
    private LogArgument log = new LogArgument();

    @Override
    public Integer call() {
        return log.run((out, progress) -> {
            WalReport report = WalInspection.of(log.directory())
                    .withProgress(progress)
                    .withAllSnapshots()
                    .read();
            if (log.json()) {
                out.line(Json.report(report, log));
            } else {
                Texts.report(out, report, log);
            }
            return LogArgument.exitCode(report.verdict());
        });
    }
}
