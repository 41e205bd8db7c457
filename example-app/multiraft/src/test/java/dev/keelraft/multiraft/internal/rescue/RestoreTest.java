package dev.keelraft.multiraft.internal.rescue;

import static dev.keelraft.multiraft.Outcome.Kind.INCOMPLETE;
import static dev.keelraft.multiraft.Outcome.Kind.UNAVAILABLE;
import static dev.keelraft.multiraft.internal.loop.Outcomes.ofKind;
import static dev.keelraft.multiraft.internal.loop.Outcomes.ok;
import static dev.keelraft.multiraft.internal.loop.VirtualCluster.TIMEOUT;
import static org.assertj.core.api.Assertions.assertThat;

import dev.keelraft.multiraft.internal.loop.CatalogCopies;
import dev.keelraft.multiraft.internal.loop.NumberSet;
import dev.keelraft.multiraft.internal.loop.Operator;
import dev.keelraft.multiraft.internal.loop.VirtualCluster;
import dev.keelraft.multiraft.internal.loop.VirtualCluster.Volume;
import dev.keelraft.multiraft.internal.rescue.Finding.Verdict;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Four directories return from different moments, and one rescue without lost processes brings each group back. */
class RestoreTest {
    private static final List<Integer> ALL = List.of(1, 2, 3, 4);

    private final Operator operator = Operator.of(4);
    private final VirtualCluster cluster = operator.cluster();
    private final Map<Integer, Volume> copies = new TreeMap<>();
    private final Path surveys;

    RestoreTest(@TempDir Path surveys) {
        this.surveys = surveys;
    }

    private void copy(int... ids) {
        IntStream.of(ids).forEach(id -> copies.put(id, cluster.volumeOf(id).copy()));
    }

    private void restore() {
        operator.stop(cluster.running().mapToInt(process -> (int) process.id).toArray());
        copies.forEach(cluster::replaceVolume);
    }

    private List<Finding> restoreAndRescue() throws IOException {
        restore();
        return cluster.rescue(ALL, List.of(), surveys);
    }

    private void write(long group, long number) {
        assertThat(cluster.insist(reply -> cluster.gateway(4).forwardWrite(group, NumberSet.add(number, ""), reply)))
                .is(ok());
    }

    /** After one write, no log has stored that it is committed. */
    @ParameterizedTest
    @ValueSource(ints = {1, 5})
    void the_newest_log_wins_although_it_starts_last_and_the_voters_return(int writes) throws IOException {
        operator.fill(6, 2, 3, 4);
        operator.fill(7, 1, 2, 3);
        copy(1, 2, 3);
        IntStream.rangeClosed(1, writes).forEach(number -> write(6, number));
        cluster.pass(10);

        assertThat(restoreAndRescue())
                .filteredOn(finding -> finding.verdict() == Verdict.FORCE_HERE)
                .extracting(Finding::group)
                .containsExactly(6L);

        operator.start(1, 2, 3);
        assertThat(operator.read(2, 6).kind()).isEqualTo(UNAVAILABLE);
        assertThat(operator.read(2, 7)).is(ok("all below 1"));
        operator.start(4);
        assertThat(operator.read(2, 6)).is(ok("all below " + (writes + 1)));
        assertThat(cluster.voters(6)).containsExactly(2, 3, 4);
    }

    @Test
    void a_voter_returns_whose_copy_is_from_after_a_forgotten_move() throws IOException {
        operator.fill(6, 1, 2, 3);
        operator.settle();
        copy(1, 2, 4);
        assertThat(cluster.setVoters(6, List.of(1L, 2L, 4L))).is(ok());
        operator.settle();
        assertThat(cluster.member(3).groups.has(6)).isFalse();

        restoreAndRescue();

        operator.start(1, 2, 3, 4);
        for (int id : ALL) {
            assertThat(operator.repair(1, id)).is(ok());
        }
        assertThat(operator.read(3, 6)).is(ok("all below 1"));
        assertThat(cluster.member(3).groups.has(6)).isTrue();
        assertThat(cluster.voters(6)).containsExactly(1, 2, 3);
    }

    @Test
    void a_first_store_that_has_forgotten_its_group_does_not_begin_it_again() throws IOException {
        cluster.add();
        assertThat(cluster.until(
                        10 * TIMEOUT, () -> new CatalogCopies(cluster).voters().size() == 5))
                .isTrue();
        copy(1);
        operator.fill(6, 1);
        assertThat(cluster.setVoters(6, List.of(1L, 4L, 5L))).is(ok());
        write(6, 1);
        operator.settle();
        restore();
        cluster.rescue(List.of(1, 2, 3, 4, 5), List.of(), surveys);
        operator.start(1, 2, 3);

        assertThat(operator.createOn(1, 6, 1)).is(ofKind(UNAVAILABLE, "group 6 exists"));
        operator.start(4, 5);
        assertThat(operator.read(1, 6)).is(ok("all below 2"));
    }

    @Test
    void the_plan_and_a_repair_name_a_group_without_a_copy_and_it_does_not_begin_again() throws IOException {
        copy(4);
        operator.fill(6, 4);

        assertThat(restoreAndRescue()).contains(new Finding(6, Verdict.NO_DATA, 0, 0, 0));

        operator.start(1, 2, 3, 4);
        assertThat(operator.createOn(1, 6, 4)).is(ofKind(UNAVAILABLE, "group 6 exists"));
        assertThat(operator.repair(1, 4)).is(ofKind(INCOMPLETE, "the groups [6] have no member left"));
        operator.removeEverywhere(1, 6);
        assertThat(operator.repair(1, 4)).is(ok());
    }

    @Test
    void the_catalog_learns_a_group_that_only_the_newest_directory_has() throws IOException {
        copy(1, 2, 3);
        operator.fill(6, 4);

        restoreAndRescue();

        operator.start(1, 2, 3);
        assertThat(operator.createOn(1, 6, 1)).is(ofKind(UNAVAILABLE, "group 6 exists"));
    }

    @Test
    void a_process_that_the_copies_do_not_know_closes_at_its_first_contact() throws IOException {
        operator.fill(6, 1, 2, 3);
        copy(1, 2, 3, 4);
        cluster.add();
        assertThat(cluster.setVoters(6, List.of(5L))).is(ok());
        write(6, 1);
        operator.settle();
        cluster.knowsAllAddresses = false;
        restoreAndRescue();
        operator.start(1, 2, 3, 4);

        cluster.start(5);
        cluster.member(5).isCopy = true;
        operator.settle();

        assertThat(cluster.member(5).runs()).isFalse();
        assertThat(operator.read(4, 6)).is(ok("all below 1"));
    }

    @Test
    void a_process_that_has_missed_its_rescue_closes_until_it_has_had_it_and_a_repeat_harms_none() throws IOException {
        operator.fill(6, 1, 2, 3);
        operator.stop(1, 2, 3, 4);
        for (int id : ALL) {
            cluster.openForRescue(id, List.of(), surveys);
            cluster.kill(id);
        }
        cluster.rescue(List.of(1, 2, 3), List.of(), surveys);
        operator.start(1, 2, 3);
        cluster.start(4);
        cluster.member(4).isCopy = true;
        operator.settle();
        assertThat(cluster.member(4).refusals).singleElement().asString().contains("a rescue has left it out");

        cluster.rescue(List.of(1, 4), List.of(), surveys);
        operator.start(1, 4);

        assertThat(cluster.status(1).stores()).containsOnlyKeys(ALL);
    }

    @Test
    void without_a_rescue_the_newest_member_serves_no_read_of_the_history_that_its_group_has_given_up() {
        operator.fill(6, 1, 2, 4);
        copy(1, 2, 3);
        IntStream.rangeClosed(1, 8).forEach(number -> write(6, number));
        copy(4);
        restore();
        operator.start(1, 2, 3);
        cluster.start(4);

        for (int reads = 0; reads < 20; reads++, cluster.pass(TIMEOUT / 100)) {
            assertThat(cluster.read(4, 6).kind()).isEqualTo(UNAVAILABLE);
        }
        assertThat(cluster.status(4).faults().get(6L)).contains("has another history");
    }
}
