package dev.keelraft.wal;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.sun.management.ThreadMXBean;
import dev.keelraft.Readys;
import dev.keelraft.model.Entry;
import dev.keelraft.model.HardState;
import dev.keelraft.model.Snapshot;
import dev.keelraft.testkit.internal.Damage;
import dev.keelraft.wal.files.ForwardingFiles;
import dev.keelraft.wal.files.OpenFile;
import dev.keelraft.wal.internal.directory.Layout;
import java.io.IOException;
import java.lang.management.ManagementFactory;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.util.HashSet;
import java.util.List;
import java.util.Objects;
import java.util.Random;
import java.util.Set;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Tests how a running log finds, reports and loses damage. */
class UnreadableEntriesTest {
    private static final Layout LAYOUT = Layout.in(Driver.DATA);
    private static final long GROUP = 5;
    private static final long OTHER = 6;
    private static final long ALL = Long.MAX_VALUE;
    private static final int ENTRIES = 40;

    private final MemoryFiles files = new MemoryFiles();
    private final Driver host = new Driver(files, Driver.smallOptions(1).withCacheBytes(0)).withOnlyCommands();

    UnreadableEntriesTest() {
        host.create();
        for (int i = 0; i < ENTRIES; i++) {
            for (long group : List.of(OTHER, GROUP)) {
                host.group(group);
                host.commit(500);
            }
        }
        host.sync();
    }

    @Test
    void only_a_read_that_begins_at_the_damage_fails() {
        Path file = damage(12);
        restart();

        assertThat(storage().entries(9, 20, ALL)).isEqualTo(entries(9, 11));
        assertThatThrownBy(() -> storage().entries(12, 20, ALL)).isInstanceOf(WalCorrupt.class);
        assertThat(storage().entries(13, 20, ALL)).isEqualTo(entries(13, 19));
        assertThat(LogState.of(host.wal(), OTHER)).isEqualTo(host.all().get(OTHER));
        assertThat(host.wal().unreadableEntries()).containsExactly(new UnreadableEntries(file, GROUP, 12, 12));
        assertThat(host.wal().damage().orElseThrow()).doesNotContain("refuses");
    }

    @Test
    void a_restored_entry_is_read_at_once_and_survives_a_power_loss_after_a_sync() {
        Path file = damage(12);
        assertThat(Healing.lostIn(host.wal(), host.all())).hasSize(1);

        host.wal().restore(GROUP, entries(1, ENTRIES));

        assertThat(host.wal().damage()).isEmpty();
        assertThat(host.wal().reader(GROUP).read(1, ALL, ALL)).isEqualTo(entries(1, ENTRIES));
        host.sync();
        files.crash(new Random(1), Damage.TORN);
        assertThat(files.exists(file)).isTrue();
        WalVerdict verdict = Driver.inspect(files).readLocked().verdict();
        assertThat(verdict.kind()).isEqualTo(WalVerdict.Kind.DAMAGED);
        assertThat(verdict.unreadable()).isEmpty();
        host.open();
    }

    @Test
    void a_restore_writes_only_what_is_unreadable_even_if_no_read_has_met_it() {
        damage(3);
        long appends = host.wal().stats().appends();

        host.wal().restore(GROUP, entries(1, ENTRIES));
        host.wal().restore(GROUP, entries(1, ENTRIES));
        host.wal().restore(GROUP, List.of());

        assertThat(host.wal().stats().appends()).isEqualTo(appends + 1);
        assertThat(Driver.allOf(host.wal())).isEqualTo(host.all());
    }

    @Test
    void a_restore_skips_what_was_released_meanwhile() {
        damage(12);
        List<Entry> answer = entries(5, 15);
        host.saveSnapshot(10);
        host.release(10);

        host.wal().restore(GROUP, answer);

        assertThat(Driver.allOf(host.wal())).isEqualTo(host.all());
    }

    @Test
    void a_restore_refuses_entries_that_contradict_the_log() {
        damage(12);
        host.entries(1, ENTRIES + 1, 1, 10);
        Entry lost = entries(12, 12).getFirst();
        long appends = host.wal().stats().appends();

        assertRefused(List.of(Entry.normal(2, 12, lost.data())), "has term 1, not 2");
        assertRefused(List.of(lost, entries(14, 14).getFirst()), "not consecutive");
        assertRefused(entries(12, ENTRIES + 1), "after the stored commit index");
        assertRefused(Healing.entriesOf(Objects.requireNonNull(host.all().get(OTHER)), 12, 13), "other payloads");

        assertThat(host.wal().stats().appends()).isEqualTo(appends);
        host.remove();
        assertRefused(List.of(lost), "was removed");
    }

    private void assertRefused(List<Entry> entries, String reason) {
        assertThatThrownBy(() -> host.wal().restore(GROUP, entries))
                .isInstanceOf(WalAppendRefused.class)
                .hasMessageContaining(reason);
    }

    @Test
    void damage_in_the_last_segment_seals_it_so_that_the_log_opens_after_a_kill() {
        restart();
        damage(ENTRIES);
        assertThat(Healing.lostIn(host.wal(), host.all())).hasSize(1);
        assertThat(host.wal().damage().orElseThrow()).contains("An open refuses the log until");

        host.sync();

        assertThat(host.wal().damage().orElseThrow()).doesNotContain("refuses");
        files.crash(new Random(1), Damage.TORN);
        host.openUnread();
        assertThat(Healing.lostIn(host.wal(), host.all())).containsExactly(new Healing.Lost(GROUP, ENTRIES));
    }

    @Test
    void the_copy_of_an_entry_in_the_last_segment_is_in_a_later_one() {
        Path file = damage(ENTRIES);

        host.wal().restore(GROUP, entries(ENTRIES, ENTRIES));

        assertThat(new Forger(files).tail()).isNotEqualTo(file);
        assertThat(host.wal().damage()).isEmpty();
    }

    @Test
    void damage_in_a_segment_without_a_summary_is_reported_although_no_group_needs_it() {
        files.noSpaceFor(
                String.valueOf(LAYOUT.summary(host.segments().getLast()).getFileName()));
        damage(ENTRIES);

        host.wal().restore(GROUP, entries(ENTRIES, ENTRIES));
        host.sync();

        assertThat(host.wal().unreadableEntries()).isEmpty();
        assertThat(host.wal().damage().orElseThrow()).contains("No group needs it", "An open refuses the log until");
        files.noSpaceFor("");
        host.sync();
        assertThat(host.wal().damage()).isEmpty();
        files.crash(new Random(1), Damage.TORN);
        host.open();
    }

    @Test
    void damage_in_a_joined_row_costs_only_its_own_frame_also_after_a_restore_and_an_open() {
        for (int i = 0; i < 100; i++) {
            host.commit(40);
        }
        host.sync();
        Path file = damage(ENTRIES + 30);
        damage(ENTRIES + 31);
        restart();

        assertThat(host.wal().reader(GROUP).read(ENTRIES + 32, ALL, ALL))
                .isEqualTo(entries(ENTRIES + 32, ENTRIES + 100));
        restart();
        assertThat(Healing.lostIn(host.wal(), host.all())).hasSize(2);
        assertThat(host.wal().unreadableEntries())
                .containsExactly(new UnreadableEntries(file, GROUP, ENTRIES + 30, ENTRIES + 31));
        host.wal().restore(GROUP, entries(ENTRIES + 30, ENTRIES + 31));
        restart();
        assertThat(Driver.allOf(host.wal())).isEqualTo(host.all());
    }

    @Test
    void a_scrub_finds_all_old_damage_in_small_steps() {
        Set<UnreadableEntries> expected = new HashSet<>();
        for (long index : List.of(1L, 2L, 17L, 30L)) {
            expected.add(new UnreadableEntries(damage(index), GROUP, index, index));
        }
        restart();

        for (int call = 0; call < 2 * 2 * ENTRIES; call++) {
            assertThat(files.count(() -> host.wal().scrub(1000)).readBytes).isLessThan(4000);
        }

        assertThat(host.wal().unreadableEntries()).hasSameElementsAs(expected);
    }

    @Test
    void a_scrub_copies_no_entry(@TempDir Path directory) {
        WalOptions options = WalOptions.defaults().withSegmentBytes(1 << 20);
        try (Wal wal = Wal.create(directory, new WalIdentity(1, 1), options)) {
            for (long index = 1; index <= 300; index++) {
                wal.append(Readys.of(
                        new HardState(1, 0, index), Snapshot.NONE, List.of(Entry.normal(1, index, new byte[20_000]))));
            }
            wal.sync();
            wal.scrub(ALL);
            ThreadMXBean threads = ManagementFactory.getPlatformMXBean(ThreadMXBean.class);
            long readBefore = wal.stats().readBytes();
            long allocatedBefore = threads.getCurrentThreadAllocatedBytes();

            wal.scrub(ALL);

            assertThat(threads.getCurrentThreadAllocatedBytes() - allocatedBefore)
                    .isLessThan(2_000_000);
            assertThat(wal.stats().readBytes() - readBefore).isGreaterThan(5_000_000);
        }
    }

    @Test
    void a_scrub_begins_at_another_place_after_each_open() {
        damage(25);
        int found = 0;
        for (int open = 0; open < 60; open++) {
            restart();
            host.wal().scrub(4000);
            found += host.wal().damage().isPresent() ? 1 : 0;
        }

        assertThat(found).isBetween(1, 20);
    }

    @Test
    void a_scrub_reads_nothing_of_a_log_with_one_segment_or_a_closed_one() {
        Driver small = new Driver(new MemoryFiles(), Driver.smallOptions(1));
        small.create();
        small.commit(100);
        small.sync();
        Wal closed = host.wal();
        host.close();

        assertThat(small.files().count(() -> small.wal().scrub(ALL)).reads).isZero();
        assertThat(files.count(() -> closed.scrub(ALL)).reads).isZero();
    }

    @Test
    void the_stored_bytes_of_damaged_entries_are_known_without_a_read() {
        damage(12);
        restart();

        FileCounts counts =
                files.count(() -> assertThat(storage().storedBytes(5, 25)).isBetween(20 * 500L, 20 * 700L));

        assertThat(counts.reads).isZero();
        assertThatThrownBy(() -> storage().storedBytes(5, ENTRIES + 2)).isInstanceOf(IndexOutOfBoundsException.class);
    }

    @Test
    void a_block_that_the_disk_cannot_read_costs_only_its_entries() {
        host.close();
        ForwardingFiles failing = new ForwardingFiles(files) {
            @Override
            public OpenFile openToRead(Path path) throws IOException {
                OpenFile file = super.openToRead(path);
                return path.equals(LAYOUT.segment(2)) ? new BadBlock(file, 6000) : file;
            }
        };
        WalVerdict verdict = WalInspection.of(failing, LAYOUT).read().verdict();
        Wal wal = new LogOpener(failing, Driver.DATA, Driver.IDENTITY, Driver.smallOptions(2)).open();

        wal.scrub(ALL);
        wal.scrub(ALL);

        assertThat(verdict.kind()).isEqualTo(WalVerdict.Kind.DAMAGED);
        assertThat(wal.unreadableEntries()).hasSize(1).isEqualTo(verdict.unreadable());
        host.all().forEach((group, whole) -> wal.restore(group, whole.entries()));
        assertThat(Driver.allOf(wal)).isEqualTo(host.all());
    }

    private record BadBlock(OpenFile file, long offset) implements OpenFile {
        @Override
        public void read(ByteBuffer into, long position) throws IOException {
            if (position <= offset && offset < position + into.remaining()) {
                throw new IOException("Input/output error");
            }
            file.read(into, position);
        }

        @Override
        public void write(ByteBuffer from, long position) {
            throw new UnsupportedOperationException();
        }

        @Override
        public void force(boolean metadata) {}

        @Override
        public long size() throws IOException {
            return file.size();
        }

        @Override
        public void close() throws IOException {
            file.close();
        }
    }

    /** Changes a bit of an entry of {@link #GROUP}, and returns its file. */
    private Path damage(long index) {
        String payload = new String(entries(index, index).getFirst().data(), StandardCharsets.ISO_8859_1);
        for (Path file : new Forger(files).segments()) {
            int at = new String(files.content(file), StandardCharsets.ISO_8859_1).indexOf(payload);
            if (at >= 0) {
                files.flip(file, 8L * at);
                return file;
            }
        }
        throw new AssertionError("no segment has entry " + index);
    }

    private void restart() {
        host.close();
        host.openUnread();
    }

    private WalStorage storage() {
        return host.wal().storage(GROUP);
    }

    private List<Entry> entries(long firstIndex, long lastIndex) {
        return Healing.entriesOf(Objects.requireNonNull(host.all().get(GROUP)), firstIndex, lastIndex);
    }
}
