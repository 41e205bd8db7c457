package dev.keelraft.tool;

import dev.keelraft.host.Backup;
import dev.keelraft.host.internal.state.BackupFile;
import java.io.FilterOutputStream;
import java.io.IOException;
import java.io.OutputStream;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.concurrent.TimeUnit;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/** The commands that ask a running member. */
final class RunningCommands {
    private RunningCommands() {}

    abstract static class Asking extends Subcommand {
        @Mixin
        Remote remote = new Remote();

        final List<Map<String, String>> ask(String verb, String... arguments) throws IOException {
            long begin = System.nanoTime();
            return remote.ask(
                    exchange -> exchange.run(
                            OutputStream.nullOutputStream(),
                            () -> terminal()
                                    .progress(() ->
                                            "waiting for " + TimeUnit.NANOSECONDS.toSeconds(System.nanoTime() - begin)
                                                    + " s; the member's log says why")),
                    rows -> true,
                    verb,
                    arguments);
        }

        /** Returns the member that has an id or an address. */
        static Map<String, String> find(List<Map<String, String>> members, String name) {
            List<Map<String, String>> found = members.stream()
                    .filter(member -> name.strip().equals(member.get("id"))
                            || name.strip().equalsIgnoreCase(member.get("address")))
                    .toList();
            if (found.size() != 1) {
                throw new Failure(
                        Failure.FAILED,
                        (found.isEmpty() ? "no member is \"" : "several members are \"") + name + "\"; the members are "
                                + members.stream().map(Asking::describe).toList());
            }
            return found.get(0);
        }

        static String describe(Map<String, String> member) {
            return member.get("id") + " at " + member.get("address");
        }

        static String cell(Map<String, String> row, String name) {
            return row.getOrDefault(name, "");
        }
    }

    @Command(
            name = "status",
            description = "Shows the local status of one member, without contacting the other members.")
    static final class Status extends Asking {
        @Override
        public Integer call() throws IOException {
            return print(ask("status"));
        }
    }

    @Command(name = "health", description = "Shows whether a member can serve clients. Exits with 1 if it cannot.")
    static final class Health extends Asking {
        @Override
        public Integer call() throws IOException {
            List<Map<String, String>> groups = ask("health");
            print(groups);
            return groups.stream().allMatch(group -> cell(group, "state").equals("READY")) ? 0 : Failure.FAILED;
        }
    }

    @Command(
            name = "members",
            description =
                    "Lists all members, with their lag in entries, the group's version, and the highest version that their code supports.")
    static final class Members extends Asking {
        @Override
        public Integer call() throws IOException {
            return print(ask("members"));
        }
    }

    @Command(
            name = "add",
            description =
                    "Adds a member that was started with RaftHost.join, or promotes a learner, and waits until it votes. A RaftNode joins by itself.")
    static final class Add extends Asking {
        @Parameters(index = "0", paramLabel = "ID", description = "Id of the new member, or of the learner.")
        long id;

        @Parameters(
                index = "1",
                paramLabel = "ADDRESS",
                description = "Address at which the other members reach the new member.")
        String address = "";

        @Override
        public Integer call() throws IOException {
            // This finds a member that is not stuck. A long wait at that member then has its reason in the new one.
            var _ = ask("members");
            return print(ask("add", Long.toUnsignedString(id), address));
        }
    }

    @Command(name = "remove", description = "Removes a member.")
    static final class Remove extends Asking {
        @Parameters(paramLabel = "MEMBER", description = "Id or address of the member.")
        String member = "";

        @Option(names = "--yes", description = "Skips the confirmation prompt.")
        boolean isConfirmed;

        @Override
        public Integer call() throws IOException {
            List<Map<String, String>> members = ask("members");
            Map<String, String> removed = find(members, member);
            List<String> voters = members.stream()
                    .filter(other ->
                            !other.equals(removed) && List.of("leader", "voter").contains(cell(other, "role")))
                    .map(other -> describe(other) + " (" + other.get("condition") + ")")
                    .toList();
            if (voters.isEmpty()) {
                throw new Failure(
                        Failure.FAILED, "member " + describe(removed) + " is the last voter, and cannot be removed");
            }
            terminal()
                    .confirm(
                            "Plan: remove member " + describe(removed) + ". These voters remain: " + voters,
                            isConfirmed);
            return print(ask("remove", cell(removed, "id")).stream()
                    .filter(other -> !cell(other, "id").equals(cell(removed, "id")))
                    .toList());
        }
    }

    @Command(
            name = "transfer",
            description = "Transfers the leadership. --at must include the admin port of the current leader.")
    static final class Transfer extends Asking {
        @Parameters(paramLabel = "MEMBER", description = "Id or address of the new leader.")
        String member = "";

        @Override
        public Integer call() throws IOException {
            return print(ask("transfer", cell(find(ask("members"), member), "id")));
        }
    }

    @Command(
            name = "backup",
            description = "Writes a backup to a file on this machine. Exits with 1 if the backup is not current.")
    static final class TakeBackup extends Asking {
        /** For the local file, after the members have had their time. */
        private static final long STORE_SECONDS = 60;

        @Parameters(
                paramLabel = "FILE",
                description =
                        "File to write. An existing file is replaced only if it is an earlier backup of the same history.")
        Path file = Path.of("");

        private long bytes;

        @Override
        public Integer call() throws Exception {
            return Deadline.run(remote.seconds("backup") + STORE_SECONDS, terminal()::isAsking, this::run);
        }

        private int run() throws IOException {
            Backup backup = remote.ask(this::receive, Backup::isCurrent, "backup");
            print(backup);
            if (!backup.isCurrent()) {
                terminal()
                        .note(
                                "keel-tool: the backup is stored, but is not current. It may lack acknowledged commands, or come from a member whose state has diverged: see keel-tool health");
            }
            return backup.isCurrent() ? 0 : Failure.FAILED;
        }

        private Backup receive(Exchange exchange) throws IOException {
            bytes = 0;
            return BackupFile.receive(
                    file,
                    out -> exchange.run(
                            counting(out), () -> terminal().progress(() -> "received " + bytes / 1_000_000 + " MB")));
        }

        private OutputStream counting(OutputStream stream) {
            return new FilterOutputStream(stream) {
                @Override
                public void write(byte[] data, int offset, int length) throws IOException {
                    out.write(data, offset, length);
                    bytes += length;
                }
            };
        }
    }

    @Command(
            name = "raise-version",
            description =
                    "Raises the version of the state machine. Afterwards, no member can be rolled back to older code.")
    static final class RaiseVersion extends Asking {
        @Parameters(paramLabel = "VERSION", description = "The new version.")
        int version;

        @Option(names = "--yes", description = "Skips the confirmation prompt.")
        boolean isConfirmed;

        @Override
        public Integer call() throws IOException {
            List<Map<String, String>> members = ask("members");
            int present = members.stream()
                    .mapToInt(member -> Integer.parseInt(cell(member, "version")))
                    .max()
                    .orElse(1);
            if (version < present) {
                throw new Failure(
                        Failure.FAILED, "the group has version " + present + ", and a version cannot be lowered");
            }
            List<String> lacking = members.stream()
                    .filter(member ->
                            cell(member, "code").isEmpty() || Integer.parseInt(cell(member, "code")) < version)
                    .map(member -> describe(member)
                            + (cell(member, "code").isEmpty()
                                    ? " does not answer"
                                    : " supports only version " + cell(member, "code")))
                    .toList();
            if (version > present && !lacking.isEmpty()) {
                throw new Failure(
                        Failure.FAILED,
                        "each member needs the code for version " + version + ", but "
                                + String.join(", and ", lacking));
            }
            if (version > present) {
                terminal()
                        .confirm(
                                "Plan: raise the version from " + present + " to " + version
                                        + ". Older code cannot run the group afterwards, so take a backup first.",
                                isConfirmed);
            }
            return print(ask("raise", Integer.toString(version)));
        }
    }
}
