package dev.keelraft.multiraft.internal.loop;

import static dev.keelraft.multiraft.Outcome.Kind.OK;
import static dev.keelraft.multiraft.internal.loop.VirtualCluster.TICK;
import static dev.keelraft.multiraft.internal.loop.VirtualCluster.TIMEOUT;
import static java.nio.charset.StandardCharsets.UTF_8;

import dev.keelraft.model.Entry;
import dev.keelraft.multiraft.Outcome;
import dev.keelraft.multiraft.internal.group.Group;
import dev.keelraft.multiraft.internal.group.State;
import dev.keelraft.multiraft.internal.loop.VirtualCluster.Member;
import dev.keelraft.multiraft.internal.loop.VirtualCluster.Volume;
import dev.keelraft.multiraft.internal.model.Events;
import dev.keelraft.multiraft.internal.model.Numbers;
import dev.keelraft.multiraft.internal.rescue.Finding;
import dev.keelraft.testkit.Dice;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.function.Predicate;
import java.util.stream.LongStream;
import java.util.stream.Stream;

/**
 * Ends a run of {@link RandomMoves} with a disaster that may lose acknowledged writes, and with the procedure of the manual. Each
 * client adds the next number to its group. The lost side of a rescue adds numbers that no other client has.
 */
final class RandomDisasters {
    private static final long FIRST_NEW_GROUP = 1000;
    private static final long OF_LOST_SIDE = 1L << 40;

    private final VirtualCluster cluster;
    private final Truth truth;
    private final Dice dice;

    /** The number that each group lacks first, as far as its client knows. */
    private final Map<Long, Long> acknowledged = new TreeMap<>();

    /** For each group, the first missing number after each index. */
    private final Map<Long, NavigableMap<Long, Long>> histories = new HashMap<>();

    private final Set<Long> doomed = new TreeSet<>();
    private long nextGroup = FIRST_NEW_GROUP;

    RandomDisasters(VirtualCluster cluster, Truth truth) {
        this.cluster = cluster;
        this.truth = truth;
        dice = cluster.dice;
    }

    void run() {
        cluster.onStart = process -> {};
        cluster.onLeader = (process, group) -> {};
        cluster.observer = new Events() {
            @Override
            public void applied(long group, Entry entry) {
                if (State.isCommand(entry) && !Tally.isSized(entry.data())) {
                    historyOf(group)
                            .putIfAbsent(
                                    entry.index(), ByteBuffer.wrap(entry.data()).getLong() + 1);
                }
            }
        };
        LongStream.range(0, RandomMoves.GROUPS).forEach(group -> acknowledged.put(group, read(cluster.any(), group)));
        load(2 * TIMEOUT, process -> true);
        if (dice.nextInt(3) == 0) {
            rescueBehindCut();
        } else {
            restore();
        }
    }

    private NavigableMap<Long, Long> historyOf(long group) {
        return histories.computeIfAbsent(group, _ -> new TreeMap<>());
    }

    // A restore of all directories, or of several

    private void restore() {
        List<Member> left = new ArrayList<>(cluster.running().toList());
        List<Integer> ids = left.stream().map(process -> (int) process.id).toList();
        int maxGap = List.of(10, TICK, TIMEOUT, 5 * TIMEOUT).get(dice.nextInt(4));
        Map<Integer, Volume> volumes = new TreeMap<>();
        Map<Long, Long> committed = new TreeMap<>();
        for (int count = dice.nextBoolean() ? left.size() : dice.between(2, left.size()); count > 0; count--) {
            int id = (int) left.remove(dice.nextInt(left.size())).id;
            truth.note("the directory of process " + id + " is copied");
            volumes.put(id, cluster.volumeOf(id).copy());
            noteCommitted(cluster.member(id), committed);
            live(dice.nextInt(maxGap));
        }
        live(dice.nextInt(3 * TIMEOUT));
        left.forEach(process -> noteCommitted(cluster.member((int) process.id), committed));
        ids.forEach(cluster::losePower);
        volumes.forEach(cluster::replaceVolume);

        List<Finding> plan = rescue(ids);
        List<Long> named = plan.stream()
                .filter(finding -> finding.verdict() == Finding.Verdict.NO_DATA)
                .map(Finding::group)
                .toList();
        committed.keySet().removeAll(doomed);
        truth.check(
                named.stream().allMatch(group -> committed.getOrDefault(group, 0L) == 0),
                "a group with a copy is given up");
        acknowledged.clear();
        acknowledged.putAll(committed);
        acknowledged.keySet().removeAll(named);
        startOneByOne(ids);
        checkServes();
        List<Long> listed =
                Numbers.decode(cluster.insist(cluster.any().gateway()::list).result());
        truth.check(listed.containsAll(acknowledged.keySet()), "the catalog lacks a group: " + listed);
        for (long group : listed) {
            truth.check(
                    named.contains(group) || !cluster.holders(group).isEmpty(),
                    "the plan does not name the lost group " + group);
        }
    }

    /** A state may be ahead of the log, so this asks the log. */
    private void noteCommitted(Member process, Map<Long, Long> committed) {
        for (Group member : process.groups.ofUser()) {
            long index = Math.min(member.storage.hardState().commit(), member.storage.lastIndex());
            long count =
                    historyOf(member.id).headMap(index, true).values().stream().reduce(0L, Math::max);
            if (count > 0) {
                committed.merge(member.id, count, Math::max);
            }
        }
    }

    /** Clients write, and operators move, create and remove groups, and restart a process. */
    private void live(int millis) {
        for (long end = cluster.now + millis; cluster.now < end; ) {
            Member process = cluster.any();
            List<Long> groups = List.copyOf(acknowledged.keySet());
            long group = groups.get(dice.nextInt(groups.size()));
            switch (dice.nextInt(12)) {
                case 0, 1 -> process.gateway().forwardVoters(group, drawProcesses(), outcome -> {});
                case 2 -> {
                    acknowledged.put(nextGroup, 0L);
                    process.gateway().createOn(nextGroup++, drawProcesses(), outcome -> {});
                }
                case 3 -> {
                    if (group >= FIRST_NEW_GROUP && doomed.add(group)) {
                        process.gateway().removeEverywhere(group, outcome -> {});
                    }
                }
                case 4 -> {
                    cluster.kill((int) process.id);
                    cluster.start((int) process.id);
                }
                default -> {}
            }
            load((int) Math.min(TICK, end - cluster.now), any -> true);
        }
    }

    private List<Long> drawProcesses() {
        return Stream.generate(() -> cluster.any().id)
                .limit(dice.between(1, 5))
                .distinct()
                .toList();
    }

    /** The servers create their groups at each start, and their clients read at once. */
    private void startOneByOne(List<Integer> ids) {
        List<Integer> left = new ArrayList<>(ids);
        while (!left.isEmpty()) {
            int id = left.remove(/* index */ dice.nextInt(left.size()));
            truth.note("process " + id + " starts");
            cluster.start(id);
            acknowledged.keySet().forEach(group -> cluster.gateway(id).createOn(group, drawProcesses(), outcome -> {}));
            load(dice.nextBoolean() ? 0 : dice.nextInt(4 * TIMEOUT), process -> true);
        }
    }

    // A rescue while the other side runs

    private void rescueBehindCut() {
        List<Member> all = cluster.running().toList();
        int first = dice.nextInt(all.size());
        List<Integer> saved = all.stream()
                .filter(process -> process.equals(all.get(first))
                        || (dice.nextInt(3) == 0 && !process.equals(all.get((first + 1) % all.size()))))
                .map(process -> (int) process.id)
                .toList();
        Predicate<Member> isSaved = process -> saved.contains((int) process.id);
        Map<Long, Long> committed = new TreeMap<>();
        all.stream().filter(isSaved).forEach(process -> noteCommitted(process, committed));
        cluster.isCut = (from, to) -> saved.contains(from.intValue()) != saved.contains(to.intValue());
        saved.forEach(cluster::kill);
        rescue(saved);
        saved.forEach(cluster::start);
        acknowledged.clear();
        acknowledged.putAll(committed);
        for (int ticks = dice.between(1, 60); ticks > 0; ticks--) {
            writeOnLostSide(isSaved.negate());
            load(TICK, isSaved);
        }

        truth.note("the link returns");
        for (Member process : all) {
            if (!isSaved.test(process) && dice.nextInt(3) == 0) {
                cluster.kill((int) process.id);
                cluster.start((int) process.id);
            }
        }
        cluster.running().filter(isSaved.negate()).forEach(process -> process.isCopy = true);
        cluster.running()
                .filter(isSaved)
                .forEach(process -> process.loses = packet -> {
                    truth.check(
                            packet.isBare()
                                    || isSaved.test(cluster.member((int) packet.to()))
                                    || packet.from() != process.store,
                            "the lost side takes part");
                    return false;
                });
        cluster.isCut = (from, to) -> false;
        cluster.jitterMillis = dice.nextInt(100);
        for (int ticks = 0; ticks < 30; ticks++) {
            writeOnLostSide(isSaved.negate());
            load(TICK, isSaved);
        }
        cluster.jitterMillis = 0;
        truth.check(cluster.running().allMatch(isSaved), "a lost process runs");
        checkServes();
    }

    private void writeOnLostSide(Predicate<Member> isLost) {
        cluster.running()
                .filter(isLost)
                .forEach(process -> process.gateway()
                        .forwardWrite(
                                dice.nextInt(RandomMoves.GROUPS), NumberSet.add(OF_LOST_SIDE, ""), outcome -> {}));
    }

    // What both share

    private List<Finding> rescue(List<Integer> remaining) {
        cluster.pass(6 * TIMEOUT); // The requests end, and so does each packet.
        truth.note("a rescue of " + remaining);
        List<Finding> plan = cluster.rescue(remaining);
        plan.stream()
                .filter(finding -> finding.verdict() == Finding.Verdict.FORCE_HERE)
                .forEach(finding -> truth.note("forced: " + finding));
        return plan;
    }

    private void load(int millis, Predicate<Member> isAsked) {
        for (long end = cluster.now + millis;
                cluster.now < end;
                cluster.pass(Math.min(dice.between(1, TICK), end - cluster.now))) {
            List<Member> asked = cluster.running().filter(isAsked).toList();
            for (long group : List.copyOf(acknowledged.keySet())) {
                if (dice.nextInt(3) == 0) {
                    write(asked.get(dice.nextInt(asked.size())), group);
                    Member reader = asked.get(dice.nextInt(asked.size()));
                    long before = acknowledged.getOrDefault(group, 0L);
                    reader.gateway().forwardRead(group, new byte[0], outcome -> {
                        if (outcome.kind() == OK) {
                            countIn(outcome, before, reader, group);
                        }
                    });
                }
            }
        }
    }

    private void write(Member process, long group) {
        long number = acknowledged.getOrDefault(group, 0L);
        process.gateway().forwardWrite(group, NumberSet.add(number, ""), outcome -> {
            if (outcome.kind() == OK) {
                acknowledged.merge(group, number + 1, Math::max);
            }
        });
    }

    private long read(Member process, long group) {
        long before = acknowledged.getOrDefault(group, 0L);
        Outcome outcome = cluster.insist(reply -> process.gateway().forwardRead(group, new byte[0], reply));
        truth.check(
                outcome.kind() == OK, "group " + group + " does not serve at process " + process.id + ": " + outcome);
        return countIn(outcome, before, process, group);
    }

    private long countIn(Outcome read, long atLeast, Member process, long group) {
        String answer = new String(read.result(), UTF_8);
        long count = Long.parseLong(answer.substring("all below ".length(), answer.indexOf(',')));
        truth.check(
                count >= atLeast && answer.contains(", and 0 more"),
                "group " + group + " has " + atLeast + " writes, but process " + process.id + " reads " + answer);
        return count;
    }

    private void checkServes() {
        load(10 * TIMEOUT, process -> true);
        cluster.pass(2 * TIMEOUT);
        for (long group : List.copyOf(acknowledged.keySet())) {
            truth.check(
                    cluster.running()
                                    .map(process -> read(process, group))
                                    .distinct()
                                    .count()
                            == 1,
                    "the processes differ in group " + group);
        }
        cluster.running()
                .forEach(process -> truth.check(
                        process.host.describe().faults().isEmpty()
                                && process.host.describe().catalogProblem().isEmpty(),
                        "process " + process.id + " has a fault: "
                                + process.host.describe().faults()));
    }
}
