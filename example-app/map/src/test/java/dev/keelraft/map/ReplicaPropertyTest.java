package dev.keelraft.map;

import static org.assertj.core.api.Assertions.assertThat;

import dev.keelraft.testsupport.Sampled;
import java.util.List;
import java.util.Random;
import java.util.concurrent.CompletableFuture;
import net.jqwik.api.Arbitraries;
import net.jqwik.api.Arbitrary;
import net.jqwik.api.Combinators;
import net.jqwik.api.EdgeCasesMode;
import net.jqwik.api.ForAll;
import net.jqwik.api.Property;
import net.jqwik.api.Provide;
import net.jqwik.api.RandomDistribution;
import net.jqwik.api.constraints.IntRange;
import net.jqwik.api.statistics.Statistics;
import net.jqwik.api.statistics.StatisticsReport;

/** Drives the example's Ready loop through power losses and network faults, while clients write and read. */
class ReplicaPropertyTest {
    private static final int ENTRIES_PER_SNAPSHOT = 5;

    enum Kind {
        RESTORE_ALL,
        RECONNECT,
        START,
        CRASH,
        CRASH_ALL,
        CRASH_WHILE_WRITING,
        ISOLATE,
        ISOLATE_LEADER
    }

    /** What happens to a member, and how many ticks pass afterwards. */
    record Event(Kind kind, long member, int ticks) {}

    @Provide
    Arbitrary<List<Event>> events() {
        return Combinators.combine(
                        Arbitraries.of(Kind.class), Arbitraries.of(Cluster.VOTERS), Arbitraries.of(0, 2, 20, 40))
                .as(Event::new)
                .list()
                .ofMaxSize(40)
                .withSizeDistribution(RandomDistribution.uniform());
    }

    @Sampled
    @Property(tries = 600, edgeCases = EdgeCasesMode.NONE)
    @StatisticsReport(onFailureOnly = true)
    void acknowledged_writes_survive_and_reads_are_linearizable(
            @ForAll("events") List<Event> events, @ForAll @IntRange(max = 20) int faultPercent, @ForAll long seed) {
        Cluster cluster = new Cluster(seed, ENTRIES_PER_SNAPSHOT);
        Clients clients = new Clients(cluster);
        Cluster.VOTERS.forEach(cluster::start);
        cluster.settle();
        cluster.faultPercent = faultPercent;
        for (Event event : events) {
            cause(event, cluster);
            for (int tick = 0; tick < event.ticks(); tick++) {
                cluster.tick(() -> maybeRequest(clients, cluster.random));
            }
        }
        cover("a lagging member installs a snapshot", cluster.installedSnapshots);
        cover("a member restarts from a snapshot", cluster.startsFromSnapshot);
        cover("the power fails within the loop", cluster.interruptedWrites);

        heal(cluster);
        CompletableFuture<Long> last = clients.write(cluster.leader());
        cluster.settle();
        assertThat(last).isCompleted();
        Cluster.VOTERS.forEach(clients::readAll);
        clients.verify();
    }

    private static void cause(Event event, Cluster cluster) {
        switch (event.kind()) {
            case RESTORE_ALL -> {
                cluster.isolated = 0;
                Cluster.VOTERS.forEach(cluster::start);
            }
            case RECONNECT -> cluster.isolated = 0;
            case START -> cluster.start(event.member());
            case CRASH -> cluster.crash(event.member());
            case CRASH_ALL -> {
                Cluster.VOTERS.forEach(cluster::crash);
                Cluster.VOTERS.forEach(cluster::start);
            }
            case CRASH_WHILE_WRITING -> {
                cluster.start(event.member());
                cluster.disk(event.member()).powerOffIn(1 + cluster.random.nextInt(20));
            }
            case ISOLATE -> cluster.isolated = event.member();
            case ISOLATE_LEADER -> cluster.isolated = cluster.leader();
        }
    }

    private static void maybeRequest(Clients clients, Random random) {
        long member = 1L + random.nextInt(3);
        int choice = random.nextInt(8);
        if (choice == 0) {
            var unused = clients.write(member);
        } else if (choice == 1) {
            clients.readSharedKey(member);
        }
    }

    /** Ends all faults. Running members are not restarted, so that one that is stuck fails the test. */
    private static void heal(Cluster cluster) {
        cluster.faultPercent = 0;
        cluster.isolated = 0;
        for (long id : Cluster.VOTERS) {
            cluster.disk(id).powerOffIn(1_000_000);
            cluster.start(id);
        }
        for (int tick = 0; tick < 40; tick++) { // A leader may still step down because of the faults.
            cluster.tick(() -> {});
        }
        cluster.settle();
    }

    private static void cover(String label, int count) {
        Statistics.label(label)
                .collect(count > 0)
                .coverage(coverage -> coverage.check(true).percentage(percent -> percent > 10));
    }
}
