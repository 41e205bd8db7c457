package dev.keelraft.host;

import static org.assertj.core.api.Assertions.assertThat;

import dev.keelraft.host.fixtures.Diary;
import dev.keelraft.host.fixtures.QuietHosts;
import dev.keelraft.host.fixtures.VirtualHosts;
import dev.keelraft.testsupport.Rot;
import dev.keelraft.wal.WalCorrupt;
import dev.keelraft.wal.WalInspection;
import java.nio.file.Path;
import java.util.Map;
import java.util.Objects;
import java.util.TreeMap;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;

/** Old entries that a host finds damaged only after its start. */
@ExtendWith(QuietHosts.class)
class DamagedEntriesTest {
    private static final int LINES = 30;

    private final VirtualHosts hosts = new VirtualHosts();
    private final Map<Long, RaftGroup<Diary>> groups = new TreeMap<>();

    @Test
    void damage_that_nobody_reads_is_found_and_released() {
        start(1, 1);
        write(1);
        damage(1);

        hosts.network.run(5000);

        assertThat(WalInspection.of(hosts.directory(1)).read().verdict().unreadable())
                .isEmpty();
        hosts.kill(1);
        start(1, 1);
        assertThat(linesAt(1L)).isEqualTo(LINES);
    }

    @Test
    void a_leader_that_cannot_read_what_a_follower_needs_sends_a_snapshot() {
        long leader = startThree();
        long away = leader % 3 + 1;
        hosts.kill(away);
        write(leader);
        damage(leader);

        start(away, 3);

        assertThat(linesAt(away)).isEqualTo(LINES);
        assertThat(Objects.requireNonNull(groups.get(leader)).ended()).isNotDone();
    }

    @Test
    void a_group_that_must_apply_a_damaged_entry_stops_and_names_the_way_out() {
        long leader = startThree();
        long member = leader % 3 + 1;
        write(leader);
        hosts.network.run(500);
        Path file = damage(member);
        hosts.kill(member);

        start(member, 3);

        RaftGroup<Diary> stopped = Objects.requireNonNull(groups.get(member));
        assertThat(hosts.answer(stopped.ended()).orElseThrow())
                .isInstanceOf(WalCorrupt.class)
                .hasMessageContainingAll(file.toString(), "remove the member from its group");
        write(leader);
    }

    private long startThree() {
        for (long id = 1; id <= 3; id++) {
            start(id, 3);
        }
        return hosts.leaderOf(groups);
    }

    private void start(long id, long founders) {
        groups.put(id, hosts.startDiary(id, founders));
    }

    private void write(long id) {
        for (int i = 0; i < LINES; i++) {
            hosts.answer(
                    Objects.requireNonNull(groups.get(id)).propose(Diary.bytes("<line " + i + ">" + "x".repeat(3000))));
        }
    }

    private int linesAt(long id) {
        return hosts.answer(Objects.requireNonNull(groups.get(id))
                .read(diary -> diary.lines().size()));
    }

    private Path damage(long id) {
        return Rot.inText(hosts.directory(id).resolve("raft"), "<line 10>");
    }
}
