package dev.keelraft.example.server;

import dev.keelraft.example.etcd.BackupFile;
import dev.keelraft.example.kv.SnapshotFormat.Loaded;
import dev.keelraft.example.kv.SnapshotFormatException;
import java.io.BufferedInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.nio.file.AccessDeniedException;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.concurrent.Callable;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine;
import picocli.CommandLine.Command;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Option;
import picocli.CommandLine.ParameterException;
import picocli.CommandLine.Parameters;
import picocli.CommandLine.Spec;

/** Works with the files of {@code etcdctl snapshot save}: {@code keel-kv snapshot}. */
@Command(
        name = "snapshot",
        mixinStandardHelpOptions = true,
        synopsisSubcommandLabel = "COMMAND",
        subcommands = SnapshotCommand.Restore.class,
        description = "Checks a backup, or starts a new cluster with its data.",
        footer = {"", "To save a backup: etcdctl snapshot save FILE"})
public final class SnapshotCommand implements Runnable {
    private static final String SOURCE =
            "File of etcdctl snapshot save, or the data directory of a member that does not run.";

    @Spec
    private CommandSpec spec = CommandSpec.create();

    /** Prints the usage, because no command was given. */
    @Override
    public void run() {
        spec.commandLine().usage(spec.commandLine().getOut());
    }

    private static Loaded read(Path file, CommandSpec spec) {
        try {
            return Files.isDirectory(file) ? StoppedMember.read(file) : readFile(file);
        } catch (SnapshotFormatException e) {
            throw new ParameterException(spec.commandLine(), file + " cannot be used: " + e.getMessage(), e);
        } catch (NoSuchFileException e) {
            throw new ParameterException(spec.commandLine(), file + " does not exist", e);
        } catch (AccessDeniedException e) {
            throw new ParameterException(spec.commandLine(), "this user may not read " + file, e);
        } catch (IOException e) {
            throw new ParameterException(spec.commandLine(), "cannot read " + file + ": " + e.getMessage(), e);
        }
    }

    private static Loaded readFile(Path file) throws IOException {
        try (InputStream in = new BufferedInputStream(Files.newInputStream(file))) {
            return BackupFile.read(in);
        }
    }

    /** Reads the whole file, and says what is in it. */
    @Command(name = "status", mixinStandardHelpOptions = true, description = "Checks a backup, and says what it holds.")
    int status(@Parameters(paramLabel = "FILE", description = SOURCE) Path file) {
        Loaded backup = read(file, spec);
        spec.commandLine()
                .getOut()
                .println("revision " + backup.state().revision() + ", "
                        + backup.state().keyCount() + " keys, "
                        + backup.state().leases().size() + " leases, about "
                        + backup.state().approximateBytes() + " bytes in memory");
        return 0;
    }

    /** Writes the data directory of one member. */
    @Command(
            name = "restore",
            mixinStandardHelpOptions = true,
            sortOptions = false,
            description = {
                "Writes the data directory of one member of a new cluster, which begins with the data of a backup."
                        + " Repeat it for each member with the same file, --initial-cluster, token and --bump-revision. Then start"
                        + " the members with the same flags."
            })
    static final class Restore implements Callable<Integer> {
        @Spec
        private CommandSpec spec = CommandSpec.create();

        @Parameters(paramLabel = "FILE", description = SOURCE)
        private Path file = Path.of("");

        @Option(names = "--name", paramLabel = "NAME", description = "As for keel-kv server.")
        private @Nullable String name;

        @Option(names = "--data-dir", paramLabel = "DIR", description = "As for keel-kv server; must be empty.")
        private @Nullable String dataDirectory;

        @Option(names = "--initial-cluster", paramLabel = "NAME=URL,...", description = "As for keel-kv server.")
        private @Nullable String initialCluster;

        @Option(names = "--initial-cluster-token", paramLabel = "TOKEN", description = "As for keel-kv server.")
        private @Nullable String initialClusterToken;

        @Option(
                names = "--initial-advertise-peer-urls",
                paramLabel = "URLS",
                description = "As for keel-kv server (default: as in --initial-cluster).")
        private @Nullable String initialAdvertisePeerUrls;

        @Option(
                names = "--bump-revision",
                paramLabel = "COUNT",
                defaultValue = "1000000000000",
                description =
                        "Raises the revision by COUNT, so that clients get none again that they have seen, and read all keys"
                                + " again (default: ${DEFAULT-VALUE}). If this file was restored before, choose a higher COUNT.")
        private long bump;

        @Option(names = "--mark-compacted", description = "As in etcd; a raised revision implies it.")
        private boolean marksCompacted;

        private Loaded bumped(Loaded backup) {
            long least = marksCompacted ? 1 : 0;
            long most = Long.MAX_VALUE / 2 - backup.state().revision();
            if (bump < least || bump > most) {
                throw new ParameterException(
                        spec.commandLine(), "--bump-revision " + bump + ": must be from " + least + " to " + most);
            }
            return bump == 0
                    ? backup
                    : new Loaded(backup.position(), backup.state().withRevisionRaisedBy(bump), List.of());
        }

        @Override
        public Integer call() throws IOException {
            Loaded backup = bumped(read(file, spec));
            ServerOptions options = options();
            try {
                RestoredMember.write(backup, options);
            } catch (ServerFailure e) {
                throw new ParameterException(spec.commandLine(), String.valueOf(e.getMessage()), e);
            }
            spec.commandLine()
                    .getOut()
                    .println("restored revision " + backup.state().revision() + " into " + options.dataDirectory()
                            + ". Start the member with the same --name, --initial-cluster and token.");
            return 0;
        }

        private ServerOptions options() {
            List<String> flags = new ArrayList<>();
            add(flags, "--name", name);
            add(flags, "--data-dir", dataDirectory);
            add(flags, "--initial-cluster", initialCluster);
            add(flags, "--initial-cluster-token", initialClusterToken);
            add(
                    flags,
                    "--initial-advertise-peer-urls",
                    initialAdvertisePeerUrls == null ? ownUrls() : initialAdvertisePeerUrls);
            ServerCommand server = new ServerCommand();
            try {
                new CommandLine(server).parseArgs(flags.toArray(String[]::new));
                return server.options();
            } catch (ParameterException e) {
                throw new ParameterException(spec.commandLine(), String.valueOf(e.getMessage()), e);
            }
        }

        /** Returns the URLs that {@code --initial-cluster} has for this member, or null if there are none. */
        private @Nullable String ownUrls() {
            if (name == null || initialCluster == null) {
                return null;
            }
            String prefix = name + "=";
            String urls = Arrays.stream(initialCluster.split(",", -1))
                    .map(String::strip)
                    .filter(member -> member.startsWith(prefix))
                    .map(member -> member.substring(prefix.length()))
                    .collect(Collectors.joining(","));
            return urls.isEmpty() ? null : urls;
        }

        private static void add(List<String> flags, String flag, @Nullable String value) {
            if (value != null) {
                flags.add(flag + "=" + value);
            }
        }
    }
}
