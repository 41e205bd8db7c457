package dev.keelraft.multiraft.internal.loop;

import static dev.keelraft.multiraft.internal.loop.VirtualCluster.TICK;
import static dev.keelraft.multiraft.internal.loop.VirtualCluster.TIMEOUT;
import static org.assertj.core.api.Assertions.assertThat;

import java.util.Random;
import java.util.Set;
import java.util.TreeSet;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

class StopTurnTest {
    private final VirtualCluster cluster = new VirtualCluster(3);

    private boolean getsTurn(int id) {
        return cluster.until(5 * TIMEOUT, () -> cluster.host(id).claimStop(true));
    }

    @ParameterizedTest
    @ValueSource(longs = {1, 2, 3, 4, 5, 6, 7, 8})
    void of_three_processes_that_ask_at_once_one_gets_the_turn(long seed) {
        Random random = new Random(seed);
        cluster.lines.extraMillis = () -> random.nextInt(TICK);
        cluster.pass(5 * TIMEOUT);
        Set<Integer> winners = new TreeSet<>();

        for (int i = 0; i < 300; i++) {
            int id = 1 + random.nextInt(3);
            if (!winners.contains(id) && cluster.host(id).claimStop(true)) {
                winners.add(id);
            }
            cluster.pass(random.nextInt(TICK));
        }

        assertThat(winners).hasSize(1);
    }

    @Test
    void the_next_process_gets_the_turn_when_the_first_is_back() {
        assertThat(getsTurn(2)).isTrue();
        cluster.kill(2);
        assertThat(getsTurn(1)).isFalse();

        cluster.start(2);

        assertThat(getsTurn(1)).isTrue();
    }

    @Test
    void a_process_that_gives_up_holds_no_other_back() {
        cluster.pass(5 * TIMEOUT);
        assertThat(cluster.host(1).claimStop(true)).isFalse();
        cluster.pass(TIMEOUT);
        assertThat(getsTurn(3)).isFalse();

        cluster.host(1).claimStop(false);

        assertThat(getsTurn(3)).isTrue();
    }
}
