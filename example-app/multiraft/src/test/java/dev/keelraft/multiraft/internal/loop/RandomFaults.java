package dev.keelraft.multiraft.internal.loop;

import static dev.keelraft.multiraft.internal.loop.RandomMoves.GROUPS;
import static dev.keelraft.multiraft.internal.loop.VirtualCluster.TICK;
import static dev.keelraft.multiraft.internal.loop.VirtualCluster.TIMEOUT;

import dev.keelraft.multiraft.internal.group.Group;
import dev.keelraft.multiraft.internal.group.Groups;
import dev.keelraft.multiraft.internal.model.Ids;
import dev.keelraft.multiraft.internal.model.Members;
import dev.keelraft.multiraft.internal.rescue.Finding;
import dev.keelraft.testkit.Dice;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Comparator;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.TreeSet;
import java.util.function.BiPredicate;
import java.util.function.IntConsumer;
import java.util.stream.IntStream;

/** The faults of {@link RandomMoves}. They may stop any group, but destroy no majority of a lasting one. */
final class RandomFaults {
    /** The processes that have lost their disks, and those that never return. An operator must replace them. */
    final Set<Long> wiped = new TreeSet<>();

    final Set<Long> dead = new TreeSet<>();

    /** The groups whose next change of members is that of a rescue. */
    final Set<Long> justForced = new HashSet<>();

    /** The groups that were ever to have fewer than three voters. */
    final Set<Long> fragile = new HashSet<>();

    private final VirtualCluster cluster;
    private final Truth truth;
    private final Dice dice;
    private final CatalogCopies catalogs;
    private final Map<VirtualCluster.Member, Path> damaged = new HashMap<>();
    private final Set<Integer> stopped = new TreeSet<>();

    RandomFaults(VirtualCluster cluster, Truth truth) {
        this.cluster = cluster;
        this.truth = truth;
        dice = cluster.dice;
        catalogs = new CatalogCopies(cluster);
    }

    void draw() {
        VirtualCluster.Member process = cluster.any();
        long id = process.id;
        long other = cluster.any().id;
        switch (dice.nextInt(26)) {
            case 0, 1 -> losePower(process);
            case 2 -> isolate(id);
            case 3 -> cut("the way from " + id + " to " + other, (from, to) -> from == id && to == other);
            case 4 -> cutAllLinksButOne(id, other);
            case 5 -> cluster.jitterMillis = dice.nextInt(300);
            case 6 -> {
                process.pausedUntil = cluster.now + dice.nextInt(3 * TIMEOUT);
                truth.note("process " + id + " pauses until " + process.pausedUntil);
            }
            case 7 -> lose(process);
            case 8 ->
                cluster.running()
                        .filter(target -> IntStream.range(0, GROUPS)
                                .anyMatch(
                                        group -> Truth.has(truth.members(group).learners(), target.id)))
                        .findFirst()
                        .ifPresent(this::lose);
            case 9 -> {
                truth.note("the disk of " + id + " is full");
                process.fill(true);
            }
            case 10 -> cluster.members.forEach(each -> each.streamMillis = dice.between(1, 3 * TIMEOUT));
            case 11 -> cluster.members.forEach(each -> each.databaseJitterMillis = dice.nextInt(200));
            case 12 -> crashAtNextStep(process);
            case 13, 14 -> damage(process);
            case 16 -> harmDatabase(process);
            case 17 -> {
                losePower(process); // Under load, their states are ahead of the commit index in their logs.
                kill(cluster.any());
            }
            case 18 -> restartAtOnce(process);
            case 15 -> cluster.repeatsPackets = dice.nextBoolean();
            case 19, 20 -> truth.note(RandomLines.shape(cluster, dice.between(10, 100)));
            case 21 -> cluster.lines.lostPerThousand = dice.nextInt(50);
            default -> end();
        }
    }

    private void losePower(VirtualCluster.Member process) {
        if (mayStop(process)) {
            truth.note("process " + process.id + " loses power");
            stopped.add((int) process.id);
            cluster.losePower((int) process.id);
        }
    }

    /** Perhaps restarts a process. Returns its present start. */
    VirtualCluster.Member restart(VirtualCluster.Member process) {
        if (mayStop(process) && dice.nextBoolean()) {
            truth.note("process " + process.id + " restarts");
            cluster.losePower((int) process.id);
            cluster.start((int) process.id);
        }
        return cluster.member((int) process.id);
    }

    private void restartAtOnce(VirtualCluster.Member process) {
        if (mayStop(process) && !process.isFull) {
            truth.note("process " + process.id + " is killed and restarts");
            cluster.kill((int) process.id);
            cluster.start((int) process.id);
        }
    }

    private void kill(VirtualCluster.Member process) {
        if (mayStop(process)) {
            truth.note("process " + process.id + " is killed");
            stop(process.id);
            if (dice.nextBoolean()) {
                stopped.remove((int) process.id);
                cluster.start((int) process.id);
            }
        }
    }

    private void harmDatabase(VirtualCluster.Member process) {
        long group = dice.nextInt(GROUPS);
        process.database.ifPresent(database -> {
            int fault = dice.nextInt(4);
            truth.note("the database of process " + process.id + " has fault " + fault + " for group " + group);
            switch (fault) {
                case 0 -> {
                    int millis = dice.between(1, 60);
                    database.beforeBatch = () -> cluster.current.spend(millis);
                }
                case 1 -> database.refusesLoad = true;
                case 2 -> database.uncapturable.addAll(database.namesOf(group));
                default -> {
                    if (mayStop(process) && !process.isFull && canLose(group, process)) {
                        database.unopenable.addAll(database.namesOf(group));
                        wiped.add(process.id);
                        cluster.kill((int) process.id);
                        cluster.start((int) process.id);
                        cluster.pass(1);
                    }
                }
            }
        });
    }

    /** Keeps the leader of a group from copying its state, if the group has other voters. */
    void harmLeader(long group) {
        cluster.running()
                .filter(process -> process.host.leads(group) && !fragile.contains(group))
                .forEach(process -> process.database.ifPresent(database -> {
                    truth.note("process " + process.id + " cannot copy its state of group " + group);
                    database.uncapturable.addAll(database.namesOf(group));
                }));
    }

    /** Lets a follower miss some writes. The two others crash just after the leader's state has applied one, and only it returns. */
    void crashAheadOfLog(int group, IntConsumer write) {
        end();
        cluster.pass(3 * TIMEOUT);
        List<VirtualCluster.Member> holders = truth.running(group)
                .sorted(Comparator.comparing(member -> !member.leads()))
                .map(member -> cluster.member(Ids.process(member.member)))
                .toList();
        if (holders.size() != 3 || !holders.stream().allMatch(this::mayStop)) {
            return;
        }
        VirtualCluster.Member leader = holders.get(0);
        Group leading = cluster.group((int) leader.id, group);
        isolate(holders.get(1).id);
        for (int count = dice.between(5, 30); count > 0; count--, cluster.pass(TICK)) {
            write.accept(group);
        }
        long applied = leading.state.index();
        write.accept(group);
        cluster.until(TICK, () -> leading.state.index() > applied);
        truth.note("the processes " + leader.id + " and " + holders.get(2).id + " are killed, and the first returns");
        stop(holders.get(2).id);
        cluster.kill((int) leader.id);
        cluster.start((int) leader.id);
        cluster.isCut = (from, to) -> false;
    }

    /** Aims at the few milliseconds after a flush, a load or a deletion. */
    private void crashAtNextStep(VirtualCluster.Member process) {
        process.database.ifPresent(database -> {
            int steps = database.steps();
            cluster.until(TIMEOUT, () -> database.steps() > steps);
            cluster.pass(dice.nextInt(4));
        });
        losePower(process);
    }

    void cutAllLinksButOne(long id, long other) {
        cut(
                "all links of " + id + " but that to " + other,
                (from, to) -> (from == id || to == id) && from != other && to != other);
    }

    void isolate(long id) {
        cut("all links of " + id, (from, to) -> from == id || to == id);
    }

    private void cut(String what, BiPredicate<Long, Long> links) {
        truth.note("cut " + what);
        cluster.isCut = cluster.isCut.or(links);
    }

    /** Flips a bit in what a member has applied. In half of the cases an entry is read at once, as for a member that lags. */
    private void damage(VirtualCluster.Member process) {
        Group group = process.groups.get(dice.nextInt(GROUPS));
        if (group == null
                || !catalogs.hasMajority()
                || process.isFull
                || isDamaged(process)
                || group.state.index() < group.storage.lastIndex()) {
            return;
        }
        boolean isEntry = dice.nextBoolean();
        (isEntry ? BitRot.inAppliedEntry(process, group) : BitRot.inSnapshot(process, group)).ifPresent(file -> {
            truth.note("process " + process.id + " has a bad bit of group " + group.id + " in " + file);
            damaged.put(process, file);
            long first = group.storage.firstIndex();
            for (int reads = isEntry && dice.nextBoolean() ? 2 : 0; reads > 0; reads--, cluster.pass(2)) {
                if (!group.hasEnded() && group.storage.firstIndex() == first) {
                    group.guarded.entries(first, first + 1, 1);
                }
            }
        });
    }

    boolean isDamaged(VirtualCluster.Member process) {
        return damaged.containsKey(process) && Files.exists(damaged.get(process));
    }

    /** A process cannot start with damage that it has not found and healed. */
    boolean mayStop(VirtualCluster.Member process) {
        return process.runs() && !isDamaged(process) && cluster.running().count() > 3;
    }

    void stop(long id) {
        stopped.add((int) id);
        cluster.kill((int) id);
    }

    /** Spares the first founder, which tells a wiped founder that its directory is not the first. */
    void lose(VirtualCluster.Member process) {
        if (process.id == 1
                || !mayStop(process)
                || (cluster.running().anyMatch(this::isDamaged) && !catalogs.canLose(process))
                || !IntStream.range(0, GROUPS).allMatch(group -> canLose(group, process))) {
            return;
        }
        if (dice.nextBoolean()) {
            truth.note("process " + process.id + " loses its disk");
            wiped.add(process.id);
            cluster.wipe((int) process.id);
        } else {
            dead.add(process.id);
            destroy(process.id);
        }
        if (!catalogs.hasOpened()) {
            forgetErased();
        }
    }

    private void forgetErased() {
        List<Groups> remaining = cluster.members.stream()
                .filter(each -> each.host != null && (each.runs() || stopped.contains((int) each.id)))
                .map(each -> each.groups)
                .toList();
        truth.further.forget(id -> remaining.stream().noneMatch(each -> each.has(id) || each.isRemovedEverywhere(id)));
    }

    /** Starts the directories without a catalog. A process may be dead by then, or lose its power in the middle of what follows. */
    void upgrade() {
        if (dice.nextBoolean()) {
            lose(cluster.any());
        }
        truth.note("the upgrade");
        cluster.upgrade();
        if (dice.nextBoolean()) {
            cluster.until(3 * TIMEOUT, catalogs::hasBegun);
            cluster.pass(dice.nextInt(dice.nextBoolean() ? 20 : TIMEOUT));
            losePower(cluster.any());
        }
    }

    /** Deletes a majority of the catalog's copies, or all, as damaged logs would. */
    void loseCatalog() {
        end();
        mendCatalog();
        if (cluster.running().noneMatch(this::isDamaged)) {
            truth.note("the catalog loses " + catalogs.delete(dice.between(3, 6)) + " copies");
        }
    }

    /** Does what the status says, until the catalog serves. */
    void mendCatalog() {
        if (catalogs.servesSoon()) {
            return;
        }
        truth.check(!catalogs.hasMajority() || !catalogs.hasOpened(), "the catalog has a majority, and does not serve");
        if (!catalogs.hasOpened()) {
            for (long id : dead) {
                truth.note("process " + id + " starts once with an empty directory");
                cluster.wipe((int) id);
                wiped.add(id);
            }
            dead.clear();
        }
        if (!catalogs.servesSoon()) {
            truth.check(!catalogs.hasMajority() && catalogs.hasBegun(), "the catalog does not begin");
            restartAll(true);
            truth.check(catalogs.servesSoon(), "the rescue has not restored the catalog");
        }
    }

    /** Calls {@code remove} for some members of a group at once, whether or not it can spare them. */
    void deleteMembers(long group) {
        boolean hadMajority = truth.hasMajority(group, member -> true);
        for (Group member : truth.running(group).limit(dice.between(1, 5)).toList()) {
            VirtualCluster.Member process = cluster.member(Ids.process(member.member));
            wiped.add(process.id);
            process.gateway().remove(group, truth.noted(process, "remove " + group, outcome -> {}));
        }
        cluster.pass(6 * TIMEOUT);
        truth.check(
                !hadMajority || cluster.until(5 * TIMEOUT, () -> truth.hasMajority(group, member -> true)),
                "remove has taken the majority of group " + group);
    }

    /** Stops all processes, perhaps rescues them, and starts them again. */
    void restartAll() {
        restartAll(dice.nextInt(3) == 0);
    }

    private void restartAll(boolean rescues) {
        end();
        if (cluster.running().noneMatch(this::isDamaged)
                && cluster.members.stream().noneMatch(process -> process.host == null)) {
            truth.note("all processes restart");
            List<Integer> ids =
                    cluster.running().map(process -> (int) process.id).toList();
            ids.forEach(cluster::losePower);
            if (rescues) {
                rescue(ids);
            }
            ids.forEach(cluster::start);
        }
    }

    /** Only the further groups of {@link RandomPrograms} can have lost their majority. */
    private void rescue(List<Integer> remaining) {
        truth.note("a rescue");
        cluster.rescue(remaining).forEach(this::checkFinding);
        truth.further.forget(group -> remaining.stream()
                .map(each -> cluster.member(each).groups)
                .noneMatch(each -> each.has(group) || each.isRemovedEverywhere(group)));
    }

    private void checkFinding(Finding finding) {
        if (finding.verdict() == Finding.Verdict.FORCE_HERE) {
            truth.note("forced: " + finding);
            truth.further.forced.add(finding.group());
            justForced.add(finding.group());
            // The end of a log that a majority lacks looks like a restore, in which it may be acknowledged.
            truth.check(
                    finding.group() >= GROUPS || finding.uncommitted() > 0,
                    "a rescue forces a group with a majority: " + finding);
        }
    }

    private boolean canLose(long group, VirtualCluster.Member process) {
        // A member that lags may still need a voter that has left.
        List<Members> known = cluster.members.stream()
                .filter(each -> each.runs() || stopped.contains((int) each.id))
                .map(each -> each.groups.get(group))
                .filter(Objects::nonNull)
                .map(member -> member.members())
                .toList();
        return known.stream().noneMatch(members -> members.all().anyMatch(each -> Ids.process(each) == process.id))
                || (!fragile.contains(group)
                        && !lacksVoter(group)
                        && known.stream()
                                .allMatch(members -> members.all()
                                        .allMatch(each -> exists(each)
                                                || members.state().learners().contains(each))));
    }

    private boolean lacksVoter(long group) {
        return truth.members(group).voters().stream()
                .anyMatch(voter -> exists(voter)
                        && cluster.member(Ids.process(voter)).groups.isDeleted(group, voter));
    }

    private boolean exists(long member) {
        VirtualCluster.Member process = cluster.member(Ids.process(member));
        return (process.runs() || stopped.contains((int) process.id)) && process.store == Ids.store(member);
    }

    /** Ends a process permanently, and starts another one. */
    void destroy(long id) {
        truth.note("process " + id + " is destroyed");
        if (!stopped.remove((int) id)) {
            cluster.losePower((int) id);
        }
        if (wiped.remove(id)) {
            dead.add(id);
        }
        cluster.add();
    }

    /** Ends the faults that can end. */
    void end() {
        truth.note("the faults end");
        cluster.isCut = (from, to) -> false;
        cluster.jitterMillis = 0;
        cluster.lines.shape(0, 0);
        cluster.lines.lostPerThousand = 0;
        for (VirtualCluster.Member process : cluster.members) {
            process.fill(false);
            process.database.ifPresent(database -> {
                database.refusesLoad = false;
                database.uncapturable.clear();
                database.unopenable.clear();
            });
        }
        stopped.forEach(cluster::start);
        stopped.clear();
    }
}
