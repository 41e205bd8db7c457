package dev.keelraft.groups.host;

import static dev.keelraft.groups.host.VirtualCluster.COMMAND;
import static dev.keelraft.groups.host.VirtualCluster.TICK;
import static dev.keelraft.groups.host.VirtualCluster.TIMEOUT;
import static org.assertj.core.api.Assertions.assertThat;

import dev.keelraft.multiraft.Status;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collections;
import java.util.List;
import java.util.Objects;
import java.util.function.Consumer;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** A slow or failing state costs only its own requests. */
class ApplierTest {
    private static final byte[] SPECIAL = NumberSet.add(0, "special");

    private Consumer<byte[]> beforeCall = bytes -> {};

    private VirtualCluster cluster(int groups, boolean isOnDisk) {
        return new VirtualCluster(
                groups, Limits.DEFAULT, () -> new Tally(bytes -> beforeCall.accept(bytes)), 1, isOnDisk);
    }

    private void delaySpecial(VirtualCluster cluster, long millis) {
        beforeCall = bytes -> cluster.current.spend(Arrays.equals(bytes, SPECIAL) ? millis : 0);
    }

    @ParameterizedTest
    @ValueSource(booleans = {true, false})
    void a_call_of_three_seconds_causes_no_election_and_delays_no_other_group(boolean isCommand) {
        VirtualCluster cluster = cluster(300, true);
        delaySpecial(cluster, 3000);
        long terms = cluster.member(1).sumOfTerms();
        List<Outcome> slow = new ArrayList<>();
        if (isCommand) {
            cluster.host(1).write(0, SPECIAL, slow::add);
        } else {
            cluster.host(1).read(0, SPECIAL, slow::add);
        }
        List<Long> millis = new ArrayList<>();
        for (int i = 0; i < 1000; i++, cluster.pass(10)) {
            long begin = cluster.now;
            long group = 1L + i % 299;
            cluster.leaderOf(group)
                    .host
                    .write(
                            group,
                            COMMAND,
                            outcome -> millis.add(outcome.kind() == Outcome.Kind.OK ? cluster.now - begin : TIMEOUT));
            assertThat(slow).hasSize(i <= 300 ? 0 : 1);
        }

        assertThat(slow).map(Outcome::kind).containsExactly(Outcome.Kind.OK);
        assertThat(cluster.member(1).sumOfTerms()).isEqualTo(terms);
        assertThat(millis).hasSize(1000);
        assertThat(Collections.max(millis)).isLessThan(10);
    }

    @Test
    void what_arrives_during_a_slow_command_forms_one_batch_and_a_read_sees_it() {
        VirtualCluster cluster = cluster(1, true);
        delaySpecial(cluster, 1000);
        cluster.host(1).write(0, SPECIAL, outcome -> {});
        for (int i = 0; i < 8; i++) {
            cluster.pass(10);
            cluster.host(1).write(0, COMMAND, outcome -> {});
        }
        cluster.pass(10);

        assertThat(cluster.read(2, 0)).endsWith("after 9 commands");
        // Some of these logs have no cache, and so return one entry at a time.
        assertThat(cluster.members)
                .map(member -> member.database.orElseThrow().batches)
                .contains(2);
    }

    @ParameterizedTest
    @ValueSource(booleans = {true, false})
    void a_state_that_hangs_takes_a_bounded_log_and_answers_each_request(boolean hangsEverywhere) {
        VirtualCluster cluster = cluster(2, true);
        cluster.keepsPackets = false;
        beforeCall = bytes -> cluster.current.spend(
                Arrays.equals(bytes, SPECIAL) && (hangsEverywhere || cluster.current.id == 3) ? 60_000 : 0);
        List<Outcome> outcomes = new ArrayList<>();
        cluster.host(1).write(0, SPECIAL, outcomes::add);
        for (int i = 0; i < 24; i++, cluster.pass(5 * TICK)) {
            cluster.host(1).write(0, new byte[1 << 20], outcomes::add);
            assertThat(cluster.ask(reply -> cluster.leaderOf(1).host.write(1, COMMAND, reply)))
                    .isEqualTo("ok added");
        }
        assertThat(cluster.read(3, 0)).startsWith("refused");

        assertThat(outcomes).hasSize(25).allMatch(outcome -> (outcome.kind() != Outcome.Kind.OK) == hangsEverywhere);
        assertThat(cluster.group(3, 0).storage.lastIndex()).isLessThan(8 + (Applier.MAX_WAITING_BYTES >> 20));
        cluster.pass(60_000);
        assertThat(cluster.read(3, 0)).startsWith("ok").isEqualTo(cluster.read(1, 0));
    }

    @Test
    void a_member_whose_state_hangs_has_not_caught_up() {
        VirtualCluster cluster = cluster(1, true);
        cluster.add();
        beforeCall = bytes -> cluster.current.spend(cluster.current.id >= 3 ? 20_000 : 0);
        cluster.writeAll(0);
        cluster.host(1).move(0, 2, 4, outcome -> {});
        cluster.pass(10 * TIMEOUT);
        assertThat(cluster.voters(0)).containsExactly(1, 2, 3);
        assertThat(cluster.member(1).isSafeToStop()).isFalse();

        cluster.pass(15 * TIMEOUT);

        assertThat(cluster.voters(0)).containsExactly(1, 3, 4);
        assertThat(cluster.member(1).isSafeToStop()).isTrue();
    }

    @Test
    void a_process_is_emptied_although_the_database_of_one_target_fails() {
        VirtualCluster cluster = cluster(8, true);
        cluster.add();
        cluster.add();
        cluster.writeAll(0);
        beforeCall = bytes -> Objects.checkIndex(cluster.current.id, 5);
        cluster.host(1).replace(3, 0, outcome -> {});
        cluster.pass(10 * TIMEOUT);

        assertThat(cluster.member(5).warnings).isNotEmpty();
        assertThat(cluster.hasAll(4)).isTrue();
    }

    @Test
    void a_read_at_a_quiescent_leader_whose_state_hangs_times_out() {
        VirtualCluster cluster = cluster(1, true);
        delaySpecial(cluster, 60_000);
        cluster.host(1).write(0, SPECIAL, outcome -> {});
        cluster.pass(10 * TIMEOUT);

        assertThat(cluster.read(1, 0)).startsWith("refused this member lags");
        assertThat(cluster.host(1).describe().groups(Status.Condition.LAGGING)).containsExactly(0L);
    }

    @Test
    void a_query_that_hangs_times_out() {
        VirtualCluster cluster = cluster(1, true);
        delaySpecial(cluster, 8000);

        assertThat(cluster.ask(reply -> cluster.host(1).read(0, SPECIAL, reply)))
                .isEqualTo("refused the query has timed out");
        assertThat(cluster.read(1, 0)).startsWith("ok");
    }

    @ParameterizedTest
    @ValueSource(ints = {15, 1_000_000})
    void a_process_with_a_slow_or_hanging_database_leads_nothing(int commandMillis) {
        VirtualCluster cluster = cluster(9, true);
        beforeCall = bytes -> cluster.current.spend(cluster.current.id == 2 ? commandMillis : 0);
        for (int i = 0; i < 120; i++, cluster.pass(TICK)) {
            cluster.leaderOf(i % 9).host.write(i % 9, COMMAND, outcome -> {});
        }

        assertThat(cluster.host(2).status()).contains(" leads=0 ", " slow=true ");
    }

    @ParameterizedTest
    @CsvSource({"true, restart", "false, restart", "true, replace", "true, empty"})
    void an_exception_stops_only_its_member(boolean isOnDisk, String remedy) {
        VirtualCluster cluster = cluster(3, isOnDisk);
        beforeCall = bytes -> {
            if (Arrays.equals(bytes, SPECIAL) && cluster.current.id == 1) {
                throw new IllegalStateException("a bug");
            }
        };
        assertThat(cluster.ask(reply -> cluster.host(1).write(0, SPECIAL, reply)))
                .startsWith("unknown");
        cluster.writeAll(0);
        cluster.add();
        assertThat(cluster.read(1, 0))
                .isEqualTo("refused the member of group 0 has stopped: java.lang.IllegalStateException: a bug");
        assertThat(cluster.read(1, 1)).startsWith("ok");
        assertThat(cluster.host(1).status()).contains(" stopped=[0] ");
        assertThat(cluster.member(2).isSafeToStop()).isFalse();

        beforeCall = bytes -> {};
        int target = remedy.equals("empty") ? 4 : 1;
        if (remedy.equals("restart")) {
            cluster.kill(1);
            cluster.start(1);
        } else {
            assertThat(cluster.insist(reply -> cluster.host(2).replace(1, target, reply)))
                    .isEqualTo("ok moved");
        }

        assertThat(cluster.until(5 * TIMEOUT, cluster.member(2)::isSafeToStop)).isTrue();
        assertThat(cluster.read(target, 0)).endsWith("after 2 commands");
    }
}
