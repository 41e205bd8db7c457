package dev.keelraft.wal;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatExceptionOfType;
import static org.assertj.core.api.Assertions.assertThatIllegalArgumentException;
import static org.assertj.core.api.Assertions.assertThatIllegalStateException;

import dev.keelraft.model.Entry;
import dev.keelraft.model.HardState;
import dev.keelraft.wal.internal.directory.Layout;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.FutureTask;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** What a consumer sees of a log, and what it costs. {@link WalReaderPropertyTest} reads beside random writes. */
class WalReaderTest {
    private static final long ALL = Long.MAX_VALUE;

    private final MemoryFiles files = new MemoryFiles();
    private final Driver host = new Driver(files, Driver.smallOptions(1));
    private final WalReader reader;

    WalReaderTest() {
        host.create();
        reader = host.wal().reader();
    }

    private void commit(int count, int bytes) {
        for (int i = 0; i < count; i++) {
            host.commit(bytes);
        }
        host.sync();
    }

    @Test
    void it_shows_no_entry_that_can_be_replaced_also_of_a_frame_that_it_has_read() {
        host.append(new HardState(1, 0, 1), host.some(1, 1, 3, 10));
        host.sync();
        assertThat(reader.read(1, ALL, ALL)).isEqualTo(host.now().entries().subList(0, 1));
        assertThat(reader.read(2, ALL, ALL)).isEmpty();
        assertThat(reader.lastIndex()).isOne();

        host.append(new HardState(2, 0, 3), host.some(2, 3, 1, 10));
        host.sync();

        assertThat(reader.read(1, ALL, ALL)).isEqualTo(host.now().entries());
    }

    @Test
    void a_committed_entry_is_visible_when_it_is_written() {
        host.commit(10);
        assertThat(reader.read(1, ALL, ALL)).isEmpty();
        assertThat(reader.lastIndex()).isZero();

        host.sync();

        assertThat(reader.read(1, ALL, ALL)).hasSize(1);
    }

    @Test
    void a_read_keeps_its_limits_and_has_at_least_one_entry() {
        commit(5, 100);
        long two = Entry.wireBytes(host.now().entries().subList(0, 2));

        assertThat(reader.read(1, ALL, two)).hasSize(2);
        assertThat(reader.read(1, ALL, two - 1)).hasSize(1);
        assertThat(reader.read(1, ALL, 0)).hasSize(1);
        assertThat(reader.read(2, 5, ALL)).hasSize(3);
        assertThat(reader.read(2, 2, ALL)).isEmpty();
        assertThat(reader.read(ALL, ALL, ALL)).isEmpty();
        assertThatIllegalArgumentException().isThrownBy(() -> reader.read(0, ALL, ALL));
        assertThatIllegalArgumentException()
                .isThrownBy(() -> reader.read(4, 2, ALL))
                .withMessageContaining("high is no count");
    }

    @Test
    void a_caller_that_changes_a_payload_changes_no_later_read() {
        commit(1, 10);

        Arrays.fill(reader.read(1, 2, ALL).getFirst().data(), (byte) 0);

        assertThat(reader.read(1, 2, ALL)).isEqualTo(host.now().entries());
        assertThat(host.wal().storage().entries(1, 2, ALL))
                .noneMatch(entry -> Arrays.equals(entry.data(), new byte[10]));
    }

    @ParameterizedTest
    @CsvSource({"1, 1, 0", "1, 3, 10000", "300, 1, 0", "300, 2, 5000", "7, 5, 100000"})
    void a_scan_reads_less_than_twice_what_it_returns(int entriesPerFrame, int groups, int maxBytes) {
        for (int last = entriesPerFrame; last <= 600; last += entriesPerFrame) {
            for (int group = 0; group < groups; group++) {
                host.group(group);
                host.append(new HardState(1, 0, last), host.some(1, last - entriesPerFrame + 1, entriesPerFrame, 1000));
            }
        }
        host.sync();
        host.group(0);

        List<Entry> found = new ArrayList<>();
        while (found.size() < reader.lastIndex()) {
            found.addAll(reader.read(found.size() + 1L, ALL, maxBytes));
        }

        assertThat(found).isEqualTo(host.now().entries());
        assertThat(host.wal().stats().readBytes()).isBetween(1000L * found.size(), 1300L * found.size());
        assertThat(host.wal().stats().cacheMisses()).isZero();
    }

    @Test
    void a_released_entry_is_refused_although_the_reader_still_has_its_frame() {
        host.append(new HardState(1, 0, 5), host.some(1, 1, 5, 10));
        host.sync();
        assertThat(reader.read(1, 2, ALL)).hasSize(1);

        host.saveSnapshot(3);
        host.release(3);

        assertThatExceptionOfType(WalReleased.class)
                .isThrownBy(() -> reader.read(3, ALL, ALL))
                .satisfies(released -> assertThat(released.firstIndex()).isEqualTo(4));
        assertThat(reader.firstIndex()).isEqualTo(4);
        assertThat(reader.read(4, ALL, ALL)).hasSize(2);
    }

    @Test
    void a_release_in_the_middle_of_a_read_frees_its_segments_and_is_no_damage() {
        commit(20, 3000);
        files.before("read", () -> {
            host.compact();
            for (int i = 0; i < 20; i++) {
                host.sync();
            }
        });

        assertThatExceptionOfType(WalReleased.class).isThrownBy(() -> reader.read(1, ALL, ALL));

        assertThat(host.segments()).hasSize(1);
        assertThat(host.wal().damage()).isEmpty();
    }

    @Test
    void a_close_in_the_middle_of_a_read_is_named() {
        commit(1, 10);
        Wal wal = host.wal();
        files.before("read", host::close);

        assertThatIllegalStateException()
                .isThrownBy(() -> reader.read(1, ALL, ALL))
                .withMessageContaining("closed");
        assertThatIllegalStateException().isThrownBy(reader::lastIndex);
        assertThatIllegalStateException().isThrownBy(wal::reader);
        assertThat(wal.damage()).isEmpty();
    }

    @Test
    void a_reader_of_a_removed_group_shows_nothing_of_its_successor() {
        host.group(5);
        WalReader early = host.wal().reader(5);
        commit(1, 10);
        assertThat(early.read(1, ALL, ALL)).hasSize(1);

        host.remove();
        assertThatIllegalStateException().isThrownBy(() -> host.wal().reader(5)).withMessage("group 5 was removed");
        commit(2, 10);

        assertThatIllegalStateException()
                .isThrownBy(() -> early.read(1, ALL, ALL))
                .withMessageContaining("removed");
        assertThat(host.wal().reader(5).read(1, ALL, ALL)).isEqualTo(host.now().entries());
    }

    @Test
    void damage_costs_only_its_frame_and_the_log_reports_it() {
        commit(3, 1000);
        Path segment = Layout.in(Driver.DATA).segment(1);
        byte[] content = files.content(segment);
        byte[] second = host.now().entries().get(1).data();
        int at = 0;
        while (!Arrays.equals(content, at, at + second.length, second, 0, second.length)) {
            at++;
        }
        files.flip(segment, 8L * at);

        assertThat(reader.read(1, ALL, ALL)).hasSize(1);
        assertThatExceptionOfType(WalCorrupt.class).isThrownBy(() -> reader.read(2, ALL, ALL));
        assertThat(reader.read(3, ALL, ALL)).hasSize(1);
        assertThat(host.wal().unreadableEntries()).containsExactly(new UnreadableEntries(segment, 0, 2, 2));
    }

    @Test
    void a_failed_read_can_be_repeated() {
        commit(1, 10);
        files.failReadAt(files.reads() + 1);

        assertThatExceptionOfType(WalFailed.class).isThrownBy(() -> reader.read(1, ALL, ALL));
        assertThat(reader.read(1, ALL, ALL)).hasSize(1);
    }

    @ParameterizedTest
    @CsvSource({"false, 0, false", "true, 0, true", "true, 40, false"})
    void readers_take_turns_for_a_while_after_a_read_of_the_node(boolean nodeReads, int laterMebibytes, boolean waits)
            throws Exception {
        commit(2, 1 << 20);
        if (nodeReads) {
            assertThat(host.wal().storage().entries(1, 2, ALL)).hasSize(1);
        }
        for (int i = 0; i < laterMebibytes; i++) {
            assertThat(host.wal().reader().read(1, 2, ALL)).hasSize(1);
        }
        FutureTask<List<Entry>> other =
                new FutureTask<>(() -> host.wal().reader().read(2, 3, ALL));
        files.before("read", () -> {
            Thread thread = new Thread(other);
            thread.start();
            while (thread.getState() != Thread.State.WAITING && !other.isDone()) {
                Thread.onSpinWait();
            }
            assertThat(other.isDone()).isNotEqualTo(waits);
            assertThat(host.wal().storage().entries(2, 3, ALL))
                    .as("the node takes no turn")
                    .hasSize(1);
        });

        assertThat(reader.read(1, 2, ALL)).hasSize(1);
        assertThat(other.get(1, TimeUnit.MINUTES)).hasSize(1);
    }

    @Test
    void it_reads_while_the_node_has_the_monitor_of_the_index() {
        commit(2, 10);

        synchronized (host.wal().storage().frames()) {
            assertThat(CompletableFuture.supplyAsync(() -> reader.read(1, ALL, ALL), job -> new Thread(job).start())
                            .orTimeout(1, TimeUnit.MINUTES)
                            .join())
                    .hasSize(2);
        }
    }
}
