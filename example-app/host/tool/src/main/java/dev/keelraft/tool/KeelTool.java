package dev.keelraft.tool;

import static java.nio.charset.StandardCharsets.UTF_8;

import dev.keelraft.wal.tool.internal.WalCommand;
import java.io.BufferedReader;
import java.io.InputStreamReader;
import java.io.PrintWriter;
import java.nio.file.FileSystemException;
import java.util.Objects;
import picocli.CommandLine;
import picocli.CommandLine.Command;
import picocli.CommandLine.ScopeType;

/** The main class of keel-tool. */
@Command(
        name = "keel-tool",
        mixinStandardHelpOptions = true,
        scope = ScopeType.INHERIT,
        versionProvider = KeelTool.Version.class,
        description = "Administers a service that runs on keel-host, and its logs.",
        subcommands = {
            RunningCommands.Status.class,
            RunningCommands.Health.class,
            RunningCommands.Members.class,
            RunningCommands.Add.class,
            RunningCommands.Remove.class,
            RunningCommands.Transfer.class,
            RunningCommands.TakeBackup.class,
            RunningCommands.RaiseVersion.class,
            StoppedCommands.Inspect.class,
            StoppedCommands.RestoreFounder.class,
            StoppedCommands.RescueMember.class,
            WalCommand.class
        },
        exitCodeListHeading = "%nExit codes (wal has its own):%n",
        exitCodeList = {
            "0:success",
            "1:refused, failed, or not ready",
            "2:invalid arguments",
            "3:no member answers",
            "4:not confirmed"
        })
public final class KeelTool implements WalCommand.SignedClusterIds {
    static final class Version implements CommandLine.IVersionProvider {
        @Override
        public String[] getVersion() {
            return new String[] {
                "keel-tool "
                        + Objects.requireNonNullElse(KeelTool.class.getPackage().getImplementationVersion(), "")
            };
        }
    }

    final Terminal terminal;

    private KeelTool(Terminal terminal) {
        this.terminal = terminal;
    }

    public static void main(String[] arguments) {
        System.exit(run(
                new BufferedReader(new InputStreamReader(System.in, UTF_8)),
                new PrintWriter(System.out, true, UTF_8),
                new PrintWriter(System.err, true, UTF_8),
                arguments));
    }

    /** Runs a command, and returns its exit code. */
    static int run(BufferedReader in, PrintWriter out, PrintWriter err, String... arguments) {
        return WalCommand.configure(new CommandLine(new KeelTool(new Terminal(in, out, err))), out, err)
                .setExecutionExceptionHandler((thrown, command, parsed) -> {
                    // The message of a failure of the file system is often only a path.
                    boolean needsType = thrown.getMessage() == null || thrown instanceof FileSystemException;
                    err.println("keel-tool: " + (needsType ? thrown : thrown.getMessage()));
                    return thrown instanceof Failure failure ? failure.exitCode : Failure.FAILED;
                })
                .execute(arguments);
    }
}
