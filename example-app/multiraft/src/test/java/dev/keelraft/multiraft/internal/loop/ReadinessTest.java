package dev.keelraft.multiraft.internal.loop;

import static dev.keelraft.multiraft.Outcome.Kind.UNAVAILABLE;
import static dev.keelraft.multiraft.internal.loop.Outcomes.ofKind;
import static dev.keelraft.multiraft.internal.loop.Outcomes.ok;
import static dev.keelraft.multiraft.internal.loop.VirtualCluster.NO_SNAPSHOTS;
import static dev.keelraft.multiraft.internal.loop.VirtualCluster.TIMEOUT;
import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.util.List;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

/** A process has a problem while it serves none of its groups, and only then. */
class ReadinessTest {
    private boolean fails;
    private final VirtualCluster cluster =
            new VirtualCluster(3, NO_SNAPSHOTS, () -> new Tally(this::beforeCall), 1, true);

    private void beforeCall(byte[] bytes) {
        if (fails && cluster.current.id == 2) {
            throw new UncheckedIOException(new IOException("No space left on device"));
        }
    }

    @Test
    void an_idle_process_an_empty_one_and_a_failover_are_no_problem() {
        cluster.add();
        cluster.pass(20 * TIMEOUT);
        cluster.losePower(1);

        assertThat(cluster.until(
                        10 * TIMEOUT,
                        () -> cluster.running()
                                .anyMatch(each -> each.host.problem().isPresent())))
                .isFalse();
    }

    @Test
    void a_cut_is_a_problem_until_it_ends_and_a_restart_does_not_hide_it() {
        cluster.isCut = (from, to) -> from == 3;
        cluster.pass(5 * TIMEOUT);
        assertThat(cluster.status(3).problem().orElseThrow())
                .contains("none of its 3 groups", "reaches no other process");
        assertThat(cluster.status(1).problem()).isEmpty();

        cluster.kill(3);
        cluster.start(3);
        assertThat(cluster.status(3).problem()).isPresent();

        cluster.isCut = (from, to) -> false;
        assertThat(cluster.until(TIMEOUT, () -> cluster.status(3).problem().isEmpty()))
                .isTrue();
    }

    @Test
    void a_newcomer_that_reaches_nobody_is_not_ready_and_blames_no_other_process() {
        VirtualCluster other = new VirtualCluster(0);
        other.isCut = (from, to) -> from == 4 || to == 4;
        other.add();
        assertThat(other.host(4).problem()).get().asString().contains("reaches no other process");

        other.pass(5 * TIMEOUT);
        assertThat(other.status(4).catalogProblem())
                .hasValue("this process reaches none of the processes [1, 2, 3]: see its log, and theirs");

        other.isCut = (from, to) -> false;
        other.pass(TIMEOUT);
        assertThat(other.host(4).problem()).isEmpty();
    }

    @Test
    void only_after_an_unplanned_stop_does_a_refusal_advise_a_rescue() {
        Operator operator = Operator.of(4);
        operator.fill(5, 4);
        operator.cluster().host(4).handOver(() -> {});
        operator.cluster().pass(TIMEOUT);
        operator.stop(4);
        assertThat(operator.read(1, 5).toString())
                .contains("stopped as planned")
                .doesNotContain("rescue", "removeEverywhere");

        operator.start(4);
        operator.stop(4);
        assertThat(operator.read(1, 5).toString()).contains("rescue it");
    }

    @Test
    void without_a_majority_a_restart_does_not_help() {
        cluster.add();
        cluster.kill(1);
        cluster.kill(2);
        cluster.pass(5 * TIMEOUT);

        assertThat(cluster.status(3).problem().orElseThrow()).contains("A restart does not help");
    }

    @Test
    void elections_of_a_leader_that_cannot_apply_its_removal_hide_no_problem() {
        VirtualCluster moving = new VirtualCluster(1);
        moving.gateway(1).voters(0, List.of(3L), outcome -> {});
        moving.pass(10);
        moving.losePower(3);
        moving.pass(15 * TIMEOUT); // The idle member first has to notice that its leader is gone.
        long terms = moving.member(2).sumOfTerms();

        assertThat(moving.until(
                        5 * TIMEOUT,
                        () -> moving.running()
                                .anyMatch(each -> each.host.problem().isEmpty())))
                .isFalse();
        assertThat(moving.member(2).sumOfTerms()).isGreaterThan(terms);
        assertThat(List.of(
                        moving.ask(reply -> moving.gateway(1).forwardWrite(0, VirtualCluster.COMMAND, reply)),
                        moving.read(2, 0)))
                .areNot(ok());
    }

    @Test
    void it_is_a_problem_when_the_last_member_has_stopped() {
        fails = true;
        cluster.write(0);
        cluster.write(1);
        cluster.pass(6 * TIMEOUT);
        assertThat(cluster.status(2).problem()).isEmpty();

        cluster.write(2);
        cluster.pass(6 * TIMEOUT);

        assertThat(cluster.status(2).problem().orElseThrow()).contains("A restart then helps");
        assertThat(cluster.status(2).faults()).containsOnlyKeys(0L, 1L, 2L);
        assertThat(cluster.ask(reply -> cluster.gateway(2).create(0, List.of(), reply)))
                .is(ok());
    }

    @Test
    void a_query_that_the_disk_fails_may_be_repeated_and_is_logged_once() {
        fails = true;

        assertThat(Stream.generate(() -> cluster.read(2, 0)).limit(20)).are(ofKind(UNAVAILABLE, "No space left"));

        assertThat(cluster.member(2).warnings).singleElement().asString().contains("group 0", "No space left");
    }
}
