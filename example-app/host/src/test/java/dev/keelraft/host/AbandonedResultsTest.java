package dev.keelraft.host;

import static org.assertj.core.api.Assertions.assertThat;

import dev.keelraft.host.fixtures.Diary;
import dev.keelraft.host.fixtures.VirtualHosts;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.util.Map;
import java.util.TreeMap;
import org.junit.jupiter.api.Test;

/** A process never acknowledges its last results. The group drops them all the same, and needs no new format for it. */
class AbandonedResultsTest {
    private static final int RESULT_BYTES = 10_000;
    private static final int RESTARTS = 20;

    private final VirtualHosts hosts = new VirtualHosts(1, options -> options.holdBackNewFormats(true));
    private final Map<Long, RaftGroup<Verbose>> groups = new TreeMap<>();

    private static final class Verbose extends Diary {
        @Override
        public byte[] apply(long index, byte[] command) {
            var _ = super.apply(index, command);
            return new byte[RESULT_BYTES];
        }
    }

    @Test
    void restarts_leave_only_the_latest_results_and_an_idle_member_still_writes() throws IOException {
        RaftGroup<Verbose> idle = start(1);
        start(2);
        start(3);
        hosts.leaderOf(groups);
        hosts.answer(idle.propose(Diary.bytes("first")));

        for (int restart = 0; restart < RESTARTS; restart++) {
            hosts.kill(3);
            RaftGroup<Verbose> restarted = start(3);
            hosts.leaderOf(groups);
            hosts.answer(restarted.propose(Diary.bytes("line")));
        }

        ByteArrayOutputStream backup = new ByteArrayOutputStream();
        hosts.answer(ToolRequests.send(hosts.host(1), backup, "backup", ""));
        assertThat(backup.size() / RESULT_BYTES).isEqualTo(2 * groups.size());
        assertThat(hosts.answer(idle.propose(Diary.bytes("last")))).hasSize(RESULT_BYTES);
        assertThat(hosts.answer(idle.read(Diary::lines))).hasSize(RESTARTS + 2);
    }

    private RaftGroup<Verbose> start(long id) throws IOException {
        RaftGroup<Verbose> group = hosts.start(id).group(VirtualHosts.GROUP, Verbose::new, VirtualHosts.upTo(3));
        groups.put(id, group);
        return group;
    }
}
