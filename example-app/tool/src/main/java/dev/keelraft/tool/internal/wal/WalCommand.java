package dev.keelraft.tool.internal.wal;

import picocli.CommandLine.Command;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.ScopeType;
import picocli.CommandLine.Spec;

/** The command {@code wal} of keel-tool and keel-kv, a group of subcommands. */
@Command(
        name = "wal",
        // Otherwise the subcommands would show the exit codes of the program.
        scope = ScopeType.INHERIT,
        mixinStandardHelpOptions = true,
        synopsisSubcommandLabel = "COMMAND",
        subcommands = {
            InspectCommand.class,
            DumpCommand.class,
            VerifyCommand.class,
            RepairCommand.class,
            UpgradeCommand.class
        },
        description = {
            "Inspects, checks and repairs the log of a member.",
            "All commands except repair only read, and can be used while the member runs.",
        },
        exitCodeListHeading = "Exit codes of all these commands:%n",
        exitCodeList = {
            "0:the log is whole (after repair: is whole now)",
            "1:the log has a torn end, as after a crash; the next start of the member repairs it",
            "2:the log is corrupt; or the arguments are wrong, and the message points to --help",
            "3:the log belongs to another member, or its member must leave the group",
            "4:the log does not exist, cannot be read or written, or is in use and cannot be repaired now",
            "5:a newer version wrote the log"
        })
public final class WalCommand implements Runnable {
    @Spec
    private CommandSpec spec = CommandSpec.create();

    /** Prints the usage, because no subcommand was given. */
    @Override
    public void run() {
        spec.commandLine().usage(spec.commandLine().getOut());
    }
}
