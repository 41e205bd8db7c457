package dev.keelraft.wal.internal.state;

import static org.assertj.core.api.Assertions.assertThat;

import dev.keelraft.model.HardState;
import dev.keelraft.model.Snapshot;
import dev.keelraft.wal.Driver;
import dev.keelraft.wal.SnapshotFile;
import java.util.List;
import net.jqwik.api.Example;

class GroupStateTest {
    @Example
    void a_group_that_has_stored_anything_at_all_is_not_empty() {
        SavedSnapshot saved =
                new SavedSnapshot(new Snapshot(4, 2, Driver.MEMBERS, new byte[0]), new SnapshotFile("a.snap", 1, 2));
        assertThat(new GroupState().isEmpty()).isTrue();
        for (GroupState stored : List.of(
                new GroupState(new HardState(1, 0, 0), List.of(), 0, 0, 0, 0),
                new GroupState(HardState.EMPTY, List.of(saved), 0, 0, 0, 0),
                new GroupState(HardState.EMPTY, List.of(), 0, 0, 1, 1))) {
            assertThat(stored.isEmpty()).as("%s", stored).isFalse();
        }
    }

    /** Every field of the state at the beginning of a segment must agree with the frames before the segment. */
    @Example
    void a_state_that_differs_in_anything_disagrees() {
        HardState hardState = new HardState(3, 1, 5);
        GroupState state = new GroupState(hardState, List.of(), 4, 2, 9, 3);
        assertThat(state.disagreement(new GroupState(hardState, List.of(), 4, 2, 9, 3)))
                .isNull();
        SavedSnapshot saved =
                new SavedSnapshot(new Snapshot(4, 2, Driver.MEMBERS, new byte[0]), new SnapshotFile("a.snap", 1, 2));
        List<GroupState> others = List.of(
                new GroupState(new HardState(3, 1, 6), List.of(), 4, 2, 9, 3),
                new GroupState(hardState, List.of(), 5, 2, 9, 3),
                new GroupState(hardState, List.of(), 4, 1, 9, 3),
                new GroupState(hardState, List.of(), 4, 2, 8, 3),
                new GroupState(hardState, List.of(), 4, 2, 9, 2),
                new GroupState(hardState, List.of(saved), 4, 2, 9, 3));
        assertThat(others)
                .allSatisfy(other -> assertThat(state.disagreement(other))
                        .contains("the log has the recorded state", "its frames result in"));
    }
}
