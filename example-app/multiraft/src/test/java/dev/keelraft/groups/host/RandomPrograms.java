package dev.keelraft.groups.host;

import static dev.keelraft.groups.host.VirtualCluster.COMMAND;
import static dev.keelraft.groups.host.VirtualCluster.TIMEOUT;
import static dev.keelraft.multiraft.Outcome.Kind.INCOMPLETE;
import static dev.keelraft.multiraft.Outcome.Kind.INVALID;
import static dev.keelraft.multiraft.Outcome.Kind.OK;

import dev.keelraft.model.ConfState;
import dev.keelraft.multiraft.Outcome;
import dev.keelraft.multiraft.internal.group.Inventory;
import dev.keelraft.testkit.Dice;
import java.util.ArrayDeque;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Queue;
import java.util.Set;
import java.util.TreeMap;
import java.util.function.Consumer;
import java.util.stream.Stream;

/**
 * The servers of {@link RandomMoves}. They create their groups at each start, in each form, with the view of that moment.
 * They also create and remove further groups at any time, also behind a cut, and do what a refusal says.
 */
final class RandomPrograms {
    private static final int FURTHER_GROUPS = 4;

    private final VirtualCluster cluster;
    private final Truth truth;
    private final RandomOperators operators;
    private final Dice dice;
    private final Queue<Runnable> reactions = new ArrayDeque<>();

    /** The lineages of each group, and the stores that have had a member. */
    private final Map<Long, Set<Long>> lineages = new TreeMap<>();

    /** For each group, when each store has got a member. */
    private final Map<Long, Map<Long, Long>> stores = new HashMap<>();

    private final Set<Long> removed = new HashSet<>();

    /** The groups that a silent process may still have, or create. */
    private final Set<Long> removedInPart = new HashSet<>();

    private long firstFurther = RandomMoves.GROUPS;

    RandomPrograms(VirtualCluster cluster, Truth truth, RandomOperators operators) {
        this.cluster = cluster;
        this.truth = truth;
        this.operators = operators;
        dice = cluster.dice;
        truth.onMembers = this::checkMembers;
        cluster.onStart = process -> process.host.afterFirstContact(() -> reactions.add(() -> createAtStart(process)));
    }

    private void checkMembers(long group, ConfState members) {
        VirtualCluster.Member process = cluster.current;
        if (!process.runs()) {
            return; // It replays its log.
        }
        Set<Long> known = lineages.computeIfAbsent(group, key -> new HashSet<>());
        Map<Long, Long> earlier = stores.computeIfAbsent(group, key -> new HashMap<>());
        if (known.add(Ids.lineage(members.voters().get(0)))) {
            long lineage = Ids.lineage(members.voters().get(0));
            // One of these has founded it, and the others may have adopted it.
            List<VirtualCluster.Member> creators = truth.running(group)
                    .filter(each -> Ids.lineage(each.member) == lineage)
                    .map(each -> cluster.member(Ids.process(each.member)))
                    .toList();
            truth.check(
                    known.size() == 1 || creators.stream().anyMatch(each -> !knowsOf(each, earlier)),
                    "a second group has the id " + group + ", although its founder hears the first");
            truth.check(
                    !truth.isEmptied(process.id) || process.detector.running().isEmpty(),
                    "an emptied process founds group " + group);
        }
        earlier.putIfAbsent(process.store, cluster.now);
    }

    /** Behind a cut, a store may have answered the inquiry just before it got its member. */
    private boolean knowsOf(VirtualCluster.Member process, Map<Long, Long> earlier) {
        return earlier.containsKey(process.store)
                || (!earlier.isEmpty() && earlier.keySet().stream().allMatch(store -> isHeard(process, store)))
                || earlier.entrySet().stream()
                        .anyMatch(each -> each.getValue() < cluster.now - TIMEOUT && isHeard(process, each.getKey()));
    }

    private boolean isHeard(VirtualCluster.Member process, long store) {
        return process.detector.upTicks(store) > 3L * process.clock.timeout
                && process.detector.running().contains(store)
                && !cluster.member(Ids.process(store)).seemsOutdated()
                && !process.seemsOutdated();
    }

    /** The lasting groups must stay single, so their program keeps the duty that the manual states. */
    private void createAtStart(VirtualCluster.Member process) {
        for (long group = 0; group < RandomMoves.GROUPS && process.runs(); group++) {
            if (dice.nextInt(3) == 0
                    && !process.seemsOutdated()
                    && truth.running(group)
                            .anyMatch(member -> talks(process, cluster.member(Ids.process(member.member))))) {
                long id = group;
                cluster.ask(reply -> create(process, id, reply));
            }
        }
        if (process.runs()) {
            create(process, drawFurther(), outcome -> {});
        }
    }

    private boolean talks(VirtualCluster.Member process, VirtualCluster.Member other) {
        return truth.canTalk(List.of(process.id, other.id))
                && process.detector.answers(other.id)
                && !other.seemsOutdated()
                && Stream.of(process, other).noneMatch(each -> each.isFull || each.pausedUntil > cluster.now - TIMEOUT);
    }

    private long drawFurther() {
        return firstFurther + dice.nextInt(FURTHER_GROUPS);
    }

    void draw() {
        VirtualCluster.Member process = cluster.any();
        long group = drawFurther();
        switch (dice.nextInt(8)) {
            case 0 -> remove(process, group);
            case 1 -> firstFurther++;
            case 2, 3 -> cluster.running().forEach(each -> create(each, group, outcome -> {}));
            case 4 -> cluster.running().filter(each -> each.host.leads(group)).forEach(leader -> move(leader, group));
            default -> create(process, group, outcome -> {});
        }
    }

    void act() {
        for (int count = reactions.size(); count > 0; count--) {
            reactions.remove().run();
        }
        for (long group : removed) {
            VirtualCluster.Member process = cluster.any();
            process.gateway()
                    .write(
                            group,
                            COMMAND,
                            outcome -> truth.check(
                                    outcome.kind() != OK || lineagesOf(group) > 1,
                                    "the removed group " + group + " serves"));
        }
    }

    private int lineagesOf(long group) {
        return lineages.getOrDefault(group, Set.of()).size();
    }

    private List<Long> drawProcesses() {
        return Stream.generate(() -> cluster.any().id)
                .limit(dice.between(1, 4))
                .distinct()
                .toList();
    }

    private void move(VirtualCluster.Member leader, long group) {
        List<Long> voters = drawProcesses();
        operators.allowRevival(voters);
        leader.gateway().voters(group, voters, truth.expect(leader, "voters " + group, outcome -> {}));
    }

    private void create(VirtualCluster.Member process, long group, Consumer<Response> then) {
        int form = dice.nextInt(process.isOutdated ? 2 : 3);
        List<Long> view = form == 0
                ? List.of()
                : List.copyOf(process.host.describe().stores().values());
        List<Long> processes = drawProcesses();
        Consumer<Consumer<Response>> request = reply -> {
            if (form == 2) {
                process.gateway().createOn(group, processes, reply);
            } else {
                process.gateway().create(group, view, reply);
            }
        };
        String name = (form == 2 ? "createOn " + processes : "create " + view) + " " + group;
        boolean hasMember = process.groups.has(group);
        request.accept(truth.noted(process, name, outcome -> {
            boolean isThere = process.groups.has(group);
            truth.check(form == 2 || outcome.kind() != OK || isThere, name + " is OK without a member");
            truth.check(
                    form == 2 || !hasMember || !isThere || outcome.kind() != INVALID,
                    name + " is invalid although the member exists");
            if (outcome.kind() == INVALID && group >= RandomMoves.GROUPS) {
                reactions.add(() -> follow(process, group, outcome, request));
            }
            then.accept(outcome);
        }));
    }

    /** Repeats an invalid creation, and takes the other form if the refusal names it. */
    private void follow(
            VirtualCluster.Member process, long group, Outcome refusal, Consumer<Consumer<Response>> request) {
        if (!process.runs()) {
            return;
        }
        request.accept(truth.expect(
                process,
                "a repetition",
                outcome -> truth.check(
                        outcome.kind() != OK
                                || refusal.toString().contains("retired")
                                || lineagesOf(group) > 0
                                || removedInPart.contains(group),
                        "the repetition of an invalid creation is OK: " + refusal)));
        if (refusal.toString().contains("no process has the store")) {
            create(process, group, outcome -> {});
        }
    }

    private void remove(VirtualCluster.Member process, long group) {
        if (!process.isOutdated) {
            process.gateway().removeEverywhere(group, truth.noted(process, "removeEverywhere " + group, outcome -> {
                if (outcome.kind() == OK) {
                    removed.add(group);
                    // The removal of an id that no group has had stands for its first group.
                    lineages.computeIfAbsent(group, key -> new HashSet<>(Set.of(-1L)));
                    stores.computeIfAbsent(group, key -> new HashMap<>()).putIfAbsent(process.store, cluster.now);
                } else if (outcome.kind() == INCOMPLETE) {
                    removedInPart.add(group);
                }
            }));
        }
    }

    /** Checks that the groups with one id have found each other, and then removes all further groups. */
    void removeFurtherGroups() {
        reactions.clear();
        cluster.pass(8 * TIMEOUT);
        firstFurther += FURTHER_GROUPS;
        for (long group = RandomMoves.GROUPS; group < firstFurther; group++) {
            long id = group;
            if (truth.running(id)
                            .map(each -> Ids.lineage(each.member))
                            .distinct()
                            .count()
                    > 1) {
                truth.check(
                        cluster.until(Inventory.PERIOD_TIMEOUTS * TIMEOUT, () -> isSingleOrNamed(id)),
                        "no status names the two groups with the id " + id);
            }
            Outcome outcome = cluster.insist(reply -> cluster.any().gateway().removeEverywhere(id, reply));
            truth.check(outcome.kind() == OK || outcome.kind() == INCOMPLETE, "a removal ends with " + outcome);
            truth.check(
                    cluster.until(TIMEOUT, () -> cluster.holders(id).isEmpty()),
                    "a member of the removed group " + id + " stays");
        }
    }

    private boolean isSingleOrNamed(long group) {
        return truth.running(group)
                                .map(each -> Ids.lineage(each.member))
                                .distinct()
                                .count()
                        <= 1
                || cluster.running()
                        .anyMatch(each -> each.host.describe().faults().containsKey(group));
    }
}
