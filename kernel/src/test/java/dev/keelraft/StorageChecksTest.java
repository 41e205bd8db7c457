package dev.keelraft;

import static dev.keelraft.TestNode.entries;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.keelraft.model.ConfState;
import dev.keelraft.model.Entry;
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
    void a_term_has_one_vote() {
        assertRefused(() -> storage.setHardState(new HardState(5, 2, 6)), "changes from 1 to 2");
        storage.setHardState(new HardState(6, 0, 6));
        storage.setHardState(new HardState(6, 2, 6));
    }

    @Test
    void no_part_of_a_refused_ready_is_stored() {
        assertRefused(() -> storage.append(snapshot(8, 5), new HardState(5, 2, 8), entries(9, 5)), "vote of term 5");
        assertRefused(() -> storage.append(snapshot(7, 5), new HardState(5, 1, 7), entries(9, 5)), "follow entry 7");
        assertRefused(() -> storage.append(snapshot(2, 2), new HardState(6, 0, 6), entries(3, 3)), "is older");
        assertRefused(() -> storage.append(Snapshot.NONE, new HardState(6, 0, 6), entries(10, 6)), "follow entry 8");
    }

    @Test
    void entries_have_no_gap_and_no_falling_term() {
        assertRefused(() -> storage.append(entries(10, 5)), "entry 10 of term 5 cannot follow entry 8");
        assertRefused(() -> storage.append(List.of(Entry.normal(5, 7, DATA), Entry.normal(5, 9, DATA))), "entry 9");
        assertRefused(() -> storage.append(entries(9, 3)), "of term 3 cannot follow entry 8 of term 4");
        assertRefused(() -> storage.append(entries(7, 5, 4)), "of term 4 cannot follow entry 7 of term 5");
    }

    @Test
    void a_hard_state_may_come_before_or_after_its_entries() {
        storage.append(Snapshot.NONE, new HardState(5, 1, 9), List.of());
        storage.append(entries(7, 5, 5, 5));
        storage.append(Snapshot.NONE, new HardState(5, 1, 9), entries(10, 6));
        storage.setHardState(new HardState(6, 0, 10));
        assertThat(storage.entries(7, 11, RaftConfig.NO_LIMIT)).isEqualTo(entries(7, 5, 5, 5, 6));
    }

    @Test
    void a_hard_state_may_come_before_its_snapshot() {
        storage.setHardState(new HardState(5, 1, 8));
        storage.installSnapshot(snapshot(7, 5));
        storage.append(entries(8, 5));
        assertThat(storage.term(8)).isEqualTo(5);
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
    void a_snapshot_may_be_saved_before_or_after_a_compaction() {
        storage.saveSnapshot(snapshot(4, 2));
        storage.compact(6);
        storage.saveSnapshot(snapshot(5, 2));
        storage.saveSnapshot(new Snapshot(6, 3, FOUR, DATA));
        assertThat(storage.snapshot().confState()).isEqualTo(FOUR);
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
}
