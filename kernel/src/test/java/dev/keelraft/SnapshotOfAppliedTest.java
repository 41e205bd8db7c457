package dev.keelraft;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIllegalStateException;

import dev.keelraft.model.Body;
import dev.keelraft.model.ConfChange;
import dev.keelraft.model.ConfState;
import dev.keelraft.model.Entry;
import dev.keelraft.model.EntryType;
import dev.keelraft.model.HardState;
import dev.keelraft.model.Message;
import dev.keelraft.model.MessageType;
import dev.keelraft.model.Snapshot;
import java.util.List;
import java.util.Random;
import org.junit.jupiter.api.Test;

/** The node describes the applied state, or says that no snapshot can be stored. */
class SnapshotOfAppliedTest {
    private static final byte[] DATA = {7};
    private static final ConfState MEMBERS = ConfState.of(List.of(1L, 2L));
    private static final Snapshot FIRST = new Snapshot(5, 1, MEMBERS, DATA);

    private final RaftConfig config = RaftConfig.builder(1, new Random(1)).build();
    private final MemoryStorage storage = new MemoryStorage(FIRST);

    /** Restarts with a command at index 6, and the addition of voter 3 at index 7. */
    private RawNode restart(long commit, Applied applied) {
        ConfChange add = ConfChange.of(new ConfChange.Change(ConfChange.ChangeType.ADD_VOTER, 3));
        storage.append(
                Snapshot.NONE,
                new HardState(4, 0, commit),
                List.of(new Entry(2, 6, EntryType.NORMAL, DATA), new Entry(3, 7, add.entryType(), add.encode())));
        return RawNode.restart(config, storage, applied);
    }

    private void handleReady(RawNode node) {
        Ready ready = node.ready();
        storage.append(ready.snapshot(), ready.hardState(), ready.entries());
        ready.committedEntries().stream()
                .filter(entry -> entry.type().isConfChange())
                .forEach(node::applyConfChange);
        node.advance(ready);
    }

    @Test
    void it_has_the_term_and_the_members_of_the_applied_index() {
        RawNode node = restart(6, Applied.of(FIRST));
        assertThat(node.snapshotOfApplied(DATA)).contains(FIRST);
        handleReady(node);
        assertThat(node.snapshotOfApplied(DATA)).contains(new Snapshot(6, 2, MEMBERS, DATA));
    }

    @Test
    void it_is_refused_while_entries_are_being_applied() {
        RawNode node = restart(7, Applied.of(FIRST));
        Ready ready = node.ready();
        ConfState three = node.applyConfChange(ready.committedEntries().get(1)).confState();
        assertThatIllegalStateException()
                .isThrownBy(() -> node.snapshotOfApplied(DATA))
                .withMessageContainingAll("up to index 7", "up to 5", "call advance or applied");
        node.advance(ready);
        assertThat(node.snapshotOfApplied(DATA)).contains(new Snapshot(7, 3, three, DATA));
    }

    @Test
    void there_is_none_until_a_leaders_snapshot_is_installed() {
        RawNode node = restart(5, Applied.of(FIRST));
        handleReady(node);
        Snapshot newer = new Snapshot(20, 4, ConfState.of(List.of(1L, 2L, 9L)), DATA);
        node.step(new Message(MessageType.INSTALL_SNAPSHOT, 2, 1, 4, new Body.InstallSnapshot(newer)));
        assertThat(node.snapshotOfApplied(DATA)).isEmpty();
        handleReady(node);
        assertThat(node.snapshotOfApplied(DATA)).contains(newer);
    }

    @Test
    void there_is_none_until_the_log_can_know_that_its_index_is_committed() {
        RawNode node = restart(5, new Applied(6, MEMBERS));
        assertThat(node.snapshotOfApplied(DATA)).isEmpty();
        handleReady(node);
        assertThat(node.snapshotOfApplied(DATA)).contains(new Snapshot(6, 2, MEMBERS, DATA));
    }

    @Test
    void there_is_none_before_the_first_entry() {
        assertThat(RawNode.join(config, new MemoryStorage()).snapshotOfApplied(DATA))
                .isEmpty();
        assertThat(Applied.of(Snapshot.NONE)).isEqualTo(Applied.NOTHING);
    }
}
