package dev.keelraft.example.shards;

import static org.assertj.core.api.Assertions.assertThat;

import dev.keelraft.example.shards.SimulatedGroups.Member;
import dev.keelraft.example.shards.wire.ControllerCommand;
import dev.keelraft.example.shards.wire.Move;
import dev.keelraft.testsupport.LongRun;
import dev.keelraft.testsupport.Runs;
import dev.keelraft.testsupport.Sampled;
import dev.keelraft.testsupport.Seeds;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.TreeMap;
import org.junit.jupiter.api.Test;

/**
 * Groups join, leave and fail, the network loses, delays and repeats requests, and clients write all the time.
 */
class SimulationOfShardsTest {
    private static final long FAULTY_MILLIS = 4_000;
    private static final int GROUPS = 5;
    private static final int CLIENTS = 5;
    private static final int KEYS = 10;

    /** One run. */
    private static final class Run {
        private final Random random;
        private final SimulatedGroups groups;
        private int busyClients = CLIENTS;

        Run(long seed) {
            random = new Random(~seed);
            groups = new SimulatedGroups(seed, FAULTY_MILLIS);
        }

        SimulatedGroups run() {
            groups.join(1);
            for (int i = 0; i < CLIENTS; i++) {
                use(groups.new Client());
            }
            administrate();
            breakSomething();
            groups.runUntil(() -> !groups.isFaulty() && busyClients == 0 && groups.isSettled());
            assertThat(groups.violations()).as("%s", groups).isEmpty();
            return groups;
        }

        private void use(SimulatedGroups.Client client) {
            if (!groups.isFaulty()) {
                busyClients--;
                return;
            }
            int key = random.nextInt(KEYS);
            var _ = (random.nextInt(3) > 0 ? client.put(key) : client.get(key))
                    .thenAccept(answer -> groups.after(random.nextInt(10), () -> use(client)));
        }

        private void administrate() {
            if (!groups.isFaulty()) {
                // One group at least must serve the clients.
                groups.join(1);
                return;
            }
            long name = 1L + random.nextInt(GROUPS);
            switch (random.nextInt(5)) {
                case 0 -> groups.leave(name);
                case 1 -> groups.split(name, 1 + random.nextInt(2 * GROUPS));
                case 2 ->
                    groups.change(ControllerCommand.newBuilder()
                            .setMove(Move.newBuilder()
                                    .setShard(random.nextInt(Shards.COUNT))
                                    .setGroup(name)));
                default -> groups.join(name, 1 + random.nextInt(GROUPS));
            }
            groups.after(random.nextInt(500), this::administrate);
        }

        private void breakSomething() {
            if (!groups.isFaulty()) {
                return;
            }
            List<Member<?>> all = new ArrayList<>(groups.stores().values());
            all.add(groups.controller());
            Member<?> victim = all.get(random.nextInt(all.size()));
            victim.restart();
            if (random.nextBoolean()) {
                victim.stopFor(random.nextInt(600));
            }
            groups.after(random.nextInt(200), this::breakSomething);
        }
    }

    @Test
    @Sampled
    void nothing_is_lost_doubled_or_old_while_shards_move() {
        long operations = 0;
        long moves = 0;
        long ended = 0;
        long splits = 0;
        Map<String, Integer> faults = new TreeMap<>();
        Seeds seeds = Seeds.of(5, 25);
        for (long seed = seeds.first(); seed < seeds.end(); seed++) {
            SimulatedGroups groups = new Run(seed).run();
            operations += groups.operations();
            groups.faults().forEach((fault, count) -> faults.merge(fault, count, Integer::sum));
            moves += groups.moves();
            splits += groups.splits();
            ended += groups.newest().getLastGroup()
                    - Shards.CONTROLLER
                    - groups.stores().size();
        }
        System.out.printf(
                "Shards: %,d runs, %,d operations, %,d shards have moved, %,d groups were split, %,d were deleted; %s%n",
                seeds.count(), operations, moves, splits, ended, faults);
        if (Runs.hasFixedSeeds()) {
            assertThat(faults).containsOnlyKeys("lost messages", "outages", "repeated requests", "restarts");
            assertThat(moves).isGreaterThan(seeds.count());
            assertThat(ended).isGreaterThan(seeds.count());
            assertThat(splits).isPositive();
        }
    }

    @Test
    @LongRun
    void the_same_holds_if_each_group_restarts_from_a_snapshot_after_each_command() {
        Run run = new Run(1);
        run.groups.restartAtEachStep();
        run.run();
    }

    @Test
    @LongRun
    void a_seed_repeats_its_run() {
        assertThat(new Run(7).run().newest()).isEqualTo(new Run(7).run().newest());
        assertThat(new Run(7).run()).hasToString(new Run(7).run().toString());
    }
}
