package dev.keelraft.multiraft;

import static dev.keelraft.multiraft.LocalCluster.insist;
import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.io.InputStream;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collection;
import java.util.List;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.stream.IntStream;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** States, callers and networks that change each array that they can reach. */
class SharedArraysTest {
    /** Adds the first byte of each command. It wipes what it gets, and returns the array that is its state. */
    private static final class Careless implements StateMachine, Database, Database.State {
        private final byte[] sum = {0};
        private long index;

        @Override
        public byte[] apply(long at, byte[] command) {
            index = at;
            sum[0] += command[0];
            Arrays.fill(command, (byte) 0);
            return sum;
        }

        @Override
        public List<byte[]> apply(List<Command> commands) {
            List<byte[]> results = new ArrayList<>();
            commands.forEach(command ->
                    results.add(apply(command.index(), command.bytes()).clone()));
            results.set(results.size() - 1, sum);
            return results;
        }

        @Override
        public byte[] query(byte[] query) {
            return sum;
        }

        @Override
        public Capture capture() {
            byte copy = sum[0];
            return out -> out.write(copy);
        }

        @Override
        public Staged stage(InputStream snapshot) throws IOException {
            int copy = snapshot.read();
            return () -> sum[0] = (byte) copy;
        }

        @Override
        public void load(InputStream capture, long at) throws IOException {
            stage(capture).install();
            index = at;
        }

        @Override
        public long lastIndex() {
            return index;
        }

        @Override
        public long estimatedBytes() {
            return 1 << 20;
        }

        @Override
        public Collection<UUID> names() {
            return List.of();
        }

        @Override
        public State open(long group, UUID name) {
            return new Careless();
        }

        @Override
        public void delete(UUID name) {}

        @Override
        public void flush() {}

        @Override
        public void close() {}
    }

    private static Network wiping(Network network) {
        return new Network() {
            @Override
            public void start(Receiver receiver) {
                network.start(receiver);
            }

            @Override
            public void send(int process, byte[] packet) {
                network.send(process, packet);
                Arrays.fill(packet, (byte) 0);
            }

            @Override
            public byte[] call(int process, InputStream request) throws IOException {
                return network.call(process, request);
            }
        };
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void no_array_changes_a_result_a_state_or_the_log(boolean isOnDisk, @TempDir Path directory) throws IOException {
        DirectNetworks networks = new DirectNetworks();
        try (LocalCluster cluster = new LocalCluster(directory, 1, false)) {
            for (int id = 1; id <= 2; id++) {
                MultiRaft.Builder builder = cluster.builder(id).network(wiping(networks.of(id)));
                cluster.running.put(
                        id, isOnDisk ? builder.open(new Careless()) : builder.open(group -> new Careless()));
            }
            MultiRaft raft = cluster.process(1);
            cluster.create(3);
            byte[] command = {1};

            List<CompletableFuture<Outcome>> writes =
                    IntStream.range(0, 20).mapToObj(i -> raft.write(3, command)).toList();
            command[0] = 9;
            List<byte[]> results =
                    writes.stream().map(write -> write.join().result()).toList();
            assertThat(results.stream().map(result -> (int) result[0]))
                    .containsExactlyElementsOf(
                            IntStream.rangeClosed(1, 20).boxed().toList());

            results.forEach(result -> result[0] = 0);
            insist(() -> raft.read(3, command)).result()[0] = 0;
            insist(() -> raft.setVoters(3, List.of(1, 2)));

            for (int id = 1; id <= 2; id++) {
                MultiRaft member = cluster.process(id);
                assertThat(insist(() -> member.read(3, command)).result()).containsExactly(20);
            }
        }
    }
}
