package dev.keelraft.bank;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import bank.Bank;
import dev.keelraft.simulator.GroupSimulation;
import dev.keelraft.testsupport.LongRun;
import dev.keelraft.testsupport.Runs;
import dev.keelraft.testsupport.Sampled;
import dev.keelraft.testsupport.Seeds;
import java.io.IOException;
import java.nio.file.Path;
import java.util.concurrent.atomic.LongAdder;
import java.util.random.RandomGenerator;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** The example in the simulator. */
class BankTest {
    private static byte[] command(RandomGenerator random) {
        String account = "a" + random.nextInt(8);
        return (switch (random.nextInt(8)) {
                    case 0 -> "";
                    case 1, 2 -> "open " + account + " 100 Ada";
                    default -> "transfer " + account + " a" + random.nextInt(8) + " 30";
                })
                .getBytes(UTF_8);
    }

    @Test
    @Sampled
    void the_bank_keeps_its_money_through_crashes_and_an_upgrade_from_its_old_schema() {
        GroupSimulation<Bank> simulation = GroupSimulation.onDisk(Bank::new)
                .upgradingFromStore(directory -> new Bank(directory, Bank.ACCOUNTS))
                .commands(BankTest::command)
                .invariant("no money is made or lost", bank -> bank.total() == 0);
        LongAdder snapshots = new LongAdder();

        Seeds.of(1, 3).forEach(seed -> snapshots.add(simulation.runSeed(seed).snapshots()));

        if (Runs.hasFixedSeeds()) {
            assertThat(snapshots.sum()).isPositive();
        }
    }

    /** New code that does not wait for its version. */
    private static final class Hasty extends Bank {
        Hasty(Path directory) throws IOException {
            super(directory);
        }

        @Override
        protected byte[] refusal(Exception failure) {
            return "no".getBytes(UTF_8);
        }
    }

    @Test
    @LongRun
    void the_simulator_finds_new_behaviour_that_does_not_wait_for_its_version(@TempDir Path pages) {
        GroupSimulation<Hasty> simulation =
                GroupSimulation.onDisk(Hasty::new).commands(BankTest::command).pagesIn(pages);
        assertThat(simulation.run(1).commands()).isPositive();
        assertThatThrownBy(() -> simulation
                        .upgradingFromStore(directory -> new Bank(directory, Bank.ACCOUNTS))
                        .run(1))
                .hasMessageContaining("answers differ")
                .hasMessageContaining("(old code)");
    }
}
