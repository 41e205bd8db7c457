package dev.keelraft;

import static org.assertj.core.api.Assertions.assertThat;

import dev.keelraft.testkit.Fault.Kind;
import dev.keelraft.testkit.Report;
import dev.keelraft.testkit.Simulation;
import dev.keelraft.testkit.SimulationOptions;
import dev.keelraft.testkit.Violation.Rule;
import dev.keelraft.testsupport.LongRun;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.EnumSet;
import java.util.Set;
import java.util.stream.LongStream;
import org.junit.jupiter.api.Test;

/** Checks that the simulator finds faults: here the kernel runs without some of its protections. */
@LongRun
class SimulationFindsTest {
    /** The number of simulated runs that a search may take; a few hundred are enough. */
    private static final int LIVES = 5_000;

    private static SimulationOptions without(Deviation deviation) {
        Set<Deviation> others = EnumSet.complementOf(EnumSet.of(deviation));
        return SimulationOptions.defaults().withConfig(config -> config.deviations(others));
    }

    /**
     * Returns the first run that violates a rule, reduced to a small one; writes a picture of the run to
     * {@code target}.
     *
     * @param first the first seed; a few runs before one that is known, so that the search is short
     */
    private static Report find(String name, SimulationOptions options, Rule rule, long first) {
        long start = System.nanoTime();
        for (long seed = first; seed < first + LIVES; seed++) {
            Report report = Simulation.run(options, seed);
            if (report.violation().isPresent() && report.violation().get().rule() == rule) {
                Report small = Simulation.shrink(options, report);
                Report shown = Simulation.run(options.withTrace(), seed, small.schedule());
                assertThat(shown.violation()).as("the run repeats").isPresent();
                Path file = Path.of("target", "simulation-" + name + ".html");
                try {
                    Files.createDirectories(file.toAbsolutePath().getParent());
                    Files.writeString(file, shown.picture());
                } catch (IOException e) {
                    throw new AssertionError(e);
                }
                System.out.printf(
                        "%s: found in run %d, after %d ms; %d faults are left of %d: %s%n",
                        name,
                        seed,
                        (System.nanoTime() - start) / 1_000_000,
                        small.schedule().faults().size(),
                        report.schedule().faults().size(),
                        small.command());
                return small;
            }
        }
        throw new AssertionError("nothing was found in " + LIVES + " runs");
    }

    /**
     * Shows the purpose of {@link Deviation#VOTE_REQUEST_WAITS_FOR_DISK}. The simulator does not report the early
     * request itself as a violation.
     */
    @Test
    void a_commit_is_lost_where_vote_requests_do_not_wait_for_the_disk() {
        SimulationOptions options = without(Deviation.VOTE_REQUEST_WAITS_FOR_DISK)
                .withoutPromises()
                .withFaultsPerMinute(300)
                .withKinds(EnumSet.of(
                        Kind.POWER_LOSS,
                        Kind.POWER_LOSS_WHILE_WRITING,
                        Kind.CAMPAIGN,
                        Kind.SLOW_DISK,
                        Kind.STALLED_DISK));
        find("lost-commit", options, Rule.LEADER_COMPLETENESS, 248);
    }

    @Test
    void a_follower_gets_copies_where_a_repeated_probe_has_entries() {
        assertThat(firstViolation(without(Deviation.REPEATED_PROBE_IS_EMPTY)))
                .contains("BOUNDED_FLOW", "again, without a sign that it was lost");
    }

    @Test
    void appends_grow_with_the_reads_where_each_answer_to_a_heartbeat_causes_one() {
        assertThat(firstViolation(without(Deviation.READS_CAUSE_NO_APPENDS)))
                .contains("BOUNDED_FLOW", "empty appends in");
    }

    private static String firstViolation(SimulationOptions options) {
        return LongStream.rangeClosed(1, 20)
                .mapToObj(seed -> Simulation.run(options, seed))
                .flatMap(report -> report.violation().stream())
                .map(violation -> String.valueOf(violation.getMessage()))
                .findFirst()
                .orElse("no rule was violated");
    }

    /** Shows the purpose of {@link Deviation#LEASE_COUNTS_FROM_HEARTBEAT}. */
    @Test
    void a_read_is_stale_where_a_lease_is_counted_from_the_check_of_the_quorum() {
        SimulationOptions options = without(Deviation.LEASE_COUNTS_FROM_HEARTBEAT)
                .withoutPromises()
                .withKinds(EnumSet.of(Kind.ISOLATION, Kind.ONE_WAY, Kind.PAUSE, Kind.PARTITION));
        find("stale-read", options, Rule.LINEARIZABILITY, 1);
    }

    /** Shows the purpose of {@link Deviation#READS_RECOUNTED_AFTER_CONF_CHANGE}. */
    @Test
    void a_read_is_stuck_where_reads_are_not_counted_again_when_the_quorum_shrinks() {
        SimulationOptions options = without(Deviation.READS_RECOUNTED_AFTER_CONF_CHANGE)
                .withFaultsPerMinute(120)
                .withKinds(EnumSet.of(
                        Kind.DEMOTE,
                        Kind.REMOVE,
                        Kind.JOINT_CHANGE,
                        Kind.PARTITION,
                        Kind.PAUSE,
                        Kind.LOSS,
                        Kind.CUT_LINK));
        find("stuck-read", options, Rule.LIVENESS, 616);
    }
}
