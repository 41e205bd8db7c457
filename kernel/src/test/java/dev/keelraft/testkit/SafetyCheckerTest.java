package dev.keelraft.testkit;

import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.keelraft.MemoryStorage;
import dev.keelraft.model.ConfState;
import dev.keelraft.model.Entry;
import dev.keelraft.model.Snapshot;
import java.util.List;
import java.util.stream.LongStream;
import org.junit.jupiter.api.Test;

/** Tests rules of the checker that simulations rarely reach. */
class SafetyCheckerTest {
    /** A founder that has restarted knows only four of five members at index 4. */
    @Test
    void only_snapshots_among_the_bootstrap_entries_may_differ() {
        SafetyChecker checker = cluster(5).safetyChecker();
        checker.snapshot(snapshot(4, 4));
        checker.snapshot(snapshot(4, 5));
        checker.snapshot(snapshot(5, 4));
        assertThatThrownBy(() -> checker.snapshot(snapshot(5, 5))).hasMessageContaining("differ at index 5");
    }

    @Test
    void a_replaced_disk_counts_for_a_quorum_only_with_the_entries_that_it_had() {
        SimulatedCluster cluster = cluster(3);
        SimulatedMember leader = cluster.memberList().get(0);
        SimulatedMember follower = cluster.memberList().get(1);
        leader.expectedLog().becomes(logUpTo(5));
        follower.expectedLog().becomes(logUpTo(4));
        for (int i = 0; i < 2; i++) {
            cluster.diskExchanged();
            follower.exchangeDisk(new MemoryDisk());
        }

        for (long index = 1; index <= 4; index++) {
            cluster.safetyChecker().applied(leader, Entry.empty(2, index));
        }

        assertThatThrownBy(() -> cluster.safetyChecker().applied(leader, Entry.empty(2, 5)))
                .hasMessageContaining("not durable on a majority");
    }

    private static SimulatedCluster cluster(int members) {
        SimulationOptions options = SimulationOptions.defaults().withMembers(members);
        Dice dice = new Dice(1);
        return new SimulatedCluster(options, Setup.draw(options, 1, dice), Schedule.draw(options, 1), dice);
    }

    private static MemoryStorage logUpTo(long last) {
        MemoryStorage log = new MemoryStorage();
        log.append(LongStream.rangeClosed(1, last)
                .mapToObj(index -> Entry.empty(2, index))
                .toList());
        return log;
    }

    private static Snapshot snapshot(long index, int dataBytes) {
        return new Snapshot(index, 1, ConfState.of(List.of(1L)), new byte[dataBytes]);
    }
}
