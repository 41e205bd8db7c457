package dev.keelraft.testkit;

import static org.assertj.core.api.Assertions.assertThat;

import dev.keelraft.model.Message;
import dev.keelraft.model.MessageType;
import java.lang.reflect.InvocationTargetException;
import java.lang.reflect.Proxy;
import java.util.Objects;
import java.util.Set;
import java.util.stream.LongStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** The simulator waits for a member that catches up, however long its way is. Other progress does not make it wait. */
class SlowCatchUpTest {
    private static final HostChoices BATCHING = new HostChoices(
            false, 0, 4, false, 40, false, false, HostChoices.Reports.SOON, 0, true, false, false, false, false);

    private static final SimulationOptions OPTIONS = SimulationOptions.defaults()
            .withMembers(3)
            .withClients(6)
            .withThinkMillis(1)
            .withMillis(200_000)
            .withHostChoices(BATCHING)
            .withHosts(site -> new SerialHost(withoutSnapshots(site)))
            .withConfig(config ->
                    config.asyncStorageWrites(false).maxInflightMessages(1).maxMessageBytes(1));

    @ParameterizedTest
    @ValueSource(longs = {1, 2, 3, 4, 5, 6})
    void a_member_may_need_a_round_trip_for_each_entry_of_a_long_log(long seed) {
        Simulation.run(OPTIONS, seed, Schedule.parse("2000:ISOLATION:1:0:0:198000"))
                .check();
    }

    @Test
    void a_restarted_member_may_apply_its_log_slowly() {
        SimulationOptions options = OPTIONS.withHosts(
                        site -> new PipelinedHost(answering(withoutSnapshots(site), "applyMillis", 50L)))
                .withConfig(config -> config.asyncStorageWrites(true).maxCommittedBytes(1));
        Simulation.run(options, 1, Schedule.parse("199000:POWER_LOSS_OF_ALL:0:0:0:500"))
                .check();
    }

    /** The next leader commits nothing until the follower has all entries of the old term. */
    @Test
    void a_member_may_lack_many_entries_that_are_not_committed() {
        SimulationOptions options = OPTIONS.withMembers(2)
                .withConfig(config -> config.asyncStorageWrites(false)
                        .leaseReads(false)
                        .checkQuorum(false)
                        .maxUncommittedBytes(1 << 30)
                        .maxInflightMessages(1)
                        .maxMessageBytes(1))
                .withMillis(600_000);
        Schedule schedule = Schedule.parse("5000:ISOLATION:1:0:0:595000,599000:POWER_LOSS_OF_ALL:0:0:0:500");
        Simulation.run(options, 1, schedule).check();
    }

    @Test
    void new_entries_do_not_move_a_deadline() {
        Dice dice = new Dice(1);
        SimulatedCluster cluster = new SimulatedCluster(OPTIONS, Setup.draw(OPTIONS, 1, dice), Schedule.NONE, dice);
        cluster.start();
        cluster.queue().runUntil(5_000);
        long decided = cluster.safetyChecker().decidedIndex();

        new Deadline(cluster, 10_000).await(100, () -> cluster.queue().now() > 30_000);

        assertThat(cluster.safetyChecker().decidedIndex()).isGreaterThan(decided + 50);
        assertThat(cluster.queue().now()).isBetween(15_000L, 16_000L);
    }

    /** Without faults, only the last scenarios of a run need a snapshot. */
    @Test
    void a_member_that_drops_each_snapshot_is_reported() {
        SimulationOptions options = SimulationOptions.defaults()
                .withMembers(3)
                .withClients(1)
                .withMillis(2_000)
                .withKinds(Set.of(Fault.Kind.ISOLATION))
                .withHostChoices(HostChoices.CAREFUL)
                .withConfig(config -> config.asyncStorageWrites(false))
                .withHosts(site -> droppingSnapshots(new SerialHost(site)));
        assertThat(LongStream.rangeClosed(1, 5)
                        .mapToObj(seed ->
                                Simulation.run(options, seed, Schedule.NONE).toString()))
                .anyMatch(report -> report.contains("a member that fell behind under load does not reach"));
    }

    private static Host droppingSnapshots(Host host) {
        return (Host) Proxy.newProxyInstance(
                Host.class.getClassLoader(), new Class<?>[] {Host.class}, (proxy, method, args) -> {
                    boolean isSnapshot = args != null
                            && args[0] instanceof Message message
                            && message.type() == MessageType.INSTALL_SNAPSHOT;
                    return isSnapshot ? null : method.invoke(host, args);
                });
    }

    private static Site withoutSnapshots(Site site) {
        return answering(site, "snapshotEntries", Integer.MAX_VALUE);
    }

    private static Site answering(Site site, String name, Object answer) {
        return (Site) Proxy.newProxyInstance(
                Site.class.getClassLoader(), new Class<?>[] {Site.class}, (proxy, method, args) -> {
                    try {
                        return method.getName().equals(name) ? answer : method.invoke(site, args);
                    } catch (InvocationTargetException e) {
                        throw Objects.requireNonNull(e.getCause());
                    }
                });
    }
}
