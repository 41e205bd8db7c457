package dev.keelraft.wal;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.keelraft.Readys;
import dev.keelraft.model.Entry;
import dev.keelraft.model.EntryType;
import dev.keelraft.model.HardState;
import dev.keelraft.model.Snapshot;
import dev.keelraft.testkit.internal.Damage;
import dev.keelraft.wal.internal.directory.Layout;
import dev.keelraft.wal.internal.format.Checksum;
import dev.keelraft.wal.internal.format.SegmentHeader;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.HexFormat;
import java.util.List;
import java.util.Objects;
import java.util.Random;
import java.util.stream.Collectors;
import java.util.stream.LongStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Tests the files that let an open skip the old segments. */
class SummaryTest {
    private static final Layout LAYOUT = Layout.in(Driver.DATA);
    private static final WalOptions LARGE_SEGMENTS = Driver.smallOptions(1).withSegmentBytes(4 << 20);

    private final MemoryFiles files = new MemoryFiles();
    private final Driver host = new Driver(files, Driver.smallOptions(1)).withOnlyCommands();

    @ParameterizedTest
    @CsvSource({"1, 1", "1, 30", "200, 1"})
    void an_open_reads_the_last_segment_and_a_small_part_of_the_others(int groups, int entriesInFrame) {
        int segmentBytes = 1 << 20;
        WalOptions options = Driver.smallOptions(1).withSegmentBytes(segmentBytes);
        SteadyLog log = new SteadyLog(groups, options);
        for (int i = 0; i < 16_000 / entriesInFrame; i++) {
            log.members.get(i % groups).append(entriesInFrame, 1500);
        }
        log.wal.sync();
        log.files.kill();
        long oldBytes = (long) segmentBytes * (new Forger(log.files).segments().size() - 1);

        FileCounts counts = log.files.count(() -> Driver.open(log.files, options));

        assertThat(oldBytes).isGreaterThan(20 << 20);
        assertThat(counts.readBytes).isLessThan(2L * segmentBytes + oldBytes * (groups == 1 ? 1 : 4) / 100);
    }

    @Test
    void the_index_of_one_group_takes_under_a_thousandth_of_its_entries_with_and_without_summaries() {
        WalOptions options = Driver.smallOptions(1).withSegmentBytes(1 << 20);
        SteadyLog log = new SteadyLog(1, options);
        log.members.getFirst().append(1, 200);
        long empty = Footprint.of(log.wal).otherBytes();
        for (int i = 0; i < 100_000; i++) {
            log.members.getFirst().append(1, 200);
        }
        // Up to 2,048 rows are not joined yet.
        long limit = empty + 2048 * 20 + log.wal.stats().diskBytes() / 1000;

        assertThat(Footprint.of(log.wal).otherBytes()).isLessThan(limit);
        log.restart();
        assertThat(Footprint.of(log.wal).otherBytes()).isLessThan(limit);
        Driver.deleteSummaries(log.files);
        log.restart();
        assertThat(Footprint.of(log.wal).otherBytes()).isLessThan(limit);
    }

    @Test
    void many_removed_groups_take_little_heap_until_their_segment_has_its_summary() {
        SteadyLog log = withManyRemovals();
        assertThat(Footprint.of(log.wal).otherBytes()).isLessThan(1 << 20);
        log.files.kill();
        Wal again = Driver.open(log.files, LARGE_SEGMENTS);
        assertThat(Footprint.of(again).otherBytes()).isLessThan(1 << 20);

        log = withManyRemovals();
        log.members.getFirst().append(3000, 1000);
        log.wal.sync();
        log.files.flip(LAYOUT.segment(2), 8 * 1_000_000);
        log.files.kill();
        assertThat(Driver.open(log.files, LARGE_SEGMENTS).removedGroups()).hasSize(2000);
    }

    @Test
    void rows_that_have_changed_while_they_waited_in_their_file_give_no_summary() {
        SteadyLog log = withManyRemovals();
        log.files.flip(LAYOUT.summary(2), 8 * 100_000);
        log.members.getFirst().append(3000, 1000);
        log.wal.sync();
        log.files.kill();
        assertThat(Driver.open(log.files.copy(), LARGE_SEGMENTS).removedGroups())
                .hasSize(2000);
        log.files.flip(LAYOUT.segment(2), 8 * 1_000_000);
        assertThatThrownBy(() -> Driver.open(log.files, LARGE_SEGMENTS)).isInstanceOf(WalCorrupt.class);
    }

    /* The first removal begins segment 2. */
    private static SteadyLog withManyRemovals() {
        SteadyLog log = new SteadyLog(1, LARGE_SEGMENTS);
        log.members.getFirst().append(1, 10);
        List<Entry> change = List.of(new Entry(1, 1, EntryType.CONF_CHANGE, new byte[1000]));
        for (long group = 10; group < 2010; group++) {
            log.wal.append(group, Readys.of(new HardState(1, 0, 0), Snapshot.NONE, change));
            log.wal.remove(group);
        }
        log.wal.sync();
        return log;
    }

    @Test
    void joined_rows_return_no_replaced_entry_and_none_of_another_group() {
        Random random = new Random(3);
        Driver busy = new Driver(files, Driver.smallOptions(1).withSegmentBytes(1 << 20)).withOnlyCommands();
        busy.create();
        WalReader reader = busy.wal().reader();
        for (int i = 0; i < 6000; i++) {
            busy.group(random.nextInt(8) == 0 ? 1 : 0);
            LogState now = busy.now();
            long commit = now.hardState().commit();
            long first = random.nextInt(20) == 0 ? commit + 1 : now.lastIndex() + 1;
            long term = Math.max(1, now.lastTerm()) + (random.nextInt(50) == 0 ? 1 : 0);
            busy.append(
                    new HardState(term, 0, Math.max(commit, first - 3)),
                    busy.some(term, first, 1 + random.nextInt(2), 8));
            busy.sync();
            // The reader's last row may grow before the next read.
            long index = Math.max(1, reader.lastIndex() - random.nextInt(40));
            reader.read(index, index + 1, 0)
                    .forEach(entry -> assertThat(entry)
                            .isEqualTo(Objects.requireNonNull(busy.all().get(0L))
                                    .entries()
                                    .get((int) index - 1)));
        }

        assertThat(Driver.allOf(busy.wal())).isEqualTo(busy.all());
        busy.close();
        busy.open();
    }

    @Test
    void a_reader_continues_in_a_row_that_has_grown() {
        Driver busy = new Driver(files, Driver.smallOptions(1).withSegmentBytes(1 << 20)).withOnlyCommands();
        busy.create();
        busy.commit(8);
        busy.commit(8);
        busy.commit(8);
        busy.sync();
        WalReader reader = busy.wal().reader();
        assertThat(reader.read(2, 3, 0)).hasSize(1);
        for (int i = 0; i < 1100; i++) {
            busy.commit(8);
            busy.sync();
        }

        assertThat(reader.read(3, 5, 1000)).isEqualTo(busy.now().entries().subList(2, 4));
    }

    @Test
    void a_summary_with_any_changed_byte_is_written_again() {
        fill(6);
        host.close();
        byte[] whole = files.content(LAYOUT.summary(2));
        for (int at = 0; at < whole.length; at++) {
            MemoryFiles changed = files.copy();
            changed.flip(LAYOUT.summary(2), 8L * at + at % 8);
            Driver.open(changed, Driver.smallOptions(1)).close();
            assertThat(changed.content(LAYOUT.summary(2))).as("byte %s", at).isEqualTo(whole);
        }
    }

    @Test
    void a_summary_that_breaks_a_rule_or_is_malformed_costs_one_slow_open() {
        fill(6);
        host.close();
        byte[] whole = files.content(LAYOUT.summary(2));
        // The kind of the first row, a reserved byte of its record, the last commit index, and a number without an end.
        for (int[] change : new int[][] {{40, 9}, {49, 1}, {whole.length - 5, 100}, {whole.length - 5, -1}}) {
            ByteBuffer forged = ByteBuffer.wrap(whole.clone())
                    .order(ByteOrder.LITTLE_ENDIAN)
                    .put(change[0], (byte) change[1]);
            files.put(
                    LAYOUT.summary(2),
                    forged.putInt(whole.length - 4, new Checksum().of(forged, 0, whole.length - 4))
                            .array());
            assertThat(Driver.inspect(files).read().verdict().kind()).isEqualTo(WalVerdict.Kind.CLEAN);

            host.open();
            host.close();

            assertThat(files.content(LAYOUT.summary(2))).isEqualTo(whole);
        }
    }

    @Test
    void a_damaged_segment_whose_summary_cannot_be_read_is_refused_and_keeps_that_summary() {
        fill(6);
        host.close();
        files.flip(LAYOUT.segment(2), 8 * 6000);
        files.remove(LAYOUT.summary(1));
        files.flip(LAYOUT.summary(2), 400);
        int operations = files.operations();

        assertThatThrownBy(host::openUnread)
                .isInstanceOf(WalCorrupt.class)
                .hasMessageContaining("0000000000000002.wal");

        assertThat(files.operations()).isEqualTo(operations);
        files.flip(LAYOUT.summary(2), 400);
        host.openUnread();
    }

    /* The segment's first frames have the same places, indexes and terms in both histories. */
    @ParameterizedTest
    @CsvSource({"6, 0, 0", "6, 1, 0", "1, 0, 1"})
    void a_segment_of_a_copy_that_has_run_by_itself_is_refused(int itsEntries, int addedTerm, int restarts) {
        host.create();
        host.close();
        Driver copy = host.copy();
        writeMarked(host, 'a', 6, 0);
        writeMarked(copy, 'b', itsEntries, addedTerm);
        for (int i = 0; i < restarts; i++) {
            writeMarked(copy, 'b', 0, 0);
        }

        files.put(LAYOUT.segment(1), copy.files().content(LAYOUT.segment(1)));

        assertThatThrownBy(host::openUnread).isInstanceOf(WalCorrupt.class);
        assertThat(Driver.inspect(files).read().verdict().kind()).isEqualTo(WalVerdict.Kind.CORRUPT);
    }

    private static void writeMarked(Driver host, char mark, int entries, int addedTerm) {
        host.open();
        for (int index = 1; index <= entries; index++) {
            byte[] payload = new byte[2000];
            payload[0] = (byte) (index == 1 ? mark : 0);
            long term = index == 1 ? 1 : 1 + addedTerm;
            host.append(new HardState(term, 0, 0), List.of(Entry.normal(term, index, payload)));
            host.sync();
        }
        host.close();
    }

    @Test
    void a_refusal_names_the_damage_that_stops_the_open_and_not_older_damage() {
        fill(6);
        host.close();
        files.flip(LAYOUT.segment(1), 8 * 6000);
        Path last = new Forger(files).tail();
        files.flip(last, 8 * 6000);

        assertThatThrownBy(host::openUnread)
                .hasMessageContaining(last.toString())
                .hasMessage(Driver.inspect(files).read().verdict().text());
    }

    @Test
    void without_space_for_a_summary_the_log_continues_and_the_next_open_writes_it() {
        files.noSpaceFor("0000000000000001.sum");
        fill(6);
        assertThat(new Forger(files).summaries()).containsExactly(LAYOUT.summary(2));
        host.close();
        host.open();
        files.noSpaceFor("");
        host.close();

        host.open();

        assertThat(new Forger(files).summaries()).containsExactly(LAYOUT.summary(1), LAYOUT.summary(2));
        files.crash(new Random(1), Damage.TORN);
        files.flip(LAYOUT.segment(1), 8 * 6000);
        host.openUnread();
    }

    @Test
    void a_full_disk_at_any_step_of_a_new_segment_loses_nothing() {
        fill(2);
        host.close();
        for (int step = 1; step < 16; step++) {
            Driver tried = host.copy();
            tried.open();
            tried.files().noSpaceAt(tried.files().operations() + step, new Random(step));
            try {
                tried.commit(3000);
            } catch (WalSpaceExhausted e) {
                assertThat(tried.files().failed()).doesNotEndWith(".sum");
                tried.withdraw();
            }
            tried.files().noSpaceAt(0, new Random(step));
            tried.commit(3000);
            tried.sync();
            tried.files().crash(new Random(step), Damage.TORN);
            tried.open();
            assertThat(new Forger(tried.files()).summaries())
                    .hasSize(tried.segments().size() - 1);
        }
    }

    @Test
    void a_summary_is_deleted_with_its_segment_and_an_open_deletes_those_without_one() {
        fill(8);
        byte[] first = files.content(LAYOUT.summary(1));
        host.saveSnapshot(4);
        host.release(4);
        assertThat(new Forger(files).summaries()).containsExactly(LAYOUT.summary(3));
        host.close();
        LongStream.of(1, 4, 9).forEach(orphan -> files.put(LAYOUT.summary(orphan), first));
        assertThat(Driver.inspect(files).read().others())
                .extracting(WalReport.OtherFile::meaning)
                .containsExactly(WalReport.Meaning.RELEASED_SEGMENT);

        host.open();

        assertThat(new Forger(files).summaries()).containsExactly(LAYOUT.summary(3));
    }

    @Test
    void a_summary_has_the_bytes_on_the_page() throws IOException {
        host.create();
        host.append(new HardState(1, 7, 0), commands(1, 1, 2));
        host.append(new HardState(1, 7, 2), commands(1, 3, 130));
        host.append(HardState.EMPTY, List.of(Entry.normal(1, 131, new byte[0]), Entry.normal(2, 132, new byte[9])));
        host.entries(2, 133, 1, SegmentHeader.BYTES);
        String page = Files.readString(Path.of("docs/format.md"));
        String example =
                page.substring(page.indexOf("4b45454c53554d31"), page.indexOf("```", page.indexOf("4b45454c53554d31")));

        assertThat(HexFormat.of().formatHex(files.content(LAYOUT.summary(1))))
                .isEqualTo(example.lines()
                        .map(line -> line.replaceAll("#.*| ", ""))
                        .collect(Collectors.joining()));
    }

    private static List<Entry> commands(long term, long first, long last) {
        return LongStream.rangeClosed(first, last)
                .mapToObj(index -> Entry.normal(term, index, new byte[0]))
                .toList();
    }

    /* Each segment takes two entries. */
    private void fill(int entries) {
        host.create();
        for (int i = 0; i < entries; i++) {
            host.commit(3000);
        }
        host.sync();
    }
}
