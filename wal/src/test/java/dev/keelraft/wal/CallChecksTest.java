package dev.keelraft.wal;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.assertj.core.api.Assertions.catchThrowable;

import dev.keelraft.ForcedConfiguration;
import dev.keelraft.MemoryStorage;
import dev.keelraft.RaftConfig;
import dev.keelraft.RawNode;
import dev.keelraft.Readys;
import dev.keelraft.model.ConfChange;
import dev.keelraft.model.ConfChange.ChangeType;
import dev.keelraft.model.ConfState;
import dev.keelraft.model.Entry;
import dev.keelraft.model.EntryType;
import dev.keelraft.model.HardState;
import dev.keelraft.model.Snapshot;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.SplittableRandom;
import java.util.stream.LongStream;
import net.jqwik.api.Example;
import org.assertj.core.api.ThrowableAssert.ThrowingCallable;

/** Tests the contradictions that the log refuses at a call, and that a log which has stored them still opens. */
class CallChecksTest {
    private static final byte[] DATA = {1, 2, 3};
    private static final ConfState ONE = ConfState.of(List.of(1L));
    private static final ConfState TWO = ConfState.of(List.of(1L, 2L));
    private static final ConfState STRANGER = ConfState.of(List.of(1L, 9L));

    private final MemoryFiles files = new MemoryFiles();
    private final SnapshotFile file;
    private Wal wal = Driver.create(files, Driver.smallOptions(1));

    /* Entries 1 to 8 of term 2, committed up to 7. Entry 5 changes the members. */
    CallChecksTest() throws IOException {
        Path path = wal.snapshotDirectory().resolve("state");
        files.put(path, DATA);
        file = SnapshotFile.of(files, path);
        append(
                new HardState(2, 1, 7),
                LongStream.rangeClosed(1, 8)
                        .mapToObj(index -> index == 5 ? change(index) : Entry.normal(2, index, DATA))
                        .toArray(Entry[]::new));
    }

    @Example
    void a_snapshot_needs_voters() throws IOException {
        PreparedSnapshot prepared = wal.prepare(file);
        assertRefused(() -> save(3, ConfState.EMPTY), "at 3 has no voters", "applyConfChange");
        assertRefused(() -> wal.saveSnapshot(snapshot(3, ConfState.of(List.of(), List.of(1L))), prepared), "no voters");
        save(3, ONE);
    }

    @Example
    void the_log_accepts_the_same_configurations_as_the_kernel() {
        int accepted = 0;
        for (int bits = 0; bits < 1 << 10; bits++) {
            ConfState members = new ConfState(
                    ids(bits),
                    ids(bits >> 2),
                    ids(bits >> 4),
                    ids(bits >> 6),
                    (bits & 256) != 0,
                    bits < 512 ? List.of() : List.of(new ConfState.Incarnation(1, 9)));
            MemoryStorage reference = new MemoryStorage();
            reference.append(List.of(change(1)));
            boolean isValid = catchThrowable(() -> reference.saveSnapshot(snapshot(1, members))) == null;
            assertThat(catchThrowable(() -> CallChecks.checkFirstSnapshot(snapshot(1, members))) == null)
                    .as("%s", members)
                    .isEqualTo(isValid);
            accepted += isValid ? 1 : 0;
        }
        assertThat(accepted).isBetween(10, 100);
    }

    private static List<Long> ids(int bits) {
        return LongStream.of(1, 2).filter(id -> (bits & id) != 0).boxed().toList();
    }

    @Example
    void members_change_only_with_an_entry() {
        save(2, ONE);
        assertRefused(() -> save(2, TWO), ONE.toString(), TWO.toString());
        assertRefused(() -> save(4, TWO), "at 4 has " + TWO, "at 2 has " + ONE, "applyConfChange");
        save(4, ONE);
        save(5, TWO);
        append(new HardState(2, 1, 9), change(9));
        assertRefused(() -> save(8, ONE), "no entry between them");
        save(9, ONE);
    }

    @Example
    void the_first_snapshot_has_the_first_voters() throws IOException {
        for (boolean savesAmongThem : List.of(false, true)) {
            MemoryFiles disk = new MemoryFiles();
            Wal founded = Driver.create(disk, Driver.smallOptions(1));
            Path path = founded.snapshotDirectory().resolve("state");
            disk.put(path, DATA);
            SnapshotFile state = SnapshotFile.of(disk, path);
            RaftConfig config = RaftConfig.builder(1, new SplittableRandom(1)).build();
            founded.append(
                    RawNode.bootstrap(config, founded.storage(), TWO.voters()).ready());
            founded.append(Readys.of(new HardState(2, 1, 3), Snapshot.NONE, List.of(Entry.normal(2, 3, DATA))));
            assertThatThrownBy(() -> founded.saveSnapshot(snapshot(3, ONE), state))
                    .isInstanceOf(WalAppendRefused.class)
                    .hasMessageContainingAll("at 3 has " + ONE, "at 2 has " + TWO);
            founded.close();
            Wal opened = Driver.open(disk, Driver.smallOptions(2));
            for (Snapshot wrong : List.of(snapshot(3, ONE), new Snapshot(1, 1, STRANGER, DATA))) {
                assertThatThrownBy(() -> opened.saveSnapshot(wrong, state)).hasMessageContaining("at 2 has " + TWO);
            }
            if (savesAmongThem) {
                opened.saveSnapshot(new Snapshot(1, 1, ONE, DATA), state);
            }
            opened.saveSnapshot(snapshot(3, TWO), state);
        }
    }

    @Example
    void a_change_explains_only_the_members_that_it_names() {
        save(2, ONE);
        assertRefused(() -> save(6, STRANGER), "at 6 has " + STRANGER, "at 2 has " + ONE);
        wal.release(2);
        reopen();
        assertRefused(() -> save(6, STRANGER), "at 6 has " + STRANGER, "at 2 has " + ONE);
        assertRefused(() -> save(4, TWO), "no entry between them");
        save(6, TWO);
    }

    @Example
    void a_replaced_change_explains_nothing() {
        save(6, ONE);
        append(HardState.EMPTY, change(9));
        append(new HardState(3, 1, 9), Entry.normal(3, 9, DATA));
        assertRefused(() -> wal.saveSnapshot(new Snapshot(9, 3, TWO, DATA), file), "no entry between them");
        reopen();
        assertRefused(() -> wal.saveSnapshot(new Snapshot(9, 3, TWO, DATA), file), "no entry between them");
    }

    @Example
    void a_change_of_members_counts_after_a_restart() {
        save(4, ONE);
        reopen();
        assertRefused(() -> save(4, TWO), "no entry between them");
        save(5, TWO);
    }

    @Example
    void a_snapshot_after_the_stored_commit_index_waits_for_its_ready() {
        assertRefused(() -> save(8, TWO), "at 8 is not in [0, 7]", "append the node's Readys");
        append(new HardState(2, 1, 8));
        save(8, TWO);
    }

    @Example
    void a_wrong_index_or_term_is_refused_with_its_remedy() {
        save(3, ONE);
        assertRefused(() -> save(2, ONE), "at 2 is not in [3, 7]", "Drop this snapshot");
        assertRefused(
                () -> wal.saveSnapshot(new Snapshot(4, 3, ONE, DATA), file), "term 2, not 3", "term of the entry");
        assertRefused(() -> wal.release(4), "up to 4", "release only up to 3");
    }

    @Example
    void a_group_begins_with_a_term_and_voters() throws IOException {
        PreparedSnapshot prepared = wal.prepare(file);
        assertRefused(() -> wal.begin(1, snapshot(3, ConfState.EMPTY), prepared), "no voters", "first members");
        assertRefused(() -> wal.begin(1, new Snapshot(3, 0, ONE, DATA), prepared), "index 3 of term 0");
        wal.begin(1, snapshot(3, ONE), prepared);
    }

    @Example
    void an_entry_has_no_higher_term_than_the_hard_state() {
        Entry entry = Entry.normal(4, 9, DATA);
        assertRefused(() -> append(HardState.EMPTY, entry), "has term 4", "has term 2", "every Ready");
        assertRefused(() -> append(new HardState(3, 0, 7), entry), "has term 4", "has term 3");
        append(new HardState(4, 0, 7), entry);
    }

    @Example
    void a_configuration_that_was_forced_for_a_shorter_log_replaces_no_entry() {
        assertRefused(() -> wal.forceConfiguration(forcedAt(8)), "ends at 7", "ends at 8", "forceConfiguration");
        wal.forceConfiguration(forcedAt(9));
    }

    private static ForcedConfiguration forcedAt(long index) {
        return new ForcedConfiguration(List.of(Entry.normal(99, index, DATA)), new HardState(99, 0, index), ONE);
    }

    @Example
    void a_stored_snapshot_without_voters_opens_but_releases_nothing_until_it_is_replaced() {
        wal.storeSnapshot(0, snapshot(3, ConfState.EMPTY), file, null);
        reopen();
        assertThat(wal.recovered().snapshot()).isEqualTo(snapshot(3, ConfState.EMPTY));
        assertRefused(() -> wal.release(3), "no voters", "before you release");
        save(3, ONE);
        wal.release(3);
    }

    @Example
    void a_stored_entry_with_a_higher_term_than_the_hard_state_opens() {
        wal.sync();
        files.kill();
        new Forger(files).append(records -> records.entry(Entry.normal(4, 9, DATA)));
        assertThat(Driver.open(files, Driver.smallOptions(2)).storage().term(9)).isEqualTo(4);
    }

    private void assertRefused(ThrowingCallable call, String... parts) {
        wal.sync();
        Map<Long, LogState> before = Driver.allOf(wal);
        int operations = files.operations();
        assertThatThrownBy(call)
                .isInstanceOf(WalAppendRefused.class)
                .hasMessageContainingAll(parts)
                .hasMessageNotContaining("stop the member");
        wal.sync();
        assertThat(files.operations()).isEqualTo(operations);
        assertThat(Driver.allOf(wal)).isEqualTo(before);
    }

    private void reopen() {
        wal.close();
        wal = Driver.open(files, Driver.smallOptions(2));
    }

    private void append(HardState hardState, Entry... entries) {
        wal.append(Readys.of(hardState, Snapshot.NONE, List.of(entries)));
    }

    private void save(long index, ConfState members) {
        wal.saveSnapshot(snapshot(index, members), file);
    }

    private static Snapshot snapshot(long index, ConfState members) {
        return new Snapshot(index, 2, members, DATA);
    }

    private static Entry change(long index) {
        return new Entry(
                2,
                index,
                EntryType.CONF_CHANGE,
                ConfChange.v1(0, ChangeType.ADD_VOTER, 2, DATA).encode());
    }
}
