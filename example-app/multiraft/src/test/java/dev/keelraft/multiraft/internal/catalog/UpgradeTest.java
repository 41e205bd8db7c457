package dev.keelraft.multiraft.internal.catalog;

import static dev.keelraft.multiraft.Outcome.Kind.INVALID;
import static dev.keelraft.multiraft.Outcome.Kind.UNAVAILABLE;
import static dev.keelraft.multiraft.internal.loop.Outcomes.ofKind;
import static dev.keelraft.multiraft.internal.loop.Outcomes.ok;
import static dev.keelraft.multiraft.internal.loop.VirtualCluster.NO_SNAPSHOTS;
import static dev.keelraft.multiraft.internal.loop.VirtualCluster.TICK;
import static dev.keelraft.multiraft.internal.loop.VirtualCluster.TIMEOUT;
import static org.assertj.core.api.Assertions.assertThat;

import dev.keelraft.multiraft.internal.disk.Founders;
import dev.keelraft.multiraft.internal.disk.OrderFile;
import dev.keelraft.multiraft.internal.loop.CatalogCopies;
import dev.keelraft.multiraft.internal.loop.NumberSet;
import dev.keelraft.multiraft.internal.loop.Operator;
import dev.keelraft.multiraft.internal.loop.VirtualCluster;
import dev.keelraft.multiraft.internal.model.Events;
import dev.keelraft.multiraft.internal.model.Ids;
import dev.keelraft.multiraft.internal.wire.Order;
import dev.keelraft.testsupport.LongRun;
import java.util.List;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Four processes from before the catalog. Group 40 is on the founders, 41 only on process 4, and 42 was removed there. */
class UpgradeTest {
    private static Operator olderCluster() {
        VirtualCluster cluster = VirtualCluster.beforeTheCatalog(NO_SNAPSHOTS, NumberSet::new, 1, false);
        cluster.add();
        List.of(1, 2, 3).forEach(id -> cluster.createUnchecked(id, 40, List.of(1, 2, 3)));
        cluster.createUnchecked(4, 41, List.of(4));
        leaveTombstone(cluster, 4, 42);
        assertThat(List.of(cluster.write(40), cluster.write(41))).are(ok());
        return new Operator(cluster);
    }

    private static void leaveTombstone(VirtualCluster cluster, int id, long group) {
        cluster.member(id).groups.ban(group, () -> {});
        cluster.pass(2 * TICK);
    }

    private static void assertHasAllIds(Operator operator) {
        assertThat(operator.ids(2)).containsExactly(40L, 41L);
        assertThat(operator.createOn(3, 42, 3)).is(ofKind(INVALID, "was removed"));
        assertThat(operator.createOn(3, 43, 3)).is(ok());
        assertThat(List.of(operator.read(4, 40), operator.read(1, 41))).are(ok("all below 1"));
    }

    @Test
    void new_ids_wait_for_the_last_process_with_a_text_that_names_it() {
        Operator operator = olderCluster();
        operator.stop(3);
        operator.cluster().upgrade();
        operator.settle();

        assertThat(List.of(operator.createOn(1, 43, 1), operator.removeEverywhere(2, 41), operator.list(4)))
                .are(ofKind(UNAVAILABLE, "waits for the silent processes [3]"));
        assertThat(List.of(1, 2, 4)).map(id -> operator.createOn(id, 41, 1)).are(ok());
        assertThat(operator.cluster().holders(Ids.CATALOG)).isEmpty();

        operator.start(3);
        assertHasAllIds(operator);
    }

    @Test
    void the_catalog_has_its_voters_before_it_takes_the_first_id() {
        Operator operator = olderCluster();
        VirtualCluster cluster = operator.cluster();
        CatalogCopies copies = new CatalogCopies(cluster);
        cluster.upgrade();

        assertThat(cluster.until(10 * TIMEOUT, copies::hasOpened)).isTrue();

        assertThat(copies.voters()).hasSize(3);
    }

    @Test
    void a_start_lists_a_group_that_an_older_release_has_created_since_the_upgrade() {
        Operator operator = olderCluster();
        operator.cluster().upgrade();
        operator.settle();
        assertThat(operator.cluster().createUnchecked(4, 45, List.of(4))).is(ok());

        operator.stop(4);
        operator.start(4);

        assertThat(operator.ids(2)).containsExactly(40L, 41L, 45L);
    }

    /** Process 1 begins the catalog, and process 4 has ids that no other one has. 0 stands for all processes. */
    @LongRun
    @ParameterizedTest
    @ValueSource(ints = {0, 1, 4})
    void a_power_loss_at_each_millisecond_loses_no_id(int victim) {
        boolean hasEnded = false;
        for (int steps = 0; !hasEnded; steps++) {
            Operator operator = olderCluster();
            VirtualCluster cluster = operator.cluster();
            cluster.upgrade();
            // A millisecond in which no disk has synced and no packet was sent is like the one before.
            for (int i = 0; i < steps; i++) {
                long before = activity(cluster);
                assertThat(cluster.until(TIMEOUT, () -> activity(cluster) != before))
                        .isTrue();
            }
            hasEnded = cluster.running().allMatch(process -> process.groups.isListed());
            assertThat(steps).isLessThan(1000);

            int[] victims = victim == 0 ? new int[] {1, 2, 3, 4} : new int[] {victim};
            IntStream.of(victims).forEach(cluster::losePower);
            operator.start(victims);

            assertHasAllIds(operator);
        }
    }

    private static long activity(VirtualCluster cluster) {
        return cluster.running()
                .mapToLong(process -> process.syncs + process.sent.size())
                .sum();
    }

    @Test
    void a_process_that_fails_before_its_import_keeps_the_catalog_closed() {
        Operator operator = olderCluster();
        VirtualCluster cluster = operator.cluster();
        cluster.upgrade();
        assertThat(cluster.until(5 * TIMEOUT, () -> cluster.host(1).leads(Ids.CATALOG)))
                .isTrue();
        operator.stop(4);

        assertThat(operator.createOn(2, 41, 2)).is(ofKind(UNAVAILABLE, "waits for the silent processes [4]"));

        operator.start(4);
        assertHasAllIds(operator);
    }

    @ParameterizedTest
    @ValueSource(ints = {1, 3})
    void a_dead_process_blocks_the_catalog_until_its_id_starts_with_an_empty_directory(int dead) {
        Operator operator = olderCluster();
        VirtualCluster cluster = operator.cluster();
        operator.stop(dead);
        cluster.upgrade();
        operator.settle();

        assertThat(operator.createOn(2, 43, 2))
                .is(ofKind(UNAVAILABLE, "[" + dead + "]: start each one. If its directory is lost, start its id once"));
        assertThat(operator.write(2, 40)).is(ok());

        operator.wipe(dead);
        assertHasAllIds(operator);
    }

    @ParameterizedTest
    @ValueSource(booleans = {true, false})
    void a_tombstone_of_a_released_machine_uses_an_id_up_but_deletes_no_newer_group(boolean isReused) {
        Operator operator = olderCluster();
        VirtualCluster cluster = operator.cluster();
        cluster.add();
        leaveTombstone(cluster, 5, 44);
        operator.stop(5);
        new OrderFile(Founders.directoryOf(cluster.member(1).wal), Runnable::run, Runnable::run, new Events() {})
                .save(List.of(new Order(1, Order.Kind.EMPTY, 5, 5, Order.Stage.ANSWERED)), false);
        cluster.upgrade();
        operator.settle();
        if (isReused) {
            operator.fill(44, 1, 2, 3);
        }

        operator.start(5);
        cluster.restartAll();
        operator.settle();

        if (isReused) {
            assertThat(List.of(2, 5))
                    .map(id -> operator.createOn(id, 44, 1, 2, 3))
                    .are(ok());
            assertThat(List.of(2, 5)).map(id -> operator.read(id, 44)).are(ok("all below 1"));
            assertThat(cluster.holders(44)).containsExactly(1, 2, 3);
            assertThat(operator.ids(5)).contains(44L);
        } else {
            operator.stop(5);
            assertThat(operator.createOn(2, 44, 2)).is(ofKind(INVALID, "was removed"));
        }
    }
}
