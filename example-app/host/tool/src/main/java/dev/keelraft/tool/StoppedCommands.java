package dev.keelraft.tool;

import static java.nio.charset.StandardCharsets.UTF_8;

import dev.keelraft.host.Rescue;
import dev.keelraft.host.Restore;
import dev.keelraft.host.internal.net.Address;
import dev.keelraft.host.internal.node.InitialMembers;
import dev.keelraft.host.internal.state.BackupFile;
import dev.keelraft.host.internal.state.LastCopy;
import dev.keelraft.host.internal.state.LogEnds;
import dev.keelraft.wal.Wal;
import dev.keelraft.wal.WalIdentity;
import dev.keelraft.wal.WalRepair;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.stream.Collectors;
import picocli.CommandLine.ArgGroup;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/** The commands that work on the directory of a member that does not run. */
final class StoppedCommands {
    /** The report of a million groups is shorter. */
    private static final long REPORT_BYTES_MAX = 512 << 20;

    private StoppedCommands() {}

    abstract static class InDirectory extends Subcommand {
        @Parameters(index = "0", paramLabel = "DIRECTORY", description = "Data directory of the member.")
        Path directory = Path.of("");

        @Option(
                names = "--timeout",
                paramLabel = "SECONDS",
                description = "Time for the whole command. Default: " + Deadline.LONG_SECONDS + ".")
        long timeoutSeconds = Deadline.LONG_SECONDS;

        @Override
        public final Integer call() throws Exception {
            return Deadline.run(Deadline.checked(timeoutSeconds), terminal()::isAsking, this::run);
        }

        /** Does the work, and returns the exit code. */
        abstract int run() throws Exception;

        final WalIdentity identity() throws IOException {
            if (!Files.isDirectory(directory)) {
                throw new Failure(Failure.FAILED, directory + " is not a directory");
            }
            return Wal.identityIn(directory)
                    .orElseThrow(() -> new Failure(
                            Failure.FAILED, directory + " is not the directory of a member: it has no folder raft"));
        }

        final String report() throws Exception {
            WalIdentity own = identity();
            return terminal()
                    .during("reading the log", () -> Rescue.report(directory, own.clusterId(), own.memberId()));
        }
    }

    @Command(
            name = "inspect",
            description =
                    "Shows the ids, the logs and the members in the directory of a stopped member. Given the file of a backup, checks and describes it.")
    static final class Inspect extends InDirectory {
        @Option(names = "--report", description = "Prints the report that the other members need for a rescue.")
        boolean asReport;

        @Override
        int run() throws Exception {
            if (Files.isRegularFile(directory) && !asReport) {
                return print(terminal().during("checking the backup", () -> BackupFile.check(directory)));
            }
            String report = report();
            if (asReport) {
                terminal().print(report);
                return 0;
            }
            LogEnds ends = LogEnds.parse(report);
            if (ends.groups().isEmpty()) {
                terminal()
                        .note("member " + Long.toUnsignedString(ends.member()) + " of cluster " + ends.cluster()
                                + " has no data of any group");
            }
            return print(ends.groups().entrySet().stream()
                    .map(group -> Terminal.row(List.of(
                            "cluster",
                            ends.cluster(),
                            "member",
                            Long.toUnsignedString(ends.member()),
                            "group",
                            group.getKey(),
                            "first",
                            group.getValue().released() + 1,
                            "commit",
                            group.getValue().commit(),
                            "last",
                            group.getValue().last(),
                            "state",
                            group.getValue().hasState()
                                    ? "present"
                                    : group.getValue().differs() ? "differs" : "lost",
                            "members",
                            group.getValue().memberIds().stream()
                                    .map(Long::toUnsignedString)
                                    .collect(Collectors.joining(",")))))
                    .toList());
        }
    }

    @Command(
            name = "restore",
            description = "Restores backups into the directory of one initial member of a new cluster.")
    static final class RestoreFounder extends InDirectory {
        static final class Cluster {
            @Option(
                    names = "--new-cluster",
                    description = "Generates the id of the new cluster. Use it for the first member only.")
            boolean isNew;

            @Option(
                    names = "--cluster",
                    paramLabel = "ID",
                    description = "Id of the new cluster, as printed by the call with --new-cluster.")
            long id;
        }

        @Option(
                names = "--backup",
                required = true,
                paramLabel = "FILE",
                description = "Backup file. Repeat the option for each group.")
        List<Path> backups = new ArrayList<>();

        @Option(
                names = "--members",
                required = true,
                paramLabel = "[ID=]ADDRESS",
                description = "Initial members of the new cluster. Omit the ids for a RaftNode.")
        List<String> members = new ArrayList<>();

        @Option(
                names = "--address",
                required = true,
                paramLabel = "ADDRESS",
                description = "Address of the member that this directory is for; one of --members.")
        String address = "";

        @ArgGroup(multiplicity = "1")
        Cluster cluster = new Cluster();

        @Override
        int run() throws Exception {
            if (Files.isRegularFile(directory)) {
                throw new Failure(
                        Failure.USAGE,
                        directory + " is a file: name the new directory, and pass the backup with --backup");
            }
            Map<Long, String> founders = founders();
            long member = founders.entrySet().stream()
                    .filter(founder -> founder.getValue().equalsIgnoreCase(address.strip()))
                    .map(Map.Entry::getKey)
                    .findFirst()
                    .orElseThrow(() -> new Failure(
                            Failure.USAGE, "--address " + address + " is not among --members " + founders.values()));
            Restore restore = terminal().during("checking the backups", () -> Restore.of(backups, founders));
            restore.backups().stream()
                    .filter(backup -> !backup.isCurrent())
                    .forEach(
                            backup -> terminal()
                                    .note(
                                            backup.file()
                                                    + " was not current: it may lack acknowledged commands, or come from a member whose state has diverged"));
            long id = cluster.isNew ? restore.newCluster() : cluster.id;
            terminal().during("restoring", () -> {
                restore.into(directory, id, member);
                return true;
            });
            return print(List.of(Terminal.row(List.of("cluster", id, "member", member, "directory", directory))));
        }

        private Map<Long, String> founders() {
            try {
                Map<Long, String> founders = new TreeMap<>(
                        members.stream().anyMatch(text -> text.contains("=")) ? Map.of() : InitialMembers.of(members));
                List<String> pairs = Address.split(members.stream()
                        .map(text -> text.replaceAll("\\s*=\\s*", "="))
                        .toList());
                for (String member : founders.isEmpty() ? pairs : List.<String>of()) {
                    String[] parts = member.split("=", 2);
                    if (parts.length < 2
                            || !parts[0].strip().matches("\\d+")
                            || founders.put(Long.valueOf(parts[0].strip()), parts[1].strip()) != null) {
                        throw new IllegalArgumentException(
                                "give each member an id of its own, or give no ids: " + member);
                    }
                }
                founders.values().forEach(Address::ofMember);
                return founders;
            } catch (IllegalArgumentException e) {
                throw new Failure(Failure.USAGE, "--members: " + e.getMessage());
            }
        }
    }

    @Command(
            name = "rescue",
            description =
                    "Forces the remaining members to continue after the loss of a majority. Each member without a report is treated as permanently lost. A member whose log was cut continues alone.")
    static final class RescueMember extends InDirectory {
        @Option(
                names = "--report",
                paramLabel = "FILE",
                description =
                        "Output of inspect --report. Repeat the option for each remaining member, or omit it if this member is the only one left.")
        List<Path> files = new ArrayList<>();

        @Option(names = "--yes", description = "Skips the confirmation prompt.")
        boolean isConfirmed;

        @Override
        int run() throws Exception {
            WalIdentity own = identity();
            List<String> reports = new ArrayList<>();
            for (Path file : files) {
                reports.add(textOf(file));
            }
            boolean isCut = terminal().during("checking the log", () -> LastCopy.isCut(directory));
            List<LogEnds> remaining = reports.isEmpty()
                    ? List.of(terminal().during("reading the log", () -> endsOf(own)))
                    : reports.stream().map(LogEnds::parse).toList();
            Set<Long> lost = remaining.stream()
                    .flatMap(ends -> ends.groups().values().stream())
                    .flatMap(end -> end.memberIds().stream())
                    .filter(id -> id != own.memberId() && remaining.stream().noneMatch(ends -> ends.member() == id))
                    .collect(Collectors.toSet());
            if (lost.isEmpty() && !isCut) {
                throw new Failure(
                        Failure.FAILED, "no member is lost, so there is nothing to rescue: start the members");
            }
            Rescue plan = terminal()
                    .during(
                            "reading the log",
                            () -> Rescue.plan(directory, own.clusterId(), own.memberId(), lost, reports));
            terminal()
                    .confirm(
                            plan + "Commands that only the lost members had are lost, even acknowledged ones.",
                            isConfirmed);
            plan.apply();
            return print(List.of(Terminal.row(List.of(
                    "cluster",
                    own.clusterId(),
                    "member",
                    Long.toUnsignedString(own.memberId()),
                    "lost",
                    lost.stream().sorted().map(Long::toUnsignedString).collect(Collectors.joining(","))))));
        }

        private LogEnds endsOf(WalIdentity own) throws IOException {
            try (Wal wal = WalRepair.of(directory).openForRescue(own)) {
                return LogEnds.of(wal);
            }
        }

        /* PowerShell redirects output as UTF-16. */
        private static String textOf(Path file) throws IOException {
            if (!Files.isRegularFile(file) || Files.size(file) > REPORT_BYTES_MAX) {
                throw new Failure(Failure.USAGE, "--report " + file + " is not a file with a report");
            }
            byte[] bytes = Files.readAllBytes(file);
            return new String(bytes, bytes.length > 0 && (bytes[0] & 0xfe) == 0xfe ? StandardCharsets.UTF_16 : UTF_8);
        }
    }
}
