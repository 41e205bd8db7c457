package dev.keelraft.multiraft.internal.loop;

import static dev.keelraft.multiraft.Outcome.Kind.INCOMPLETE;
import static dev.keelraft.multiraft.Outcome.Kind.INVALID;
import static dev.keelraft.multiraft.Outcome.Kind.OK;
import static dev.keelraft.multiraft.Outcome.Kind.UNKNOWN;
import static dev.keelraft.multiraft.internal.loop.Excuse.RECENT_FAILURE;
import static dev.keelraft.multiraft.internal.loop.RandomMoves.GROUPS;
import static dev.keelraft.multiraft.internal.loop.RandomMoves.PROCESSES;
import static dev.keelraft.multiraft.internal.loop.VirtualCluster.TICK;
import static dev.keelraft.multiraft.internal.loop.VirtualCluster.TIMEOUT;

import dev.keelraft.model.ConfState;
import dev.keelraft.multiraft.Outcome;
import dev.keelraft.multiraft.internal.model.Ids;
import dev.keelraft.multiraft.internal.wire.Response;
import dev.keelraft.testkit.Dice;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.Queue;
import java.util.Set;
import java.util.TreeSet;
import java.util.function.Consumer;
import java.util.function.Supplier;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import java.util.stream.LongStream;
import java.util.stream.Stream;

/** The operators of {@link RandomMoves}. They contradict each other, repeat some requests, and believe each answer. */
final class RandomOperators {
    /** A request of this time lets one voter of a group leave a process. */
    private record Permit(long group, long process, long time) {}

    private final VirtualCluster cluster;
    private final Truth truth;
    private final RandomFaults faults;
    private final Dice dice;
    private final int minVoters;
    private final List<Permit> permits = new ArrayList<>();

    /** When each process was last revived. */
    private final Map<Long, Long> wanted = new HashMap<>();

    private final Set<Long> emptied;

    private final Set<Long> settled = new HashSet<>();

    private final Set<Long> destroyed = new HashSet<>();

    /** A repair that has ended as {@code INCOMPLETE} may have stopped a damaged member, so the operator repeats it. */
    private final Set<Long> halfRepaired = new TreeSet<>();

    private final Queue<Runnable> reactions = new ArrayDeque<>();
    private Runnable turnBack = () -> {};

    RandomOperators(VirtualCluster cluster, Truth truth, RandomFaults faults) {
        this.cluster = cluster;
        this.truth = truth;
        this.faults = faults;
        dice = cluster.dice;
        emptied = truth.emptied;
        minVoters = dice.nextBoolean() ? 1 : 3;
        truth.listener = this::checkChange;
    }

    void createGroups() {
        for (int group = 0; group < GROUPS; group++) {
            if (cluster.lacksCatalog) {
                createUnchecked(group, drawVoters(group));
            } else {
                cluster.create(group, drawVoters(group));
            }
        }
        cluster.pass(3 * TIMEOUT);
    }

    void createUnchecked(long group, List<Long> processes) {
        List<Integer> ids = Ids.processesOf(processes);
        ids.forEach(id -> cluster.createUnchecked(id, group, ids));
    }

    private List<Long> drawVoters(long group) {
        List<Long> processes =
                cluster.running().map(process -> process.id).collect(Collectors.toCollection(ArrayList::new));
        for (int count = dice.between(minVoters, 5); processes.size() > count; ) {
            processes.remove(dice.nextInt(processes.size()));
        }
        if (processes.size() < 3) {
            faults.fragile.add(group);
        }
        return processes;
    }

    void draw() {
        int group = dice.nextInt(GROUPS);
        long from = dice.between(1, cluster.members.size());
        long to = dice.nextInt(5) == 0 ? from : cluster.any().id;
        switch (dice.nextInt(12)) {
            case 0 -> order(from, OptionalLong.of(to));
            case 1 -> order(from, OptionalLong.empty());
            case 2, 3 -> turnBack.run();
            case 4 -> faults.wiped.forEach(process -> order(process, OptionalLong.of(process)));
            case 5 -> faults.dead.forEach(process -> order(process, OptionalLong.empty()));
            case 6, 7, 8, 9, 10 -> setVoters(group, drawVoters(group));
            default -> move(group, from, to);
        }
    }

    void act() {
        for (int count = reactions.size(); count > 0; count--) {
            reactions.remove().run();
        }
    }

    private void move(long group, long from, long to) {
        setVoters(
                group,
                truth.members(group).voters().stream()
                        .map(voter -> Ids.process(voter) == from ? to : Ids.process(voter))
                        .distinct()
                        .toList());
    }

    private void setVoters(long group, List<Long> processes) {
        if (processes.size() < 3) {
            faults.fragile.add(group);
        }
        for (VirtualCluster.Member leader : leadersOf(group)) {
            cluster.members.forEach(process -> permits.add(new Permit(group, process.id, cluster.now)));
            leader.gateway()
                    .voters(group, processes, truth.noted(leader, "voters " + group + " " + processes, outcome -> {
                        if (outcome.kind() == UNKNOWN && dice.nextInt(4) > 0) {
                            reactions.add(() -> setVoters(group, processes)); // It polls.
                        } else if (outcome.kind() == INVALID && dice.nextBoolean()) {
                            processes.stream()
                                    .filter(process -> outcome.toString().contains("repair(" + process + ")"))
                                    .forEach(process -> reactions.add(() -> order(process, OptionalLong.of(process))));
                        }
                    }));
            turnBack = () -> order(processes.get(0), OptionalLong.empty());
        }
    }

    private List<VirtualCluster.Member> leadersOf(long group) {
        return cluster.running().filter(process -> process.host.leads(group)).toList();
    }

    private void want(long process) {
        wanted.put(process, cluster.now);
        emptied.remove(process);
        settled.remove(process);
    }

    void empty(VirtualCluster.Member asked, long process) {
        order(asked, process, OptionalLong.empty(), outcome -> {});
    }

    private void order(long from, OptionalLong to) {
        order(cluster.any(), from, to, outcome -> {
            if (outcome.kind() == UNKNOWN && dice.nextBoolean()) {
                reactions.add(() -> order(from, to));
            } else if (outcome.kind() == OK && from != 1 && dice.nextBoolean()) {
                reactions.add(() -> destroyIfEmptied(from));
            }
        });
        to.ifPresent(target -> turnBack = () -> {
            order(from, OptionalLong.of(from));
            reactions.add(() -> order(target, OptionalLong.of(from)));
        });
    }

    private void order(VirtualCluster.Member asked, long from, OptionalLong to, Consumer<Response> then) {
        long posted = cluster.now;
        LongStream.range(0, GROUPS).forEach(group -> permits.add(new Permit(group, from, posted)));
        long target = to.orElse(0);
        if (target == from) {
            want(from);
        }
        Set<Long> emptiedBefore = Set.copyOf(settled);
        Set<Long> deletedBefore = deletedVoters(from);
        String request = to.isPresent() ? "replace " + from + " " + to.getAsLong() : "empty " + from;
        cluster.replace((int) asked.id, from, to.orElse(0), truth.noted(asked, request, outcome -> {
            if (outcome.kind() == INCOMPLETE && target == from) {
                checkIncomplete(outcome, emptiedBefore, from);
                halfRepaired.add(from);
            }
            if (hasEnded(outcome) && target != from && wanted.getOrDefault(from, 0L) < posted) {
                permits.removeIf(permit -> permit.process() == from
                        && permit.time() <= posted
                        && !Truth.has(truth.members(permit.group()).voters(), from));
                if (outcome.kind() == OK) {
                    checkEmptied(from);
                }
            } else if (outcome.kind() == OK && target == from) {
                checkRepaired(from, deletedBefore);
            }
            then.accept(outcome);
        }));
    }

    private static boolean hasEnded(Outcome outcome) {
        return outcome.kind() == OK || outcome.kind() == INCOMPLETE;
    }

    private void checkIncomplete(Outcome outcome, Set<Long> emptiedBefore, long from) {
        List<String> named =
                List.of(outcome.toString().replaceAll(".*\\[|].*", "").split(", "));
        for (long process : emptiedBefore) {
            truth.check(
                    process == from || !settled.contains(process) || !named.contains(Long.toString(process)),
                    "an emptied process makes an answer incomplete: " + process);
        }
    }

    /** Notes that all processes have talked to each other since the last answers. */
    void settle() {
        settled.clear();
        settled.addAll(emptied);
    }

    private void checkRepaired(long process, Set<Long> lostBefore) {
        for (int group = 0; group < GROUPS; group++) {
            truth.check(
                    !lostBefore.contains(voterKey(group, process)),
                    "a repaired process lacks its voter of group " + group);
        }
    }

    /** Returns a number that stands for a group's voter on a process, or 0. */
    private long voterKey(long group, long process) {
        return truth.members(group).voters().stream()
                .filter(voter -> Ids.process(voter) == process)
                .map(voter -> Ids.mix(Ids.key(group, voter) + 1))
                .findAny()
                .orElse(0L);
    }

    /** Returns those voters of a process that were in another directory, or that it has deleted. */
    private Set<Long> deletedVoters(long process) {
        VirtualCluster.Member holder = cluster.member((int) process);
        return LongStream.range(0, GROUPS)
                .filter(group -> holder.runs()
                        && truth.members(group).voters().stream()
                                .anyMatch(voter -> Ids.process(voter) == process
                                        && (Ids.store(voter) != holder.store
                                                || (holder.groups.isDeleted(group, voter)
                                                        && !holder.groups.has(group)))))
                .mapToObj(group -> voterKey(group, process))
                .collect(Collectors.toSet());
    }

    private void checkEmptied(long process) {
        for (long group : truth.further.existing()) {
            ConfState members = group < GROUPS ? truth.members(group) : truth.further.members(group);
            truth.check(
                    Stream.of(members.voters(), members.votersOutgoing(), members.learners())
                            .noneMatch(ids -> Truth.has(ids, process)),
                    "an emptied process has a member: " + process + ", in group " + group);
        }
        emptied.add(process);
    }

    private void destroyIfEmptied(long process) {
        if (emptied.contains(process) && !faults.dead.contains(process) && destroyed.add(process)) {
            faults.destroy(process);
        }
    }

    private void checkChange(long group, ConfState before, ConfState after) {
        for (long voter : after.voters()) {
            truth.check(
                    !emptied.contains((long) Ids.process(voter)), "an emptied process gets a voter, in group " + group);
        }
        // A rescue removes the other voters one by one.
        boolean isRescue =
                after.voters().size() == 1 ? faults.justForced.remove(group) : faults.justForced.contains(group);
        for (long voter : before.voters()) {
            if (!isRescue && !after.voters().contains(voter)) {
                Optional<Permit> used = permits.stream()
                        .filter(permit -> permit.group() == group && permit.process() == Ids.process(voter))
                        .findFirst();
                truth.check(
                        used.filter(permits::remove).isPresent(),
                        "a voter moves without an open request, in group " + group);
            }
        }
    }

    /** Cuts a process off after it has heard a request. That request ends, and is undone, before the process returns. */
    void emptyAndFillAgain() {
        VirtualCluster.Member asked = cluster.any();
        long from = cluster.any().id;
        long to = cluster.any().id;
        order(asked, from, OptionalLong.of(to), outcome -> {});
        cluster.pass(dice.nextInt(3 * TICK));
        faults.isolate(cluster.any().id);
        insist(() -> asked, from, OptionalLong.of(to), 3);
        insist(() -> asked, from, OptionalLong.of(from), 3);
        insist(() -> asked, to, OptionalLong.of(from), 3);
        faults.end();
    }

    /** Begins a move to a new process, which fails as soon as it is a learner. Then another process fails. */
    void loseTargetAndDisk() {
        int group = dice.nextInt(GROUPS);
        VirtualCluster.Member target = cluster.add();
        move(group, Ids.process(truth.members(group).voters().get(0)), target.id);
        cluster.until(TIMEOUT, () -> Truth.has(truth.members(group).learners(), target.id));
        faults.lose(target);
        cluster.pass(TIMEOUT);
        faults.lose(cluster.any());
    }

    /** Replaces some dead processes, one after the other, with restarts of all between. */
    void replaceForYears() {
        for (int year = dice.between(1, 3); year > 0; year--) {
            faults.lose(cluster.any());
            replaceWhatIsLost();
            settle();
            faults.restartAll();
        }
    }

    /** Replaces a lost process while a leader cannot give a copy. */
    void replaceBesideBadState() {
        faults.lose(cluster.any());
        cluster.pass(3 * TIMEOUT);
        faults.harmLeader(dice.nextInt(GROUPS));
        replaceWhatIsLost();
    }

    /** Deletes a member by mistake, restarts all, and repairs at once. */
    void repairAfterRestart() {
        faults.end();
        cluster.pass(2 * TIMEOUT);
        faults.deleteMembers(dice.nextInt(GROUPS));
        faults.restartAll();
        cluster.pass(dice.nextInt(TIMEOUT));
        faults.wiped.forEach(process -> insist(cluster::any, process, OptionalLong.of(process), 3));
    }

    /** Stops one process after the other, and does not wait for an exit before it asks the next. */
    void stopWhatIsSafe() {
        if (RECENT_FAILURE.applies(cluster.running().anyMatch(process -> process.isFull))) {
            cluster.pass(2 * TIMEOUT); // Its first refused write may be too recent for the others to miss it.
        }
        List<Long> stopping = new ArrayList<>();
        for (int count = dice.nextInt(3); count > 0; count--) {
            VirtualCluster.Member process = cluster.any();
            if (faults.mayStop(process) && !stopping.contains(process.id) && process.isSafeToStop()) {
                List<Integer> before = servingWithout(stopping);
                stopping.add(process.id);
                truth.note("process " + process.id + " is safe to stop");
                truth.check(servingWithout(stopping).containsAll(before), "a safe stop costs a majority");
                process.host.handOver(() -> {});
                // The others count on it until its announcement has arrived, perhaps with a later ping.
                long lineMillis =
                        cluster.lines.lostPerThousand > 0 ? TIMEOUT : cluster.lines.roundTripMillis.applyAsLong(1L, 2L);
                cluster.pass(5 + cluster.jitterMillis + lineMillis);
            }
        }
        stopping.forEach(faults::stop);
    }

    private List<Integer> servingWithout(List<Long> processes) {
        return IntStream.range(0, GROUPS)
                .filter(group ->
                        truth.hasMajority(group, member -> !processes.contains((long) Ids.process(member.member))))
                .boxed()
                .toList();
    }

    /** Does what the manual says for each dead process and each lost disk. */
    void replaceWhatIsLost() {
        cluster.pass(3 * TIMEOUT);
        faults.mendCatalog();
        // A request may have named a process that was destroyed just before.
        destroyed.stream().filter(process -> !emptied.contains(process)).forEach(faults.dead::add);
        // A damaged member stays until its group can spare it, which may need the successor of a dead process.
        List<Long> waiting = faults.wiped.stream()
                .filter(process -> !hasEnded(tryRepair(process, process)))
                .toList();
        faults.dead.stream()
                .filter(process -> !emptied.contains(process))
                .toList()
                .forEach(process -> repair(process, cluster.add().id));
        waiting.forEach(process -> repair(process, process));
        List.copyOf(halfRepaired).stream()
                .filter(process -> cluster.member(process.intValue()).runs() && !emptied.contains(process))
                .filter(process -> !cluster.status(process.intValue()).faults().isEmpty())
                .forEach(process -> repair(process, process));
        halfRepaired.clear();
    }

    private void repair(long from, long to) {
        Outcome answer = tryRepair(from, to);
        truth.check(hasEnded(answer), "a repair does not end: " + answer);
    }

    private Outcome tryRepair(long from, long to) {
        Outcome answer = insist(cluster::any, from, OptionalLong.of(to), 10);
        // The target has a group already, and each other voter of that group may also wait for a new process.
        for (int i = 0; i < PROCESSES && !hasEnded(answer); i++) {
            cluster.add();
            answer = insist(cluster::any, from, OptionalLong.of(to), 10);
        }
        return answer;
    }

    private Outcome insist(Supplier<VirtualCluster.Member> asked, long from, OptionalLong to, int attempts) {
        Outcome answer = Response.unknown("not asked yet");
        for (int i = 0; i < attempts && !hasEnded(answer); i++) {
            cluster.pass(TICK);
            answer = cluster.ask(reply -> order(asked.get(), from, to, reply));
        }
        return answer;
    }
}
