package dev.keelraft.host;

import static org.assertj.core.api.Assertions.assertThat;

import dev.keelraft.host.fixtures.QuietHosts;
import dev.keelraft.host.fixtures.SimulatedClients;
import dev.keelraft.host.fixtures.SimulatedHost;
import dev.keelraft.testkit.Lives;
import dev.keelraft.testkit.Simulation;
import dev.keelraft.testkit.SimulationOptions;
import dev.keelraft.testsupport.Sampled;
import dev.keelraft.testsupport.Seeds;
import java.io.DataInputStream;
import java.io.DataOutputStream;
import java.io.IOException;
import java.io.InputStream;
import java.nio.ByteBuffer;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;

/** Simulates hosts under faults, with one group and with many. */
@ExtendWith(QuietHosts.class)
@Sampled
class SimulationTest {
    /** Registers that remember no client: a command that is executed twice shows. */
    private static final class Cells implements SplittableStateMachine<Cells> {
        private final TreeMap<Integer, Long> values = new TreeMap<>();

        @Override
        public byte[] apply(long index, byte[] command) {
            ByteBuffer in = ByteBuffer.wrap(command);
            Long before = values.put(in.getInt(), in.getLong());
            return ByteBuffer.allocate(Long.BYTES)
                    .putLong(before == null ? 0 : before)
                    .array();
        }

        /** Every second one of the registers that only the background uses. */
        @Override
        public Optional<Cells> split(byte[] part) {
            Cells taken = new Cells();
            for (Integer register : List.copyOf(values.keySet())) {
                if (register >= SimulatedClients.BACKGROUND_REGISTER && register % 2 == 1) {
                    taken.values.put(register, values.remove(register));
                }
            }
            return Optional.of(taken);
        }

        @Override
        public SnapshotWriter snapshot() {
            Map<Integer, Long> copy = new TreeMap<>(values);
            return stream -> {
                DataOutputStream out = new DataOutputStream(stream);
                out.writeInt(copy.size());
                for (Map.Entry<Integer, Long> cell : copy.entrySet()) {
                    out.writeInt(cell.getKey());
                    out.writeLong(cell.getValue());
                }
                out.flush();
            };
        }

        @Override
        public void restore(InputStream stream) throws IOException {
            DataInputStream in = new DataInputStream(stream);
            for (int left = in.readInt(); left > 0; left--) {
                values.put(in.readInt(), in.readLong());
            }
        }
    }

    private static final class CellsAsRegisters implements SimulatedClients.Registers<Cells, byte[], byte[]> {
        @Override
        public byte[] set(int register, long value) {
            return ByteBuffer.allocate(Integer.BYTES + Long.BYTES)
                    .putInt(register)
                    .putLong(value)
                    .array();
        }

        @Override
        public Optional<byte[]> split(long newGroup) {
            return Optional.of(new byte[0]);
        }

        @Override
        public long before(byte[] result) {
            return ByteBuffer.wrap(result).getLong();
        }

        @Override
        public long get(Cells state, int register) {
            return state.values.getOrDefault(register, 0L);
        }
    }

    /** Returns the settings for a group of hosts and its clients. */
    static SimulationOptions hosts(long seed) {
        return SimulatedHost.simulation(seed, Cells::new, new CellsAsRegisters());
    }

    @Test
    void no_rule_is_broken() {
        Seeds seeds = Seeds.of(4, 32);
        Lives lives = Lives.simulateRuns(SimulationTest::hosts, seeds.first(), seeds.count());
        System.out.println("host.SimulationTest: " + lives + ", 0 violations");
    }

    /** Returns the settings for hosts with 2 to 17 groups. */
    static SimulationOptions manyGroups(long seed) {
        // The lowest bits select faults and rests. With seed / 16, each number of groups gets all combinations.
        int groups = 2 + Math.floorMod(seed + seed / 16, 16);
        return SimulatedHost.simulationOfGroups(seed, groups, Cells::new, new CellsAsRegisters());
    }

    @Test
    void no_rule_is_broken_when_hosts_run_many_groups_over_one_log() {
        Seeds seeds = Seeds.of(3, 48);
        Lives lives = Lives.simulateRuns(SimulationTest::manyGroups, seeds.first(), seeds.count());
        System.out.println("host.SimulationTest, 2 to 17 groups: " + lives + ", 0 violations");
    }

    /**
     * Returns settings with so few requests that most faults find the groups at rest, also the group that all checks
     * watch.
     */
    static SimulationOptions quiescentGroups(long seed) {
        return manyGroups(seed | SimulatedClients.REST_BIT)
                .withConfig(config -> config.asyncStorageWrites(true).heartbeatTicks(1))
                .withClients(2)
                .withThinkMillis(12_000)
                .withFaultsPerMinute(30)
                .withMillis(60_000);
    }

    @Test
    void no_rule_is_broken_when_groups_rest_for_several_election_time_outs() {
        Seeds seeds = Seeds.of(3, 64);
        Lives lives = Lives.simulateRuns(SimulationTest::quiescentGroups, seeds.first(), seeds.count());
        System.out.println("host.SimulationTest, groups at rest: " + lives + ", 0 violations");
    }

    @Test
    void a_learner_that_has_missed_its_demotion_catches_up_with_the_only_voter() {
        long seed = 15225801705936L;
        assertThat(Simulation.run(quiescentGroups(seed), seed).violation()).isEmpty();
    }
}
