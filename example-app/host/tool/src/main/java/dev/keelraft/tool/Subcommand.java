package dev.keelraft.tool;

import static java.util.Objects.requireNonNull;

import dev.keelraft.host.Backup;
import java.util.List;
import java.util.Map;
import java.util.concurrent.Callable;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Option;
import picocli.CommandLine.ParentCommand;

/** What all commands share. */
abstract class Subcommand implements Callable<Integer> {
    @ParentCommand
    @Nullable
    KeelTool tool;

    @Option(names = "--json", description = "Prints JSON, with ids as strings.")
    boolean asJson;

    final Terminal terminal() {
        return requireNonNull(tool).terminal;
    }

    /** Prints the result, and returns the exit code of a success. */
    final int print(List<Map<String, String>> rows) {
        terminal().print(rows, asJson);
        return 0;
    }

    final int print(Backup backup) {
        return print(List.of(Terminal.row(List.of(
                "file",
                backup.file(),
                "cluster",
                backup.cluster(),
                "group",
                backup.group(),
                "index",
                backup.index(),
                "current",
                backup.isCurrent(),
                "sha256",
                backup.sha256()))));
    }
}
