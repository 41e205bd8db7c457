package dev.keelraft.map;

import static java.nio.charset.StandardCharsets.UTF_8;

import dev.keelraft.testsupport.Sampled;
import java.util.List;
import java.util.Random;
import net.jqwik.api.EdgeCasesMode;
import net.jqwik.api.ForAll;
import net.jqwik.api.Property;
import net.jqwik.api.constraints.IntRange;
import net.jqwik.api.statistics.Statistics;
import net.jqwik.api.statistics.StatisticsReport;

/** Runs the property with the map, and checks that the runs reach the rare cases. */
@Sampled
class ReplicaPropertyTest extends ReplicaProperty {
    ReplicaPropertyTest() {
        super(Store::new, random -> Store.command(key(random), bytes(random.nextLong())), ReplicaPropertyTest::key);
    }

    /** Returns a key that many clients share, or one where hardly a later write can hide a loss. */
    private static byte[] key(Random random) {
        return bytes(random.nextBoolean() ? 0 : random.nextInt(100));
    }

    private static byte[] bytes(long number) {
        return Long.toString(number).getBytes(UTF_8);
    }

    @Override
    @Property(tries = 600, edgeCases = EdgeCasesMode.NONE)
    @StatisticsReport(onFailureOnly = true)
    void acknowledged_writes_survive_and_reads_are_linearizable(
            @ForAll("events") List<Event> events, @ForAll @IntRange(max = 20) int faultPercent, @ForAll long seed) {
        super.acknowledged_writes_survive_and_reads_are_linearizable(events, faultPercent, seed);
    }

    @Override
    void cover(String label, int count) {
        Statistics.label(label)
                .collect(count > 0)
                .coverage(coverage -> coverage.check(true).percentage(percent -> percent > 10));
    }
}
