package dev.keelraft.multiraft.internal.loop;

import static dev.keelraft.multiraft.internal.loop.VirtualCluster.BUDGET;
import static dev.keelraft.multiraft.internal.loop.VirtualCluster.TICK;
import static dev.keelraft.multiraft.internal.loop.VirtualCluster.TIMEOUT;

import dev.keelraft.multiraft.internal.group.Group;
import dev.keelraft.multiraft.internal.group.Inventory;
import dev.keelraft.multiraft.internal.loop.VirtualCluster.Member;
import dev.keelraft.multiraft.internal.model.Limits;
import dev.keelraft.multiraft.internal.state.HeapState;
import dev.keelraft.testkit.Dice;
import java.util.Map;
import java.util.WeakHashMap;
import java.util.stream.IntStream;
import java.util.stream.Stream;

/**
 * One run of {@link PlacementPropertyTest}: faults, operators and clients act at random. From time to time the faults stay
 * as they are, and each group with a majority must serve. No request is given up before the last check.
 */
final class RandomMoves {
    static final int GROUPS = 6;
    static final int PROCESSES = 6;
    private static final int ROUNDS = 3;
    private static final int TICKS_PER_ROUND = 120;

    private final VirtualCluster cluster;
    private final Dice dice;
    private final Truth truth;
    private final RandomClients clients;
    private final RandomFaults faults;
    private final RandomOperators operators;
    private final RandomPrograms programs;

    /** Each member that a process has had, and its state on the heap. */
    private final Map<Object, Member> owners = new WeakHashMap<>();

    RandomMoves(long seed) {
        Limits limits = new Limits(seed % 2 == 0 ? 1 : BUDGET, 2, seed % 3 == 0 ? 1000 : 10);
        boolean isOnDisk = (seed & 2) != 0;
        cluster = switch (Math.floorMod(seed, 5)) {
            case 0 -> VirtualCluster.beforeTheCatalog(limits, Tally::new, seed, isOnDisk);
            case 1 -> VirtualCluster.ofOneFounder(limits, Tally::new, seed, isOnDisk);
            default -> new VirtualCluster(0, limits, Tally::new, seed, isOnDisk);
        };

        cluster.keepsPackets = false;
        dice = cluster.dice;
        while (cluster.members.size() < PROCESSES) {
            cluster.add();
        }
        truth = new Truth(cluster);
        clients = new RandomClients(cluster, truth);
        faults = new RandomFaults(cluster, truth);
        operators = new RandomOperators(cluster, truth, faults);
        programs = new RandomPrograms(cluster, truth, faults, operators);
    }

    void run() {
        operators.createGroups();
        if (cluster.lacksCatalog) {
            programs.createBeforeTheCatalog();
            faults.upgrade();
        }
        for (int round = 0; round < ROUNDS; round++) {
            int faultTicks = dice.between(10, 80);
            int requestTicks = dice.between(3, 30);
            for (int tick = 0; tick < TICKS_PER_ROUND; tick++) {
                if (dice.nextInt(faultTicks) == 0) {
                    faults.draw();
                }
                if (dice.nextInt(requestTicks) == 0) {
                    operators.draw();
                }
                if (dice.nextInt(requestTicks) == 0) {
                    programs.draw();
                }

                operators.act();
                programs.act();
                clients.load();
                cluster.running().forEach(process -> membersOf(process).forEach(part -> owners.put(part, process)));
                cluster.pass(TICK);
            }
            switch (dice.nextInt(4)) {
                case 0 ->
                    faults.cutAllLinksButOne(cluster.any().id, cluster.any().id); // No client wakes the groups now.
                case 1 -> operators.loseTargetAndDisk();
                case 2 -> faults.crashAheadOfLog(dice.nextInt(GROUPS), clients::writeAtLeaders);
                default -> {}
            }
            cluster.pass(6 * TIMEOUT);
            operators.stopWhatIsSafe();
            clients.checkProgress();
            clients.checkProbes();
            truth.checkAnswers();
            if (dice.nextInt(3) == 0) {
                new RandomDirectories(cluster, truth, faults, clients).draw();
            }
            switch (dice.nextInt(9)) {
                case 8 -> programs.loseCatalog();
                case 0, 1 -> operators.emptyAndFillAgain();
                case 2 -> {
                    faults.end();
                    programs.removeFurtherGroups();
                    operators.replaceForYears();
                }
                case 3 -> operators.repairAfterRestart();
                case 4 -> faults.restartAll();
                case 5 -> {
                    faults.end();
                    programs.removeFurtherGroups();
                    operators.replaceBesideBadState();
                }
                default -> programs.hideGroup();
            }
        }
        faults.end();
        programs.removeFurtherGroups();
        operators.replaceWhatIsLost();
        checkRest();
        checkGarbage();
        if (dice.nextInt(3) == 0) {
            new RandomLines(cluster, truth).overload();
            clients.checkStates();
        }
        if (cluster.running().noneMatch(faults::isDamaged)) {
            cluster.pass(6 * TIMEOUT);
            new RandomDisasters(cluster, truth).run();
        }
    }

    private static Stream<Object> membersOf(Member process) {
        return process.groups.ofUser().stream()
                .flatMap(group -> group.state instanceof HeapState heap && group.failure() == null
                        ? Stream.of(group, heap.machine())
                        : Stream.of(group));
    }

    /** A member leads to the user's state, commands and callbacks. */
    private void checkGarbage() {
        cluster.running().forEach(process -> membersOf(process).forEach(owners::remove));
        owners.values().removeIf(process -> !process.runs());
        System.gc();
        owners.forEach((part, process) -> truth.check(
                false,
                "process " + process.id + " keeps a removed "
                        + (part instanceof Group group ? "member of group " + group.id : "state")));
    }

    private void checkRest() {
        long end = cluster.now + (Inventory.PERIOD_TIMEOUTS + 30L) * TIMEOUT;
        while (!isAtRest() && cluster.now < end) {
            cluster.pass(TIMEOUT);
        }
        truth.check(isAtRest(), "the members do not come to rest");
        cluster.pass(3 * TIMEOUT);
        clients.checkStates();
        truth.checkAnswers();
        cluster.running().forEach(process -> {
            process.database.ifPresent(database -> truth.check(
                    database.names().size() <= process.groups.ofUser().size(),
                    "process " + process.id + " keeps a state that no member needs"));
            boolean isNeeded = process.groups.ofUser().stream()
                    .anyMatch(group -> truth.members(group.id).voters().size() < 3);
            truth.check(
                    isNeeded ? !process.isSafeToStop() : cluster.until(2 * TIMEOUT, process::isSafeToStop),
                    "wrong safeToStop at rest, of process " + process.id);
        });
    }

    /** Returns whether exactly the voters run, and are quiescent. */
    private boolean isAtRest() {
        return cluster.awake() == 0
                && IntStream.range(0, GROUPS)
                        .allMatch(group -> truth.members(group).learners().isEmpty()
                                && truth.running(group)
                                        .map(each -> each.member)
                                        .sorted()
                                        .toList()
                                        .equals(truth.members(group).voters()));
    }
}
