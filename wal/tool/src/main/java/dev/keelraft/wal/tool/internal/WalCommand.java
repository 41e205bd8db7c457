package dev.keelraft.wal.tool.internal;

import java.io.PrintWriter;
import picocli.CommandLine;
import picocli.CommandLine.Command;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.ScopeType;
import picocli.CommandLine.Spec;

/** The commands for a log. They are all of keel-wal-tool, and other programs have them as their subcommand {@code wal}. */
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
            "0:the log has all that its groups need (after repair: has it now)",
            "1:the log has a torn end, as after a crash; the next start of the member repairs it",
            "2:the log is corrupt; or the arguments are wrong, and the message points to --help",
            "3:the log belongs to another member, or its member must leave the group",
            "4:the log does not exist, cannot be read or written, or is in use and cannot be repaired now",
            "5:a newer version wrote the log",
            "6:the log opens, but cannot read some old entries; or dump has stopped at old damage"
        })
public final class WalCommand implements Runnable {
    /** Marks the root command of a program that prints the id of a cluster with a sign. The log's commands then do too. */
    public interface SignedClusterIds {}

    @Spec
    private CommandSpec spec = CommandSpec.create();

    /** Gives a program its streams, and makes it answer wrong arguments with one sentence instead of its whole help. */
    public static CommandLine configure(CommandLine program, PrintWriter out, PrintWriter err) {
        return program.setOut(out).setErr(err).setExpandAtFiles(false).setParameterExceptionHandler((wrong, all) -> {
            err.println(program.getCommandName() + ": " + wrong.getMessage());
            CommandLine.UnmatchedArgumentException.printSuggestions(wrong, err);
            err.println("See " + wrong.getCommandLine().getCommandSpec().qualifiedName() + " --help");
            return CommandLine.ExitCode.USAGE;
        });
    }

    /** Prints the usage, because no subcommand was given. */
    @Override
    public void run() {
        spec.commandLine().usage(spec.commandLine().getOut());
    }
}
