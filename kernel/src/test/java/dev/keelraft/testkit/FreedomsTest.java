package dev.keelraft.testkit;

import static org.assertj.core.api.Assertions.assertThat;

import dev.keelraft.testkit.Fault.Kind;
import dev.keelraft.testsupport.LongRun;
import dev.keelraft.testsupport.Sampled;
import dev.keelraft.testsupport.Seeds;
import java.util.EnumSet;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.concurrent.atomic.AtomicBoolean;
import org.junit.jupiter.api.Test;

/** Hosts and logs that take each freedom of the manual literally break no rule. */
class FreedomsTest {
    private static final Set<Kind> CHANGES_AND_POWER_LOSSES = EnumSet.of(
            Kind.ADD_MEMBER,
            Kind.PROMOTE,
            Kind.DEMOTE,
            Kind.REMOVE,
            Kind.JOINT_CHANGE,
            Kind.POWER_LOSS,
            Kind.PARTITION,
            Kind.ISOLATION,
            Kind.CAMPAIGN);

    private static final HostChoices KEEPS_NO_ENTRIES = new HostChoices(
            true, 0, 0, false, 0, false, false, HostChoices.Reports.SOON, 0, true, false, false, false, false);

    private final Freedom.Counts counts = new Freedom.Counts();

    @Test
    @Sampled
    void hosts_and_storages_may_use_all_their_freedoms() {
        Seeds.of(10, 100).forEach(seed -> Simulation.run(freeHosts(seed), seed).check());
    }

    @Test
    void new_voters_may_catch_up_slowly() {
        long seed = 19_668_689_473_141L;
        Simulation.run(freeHosts(seed), seed).check();
    }

    @Test
    @Sampled
    void a_log_may_lose_commit_indexes_while_the_members_change() {
        Seeds.of(10, 150)
                .forEach(seed -> Simulation.run(lostCommits(seed, false), seed).check());
    }

    @Test
    void a_second_power_loss_does_not_bring_a_lost_commit_index_back() {
        long seed = 19_668_614_472_918L;
        Simulation.run(lostCommits(seed, false), seed).check();
    }

    /** Such a log ignores {@code mustSync}, so its group may wait permanently for a removed voter. */
    @Test
    @Sampled
    void a_log_that_never_syncs_for_a_commit_index_is_still_safe() {
        Seeds.of(10, 150).forEach(seed -> {
            Report report = Simulation.run(lostCommits(seed, true), seed);
            if (report.violation()
                    .filter(found -> found.rule() != Violation.Rule.LIVENESS)
                    .isPresent()) {
                report.check();
            }
        });
    }

    @Test
    @LongRun
    void the_seeds_of_these_tests_use_each_freedom() {
        Coverage coverage = new Coverage();
        for (long seed = 1; seed <= 100 && counts.used().size() < Freedom.values().length; seed++) {
            coverage.add(Simulation.run(freeHosts(seed), seed).coverage());
            coverage.add(Simulation.run(lostCommits(seed, seed % 2 == 0), seed).coverage());
        }
        assertThat(counts.used()).as("%s", counts).contains(Freedom.values());
        assertThat(coverage.of(Coverage.Seen.UNSYNCED_LOST)).isPositive();
        assertThat(coverage.of(Coverage.Seen.RETRIED)).isPositive();
    }

    private SimulationOptions freeHosts(long seed) {
        SimulationOptions options = SimulationOptions.defaults();
        boolean snapshotsOvertake = seed % 3 == 0;
        if (snapshotsOvertake) {
            options = options.withKinds(EnumSet.of(Kind.COMPACTION, Kind.LOSS, Kind.ISOLATION))
                    .withMillis(10_000)
                    .withFaultsPerMinute(240)
                    .withThinkMillis(20)
                    .withMembers(3)
                    .withHostChoices(KEEPS_NO_ENTRIES)
                    .withConfig(config -> config.asyncStorageWrites(true));
        }
        if (seed % 3 == 1) {
            options =
                    options.withConfig(config -> config.asyncStorageWrites(true).applyBeforeSync(true));
        }
        return options.withHostsOfRun(() -> {
            Dice dice = new Dice(seed);
            Map<Long, Integer> timeouts = new TreeMap<>();
            return site -> {
                int ticks = site.config().electionTicks();
                Integer before = timeouts.put(site.config().id(), ticks);
                counts.count(Freedom.SETTINGS_CHANGED, before != null && before != ticks);
                counts.count(
                        Freedom.SETTINGS_DIFFER, Set.copyOf(timeouts.values()).size() > 1);
                FreeHost host = FreeHost.start(site, dice.fork(), counts);
                if (snapshotsOvertake && before == null && !site.founders().isEmpty()) {
                    host.applySlowly(5_000);
                }
                return host;
            };
        });
    }

    private SimulationOptions lostCommits(long seed, boolean syncsRarely) {
        AtomicBoolean isHealed = new AtomicBoolean();
        SimulationOptions options = SimulationOptions.defaults()
                .withDisks((id, dice) -> new HardStateFileDisk(new MemoryDisk(), syncsRarely, dice, isHealed, counts));
        if (seed % 2 == 0) {
            options = options.withConfig(config -> config.maxMessageBytes(0)); // Each append has one entry.
        }
        return seed % 3 == 0
                ? options
                : options.withKinds(CHANGES_AND_POWER_LOSSES)
                        .withFaultsPerMinute(150)
                        .withClients(1)
                        .withThinkMillis(2_000);
    }
}
