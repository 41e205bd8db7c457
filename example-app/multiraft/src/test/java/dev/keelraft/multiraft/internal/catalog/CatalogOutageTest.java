package dev.keelraft.multiraft.internal.catalog;

import static dev.keelraft.multiraft.Outcome.Kind.INCOMPLETE;
import static dev.keelraft.multiraft.Outcome.Kind.UNAVAILABLE;
import static dev.keelraft.multiraft.internal.loop.Outcomes.ofKind;
import static dev.keelraft.multiraft.internal.loop.Outcomes.ok;
import static dev.keelraft.multiraft.internal.loop.VirtualCluster.TIMEOUT;
import static org.assertj.core.api.Assertions.assertThat;

import dev.keelraft.multiraft.Readings;
import dev.keelraft.multiraft.internal.loop.Operator;
import dev.keelraft.multiraft.internal.loop.VirtualCluster;
import dev.keelraft.multiraft.internal.model.Samples;
import java.util.List;
import org.junit.jupiter.api.Test;

/** The catalog has lost its majority: three of five processes are down. Group 20 is on the two others. */
class CatalogOutageTest {
    private static final String CAUSE =
            "the catalog of the groups has no majority: start the silent processes [1, 3, 5]";

    private final Operator operator = Operator.of(5);
    private final VirtualCluster cluster = operator.cluster();

    CatalogOutageTest() {
        operator.fill(20, 2, 4);
        operator.stop(1, 3, 5);
    }

    @Test
    void reads_writes_moves_restarts_and_the_creation_of_a_running_group_continue() {
        cluster.add();
        assertThat(cluster.move(20, 2, 6)).is(ok());
        cluster.restartAll();

        assertThat(List.of(operator.write(2, 20), operator.read(2, 20))).are(ok());
        assertThat(List.of(2, 4, 6)).map(id -> operator.createOn(id, 20, 2, 4)).are(ok());
        assertThat(cluster.holders(20)).containsExactly(4, 6);
    }

    @Test
    void each_other_call_names_the_cause_and_has_no_effect() {
        assertThat(List.of(
                        operator.createOn(2, 21, 2, 4),
                        cluster.ask(reply -> cluster.gateway(2).create(21, List.of(2L), reply)),
                        operator.removeEverywhere(4, 20),
                        operator.list(2),
                        operator.read(4, 21)))
                .are(ofKind(UNAVAILABLE, CAUSE));

        operator.start(3);
        assertThat(operator.ids(3)).containsExactly(20L);
        assertThat(operator.read(3, 20)).is(ok("all below 1"));
    }

    @Test
    void an_order_moves_the_members_but_releases_the_machine_only_after_the_outage() {
        cluster.add();

        assertThat(operator.replace(2, 4, 6)).is(ofKind(INCOMPLETE, CAUSE));
        assertThat(cluster.holders(20)).containsExactly(2, 6);

        operator.start(1, 5);
        assertThat(operator.replace(2, 4, 6)).is(ok());
    }

    @Test
    void the_status_the_gauge_and_one_line_name_the_cause_until_it_ends() {
        cluster.pass(10 * TIMEOUT);
        assertThat(cluster.status(4).catalogProblem().orElseThrow()).startsWith(CAUSE);
        assertThat(gauge(4)).isOne();
        assertThat(linesOf(4))
                .singleElement()
                .asString()
                .startsWith("WARNING it can create and remove no group, because " + CAUSE);

        operator.start(5);
        cluster.pass(10 * TIMEOUT);

        assertThat(cluster.status(4).catalogProblem()).isEmpty();
        assertThat(gauge(4)).isZero();
        assertThat(linesOf(4)).hasSize(2).last().asString().startsWith("the catalog of the groups serves again");
    }

    private double gauge(int id) {
        Samples samples = new Samples();
        cluster.host(id).monitor().addTo(samples, false);
        return new Readings(samples.toList()).of("keel_catalog_unavailable");
    }

    private List<String> linesOf(int id) {
        return cluster.member(id).conditions.stream()
                .filter(line -> line.contains("catalog"))
                .toList();
    }
}
