package dev.keelraft.loop.simulation;

import dev.keelraft.loop.simulation.Incidents.Incident;
import dev.keelraft.testsupport.Sampled;
import dev.keelraft.testsupport.Seeds;
import org.junit.jupiter.api.Test;

/** The simulator of the testkit draws the faults that Raft survives. This one draws what operators and clients do to a group. */
@Sampled
class IncidentsTest {
    @Test
    void no_write_is_lost_no_true_directory_is_refused_and_a_live_majority_serves() {
        Incident[] all = Incident.values();
        Seeds.of(all.length, 20 * all.length).forEach(seed -> new Incidents(seed).run(all[(int) (seed % all.length)]));
    }
}
