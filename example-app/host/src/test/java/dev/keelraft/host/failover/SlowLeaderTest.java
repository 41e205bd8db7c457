package dev.keelraft.host.failover;

import static dev.keelraft.host.fixtures.VirtualHosts.ELECTION_MILLIS;
import static java.util.Objects.requireNonNull;
import static org.assertj.core.api.Assertions.assertThat;

import dev.keelraft.host.RaftGroup;
import dev.keelraft.host.fixtures.Diary;
import dev.keelraft.host.fixtures.VirtualHosts;
import java.io.IOException;
import java.util.HashSet;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** A leader that is far behind with applying transfers its leadership, but only to a member that is not. */
class SlowLeaderTest {
    private static final long APPLY_MILLIS = 20;

    /** Without batches, because a backlog is measured in entries, and a burst would be one entry. */
    private final VirtualHosts hosts = new VirtualHosts(1, options -> options.holdBackNewFormats(true));

    private final Map<Long, RaftGroup<Diary>> groups = new TreeMap<>();
    private final Set<Long> slow = new HashSet<>();
    private long leader;
    private long term;

    @BeforeEach
    void start() throws IOException {
        for (long id = 1; id <= 3; id++) {
            Diary diary = diaryOf(id);
            groups.put(id, hosts.start(id).group(VirtualHosts.GROUP, () -> diary, VirtualHosts.upTo(3)));
        }
        leader = hosts.leaderOf(groups);
        term = follower().status().term();
        for (int i = 0; i < 5; i++) {
            burst(10, 1); // A member admits large bursts only after quick commands.
        }
    }

    @Test
    void the_only_member_that_keeps_up_becomes_the_leader() {
        long healthy = leader % 3 + 1;
        slow.addAll(groups.keySet());
        slow.remove(healthy);
        burst(10, 3);
        assertThat(follower().status().leader()).isEqualTo(healthy);
        burst(10, 25);
        assertThat(follower().status().term()).isEqualTo(term + 1);
    }

    @ParameterizedTest
    @ValueSource(ints = {2, 3, 4, 10})
    void equally_slow_members_keep_their_leader(int timeouts) {
        slow.addAll(groups.keySet());
        for (int i = 0; i < 4; i++) {
            burst(timeouts, timeouts + i % 2);
        }
        assertThat(follower().status().term()).isEqualTo(term);
    }

    @Test
    void a_short_backlog_causes_no_transfer() {
        slow.add(leader);
        burst(2, 5);
        assertThat(follower().status().term()).isEqualTo(term);
    }

    /** Proposes commands that take a slow member some election timeouts, and lets time pass. */
    private void burst(int workTimeouts, int passingTimeouts) {
        for (long i = 0; i < workTimeouts * ELECTION_MILLIS / APPLY_MILLIS; i++) {
            var _ = follower().propose(Diary.bytes("line"));
        }
        hosts.network.run(passingTimeouts * ELECTION_MILLIS);
    }

    private RaftGroup<Diary> follower() {
        return requireNonNull(groups.get(leader % 3 + 1));
    }

    private Diary diaryOf(long id) {
        return new Diary() {
            @Override
            public byte[] apply(long index, byte[] command) {
                if (slow.contains(id)) {
                    hosts.spend(id, TimeUnit.MILLISECONDS.toNanos(APPLY_MILLIS));
                }
                return super.apply(index, command);
            }
        };
    }
}
