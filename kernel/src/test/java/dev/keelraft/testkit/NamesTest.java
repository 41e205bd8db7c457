package dev.keelraft.testkit;

import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.util.function.Function;
import org.junit.jupiter.api.Test;

/** How a report shows binary commands and answers. */
class NamesTest {
    /** Counts its commands, and forgets them in a restore. */
    private static final class Forgetful implements StateMachine {
        private byte count;

        @Override
        public byte[] apply(long index, byte[] command) {
            return new byte[] {0, ++count};
        }

        @Override
        public byte[] query(byte[] question) {
            return new byte[1];
        }

        @Override
        public byte[] snapshot() {
            return new byte[] {count};
        }

        @Override
        public void restore(byte[] snapshot) {
            count = 0;
        }
    }

    private static void check(Function<byte[], String> requests, Function<byte[], String> answers) {
        Simulation.check(
                SimulationOptions.defaults()
                        .withNames(requests, answers)
                        .withService(Forgetful::new, random -> new byte[] {0, 7}, random -> new byte[1]),
                1);
    }

    @Test
    void it_has_the_names_of_the_user() {
        assertThatThrownBy(() -> check(bytes -> "add " + bytes[1], bytes -> "sum " + bytes[1]))
                .hasMessageContainingAll("with sum 2, but B with sum 1", ", add 7) -> sum 1")
                .hasMessageNotContaining("0x0007");
    }

    @Test
    void it_has_the_bytes_if_a_name_throws_or_hides_a_difference() {
        assertThatThrownBy(() -> check(bytes -> "add " + bytes[5], bytes -> "a sum"))
                .hasMessageContainingAll(", \"0x0007\") -> a sum", "but B with \"0x0001\"");
    }
}
