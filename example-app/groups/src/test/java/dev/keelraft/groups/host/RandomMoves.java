package dev.keelraft.groups.host;

import static dev.keelraft.groups.host.VirtualCluster.BUDGET;
import static dev.keelraft.groups.host.VirtualCluster.TICK;
import static dev.keelraft.groups.host.VirtualCluster.TIMEOUT;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import dev.keelraft.groups.Numbers;
import dev.keelraft.model.ConfState;
import dev.keelraft.testkit.Dice;
import java.util.List;
import java.util.Set;
import java.util.TreeSet;
import java.util.function.Consumer;

/** One run of {@link PlacementPropertyTest}. A client adds the next number to each group, and reads at any process. */
final class RandomMoves {
    private static final int GROUPS = 5;
    private static final int PROCESSES = 5;
    private static final int FAULTY_TICKS = 400;

    private final VirtualCluster cluster;
    private final Dice dice;
    private final long[] acknowledged = new long[GROUPS];
    private final Set<Integer> stopped = new TreeSet<>();

    /** The process whose earlier directory still has members, or 0. A second loss could cost a majority. */
    private int wiped;

    int moves;
    int wipes;
    int reads;

    RandomMoves(long seed) {
        cluster = new VirtualCluster(
                GROUPS, new Limits(seed % 2 == 0 ? 1 : BUDGET, 2, seed % 3 == 0 ? 1000 : 10), Numbers::new, seed);
        cluster.keepsPackets = false;
        cluster.add();
        cluster.add();
        dice = cluster.dice;
    }

    void run() {
        for (int tick = 0; tick < FAULTY_TICKS; tick++) {
            if (dice.nextInt(20) == 0) {
                fault();
            }
            if (dice.nextInt(4) == 0) {
                operate();
            }
            load();
        }
        heal();
        check();
    }

    private void fault() {
        int id = dice.between(1, PROCESSES);
        int other = dice.between(1, PROCESSES);
        switch (dice.nextInt(9)) {
            case 0, 1 -> {
                if (stopped.size() < 2 && stopped.add(id)) {
                    cluster.losePower(id);
                }
            }
            case 2 -> cluster.isCut = (from, to) -> from == id || to == id;
            case 3 -> cluster.isCut = (from, to) -> from == id && to == other;
            case 4 -> cluster.jitterMillis = dice.nextInt(300);
            case 5 -> cluster.member(id).pausedUntil = cluster.now + dice.nextInt(3 * TIMEOUT);
            case 6 -> wipe(id);
            default -> restore();
        }
    }

    private void wipe(int id) {
        // Founders that all have empty directories, or are away, cannot tell a loss from a first start.
        if (wiped == 0 && cluster.running().count() == PROCESSES && !hasLostMembers()) {
            wiped = id;
            wipes++;
            cluster.wipe(id);
        }
    }

    private boolean hasLostMembers() {
        return cluster.running()
                .flatMap(member -> member.host.groups.all().stream())
                .flatMap(group -> group.members.all().boxed())
                .anyMatch(member -> cluster.host(Ids.process(member)).store != Ids.store(member));
    }

    private void restore() {
        cluster.isCut = (from, to) -> false;
        cluster.jitterMillis = 0;
        stopped.forEach(cluster::start);
        stopped.clear();
    }

    private void operate() {
        int group = dice.nextInt(GROUPS);
        int from = dice.between(1, PROCESSES);
        int to = dice.nextInt(5) == 0 ? from : dice.between(1, PROCESSES);
        Consumer<Outcome> counted = outcome -> moves += outcome.kind() == Outcome.Kind.OK ? 1 : 0;
        int draw = dice.nextInt(40);
        if (draw < 4 && wiped != 0) {
            any().replace(wiped, wiped, outcome -> wiped = outcome.kind() == Outcome.Kind.OK ? 0 : wiped);
        } else if (draw == 4) {
            any().replace(from, dice.nextBoolean() ? to : 0, counted);
        } else if (draw < 8) {
            any().create(group, List.of(), outcome -> {});
        } else {
            cluster.running()
                    .filter(member -> member.host.leads(group))
                    .forEach(member -> member.host.move(group, from, to, counted));
        }
    }

    private Host any() {
        List<VirtualCluster.Member> running = cluster.running().toList();
        return running.get(dice.nextInt(running.size())).host;
    }

    private void load() {
        for (int i = 0; i < GROUPS; i++) {
            int group = i;
            long number = acknowledged[group];
            // Some groups are idle for seconds, so that faults also meet quiescent ones.
            if ((cluster.now / (4 * TIMEOUT) + group) % 3 != 0) {
                any().write(group, Numbers.add(number, ""), outcome -> {
                    if (outcome.kind() == Outcome.Kind.OK) {
                        acknowledged[group] = Math.max(acknowledged[group], number + 1);
                    }
                });
                any().read(group, new byte[0], outcome -> {
                    if (outcome.kind() == Outcome.Kind.OK) {
                        reads++;
                        assertThat(count(outcome.content()))
                                .as("a read of group %s", group)
                                .isGreaterThanOrEqualTo(number);
                    }
                });
            }
        }
        cluster.pass(TICK);
    }

    private static long count(byte[] answer) {
        String text = new String(answer, UTF_8);
        return Long.parseLong(text.substring("all below ".length(), text.indexOf(',')));
    }

    /** Ends the faults, replaces the lost members, and ends the orders that cannot be met. */
    private void heal() {
        restore();
        cluster.pass(5 * TIMEOUT);
        for (int i = 1; i <= PROCESSES; i++) {
            int id = i;
            assertThat(cluster.insist(reply -> cluster.host(1).replace(id, id, reply)))
                    .isEqualTo("ok moved");
        }
        cluster.pass(5 * TIMEOUT);
    }

    private void check() {
        assertThat(cluster.until(
                        Inventory.PERIOD_TIMEOUTS * TIMEOUT,
                        () -> cluster.awake() == 0
                                && cluster.running()
                                                .mapToInt(member ->
                                                        member.host.groups.all().size())
                                                .sum()
                                        == 3 * GROUPS))
                .as("only three quiescent members of each group are left")
                .isTrue();
        for (int group = 0; group < GROUPS; group++) {
            ConfState state = cluster.group((int) cluster.leaderOf(group).id, group)
                    .members
                    .state();
            assertThat(state.voters()).hasSize(3);
            for (long voter : state.voters()) {
                Group member = cluster.group(Ids.process(voter), group);
                assertThat(member.member).isEqualTo(voter);
                assertThat(count(member.machine.query(new byte[0])))
                        .isBetween(acknowledged[group], acknowledged[group] + 1);
            }
        }
        assertThat(cluster.running())
                .allSatisfy(member -> assertThat(member.host.status()).endsWith("safeToStop=true"));
    }
}
