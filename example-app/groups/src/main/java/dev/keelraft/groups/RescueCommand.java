package dev.keelraft.groups;

import static dev.keelraft.map.Refusal.require;

import dev.keelraft.groups.host.Founders;
import dev.keelraft.groups.host.Rescue;
import dev.keelraft.groups.host.Rescue.Finding;
import dev.keelraft.groups.host.Rescue.Verdict;
import dev.keelraft.groups.transport.Addresses;
import dev.keelraft.groups.transport.Transport;
import dev.keelraft.map.Flags;
import dev.keelraft.wal.Wal;
import dev.keelraft.wal.WalInspection;
import dev.keelraft.wal.WalOptions;
import dev.keelraft.wal.WalReport;
import java.io.IOException;
import java.nio.file.FileSystemException;
import java.nio.file.FileVisitOption;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.function.Consumer;
import java.util.stream.Stream;

/** The command {@code rescue}: shows the plan of a {@link Rescue}, and carries it out with {@code --force}. */
final class RescueCommand {
    private final Flags flags;
    private final List<Long> lost;
    private final Optional<Path> surveys;
    private final boolean forces;

    /** Reads the arguments after the name of the command, or throws {@link IllegalArgumentException}. */
    RescueCommand(List<String> typed) {
        List<String> args = new ArrayList<>();
        typed.forEach(arg -> args.addAll(List.of(arg.split("=", arg.matches("--(lost|surveys)=.*") ? 2 : 1))));
        lost = take(args, "--lost").stream()
                .flatMap(ids -> Stream.of(ids.split(",", -1)))
                .map(Flags::parseId)
                .toList();
        surveys = take(args, "--surveys").map(Path::of);
        surveys.ifPresent(folder -> require(Files.isDirectory(folder), "--surveys " + folder + " is not a folder"));
        forces = args.removeIf("--force"::equals);
        flags = Flags.parse(args.toArray(String[]::new));
    }

    private static Optional<String> take(List<String> args, String flag) {
        int at = args.indexOf(flag);
        if (at < 0) {
            return Optional.empty();
        }
        args.remove(at);
        require(at < args.size() && !args.get(at).matches("--.*|\\s*"), flag + " needs a value");
        require(!args.contains(flag), flag + " is given twice");
        return Optional.of(args.remove(at));
    }

    void run(Consumer<String> out) throws IOException {
        WalReport report =
                WalInspection.of(flags.data()).expecting(flags.identity()).read();
        require(!report.inUse(), "a process runs in " + flags.data() + ": stop it first");
        if (!report.verdict().opens()) {
            throw new IOException(report.verdict().text());
        }
        List<Finding> plan = forces ? rescue(flags.data()) : rescueCopy();
        plan.stream()
                .filter(finding -> finding.verdict() != Verdict.HAS_MAJORITY)
                .forEach(finding -> out.accept("group " + finding.group() + ": " + describe(finding)));
        long here = count(plan, Verdict.FORCE_HERE);
        out.accept("Groups: " + here + (forces ? " forced" : " to force") + " here, "
                + count(plan, Verdict.FORCE_ELSEWHERE) + " for other processes, "
                + (count(plan, Verdict.HAS_RIVALS) + count(plan, Verdict.NO_DATA)) + " not rescued, "
                + count(plan, Verdict.HAS_MAJORITY) + " with a majority."
                + " A group that only lost processes had is not listed.");
        if (!forces) {
            out.accept("Nothing was changed. If the lost directories never return, repeat the command with --force.");
        } else if (here > 0) {
            out.accept("Start this process before any with an empty directory, and never start a lost directory."
                    + " Each forced group has one voter: post 'voters GROUP PROCESS,PROCESS,...'.");
        }
    }

    /** Each open writes to a log, and an inspection does not show the members. So a plan is made on a copy. */
    private List<Finding> rescueCopy() throws IOException {
        Path copy = Files.createTempDirectory("keel-rescue");
        try {
            for (String name : List.of("raft", "STORE", "MEMBERS")) {
                if (Files.exists(flags.data().resolve(name))) {
                    copy(flags.data().resolve(name).toAbsolutePath(), copy.resolve(name));
                }
            }
            return rescue(copy);
        } finally {
            Processes.deleteAll(copy);
        }
    }

    private static void copy(Path from, Path to) throws IOException {
        try (Stream<Path> files = Files.walk(from, FileVisitOption.FOLLOW_LINKS)) {
            for (Path file : files.toList()) {
                Path target = to.resolve(from.relativize(file));
                if (Files.isDirectory(file)) {
                    Files.createDirectory(target);
                } else if (!file.startsWith(from.resolve("snap")) || !link(target, file)) {
                    Files.copy(file, target);
                }
            }
        } catch (IOException e) {
            throw new IOException("cannot copy the log for the plan (" + e + "). -Djava.io.tmpdir sets the place", e);
        }
    }

    /** Snapshots can be large, and are only read. Returns false if the system allows no link. */
    private static boolean link(Path link, Path file) throws IOException {
        try {
            Files.createSymbolicLink(link, file);
            return true;
        } catch (FileSystemException | UnsupportedOperationException refused) {
            return false;
        }
    }

    private List<Finding> rescue(Path directory) throws IOException {
        Addresses addresses = Server.addressesOf(flags);
        for (long process : lost) {
            require(
                    !Transport.answers(flags.cluster(), addresses, process),
                    "process " + process + " is named as lost, but it runs. Stop it. If its directory has groups,"
                            + " do not name it as lost. Otherwise wipe that directory");
        }
        WalOptions options = WalOptions.defaults().withSegmentBytes(Server.SEGMENT_BYTES);
        try (Wal wal = Wal.open(directory, flags.identity(), options)) {
            Founders founders =
                    new Founders(wal, flags.id(), List.copyOf(flags.founders().keySet()));
            Rescue rescue = new Rescue(wal, founders, addresses.peers(), lost);
            if (surveys.isPresent()) {
                rescue.exchange(surveys.get());
            }
            require(
                    rescue.missing().isEmpty(),
                    "the processes " + rescue.missing() + " may have better logs. Name those that are lost or retired"
                            + " in --lost. Run this command on each other one, with the same --lost and with"
                            + " --surveys FOLDER. Then repeat it with all their files in that folder");
            return forces ? rescue.force() : rescue.plan();
        }
    }

    private String describe(Finding finding) {
        return switch (finding.verdict()) {
            case HAS_MAJORITY -> "has a majority";
            case FORCE_HERE ->
                (forces ? "forced" : "to force") + "; writes after index " + finding.lastIndex()
                        + " are lost, even if acknowledged; " + finding.uncommitted()
                        + " uncommitted entries take effect";
            case FORCE_ELSEWHERE -> "process " + finding.process() + " has the best log: force it there";
            case HAS_RIVALS ->
                "not rescued: the processes " + finding.rivals() + " could elect a second leader."
                        + " Start all. If the group stays without a leader, post 'remove " + finding.group()
                        + "' to those, and begin again with new surveys";
            case NO_DATA -> "not rescued: no remaining member has any of its data";
        };
    }

    private static long count(List<Finding> plan, Verdict verdict) {
        return plan.stream().filter(finding -> finding.verdict() == verdict).count();
    }
}
