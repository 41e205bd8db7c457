package dev.keelraft;

import static dev.keelraft.TestNode.entries;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.keelraft.model.ConfChange;
import dev.keelraft.model.ConfChange.ChangeType;
import dev.keelraft.model.ConfState;
import dev.keelraft.model.Entry;
import dev.keelraft.model.EntryType;
import dev.keelraft.model.HardState;
import dev.keelraft.model.Snapshot;
import java.util.List;
import org.assertj.core.api.ThrowableAssert.ThrowingCallable;
import org.junit.jupiter.api.Test;

/** Tests which calls {@link MemoryStorage} refuses, and which unusual calls of correct hosts it accepts. */
class StorageChecksTest {
    private static final ConfState THREE = TestNode.confState(3);
    private static final ConfState FOUR = TestNode.confState(4);
    private static final byte[] DATA = {42};

    private final MemoryStorage storage = new MemoryStorage(snapshot(3, 2));

    /* Entries 4 to 8, committed up to 6. */
    StorageChecksTest() {
        storage.append(Snapshot.NONE, new HardState(5, 1, 6), entries(4, 2, 2, 3, 3, 4));
    }

    @Test
    void a_hard_state_takes_nothing_back() {
        assertHardStateRefused(new HardState(4, 1, 6), "term goes back from 5 to 4");
        assertHardStateRefused(new HardState(5, 2, 6), "changes from 1 to 2");
        assertHardStateRefused(new HardState(5, 0, 6), "changes from 1 to 0");
        assertHardStateRefused(new HardState(6, 0, 5), "commit index goes back from 6 to 5");
        storage.setHardState(new HardState(6, 0, 6));
        storage.setHardState(new HardState(6, 2, 6));
    }

    private void assertHardStateRefused(HardState hardState, String why) {
        assertRefused(() -> storage.setHardState(hardState), why, "in order");
        assertRefused(() -> storage.append(Snapshot.NONE, hardState, entries(9, 4)), why);
    }

    @Test
    void the_parts_of_a_ready_agree_or_none_is_stored() {
        assertRefused(() -> storage.append(Snapshot.NONE, new HardState(5, 1, 9), List.of()), "index 9", "entry at 8");
        assertRefused(() -> storage.append(Snapshot.NONE, new HardState(5, 1, 8), entries(7, 5)), "entry at 7");
        assertRefused(() -> storage.append(Snapshot.NONE, new HardState(5, 1, 7), entries(9, 6)), "term 6", "term 5");
        assertRefused(() -> storage.append(snapshot(7, 5), new HardState(5, 1, 7), entries(9, 5)), "follow entry 7");
        assertRefused(() -> storage.append(snapshot(5, 2), new HardState(6, 0, 6), entries(6, 3)), "saveSnapshot");
    }

    @Test
    void entries_have_no_gap_and_no_falling_term() {
        assertRefused(() -> storage.append(entries(10, 5)), "entry 10 of term 5 cannot follow entry 8");
        assertRefused(() -> storage.append(List.of(Entry.normal(5, 7, DATA), Entry.normal(5, 9, DATA))), "entry 9");
        assertRefused(() -> storage.append(entries(9, 3)), "of term 3 cannot follow entry 8 of term 4");
        assertRefused(() -> storage.append(entries(7, 5, 4)), "of term 4 cannot follow entry 7 of term 5");
    }

    @Test
    void committed_entries_can_be_repeated_but_not_changed_or_removed() {
        assertRefused(() -> storage.append(entries(6, 5)), "would replace", "committed up to 6");
        assertRefused(() -> storage.append(List.of(Entry.normal(3, 6, DATA))), "would replace");
        assertRefused(() -> storage.append(entries(5, 2)), "would end at 5", "committed up to 6");
        storage.append(entries(5, 2, 3, 5));
        assertThat(storage.term(7)).isEqualTo(5);
    }

    @Test
    void a_hard_state_may_come_before_the_entries_that_it_commits() {
        storage.setHardState(new HardState(5, 1, 9));
        storage.append(entries(7, 5));
        storage.append(entries(8, 5, 5, 5));
        assertRefused(() -> storage.append(entries(9, 6)), "committed up to 9");
        storage.setHardState(new HardState(5, 1, 10));
        assertRefused(() -> storage.append(entries(10, 6)), "committed up to 10");
    }

    @Test
    void a_hard_state_may_come_before_its_snapshot() {
        storage.setHardState(new HardState(5, 1, 8));
        storage.installSnapshot(snapshot(7, 5));
        storage.append(entries(8, 5));
        assertThat(storage.term(8)).isEqualTo(5);
    }

    @Test
    void an_installed_snapshot_loses_neither_committed_entries_nor_the_members() {
        assertRefused(() -> storage.installSnapshot(snapshot(5, 2)), "at 5", "committed up to 6", "saveSnapshot");
        assertRefused(() -> storage.installSnapshot(snapshot(6, 5)), "term 3, not 5");
        assertRefused(() -> storage.installSnapshot(new Snapshot(9, 5, ConfState.EMPTY, DATA)), "no voters");
    }

    @Test
    void a_log_may_begin_at_a_snapshot_that_has_only_an_index_and_a_term() {
        MemoryStorage loaded = new MemoryStorage(new Snapshot(3, 2, ConfState.EMPTY, DATA));
        loaded.append(entries(4, 2));
        loaded.saveSnapshot(snapshot(4, 2));
        assertThat(loaded.snapshot().confState()).isEqualTo(THREE);
    }

    @Test
    void a_saved_snapshot_has_the_term_of_its_entry_and_valid_members() {
        assertRefused(() -> storage.saveSnapshot(snapshot(6, 5)), "term 3, not 5", "term of the entry");
        assertRefused(() -> storage.saveSnapshot(new Snapshot(6, 3, ConfState.EMPTY, DATA)), "no voters");
        ConfState invalid = ConfState.of(List.of(1L), List.of(1L));
        assertRefused(() -> storage.saveSnapshot(new Snapshot(6, 3, invalid, DATA)), "invalid", "applyConfChange");
    }

    @Test
    void members_change_only_with_an_entry() {
        ConfChange add = ConfChange.v1(0, ChangeType.ADD_VOTER, 4, DATA);
        storage.append(List.of(new Entry(5, 9, EntryType.CONF_CHANGE, add.encode())));
        assertRefused(() -> storage.saveSnapshot(new Snapshot(9, 5, TestNode.confState(5), DATA)), "3 has " + THREE);
        assertRefused(() -> storage.saveSnapshot(new Snapshot(8, 4, FOUR, DATA)), "8 has " + FOUR, "3 has " + THREE);
        storage.saveSnapshot(new Snapshot(9, 5, FOUR, DATA));
        assertRefused(() -> storage.saveSnapshot(snapshot(9, 5)), "no entry between them");
    }

    @Test
    void a_snapshot_after_the_stored_commit_index_protects_its_entries() {
        storage.saveSnapshot(snapshot(8, 4));
        assertRefused(() -> storage.append(entries(8, 5)), "committed up to 8");
    }

    @Test
    void compaction_ends_at_the_saved_snapshot() {
        storage.saveSnapshot(snapshot(5, 2));
        assertRefused(() -> storage.compact(6), "compact to 6", "snapshot is at 5", "save a newer snapshot");
        storage.compact(5);
        assertRefused(() -> storage.compact(6), "snapshot is at 5");
    }

    @Test
    void a_host_may_always_compact_before_it_makes_the_snapshot() {
        storage.compact(4);
        storage.saveSnapshot(snapshot(4, 2));
        storage.compact(6);
        assertRefused(() -> storage.saveSnapshot(snapshot(5, 2)), "at 5 is outside the log, [6, 8]");
        storage.saveSnapshot(new Snapshot(6, 3, FOUR, DATA));
    }

    private void assertRefused(ThrowingCallable call, String... parts) {
        List<Object> before = contents();
        assertThatThrownBy(call).isInstanceOf(IllegalArgumentException.class).hasMessageContainingAll(parts);
        assertThat(contents()).isEqualTo(before);
    }

    private List<Object> contents() {
        return List.of(
                storage.hardState(),
                storage.snapshot(),
                storage.entries(storage.firstIndex(), storage.lastIndex() + 1, RaftConfig.NO_LIMIT));
    }

    private static Snapshot snapshot(long index, long term) {
        return new Snapshot(index, term, THREE, DATA);
    }

    @Test
    void the_first_snapshot_has_the_first_voters() {
        MemoryStorage founded = new MemoryStorage();
        founded.append(FirstVoters.entries(THREE.voters()));
        founded.append(entries(4, 2));
        assertThatThrownBy(() -> founded.saveSnapshot(new Snapshot(4, 2, FOUR, DATA)))
                .hasMessageContainingAll("4 has " + FOUR, "3 has " + THREE);
        assertThatThrownBy(() -> founded.saveSnapshot(new Snapshot(2, 1, ConfState.of(List.of(1L, 9L)), DATA)))
                .hasMessageContaining("3 has " + THREE);
        founded.saveSnapshot(new Snapshot(2, 1, TestNode.confState(2), DATA));
        founded.saveSnapshot(snapshot(4, 2));
    }
}
