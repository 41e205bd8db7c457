package dev.keelraft.simulator;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.keelraft.host.SnapshotWriter;
import dev.keelraft.host.StateMachine;
import dev.keelraft.host.TimedStateMachine;
import dev.keelraft.testsupport.LongRun;
import java.io.IOException;
import java.io.InputStream;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.Optional;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class ClocksTest {
    /** Answers each command with its time. */
    private static final class Stamps implements TimedStateMachine {
        private Optional<Instant> time = Optional.empty();
        private long lastMillis;
        private long longestStepBack;

        @Override
        public void useTime(Optional<Instant> next) {
            time = next;
        }

        @Override
        public byte[] apply(long index, byte[] command) {
            long now = time.map(Instant::toEpochMilli).orElse(lastMillis);
            longestStepBack = Math.max(longestStepBack, lastMillis - now);
            lastMillis = now;
            return time.toString().getBytes(UTF_8);
        }

        @Override
        public SnapshotWriter snapshot() {
            byte[] state = ByteBuffer.allocate(2 * Long.BYTES)
                    .putLong(lastMillis)
                    .putLong(longestStepBack)
                    .array();
            return out -> out.write(state);
        }

        @Override
        public void restore(InputStream in) throws IOException {
            ByteBuffer state = ByteBuffer.wrap(in.readAllBytes());
            lastMillis = state.getLong();
            longestStepBack = state.getLong();
        }
    }

    @Test
    @LongRun
    void all_members_use_the_same_time_and_it_can_go_back(@TempDir Path pages) {
        GroupSimulation<Stamps> simulation =
                GroupSimulation.of(Stamps::new).commands(random -> new byte[1]).pagesIn(pages);
        assertThat(simulation.run(1).commands()).isPositive();
        assertThatThrownBy(() -> simulation
                        .invariant(
                                "the time rises",
                                stamps -> stamps.longestStepBack
                                        < Duration.ofSeconds(10).toMillis())
                        .run(1))
                .hasMessageContaining("the time rises");
    }

    /** Keeps the sum of all times in its state, so that any further call shows. */
    private static class Sum implements StateMachine {
        long millis;

        @Override
        public byte[] apply(long index, byte[] command) {
            return command;
        }

        @Override
        public SnapshotWriter snapshot() {
            byte[] state = ByteBuffer.allocate(Long.BYTES).putLong(millis).array();
            return out -> out.write(state);
        }

        @Override
        public void restore(InputStream in) throws IOException {
            millis = ByteBuffer.wrap(in.readAllBytes()).getLong();
        }
    }

    private static final class TimedSum extends Sum implements TimedStateMachine {
        Instant last = Instant.EPOCH;

        @Override
        public void useTime(Optional<Instant> time) {
            last = time.orElseThrow();
            millis += last.toEpochMilli();
        }
    }

    private static final class AddingSum extends Sum implements TimedStateMachine {
        @Override
        public void useTime(Optional<Instant> time) {
            millis += time.orElseThrow().toEpochMilli();
        }

        @Override
        public void restore(InputStream in) throws IOException {
            millis += ByteBuffer.wrap(in.readAllBytes()).getLong();
        }
    }

    @Test
    void a_restore_that_keeps_the_effect_of_the_repeated_time_is_found(@TempDir Path pages) {
        assertThatThrownBy(() -> GroupSimulation.of(AddingSum::new)
                        .commands(random -> new byte[1])
                        .pagesIn(pages)
                        .run(1))
                .isInstanceOf(AssertionError.class)
                .hasMessageContaining("restore");
    }

    @Test
    void members_and_reference_get_the_same_calls_and_only_an_upgrade_has_commands_without_a_time(@TempDir Path pages) {
        GroupSimulation<TimedSum> simulation = GroupSimulation.of(TimedSum::new)
                .commands(random -> new byte[1])
                .comparing(sum -> sum.millis + " at " + sum.last)
                .pagesIn(pages);

        assertThat(simulation.run(1).snapshots()).isPositive();
        assertThatThrownBy(() -> simulation.upgradingFrom(Sum::new).run(1)).hasMessageContaining("useTime has failed");
    }
}
