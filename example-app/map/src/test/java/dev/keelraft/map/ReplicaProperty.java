package dev.keelraft.map;

import static org.assertj.core.api.Assertions.assertThat;

import dev.keelraft.model.ConfState;
import java.util.Collections;
import java.util.List;
import java.util.Random;
import java.util.concurrent.CompletableFuture;
import java.util.function.Function;
import java.util.function.Supplier;
import net.jqwik.api.Arbitraries;
import net.jqwik.api.Arbitrary;
import net.jqwik.api.Combinators;
import net.jqwik.api.EdgeCasesMode;
import net.jqwik.api.ForAll;
import net.jqwik.api.Property;
import net.jqwik.api.Provide;
import net.jqwik.api.RandomDistribution;
import net.jqwik.api.constraints.IntRange;

/**
 * Drives the Ready loop and a state machine through power losses, network faults and changes of members, under requests. A
 * test extends this class, and names its state machine.
 */
abstract class ReplicaProperty {
    private static final int ENTRIES_PER_SNAPSHOT = 5;
    private static final List<Long> IDS = List.of(1L, 2L, 3L, 4L, 5L);

    enum Kind {
        RESTORE_ALL,
        RECONNECT,
        START,
        CRASH,
        CRASH_ALL,
        CRASH_WHILE_WRITING,
        ISOLATE,
        ISOLATE_LEADER,
        ADD,
        REMOVE
    }

    /** What happens to a member, and how many ticks pass afterwards. */
    record Event(Kind kind, long member, int ticks) {}

    private final Supplier<Machine> machines;
    private final Function<Random, byte[]> commands;
    private final Function<Random, byte[]> questions;

    /** The generators must use only the random numbers that they are given. Choose few keys, so that requests meet. */
    ReplicaProperty(Supplier<Machine> machines, Function<Random, byte[]> commands, Function<Random, byte[]> questions) {
        this.machines = machines;
        this.commands = commands;
        this.questions = questions;
    }

    @Provide
    Arbitrary<List<Event>> events() {
        return Combinators.combine(Arbitraries.of(Kind.class), Arbitraries.of(IDS), Arbitraries.of(0, 2, 20, 40))
                .as(Event::new)
                .list()
                .ofMaxSize(40)
                .withSizeDistribution(RandomDistribution.uniform());
    }

    @Property(tries = 50, edgeCases = EdgeCasesMode.NONE)
    void acknowledged_writes_survive_and_reads_are_linearizable(
            @ForAll("events") List<Event> events, @ForAll @IntRange(max = 20) int faultPercent, @ForAll long seed) {
        Cluster cluster = new Cluster(seed, ENTRIES_PER_SNAPSHOT);
        Clients clients = new Clients(cluster, machines);
        IDS.forEach(cluster::start);
        cluster.settle();
        cluster.faultPercent = faultPercent;
        for (Event event : events) {
            cause(event, cluster);
            for (int tick = 0; tick < event.ticks(); tick++) {
                // Requests cause packets, so a chance at each packet would let the load grow without bound.
                var choices = cluster.random.ints(20, 0, 6).iterator();
                cluster.tick(() -> {
                    if (choices.hasNext()) {
                        maybeRequest(choices.nextInt(), clients, cluster.random);
                    }
                });
            }
        }
        cover("a lagging member installs a snapshot", cluster.installedSnapshots);
        cover("a member restarts from a snapshot", cluster.startsFromSnapshot);
        cover("the power fails within the loop", cluster.interruptedWrites);

        heal(cluster);
        CompletableFuture<?> last = clients.write(cluster.leader(), commands.apply(cluster.random));
        cluster.settle();
        assertThat(last).isCompleted();
        List<Long> members = cluster.members(cluster.leader());
        members.forEach(clients::readAll);
        clients.verify();
        assertThat(cluster.status(cluster.leader()).confState()).isEqualTo(ConfState.of(members));
        for (long id : IDS) {
            if (cluster.replica(cluster.leader()).roster.isRemoved(id)) { // Only a member that it knows can tell it.
                cluster.runUntil(
                        () -> cluster.ended.contains(id) || Collections.disjoint(cluster.members(id), members));
            }
        }
        cover("a member is added", Cluster.VOTERS.containsAll(members) ? 0 : 1);
        cover("a removed member ends", cluster.ended.size());
    }

    private static void cause(Event event, Cluster cluster) {
        switch (event.kind()) {
            case RESTORE_ALL -> {
                cluster.isolated = 0;
                IDS.forEach(cluster::start);
            }
            case RECONNECT -> cluster.isolated = 0;
            case START -> cluster.start(event.member());
            case CRASH -> cluster.crash(event.member());
            case CRASH_ALL -> {
                IDS.forEach(cluster::crash);
                IDS.forEach(cluster::start);
            }
            case CRASH_WHILE_WRITING -> {
                cluster.start(event.member());
                cluster.disk(event.member()).powerOffIn(1 + cluster.random.nextInt(20));
            }
            case ISOLATE -> cluster.isolated = event.member();
            case ISOLATE_LEADER -> cluster.isolated = cluster.leader();
            case ADD -> {
                long id = 4 + event.member() % 2;
                var _ = cluster.add(cluster.leader(), id, cluster.address(id));
            }
            case REMOVE -> {
                var _ = cluster.remove(cluster.leader(), event.member());
            }
        }
    }

    private void maybeRequest(int choice, Clients clients, Random random) {
        long member = 1L + random.nextInt(IDS.size());
        if (choice == 0) {
            var _ = clients.write(member, commands.apply(random));
        } else if (choice == 1) {
            var _ = clients.read(member, questions.apply(random));
        }
    }

    /** Ends all faults. Running members are not restarted, so that one that is stuck fails the test. */
    private static void heal(Cluster cluster) {
        cluster.faultPercent = 0;
        cluster.isolated = 0;
        for (long id : IDS) {
            cluster.disk(id).powerOffIn(1_000_000);
            cluster.start(id);
        }
        cluster.pass(80); // A leader may still step down, because of the faults or of its removal.
        cluster.settle();
    }

    /** Is told how often a rare case has occurred in a run. */
    void cover(String label, int count) {}
}
