package dev.keelraft.multiraft.internal.leaders;

import static dev.keelraft.multiraft.Status.Condition.LEADING;
import static dev.keelraft.multiraft.internal.loop.VirtualCluster.COMMAND;
import static dev.keelraft.multiraft.internal.loop.VirtualCluster.TICK;
import static dev.keelraft.multiraft.internal.loop.VirtualCluster.TIMEOUT;
import static org.assertj.core.api.Assertions.assertThat;

import dev.keelraft.multiraft.Outcome;
import dev.keelraft.multiraft.StateMachine;
import dev.keelraft.multiraft.internal.loop.VirtualCluster;
import dev.keelraft.testsupport.LongRun;
import java.io.InputStream;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.LongStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** A process that is slow in real time gives up its leaderships, unless all are as slow. */
class ReporterTest {
    private static final int GROUPS = 12;

    private final long[] commandMillis = new long[4];
    private final VirtualCluster cluster = new VirtualCluster(GROUPS, VirtualCluster.NO_SNAPSHOTS, Throttled::new, 1);

    private void load(int seconds) {
        for (long end = cluster.now + 1000L * seconds; cluster.now < end; cluster.pass(TICK)) {
            List<Outcome> outcomes = new ArrayList<>();
            LongStream.range(0, GROUPS)
                    .forEach(group -> cluster.leaderOf(group).gateway().write(group, COMMAND, outcomes::add));
            cluster.until(6 * TIMEOUT, () -> outcomes.size() == GROUPS);
        }
    }

    private void slowDown(int id, int syncMillis, int applyMillis) {
        cluster.member(id).diskMillis = syncMillis;
        commandMillis[id] = applyMillis;
    }

    @ParameterizedTest
    @CsvSource({"150, 0", "70, 0", "1, 15", "1, 3"})
    @LongRun
    void one_slow_process_leads_nothing_until_it_has_recovered(int syncMillis, int applyMillis) {
        slowDown(2, syncMillis, applyMillis);
        load(8);
        assertThat(cluster.status(2).groups(LEADING)).isEmpty();
        assertThat(cluster.status(2).isSlow()).isTrue();

        slowDown(2, 1, 0);
        load(25);

        assertThat(cluster.member(2).leads()).isPositive();
    }

    @ParameterizedTest
    @CsvSource({"150, 0", "1, 15"})
    void equally_slow_processes_change_nothing(int syncMillis, int applyMillis) {
        long terms = cluster.member(1).sumOfTerms();
        List.of(1, 2, 3).forEach(id -> slowDown(id, syncMillis, applyMillis));
        load(15);

        assertThat(cluster.member(1).sumOfTerms()).isEqualTo(terms);
    }

    @Test
    void one_slow_sync_before_a_pause_changes_nothing() {
        load(2);
        slowDown(1, 400, 0);
        cluster.gateway(1).write(0, COMMAND, outcome -> {});
        cluster.pass(6 * TIMEOUT);

        assertThat(cluster.status(1).isSlow()).isFalse();
    }

    /** A state without data, whose commands take time. */
    private final class Throttled implements StateMachine {
        @Override
        public byte[] apply(long index, byte[] command) {
            cluster.current.spend(commandMillis[(int) cluster.current.id]);
            return command;
        }

        @Override
        public byte[] query(byte[] question) {
            return question;
        }

        @Override
        public Capture capture() {
            return out -> {};
        }

        @Override
        public Staged stage(InputStream snapshot) {
            return () -> {};
        }
    }
}
