package dev.keelraft.host;

import static org.assertj.core.api.Assertions.assertThat;

import dev.keelraft.host.fixtures.NoTransport;
import dev.keelraft.host.fixtures.QuietHosts;
import dev.keelraft.host.fixtures.Store;
import dev.keelraft.model.Message;
import dev.keelraft.testsupport.LongRun;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.Set;
import java.util.concurrent.atomic.AtomicLong;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.api.io.TempDir;

/**
 * A member that founds many groups does not flood the others with questions. Here the others are slow, and answer
 * nothing.
 */
@ExtendWith(QuietHosts.class)
@LongRun
class ManyBootstrapsTest {
    private static final int GROUPS = 2000;
    private static final Duration TICK = Duration.ofMillis(100);

    private final AtomicLong nanos = new AtomicLong();

    /** The groups of the questions to one of the other founders, since the last tick. */
    private final List<Long> asked = new ArrayList<>();

    private final List<RaftGroup<Store>> groups = new ArrayList<>();

    @AutoClose
    private final RaftHost host;

    ManyBootstrapsTest(@TempDir Path directory) throws IOException {
        Transport silent = new NoTransport() {
            @Override
            public void send(long group, Message message) {
                if (message.to() == 2) {
                    asked.add(group);
                }
            }

            @Override
            public boolean isReachable(long member) {
                return true;
            }
        };
        HostOptions options = HostOptions.builder()
                .tick(TICK)
                .turnedByHand(() -> {})
                .simulated(nanos::get, new Random(1))
                .build();
        host = RaftHost.open(directory.resolve("log"), 1, 1, silent, options);
        for (int id = 0; id < GROUPS; id++) {
            groups.add(host.group(id, Store::new, Map.of(1L, "a", 2L, "b", 3L, "c")));
        }
    }

    private List<Long> tick() {
        asked.clear();
        nanos.addAndGet(TICK.toNanos());
        while (host.turn() == 0) {
            // There is more to do.
        }
        return asked;
    }

    @Test
    void all_groups_ask_but_only_few_in_one_tick() {
        Set<Long> all = new HashSet<>();
        for (int i = 0; i < 90; i++) {
            assertThat(tick()).hasSizeLessThan(GROUPS / 5);
            all.addAll(asked);
        }
        assertThat(all).hasSize(GROUPS);
    }

    @Test
    void a_group_that_a_client_waits_for_asks_at_once_and_in_each_tick() {
        for (int i = 0; i < 20; i++) {
            tick();
        }
        var _ = groups.get(GROUPS - 1).read(Store::writes);
        for (int i = 0; i < 5; i++) {
            assertThat(tick()).contains(GROUPS - 1L);
        }
    }
}
