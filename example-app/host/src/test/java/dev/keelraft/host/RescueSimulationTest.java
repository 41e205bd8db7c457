package dev.keelraft.host;

import static dev.keelraft.host.fixtures.VirtualHosts.GROUP;
import static dev.keelraft.host.fixtures.VirtualHosts.address;
import static dev.keelraft.host.fixtures.VirtualHosts.upTo;
import static java.util.Objects.requireNonNull;
import static org.assertj.core.api.Assertions.assertThat;

import dev.keelraft.host.fixtures.QuietHosts;
import dev.keelraft.host.fixtures.ScriptedStore;
import dev.keelraft.host.fixtures.VirtualHosts;
import dev.keelraft.host.internal.disk.StoreDirectories;
import dev.keelraft.host.internal.state.LogEnds;
import dev.keelraft.host.internal.state.RescuePlan;
import dev.keelraft.model.MessageType;
import dev.keelraft.testkit.Dice;
import dev.keelraft.testsupport.Runs;
import dev.keelraft.testsupport.Sampled;
import dev.keelraft.testsupport.Seeds;
import java.io.IOException;
import java.time.Instant;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;

/** Ends all members at a random moment of faults and changes of the members, and rescues some of them. */
@ExtendWith(QuietHosts.class)
class RescueSimulationTest {
    private static final int PROCESSES = 6;

    private enum Result {
        RESCUED,
        HAS_MAJORITY,
        NO_MEMBER_REMAINS,
        NO_STATE
    }

    @Test
    @Sampled
    void the_remaining_members_make_the_same_plan_and_then_serve_all_that_they_have_applied() {
        Map<Result, Integer> results = new TreeMap<>();
        Seeds seeds = Seeds.of(10, 60);
        for (long seed = seeds.first(); seed < seeds.end(); seed++) {
            Run run = new Run(seed);
            try {
                results.merge(run.play(), 1, Integer::sum);
            } catch (IOException | RuntimeException | AssertionError e) {
                throw new AssertionError("-Dkeel.seed=" + seed + " " + e.getMessage() + "\n" + run.story, e);
            }
        }
        System.out.println("RescueSimulationTest: " + results);
        if (Runs.hasFixedSeeds()) {
            assertThat(results.getOrDefault(Result.RESCUED, 0)).isGreaterThanOrEqualTo(seeds.count() / 5);
        }
    }

    @Test
    void the_only_voter_without_its_state_can_start_after_a_rescue() throws IOException {
        Run run = new Run(27013979670015L);
        assertThat(run.play()).isEqualTo(Result.RESCUED);
        assertThat(run.story).anyMatch(line -> line.contains("The voters [3] become [3, 5]"));
    }

    @Test
    void two_of_three_voters_serve_although_a_learner_has_the_removal_of_one() throws IOException {
        Run run = new Run(25483548652415L);
        assertThat(run.play()).isEqualTo(Result.HAS_MAJORITY);
        assertThat(run.story)
                .anyMatch(line -> line.contains("voters [1, 3] outgoing [] learners [4], committed voters [1, 2, 3]"));
    }

    private static final class Run {
        private final Dice dice;
        private final VirtualHosts hosts;
        private final int founders;
        private final Map<Long, RaftGroup<ScriptedStore>> running = new TreeMap<>();
        private final Map<Long, ScriptedStore> stores = new TreeMap<>();
        private final Set<Long> withoutState = new TreeSet<>();
        private final List<String> story = new ArrayList<>();

        Run(long seed) {
            dice = new Dice(seed);
            long logBytes = dice.nextBoolean() ? 600 : 1 << 20;
            hosts = new VirtualHosts(seed, options -> options.snapshotLogBytes(logBytes));
            founders = dice.between(1, 5);
        }

        Result play() throws IOException {
            for (long id = 1; id <= PROCESSES; id++) {
                start(id);
            }
            hosts.network.run(3_000);
            for (int steps = dice.between(5, 60); steps > 0; steps--) {
                step(dice.between(1, PROCESSES), dice.between(1, PROCESSES));
                hosts.network.run(dice.chance(500) ? dice.between(0, 60) : dice.between(0, 2_000));
            }
            List.copyOf(running.keySet()).forEach(this::kill);
            hosts.network.heal();
            Set<Long> lost = new TreeSet<>();
            List<Long> remaining = new ArrayList<>();
            for (long id = 1; id <= PROCESSES; id++) {
                (dice.nextBoolean() || (id == PROCESSES && lost.isEmpty()) ? lost : remaining).add(id);
            }
            return remaining.isEmpty() ? Result.NO_MEMBER_REMAINS : rescue(lost, remaining);
        }

        private void start(long id) throws IOException {
            DiskStateMachine.Opener<ScriptedStore> opener = directory -> {
                ScriptedStore store = new ScriptedStore.Script().open(directory);
                stores.put(id, store);
                return store;
            };
            RaftHost host = hosts.start(id);
            try {
                running.put(
                        id,
                        id > founders
                                ? host.joinOnDisk(GROUP, opener, upTo(PROCESSES))
                                : host.groupOnDisk(GROUP, opener, upTo(founders)));
            } catch (IOException e) {
                assertThat(e).hasMessageContaining("No other member can lead");
                hosts.close(id);
            }
        }

        private void kill(long id) {
            running.remove(id);
            hosts.kill(id);
        }

        private void step(long id, long other) throws IOException {
            RaftGroup<ScriptedStore> group = running.get(id);
            if (group == null) {
                start(id);
                return;
            }
            switch (dice.nextInt(16)) {
                case 0 -> kill(id);
                case 1 -> hosts.network.isolate(id);
                case 2 -> hosts.network.drop(message -> message.type() == MessageType.APPEND && message.to() != id);
                case 3, 4 -> hosts.network.heal();
                case 5 -> {
                    var _ = group.add(other, address(other));
                }
                case 6 -> {
                    var _ = group.addLearner(other, address(other));
                }
                case 7 -> {
                    var _ = group.addReplica(other, address(other));
                }
                case 8 -> {
                    var _ = group.remove(other);
                }
                case 9 -> {
                    var _ = group.replace(other % PROCESSES + 1, other, address(other));
                }
                case 10 -> loseStore(id);
                default -> {
                    for (int commands = dice.between(1, 12); commands > 0; commands--) {
                        var _ = group.propose(new byte[50]);
                    }
                }
            }
        }

        private void loseStore(long id) throws IOException {
            if (withoutState.size() < 2 && dice.nextBoolean()) {
                running.remove(id);
                hosts.close(id);
                StoreDirectories.delete(hosts.directory(id).resolve("stores"));
                stores.remove(id);
                withoutState.add(id);
            }
        }

        private Result rescue(Set<Long> lost, List<Long> remaining) throws IOException {
            List<LogEnds> reports = remaining.stream()
                    .map(id -> LogEnds.parse(hosts.withLog(id, LogEnds::of).toString()))
                    .toList();
            story.add("lost " + lost + "\n" + reports);
            int applied = remaining.stream()
                    .filter(stores::containsKey)
                    .mapToInt(id -> requireNonNull(stores.get(id)).count())
                    .max()
                    .orElse(0);
            Set<String> plans = new HashSet<>();
            remaining.forEach(id -> plans.add(apply(id, lost, reports)
                    .replaceFirst("member \\d+ gives", "it gives")
                    .replace("THIS MEMBER RESCUES IT", "member " + id + " rescues it")));
            assertThat(plans).hasSize(1);
            String plan = plans.iterator().next();
            story.add(plan);
            if (plan.contains("CANNOT BE RESCUED")) {
                assertThat(plan).contains("have lost their state");
                return Result.NO_STATE;
            }
            if (!plan.contains("rescues it") && !plan.contains("it has a majority")) {
                return Result.NO_MEMBER_REMAINS;
            }
            for (long id : remaining) {
                start(id);
                hosts.network.run(dice.chance(500) ? dice.between(0, 5_000) : 0);
            }
            hosts.network.run(15_000);
            assertServes(applied, lost);
            return plan.contains("rescues it") ? Result.RESCUED : Result.HAS_MAJORITY;
        }

        private String apply(long id, Set<Long> lost, List<LogEnds> reports) {
            return hosts.withLog(id, wal -> {
                try {
                    RescuePlan plan = new RescuePlan(wal, lost, reports, Instant.parse("2027-01-01T00:00:00Z"));
                    plan.apply(wal);
                    return plan.toString();
                } catch (IllegalArgumentException | IllegalStateException refusal) {
                    return String.valueOf(refusal.getMessage());
                }
            });
        }

        private void assertServes(int applied, Set<Long> lost) {
            running.forEach((id, group) -> story.add(
                    "\n" + id + ": " + group.status() + " " + group.ended().getNow(null)));
            RaftGroup<ScriptedStore> leader = running.entrySet().stream()
                    .filter(each -> !each.getValue().ended().isDone()
                            && each.getValue().status().leader() == each.getKey())
                    .findFirst()
                    .orElseThrow(() -> new AssertionError("no member leads"))
                    .getValue();
            hosts.answer(leader.propose(new byte[1]));
            int count = hosts.answer(leader.read(ScriptedStore::count));
            assertThat(count).isGreaterThan(applied);
            for (GroupMember member : leader.status().members()) {
                if (member.isVoter() && !lost.contains(member.id())) {
                    assertThat(hosts.answer(
                                    requireNonNull(running.get(member.id())).read(ScriptedStore::count)))
                            .isEqualTo(count);
                }
            }
        }
    }
}
