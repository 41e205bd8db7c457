package dev.keelraft.multiraft.internal.runtime;

import static dev.keelraft.multiraft.internal.rescue.Finding.Verdict.FORCE_ELSEWHERE;
import static dev.keelraft.multiraft.internal.rescue.Finding.Verdict.FORCE_HERE;
import static dev.keelraft.multiraft.internal.rescue.Finding.Verdict.HAS_MAJORITY;
import static dev.keelraft.multiraft.internal.runtime.Settings.require;

import dev.keelraft.multiraft.internal.disk.Founders;
import dev.keelraft.multiraft.internal.disk.Marks;
import dev.keelraft.multiraft.internal.rescue.Finding;
import dev.keelraft.multiraft.internal.rescue.Finding.Verdict;
import dev.keelraft.multiraft.internal.rescue.Rescue;
import dev.keelraft.multiraft.internal.tcp.Transport;
import dev.keelraft.multiraft.internal.wire.Proof;
import dev.keelraft.wal.Wal;
import dev.keelraft.wal.WalInspection;
import dev.keelraft.wal.WalOptions;
import dev.keelraft.wal.WalReport;
import dev.keelraft.wal.WalVerdict;
import java.io.IOException;
import java.nio.file.FileSystemException;
import java.nio.file.FileVisitOption;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.stream.Stream;

/** Plans or carries out the {@link Rescue} of a stopped directory, and describes it for an operator. */
public record DirectoryRescue(Settings settings, List<Long> lost, Optional<Path> surveys, boolean forces) {
    /** Returns the lines for the operator. Only {@code forces} changes the directory. */
    public List<String> run() throws IOException {
        settings.check();
        surveys.ifPresent(folder -> require(Files.isDirectory(folder), folder + " is not a folder"));
        List<String> lines = new ArrayList<>();
        WalReport report = WalInspection.of(settings.directory)
                .expecting(settings.identity())
                .read();
        require(!report.inUse(), "a process runs in " + settings.directory + ": stop it first");
        if (!report.verdict().opens()) {
            boolean isCut =
                    report.identity().filter(WalReport.Identity::mustRejoin).isPresent();
            throw new IOException(
                    isCut ? settings.cutLogProblem() : report.verdict().text());
        }
        boolean isIntact = report.verdict().kind() != WalVerdict.Kind.DAMAGED;
        List<Finding> plan = forces ? rescue(settings.directory, isIntact, lines) : rescueCopy(isIntact, lines);
        plan.stream()
                .filter(finding -> finding.verdict() != Verdict.HAS_MAJORITY)
                .forEach(finding -> lines.add("group " + finding.group() + ": " + describe(finding)));
        long here = count(plan, Verdict.FORCE_HERE);
        lines.add("Groups: " + here + (forces ? " forced" : " to force") + " here, "
                + count(plan, Verdict.FORCE_ELSEWHERE) + " for other processes, "
                + count(plan, Verdict.NO_DATA) + " not rescued, "
                + count(plan, Verdict.HAS_MAJORITY) + " with a majority.");
        lines.add(
                forces
                        ? "Start no process before all remaining ones have had this rescue, and never start a lost directory."
                                + " The voters on the remaining processes return by themselves. Set the others again."
                        : "Nothing was changed.");
        return lines;
    }

    /** Each open writes to a log, and an inspection does not show the members. So a plan is made on a copy. */
    private List<Finding> rescueCopy(boolean isIntact, List<String> lines) throws IOException {
        Path copy = Files.createTempDirectory("keel-rescue");
        try {
            for (String name : List.of("raft", "STORE", "MEMBERS", "PEERS", "MARKS")) {
                if (Files.exists(settings.directory.resolve(name))) {
                    copy(settings.directory.resolve(name).toAbsolutePath(), copy.resolve(name));
                }
            }
            return rescue(copy, isIntact, lines);
        } finally {
            try (Stream<Path> files = Files.walk(copy)) {
                for (Path file : files.sorted(Comparator.reverseOrder()).toList()) {
                    Files.delete(file);
                }
            }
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

    private List<Finding> rescue(Path directory, boolean isIntact, List<String> lines) throws IOException {
        boolean isTcp = settings.network.isEmpty();
        Map<Long, Long> proof = new Proof(Map.of(), false).encode();
        for (long process : lost) {
            require(
                    !isTcp
                            || !Transport.answers(
                                    settings.cluster(), settings.readAddresses(), settings.tls, proof, process),
                    "process " + process + " is named as lost, but it runs. Stop it. If its directory has groups,"
                            + " do not name it as lost. Otherwise wipe that directory."
                            + " If another cluster has its address now, write the line " + process
                            + "=HOST:PORT with an unused address into " + settings.addressFile());
        }
        WalOptions options = WalOptions.defaults().withSegmentBytes(Settings.SEGMENT_BYTES);
        try (Wal wal = Wal.open(directory, settings.identity(), options)) {
            Founders founders = new Founders(wal, settings.process, settings.founderIds());
            Rescue rescue = new Rescue(
                    wal, founders, isTcp ? settings.readAddresses().peers() : settings.founderIds(), lost, isIntact);
            if (surveys.isPresent()) {
                rescue.exchange(surveys.get());
            }
            require(
                    rescue.missing().isEmpty(),
                    "the processes " + rescue.missing()
                            + " may have better logs. Name them as lost if they are lost or retired."
                            + " Otherwise plan the rescue on each of them, with the same lost processes and a folder for surveys."
                            + " Then repeat it here, with all their files in that folder");
            if (rescue.isDone()) {
                lines.add("This directory has had this rescue. For another one, take an empty folder.");
            } else if (new Marks(wal).problem().isPresent()) {
                lines.add(
                        "This directory is an older copy, or cannot show that it is none. The rescue lets it vote again,"
                                + " so its groups lose the writes that no remaining directory has.");
            }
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
            case FORCE_ELSEWHERE ->
                "process " + finding.process() + " has the best log, up to index " + finding.lastIndex()
                        + ", and its rescue forces it";
            case NO_DATA ->
                "not rescued: no remaining directory has a copy. Call removeEverywhere, and restore it under a new id";
        };
    }

    private static long count(List<Finding> plan, Verdict verdict) {
        return plan.stream().filter(finding -> finding.verdict() == verdict).count();
    }
}
