package dev.keelraft.wal;

import static org.assertj.core.api.Assertions.assertThat;

import dev.keelraft.Applied;
import dev.keelraft.CampaignResult;
import dev.keelraft.RaftConfig;
import dev.keelraft.RawNode;
import dev.keelraft.model.ConfState;
import dev.keelraft.model.Entry;
import dev.keelraft.model.EntryType;
import dev.keelraft.model.HardState;
import java.util.ArrayList;
import java.util.List;
import java.util.Random;
import java.util.stream.LongStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** How often a node's scan and its restart read the files. */
class ScanCostTest {
    private static final int CACHE_BYTES = 64 << 10;

    private final MemoryFiles files = new MemoryFiles();
    private final Driver host =
            new Driver(files, Driver.smallOptions(1).withSegmentBytes(8 << 20).withCacheBytes(CACHE_BYTES));

    ScanCostTest() {
        host.create();
    }

    private void commit(int frames, int entriesPerFrame, int bytes) {
        for (int i = 0; i < frames; i++) {
            long last = host.now().lastIndex();
            List<Entry> commands = LongStream.rangeClosed(last + 1, last + entriesPerFrame)
                    .mapToObj(index -> new Entry(2, index, EntryType.NORMAL, new byte[bytes]))
                    .toList();
            host.append(new HardState(2, 0, last + entriesPerFrame), commands);
        }
    }

    private WalStorage reopen() {
        host.sync();
        host.close();
        host.openUnread();
        return host.wal().storage();
    }

    @ParameterizedTest
    @ValueSource(ints = {1, 8})
    void a_scan_reads_neighbouring_frames_together_and_each_only_once(int entriesPerFrame) {
        commit(2000 / entriesPerFrame, entriesPerFrame, 200);
        List<Entry> written = host.now().entries();
        WalStorage storage = reopen();
        int readsBefore = files.reads();

        List<Entry> found = new ArrayList<>();
        while (found.size() < written.size()) {
            found.addAll(storage.entries(found.size() + 1L, written.size() + 1L, 200_000));
        }

        assertThat(found).isEqualTo(written);
        assertThat(files.reads() - readsBefore).isLessThan(25);
        assertThat(host.wal().stats().readBytes())
                .isLessThanOrEqualTo(host.wal().stats().diskBytes());
    }

    @Test
    void a_scan_does_not_displace_what_the_cache_has() {
        commit(2000, 1, 200);
        WalStorage storage = reopen();
        for (long index = 1; index <= 10; index++) {
            assertThat(storage.entries(index, index + 1, 0)).hasSize(1);
        }
        assertThat(storage.entries(11, 1000, Long.MAX_VALUE)).hasSize(989);
        int readsBefore = files.reads();

        assertThat(storage.entries(10, 11, 0)).hasSize(1);

        assertThat(files.reads()).isEqualTo(readsBefore);
    }

    @Test
    void a_restart_skips_the_committed_commands_and_still_finds_a_change_that_names_no_member() {
        commit(40, 1, 100_000);
        long change = host.now().lastIndex() + 1;
        host.append(new HardState(2, 0, change), List.of(new Entry(2, change, EntryType.CONF_CHANGE, new byte[] {-1})));
        commit(40, 1, 100_000);
        WalStorage storage = reopen();
        assertThat(storage.nextConfChange(1)).isEqualTo(change);

        RawNode node = RawNode.restart(
                RaftConfig.builder(1, new Random(1)).build(), storage, new Applied(1, ConfState.of(List.of(1L))));

        assertThat(host.wal().stats().readBytes()).isLessThan(250_000);
        assertThat(node.campaign()).isEqualTo(CampaignResult.CONF_CHANGE_UNAPPLIED);
    }
}
