package dev.keelraft.multiraft.internal.rescue;

import static java.nio.file.StandardCopyOption.ATOMIC_MOVE;

import dev.keelraft.multiraft.internal.disk.Founders;
import dev.keelraft.multiraft.internal.disk.Marks;
import dev.keelraft.multiraft.internal.disk.MemberFile;
import dev.keelraft.multiraft.internal.disk.PeerFile;
import dev.keelraft.multiraft.internal.model.Ids;
import dev.keelraft.wal.Wal;
import java.io.IOException;
import java.nio.file.DirectoryStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Collection;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * Lets the groups of a stopped directory continue after they have permanently lost their majority, as {@code
 * kernel/docs/rescue.md} describes. The member with the best remaining log becomes the only member of its group.
 *
 * <p>One directory cannot know whether another has a better log, or whether a group has moved on without it. So each
 * process is either named as lost, or contributes a <i>survey</i> of its directory. All compute the same plan from these.
 */
public final class Rescue {
    /** What becomes of a group. */
    public enum Verdict {
        /** It can elect a leader, and is not touched. */
        HAS_MAJORITY,
        /** The member in this directory becomes its only member. */
        FORCE_HERE,
        /** The rescue of another directory forces it. */
        FORCE_ELSEWHERE,
        /** It is not touched, because other members could elect a second leader. */
        HAS_RIVALS,
        /** No remaining member has an entry or a snapshot. */
        NO_DATA
    }

    /**
     * The plan for one group.
     *
     * @param process has the best log
     * @param lastIndex the end of that log. Later writes are lost, even if they were acknowledged
     * @param uncommitted how many of its entries take effect although they may never have been acknowledged
     * @param rivals the processes whose members could be elected without that one
     */
    public record Finding(
            long group, Verdict verdict, int process, long lastIndex, long uncommitted, List<Integer> rivals) {}

    private final Wal wal;
    private final Founders founders;
    private final Survey own;
    private final Map<Long, Survey> others = new TreeMap<>();

    /** What the other processes know of this directory. */
    private Survey published;

    /**
     * Reads a log on which no host runs.
     *
     * @param peers the other processes whose addresses this directory knows
     * @param lost the processes whose directories never return
     * @throws IllegalArgumentException if the process of this log is among the lost
     */
    public Rescue(Wal wal, Founders founders, Collection<Long> peers, Collection<Long> lost) {
        this.wal = wal;
        this.founders = founders;
        long process = wal.identity().memberId();
        require(!lost.contains(process), "process " + process + " is named as lost, but this is its directory");
        long store = founders.store().orElse(0);
        List<Survey.Log> logs = readLogs(wal, store);
        Set<Long> known = new TreeSet<>(peers);
        PeerFile heard = new PeerFile(Founders.directoryOf(wal), Runnable::run, Runnable::run);
        heard.all().keySet().forEach(each -> known.add((long) each));
        logs.stream()
                .flatMap(log -> log.configurations().stream())
                .flatMap(voters -> Stream.concat(voters.incoming().stream(), voters.outgoing().stream()))
                .forEach(voter -> known.add((long) Ids.process(voter)));
        List<Long> sorted = List.copyOf(new TreeSet<>(lost));
        List<Long> removed = MemberFile.deletedOf(wal)
                .filter(name -> name.member() == Ids.ALL_MEMBERS)
                .map(MemberFile.Name::group)
                .sorted()
                .toList();
        own = new Survey(
                wal.identity().clusterId(),
                process,
                store,
                founders.token(),
                sorted,
                List.copyOf(known),
                removed,
                logs);
        published = own;
    }

    private static List<Survey.Log> readLogs(Wal wal, long store) {
        return MemberFile.membersOf(wal, store).stream()
                .map(name -> new StoppedMember(wal, name.group(), name.member()).survey())
                .toList();
    }

    /**
     * Reads the surveys in a folder, and adds that of this directory. An earlier one for the same lost processes stays,
     * because other processes may have acted on it.
     *
     * @throws IllegalArgumentException if a survey is of another cluster, or of another directory of this process
     */
    public void exchange(Path folder) throws IOException {
        try (DirectoryStream<Path> files = Files.newDirectoryStream(folder, "[0-9]*.survey")) {
            for (Path file : files) {
                Survey survey = read(file);
                require(survey.cluster() == own.cluster(), file + " is of a cluster with other founders");
                require(
                        file.endsWith(survey.process() + ".survey"),
                        file + " is a renamed survey of process " + survey.process() + ": delete it");
                others.put(survey.process(), survey);
            }
        }
        Path file = folder.resolve(own.process() + ".survey");
        Survey earlier = others.remove(own.process());
        if (earlier != null && earlier.lost().equals(own.lost())) {
            require(
                    earlier.store() == own.store(),
                    file + " is of another directory: begin again with an empty folder");
            published = earlier;
        } else {
            Files.move(Files.write(folder.resolve(own.process() + ".new"), own.encode()), file, ATOMIC_MOVE);
        }
    }

    private static Survey read(Path file) throws IOException {
        try {
            return Survey.decode(Files.readAllBytes(file));
        } catch (IOException e) {
            throw new IOException("cannot read the survey " + file + " (" + e + "): copy it again", e);
        }
    }

    /** Returns the processes that are not lost, and have no survey that names the same lost processes. */
    public List<Long> missing() {
        Set<Long> missing = known();
        own.lost().forEach(missing::remove);
        surveys(own).filter(each -> each.lost().equals(own.lost())).forEach(each -> missing.remove(each.process()));
        return List.copyOf(missing);
    }

    /**
     * Returns what a rescue does to each group of the remaining directories, in ascending order. Changes nothing.
     *
     * @throws IllegalArgumentException if a survey is missing or out of date, or contradicts the list of the lost or another survey
     */
    public List<Finding> plan() {
        checkSurveys();
        List<Survivors> groups = groups(own);
        groups.forEach(Survivors::refuseForgetfulMajority);
        Set<Long> agreed = groups(published).stream()
                .map(this::judge)
                .filter(finding -> finding.verdict() == Verdict.FORCE_HERE)
                .map(Finding::group)
                .collect(Collectors.toSet());
        List<Finding> plan = groups.stream()
                .map(this::judge)
                .sorted(Comparator.comparingLong(Finding::group))
                .toList();
        require(
                plan.stream().allMatch(each -> each.verdict() != Verdict.FORCE_HERE || agreed.contains(each.group())),
                "this directory has changed since its survey: begin again on all processes, with an empty folder");
        return plan;
    }

    /** Carries out the {@link #plan} for this directory, with one sync for each group. After a crash, repeat the rescue. */
    public List<Finding> force() throws IOException {
        List<Finding> plan = plan();
        for (Survivors group : groups(own)) {
            if (judge(group).verdict() == Verdict.FORCE_HERE) {
                Survey.Log best = group.best();
                new StoppedMember(wal, best.group(), best.member()).force(group.highestSerial(), List.of());
            }
        }
        catalog().carryOut(wal, published, own);
        new Marks(wal).rescue();
        return plan;
    }

    /** Returns the process whose rescue restores the catalog, or nothing if that has a majority. */
    public Optional<Integer> catalogKeeper() {
        return catalog().keeper();
    }

    private CatalogRescue catalog() {
        return new CatalogRescue(surveys(published).toList());
    }

    private void checkSurveys() {
        require(missing().isEmpty(), "the processes " + missing() + " are not named as lost, and have no survey");
        for (long process : own.lost()) {
            require(known().contains(process), "unknown process " + process + ": the processes are " + known());
            require(!others.containsKey(process), "process " + process + " is named as lost, but has a survey");
        }
        for (Survey other : others.values()) {
            require(
                    other.store() != other.process()
                            || founders.tokens().getOrDefault(other.process(), other.token()) == other.token(),
                    "process " + other.process() + " acts as a founder, but that founder had another directory."
                            + " Wipe the newer directories, and name their processes as lost");
        }
    }

    private Set<Long> known() {
        return surveys(own)
                .flatMap(survey -> Stream.concat(Stream.of(survey.process()), survey.known().stream()))
                .collect(Collectors.toCollection(TreeSet::new));
    }

    private List<Survivors> groups(Survey ofThisDirectory) {
        Set<Long> stores = surveys(ofThisDirectory).map(Survey::store).collect(Collectors.toSet());
        Set<Long> removed = surveys(ofThisDirectory)
                .flatMap(survey -> survey.removed().stream())
                .collect(Collectors.toSet());
        Map<List<Long>, List<Survey.Log>> byGroup = surveys(ofThisDirectory)
                .flatMap(survey -> survey.logs().stream())
                .filter(log -> log.group() != Ids.CATALOG && !removed.contains(log.group()))
                .collect(Collectors.groupingBy(log -> List.of(log.group(), Ids.lineage(log.member()))));
        return byGroup.values().stream()
                .map(logs -> new Survivors(logs, stores))
                .toList();
    }

    private Stream<Survey> surveys(Survey ofThisDirectory) {
        return Stream.concat(Stream.of(ofThisDirectory), others.values().stream());
    }

    private Finding judge(Survivors group) {
        Survey.Log best = group.best();
        int process = Ids.process(best.member());
        List<Integer> rivals = group.rivalsOf(best);
        Verdict verdict;
        if (group.haveMajority()) {
            verdict = Verdict.HAS_MAJORITY;
        } else if (best.lastIndex() == 0) {
            verdict = Verdict.NO_DATA;
        } else if (!rivals.isEmpty()) {
            verdict = Verdict.HAS_RIVALS;
        } else {
            verdict = process == own.process() ? Verdict.FORCE_HERE : Verdict.FORCE_ELSEWHERE;
        }
        return new Finding(best.group(), verdict, process, best.lastIndex(), best.lastIndex() - best.commit(), rivals);
    }

    private static void require(boolean condition, String problem) {
        if (!condition) {
            throw new IllegalArgumentException(problem);
        }
    }
}
