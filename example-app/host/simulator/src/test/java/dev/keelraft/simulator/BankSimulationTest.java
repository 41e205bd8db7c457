package dev.keelraft.simulator;

import static org.assertj.core.api.Assertions.assertThat;

import dev.keelraft.host.SnapshotWriter;
import dev.keelraft.host.bank.HeapBank;
import dev.keelraft.host.bank.MvStoreBank;
import dev.keelraft.simulator.GroupSimulation.Summary;
import dev.keelraft.testsupport.LongRun;
import dev.keelraft.testsupport.Runs;
import dev.keelraft.testsupport.Sampled;
import dev.keelraft.testsupport.Seeds;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.random.RandomGenerator;
import net.jqwik.api.ForAll;
import net.jqwik.api.Property;
import net.jqwik.api.ShrinkingMode;
import org.junit.jupiter.api.Test;
import rocks.RocksBank;

/** The banks that are right, tested as the page of the simulator shows it. */
class BankSimulationTest {
    static byte[] command(RandomGenerator random) {
        String account = "a" + random.nextInt(20);
        String text = random.nextInt(3) == 0
                ? "open " + account + " 100 Ada"
                : "transfer " + account + " a" + random.nextInt(20) + " " + random.nextInt(80);
        return text.getBytes(StandardCharsets.UTF_8);
    }

    private static void assertPasses(Seeds seeds, GroupSimulation<?> simulation) {
        List<Summary> runs = new ArrayList<>();
        seeds.forEach(seed -> runs.add(simulation.runSeed(seed)));
        System.out.println(runs);
        if (Runs.hasFixedSeeds()) {
            assertThat(runs.stream().mapToLong(Summary::commands).sum()).isGreaterThan(80L * runs.size());
            assertThat(runs.stream().mapToLong(Summary::restarts).sum()).isGreaterThanOrEqualTo(3L * runs.size());
            assertThat(runs).anyMatch(run -> run.snapshots() > 0);
        }
    }

    @Test
    @Sampled
    void the_bank_on_mvstore_keeps_its_money() {
        assertPasses(
                Seeds.of(2, 30),
                GroupSimulation.onDisk(MvStoreBank::new)
                        .commands(BankSimulationTest::command)
                        .invariant("no money is made or lost", bank -> bank.total() == 0));
    }

    @Test
    @LongRun
    @Sampled
    void the_bank_on_rocksdb_passes_too() {
        assertPasses(
                Seeds.of(Runs.of(1, 5)), GroupSimulation.onDisk(RocksBank::new).commands(BankSimulationTest::command));
    }

    /** Writes another file in a sync, as the checkpoint of SQLite does. That file is never newer than the last commit. */
    private static final class WithCheckpoints extends MvStoreBank {
        private final Path checkpoint;

        WithCheckpoints(Path directory) {
            super(directory);
            checkpoint = directory.resolve("a-checkpoint");
        }

        private int count() {
            return ByteBuffer.wrap(hostRows().getOrDefault(Rows.COUNT, new byte[Integer.BYTES]))
                    .getInt();
        }

        @Override
        public void sync() {
            super.sync();
            Service.run("the checkpoint", () -> Files.write(checkpoint, new byte[count()]));
        }

        @Override
        public SnapshotWriter snapshot() {
            assertThat(checkpoint.toFile().length()).isLessThanOrEqualTo(count());
            return super.snapshot();
        }
    }

    @Test
    @LongRun
    void files_that_no_crash_leaves_together_give_no_alarm() {
        assertPasses(
                new Seeds(1, 1), GroupSimulation.onDisk(WithCheckpoints::new).commands(BankSimulationTest::command));
    }

    /* The simulator shortens a story itself; a smaller seed is no simpler. */
    @Property(tries = 3, shrinking = ShrinkingMode.OFF)
    @Sampled
    void the_bank_on_the_heap_passes_with_any_seed(@ForAll long seed) {
        assertPasses(new Seeds(seed, 1), GroupSimulation.of(HeapBank::new).commands(BankSimulationTest::command));
    }
}
