package dev.keelraft.multiraft.internal.loop;

import static dev.keelraft.multiraft.Outcome.Kind.INCOMPLETE;
import static dev.keelraft.multiraft.Outcome.Kind.INVALID;
import static dev.keelraft.multiraft.Outcome.Kind.NO_MEMBER;
import static dev.keelraft.multiraft.Outcome.Kind.OK;
import static dev.keelraft.multiraft.internal.loop.VirtualCluster.COMMAND;
import static dev.keelraft.multiraft.internal.loop.VirtualCluster.TIMEOUT;

import dev.keelraft.model.ConfState;
import dev.keelraft.multiraft.Outcome;
import dev.keelraft.multiraft.internal.group.Group;
import dev.keelraft.multiraft.internal.model.Ids;
import dev.keelraft.multiraft.internal.model.Numbers;
import dev.keelraft.multiraft.internal.wire.Response;
import dev.keelraft.testkit.Dice;
import java.util.ArrayDeque;
import java.util.List;
import java.util.Queue;
import java.util.Set;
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

    private final FurtherGroups further;
    private final RandomFaults faults;
    private final Refusals refusals;

    private long firstFurther = RandomMoves.GROUPS;

    RandomPrograms(VirtualCluster cluster, Truth truth, RandomFaults faults, RandomOperators operators) {
        this.faults = faults;
        further = truth.further;
        refusals = new Refusals(truth);
        this.cluster = cluster;
        this.truth = truth;
        this.operators = operators;
        dice = cluster.dice;
        truth.onMembers = this::checkMembers;
        cluster.onStart = process -> process.host.afterFirstContact(() ->
                cluster.at(cluster.now + dice.nextInt(TIMEOUT), () -> reactions.add(() -> createAtStart(process))));
    }

    private void checkMembers(long group, ConfState members) {
        VirtualCluster.Member process = cluster.current;
        truth.check(further.isOfFirst(group, members.voters().get(0)), "a second group has the id " + group);
        if (further.isNew(group)) {
            truth.check(
                    !truth.isEmptied(process.id) || further.doomed.contains(group),
                    "an emptied process founds group " + group);
            process.groups
                    .find(group) // After a restart, a member no longer knows the first voters before it applies them.
                    .filter(own -> group >= RandomMoves.GROUPS
                            && !own.knownMembers().equals(own.members().state()))
                    .ifPresent(own -> refusals.founded(group, own.knownMembers().voters()));
        }
    }

    private void createAtStart(VirtualCluster.Member process) {
        for (long group = 0; group < RandomMoves.GROUPS && process.runs(); group++) {
            if (dice.nextInt(3) == 0) {
                long id = group;
                cluster.ask(reply -> create(process, id, reply));
            }
        }
        if (process.runs()) {
            create(process, drawFurther(), outcome -> {});
        }
    }

    private long drawFurther() {
        return dice.nextInt(4) == 0
                ? dice.between(RandomMoves.GROUPS, (int) firstFurther)
                : firstFurther + dice.nextInt(FURTHER_GROUPS);
    }

    void draw() {
        VirtualCluster.Member process = cluster.any();
        long group = drawFurther();
        switch (dice.nextInt(10)) {
            case 9 -> list(process);
            case 8 -> read(process, group);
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
        for (long group : further.removed) {
            VirtualCluster.Member process = cluster.any();
            process.gateway()
                    .write(
                            group,
                            COMMAND,
                            outcome -> truth.check(outcome.kind() != OK, "the removed group " + group + " serves"));
        }
    }

    private void read(VirtualCluster.Member process, long group) {
        boolean existed = further.exists(group);
        process.gateway()
                .forwardRead(
                        group,
                        new byte[0],
                        truth.expect(
                                process,
                                "a read of " + group,
                                outcome -> truth.check(
                                        outcome.kind() != NO_MEMBER || !existed || !further.exists(group),
                                        "a read at " + process.id + " denies group " + group)));
    }

    private void list(VirtualCluster.Member process) {
        List<Long> existed = further.existing();
        Set<Long> removed = Set.copyOf(further.removed);
        process.gateway().list(truth.expect(process, "a list", outcome -> {
            if (outcome.kind() == OK) {
                List<Long> ids = Numbers.decode(outcome.result());
                truth.check(
                        existed.stream().filter(further::exists).allMatch(ids::contains)
                                && ids.stream().noneMatch(removed::contains),
                        "the list " + ids + " is wrong: " + existed + " exist, and " + removed + " are removed");
            }
        }));
    }

    /** Gives a cluster without a catalog some further groups, and removes one of them. */
    void createBeforeTheCatalog() {
        for (long group = firstFurther; group < firstFurther + FURTHER_GROUPS; group++) {
            List<Long> processes = drawProcesses();
            refusals.call(group, processes, outcome -> {});
            operators.createUnchecked(group, processes);
        }
        long removed = firstFurther;
        further.doomed.add(removed);
        cluster.running().forEach(process -> process.groups.ban(removed, () -> {}));
        cluster.pass(TIMEOUT);
        further.removed.add(removed);
    }

    /** Loses some copies of the catalog, or all. Programs and operators continue, and then follow the status. */
    void loseCatalog() {
        faults.loseCatalog();
        for (int count = 0; count < 10; count++, cluster.pass(dice.nextInt(TIMEOUT))) {
            draw();
            operators.draw();
        }
        cluster.pass(6 * TIMEOUT);
        faults.mendCatalog();
    }

    /** Leaves a new group only on silent processes, beside replaced disks. Then programs and operators ask the others. */
    void hideGroup() {
        faults.end();
        cluster.pass(3 * TIMEOUT);
        firstFurther += FURTHER_GROUPS;
        long group = firstFurther;
        List<Long> processes = drawProcesses();
        cluster.ask(reply -> createOn(cluster.any(), group, processes, reply));
        cluster.pass(3 * TIMEOUT);
        faults.isolate(processes.get(0));
        for (long other : processes.subList(1, processes.size())) {
            VirtualCluster.Member holder = cluster.member((int) other);
            faults.lose(holder);
            if (holder.runs()) {
                faults.isolate(other);
            }
        }
        cluster.pass(3 * TIMEOUT);
        VirtualCluster.Member asked = faults.restart(cluster.any());
        read(asked, group);
        createOn(asked, group, drawProcesses(), outcome -> {});
        operators.empty(asked, processes.get(0));
        cluster.pass(6 * TIMEOUT);
        faults.end();
    }

    private List<Long> drawProcesses() {
        return Stream.generate(() -> cluster.any().id)
                .limit(dice.between(1, 4))
                .distinct()
                .toList();
    }

    private void move(VirtualCluster.Member leader, long group) {
        List<Long> voters = drawProcesses();
        leader.gateway().voters(group, voters, truth.expect(leader, "voters " + group, outcome -> {}));
    }

    private void create(VirtualCluster.Member process, long group, Consumer<Response> then) {
        int form = dice.nextInt(3);
        if (form == 2) {
            createOn(process, group, drawProcesses(), then);
            return;
        }
        List<Long> view = form == 0
                ? List.of()
                : List.copyOf(process.host.describe().stores().values());
        boolean hasMember = process.groups.has(group);
        String name = "create " + view + " " + group;
        Consumer<Consumer<Response>> request = reply -> {
            process.gateway()
                    .create(group, view, refusals.call(group, view.isEmpty() ? cluster.founderIds : view, reply));
        };
        submit(process, group, name, request, outcome -> {
            boolean isThere = process.groups.has(group);
            truth.check(outcome.kind() != OK || isThere, name + " is OK without a member");
            truth.check(
                    !hasMember || !isThere || outcome.kind() != INVALID,
                    name + " is invalid although the member exists");
            then.accept(outcome);
        });
    }

    private void createOn(VirtualCluster.Member process, long group, List<Long> processes, Consumer<Response> then) {
        boolean existed = further.exists(group);
        String name = "createOn " + processes + " " + group;
        Consumer<Consumer<Response>> request = reply -> {
            process.gateway().createOn(group, processes, refusals.call(group, processes, reply));
        };
        submit(process, group, name, request, outcome -> {
            truth.check(
                    outcome.kind() != INVALID || !existed || !further.exists(group),
                    name + " is invalid although the group exists");
            then.accept(outcome);
        });
    }

    private void submit(
            VirtualCluster.Member process,
            long group,
            String name,
            Consumer<Consumer<Response>> request,
            Consumer<Response> then) {
        request.accept(truth.noted(process, name, outcome -> {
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
                        outcome.kind() != OK || refusal.toString().contains("retired") || !further.isNew(group),
                        "the repetition of an invalid creation is OK: " + refusal)));
        if (refusal.toString().contains("no process has the store")) {
            create(process, group, outcome -> {});
        }
    }

    private void remove(VirtualCluster.Member process, long group) {
        further.doomed.add(group);
        process.gateway().removeEverywhere(group, truth.noted(process, "removeEverywhere " + group, outcome -> {
            if (outcome.kind() == OK) {
                further.removed.add(group);
            }
        }));
    }

    void removeFurtherGroups() {
        reactions.clear();
        cluster.pass(8 * TIMEOUT);
        faults.mendCatalog();
        firstFurther += FURTHER_GROUPS;
        for (long group = RandomMoves.GROUPS; group < firstFurther; group++) {
            long id = group;
            checkServes(id);
            further.doomed.add(id);
            Outcome outcome = cluster.insist(reply -> cluster.any().gateway().removeEverywhere(id, reply));
            truth.check(outcome.kind() == OK || outcome.kind() == INCOMPLETE, "a removal ends with " + outcome);
            truth.check(
                    cluster.until(TIMEOUT, () -> cluster.holders(id).isEmpty()),
                    "a member of the removed group " + id + " stays");
        }
        firstFurther++;
    }

    /** A creation needs no second call: if a majority of its directories runs, the group elects a leader by itself. */
    private void checkServes(long group) {
        truth.check(
                cluster.until(
                        15 * TIMEOUT,
                        () -> !canServe(group) || cluster.running().anyMatch(each -> each.host.leads(group))),
                "group " + group + " has a majority, and no leader");
    }

    private boolean canServe(long group) {
        List<ConfState> known = Stream.concat(
                        Stream.of(further.members(group)), truth.running(group).map(Group::knownMembers))
                .toList();
        return truth.running(group).anyMatch(own -> known.get(0).voters().contains(own.member))
                && known.stream()
                        .allMatch(members -> Truth.isMajority(
                                Stream.concat(members.voters().stream(), members.votersOutgoing().stream())
                                        .filter(voter -> canRun(group, voter))
                                        .toList(),
                                members));
    }

    private boolean canRun(long group, long voter) {
        VirtualCluster.Member process = cluster.member(Ids.process(voter));
        return process.runs() && process.store == Ids.store(voter) && !process.groups.isDeleted(group, voter);
    }
}
