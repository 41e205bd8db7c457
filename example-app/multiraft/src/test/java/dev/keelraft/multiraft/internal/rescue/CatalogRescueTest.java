package dev.keelraft.multiraft.internal.rescue;

import static dev.keelraft.multiraft.Outcome.Kind.INVALID;
import static dev.keelraft.multiraft.Outcome.Kind.UNAVAILABLE;
import static dev.keelraft.multiraft.internal.loop.Outcomes.ofKind;
import static dev.keelraft.multiraft.internal.loop.Outcomes.ok;
import static dev.keelraft.multiraft.internal.loop.VirtualCluster.FOUNDERS;
import static org.assertj.core.api.Assertions.assertThat;

import dev.keelraft.multiraft.internal.loop.Operator;
import dev.keelraft.multiraft.internal.loop.VirtualCluster;
import dev.keelraft.wal.WalException;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** The rescue restores the catalog. Of four processes, the founders have its voters. */
public class CatalogRescueTest {
    private final Operator operator = Operator.of(4);
    private final VirtualCluster cluster = operator.cluster();
    private final Path surveys;

    CatalogRescueTest(@TempDir Path surveys) {
        this.surveys = surveys;
    }

    /** Stops the survivors, and rescues each directory. */
    public static void rescue(VirtualCluster cluster, Path surveys, List<Long> lost, int... survivors)
            throws IOException {
        for (int id : survivors) {
            cluster.openForRescue(id, lost, surveys);
        }
        for (int id : survivors) {
            cluster.openForRescue(id, lost, surveys).force();
            cluster.losePower(id);
        }
    }

    @Test
    void a_stale_copy_keeps_its_ids_and_gets_the_later_ones_from_the_surveys() throws IOException {
        operator.fill(80, 1, 2);
        operator.fill(81, 4);
        operator.stop(3);
        operator.fill(82, 4);
        assertThat(operator.removeEverywhere(1, 81)).is(ok());
        operator.stop(1, 2);

        rescue(cluster, surveys, List.of(1L, 2L), 3, 4);
        operator.start(3, 4);

        assertThat(operator.ids(3)).containsExactly(80L, 82L);
        assertThat(operator.createOn(3, 80, 3)).is(ofKind(UNAVAILABLE, "group 80 exists"));
        assertServes(3);
    }

    @Test
    void without_a_copy_the_surveys_give_the_ids() throws IOException {
        loseAllCopies();
        assertThat(operator.createOn(4, 83, 4)).is(ofKind(UNAVAILABLE, "rescue the cluster"));

        rescue(cluster, surveys, FOUNDERS, 4);
        operator.start(4);

        assertThat(operator.ids(4)).containsExactly(82L);
        assertServes(4);
    }

    @ParameterizedTest
    @ValueSource(booleans = {true, false})
    void a_repeat_completes_a_rescue_that_has_lost_power_at_any_step(boolean hasCopy) throws IOException {
        int survivor = hasCopy ? 3 : 4;
        List<Long> lost = hasCopy ? List.of(1L, 2L, 4L) : FOUNDERS;
        int operations = 0;
        for (boolean hasFailed = true; hasFailed; ) {
            CatalogRescueTest round = new CatalogRescueTest(Files.createDirectory(surveys.resolve("" + ++operations)));
            hasFailed = round.rescueTwice(survivor, lost, operations);
        }
        assertThat(operations).isGreaterThan(2);
    }

    /** Returns whether the first rescue has failed. */
    private boolean rescueTwice(int survivor, List<Long> lost, int operations) throws IOException {
        fillAndLose(survivor, lost);
        Rescue first = cluster.openForRescue(survivor, lost, surveys);
        cluster.member(survivor).disk.losePowerAt(operations, cluster.dice);
        boolean hasFailed = false;
        try {
            first.force();
        } catch (WalException | IllegalStateException | IOException e) {
            hasFailed = true;
        }
        cluster.losePower(survivor);
        cluster.member(survivor).disk.heal();

        rescue(cluster, surveys, lost, survivor);
        operator.start(survivor);

        assertThat(operator.ids(survivor)).containsExactly(82L);
        assertServes(survivor);
        return hasFailed;
    }

    private void loseAllCopies() {
        fillAndLose(4, FOUNDERS);
    }

    private void fillAndLose(int survivor, List<Long> lost) {
        operator.fill(81, survivor);
        operator.fill(82, survivor);
        assertThat(operator.removeEverywhere(1, 81)).is(ok());
        operator.stop(lost.stream().mapToInt(Long::intValue).toArray());
    }

    private void assertServes(int id) {
        assertThat(operator.createOn(id, 81, id)).is(ofKind(INVALID, "was removed"));
        assertThat(operator.createOn(id, 83, id)).is(ok());
        assertThat(operator.read(id, 82)).is(ok("all below 1"));
        assertThat(cluster.status(id).catalogProblem()).isEmpty();
    }
}
