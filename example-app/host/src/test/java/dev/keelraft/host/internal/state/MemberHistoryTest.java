package dev.keelraft.host.internal.state;

import static org.assertj.core.api.Assertions.assertThat;

import dev.keelraft.host.MemberInfo;
import dev.keelraft.host.SnapshotPoint;
import dev.keelraft.model.ConfState;
import dev.keelraft.model.Snapshot;
import java.io.ByteArrayInputStream;
import java.io.ByteArrayOutputStream;
import java.io.DataInputStream;
import java.io.IOException;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.stream.LongStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

class MemberHistoryTest {
    private static final ConfState THREE = ConfState.of(List.of(1L, 2L, 3L));
    private static final MemberHistory SOME = new MemberHistory(Set.of(2L, -7L), Set.of(5L), true);

    private static ConfState twoWith(Long... learners) {
        return new ConfState(List.of(1L, 2L), List.of(), List.of(learners), List.of(), false);
    }

    @Test
    void a_demotion_lasts_until_a_promotion_or_a_removal_and_a_new_learner_is_not_demoted() {
        MemberHistory history = MemberHistory.NONE.after(THREE, twoWith(3L)).after(twoWith(3L), twoWith(3L, 4L));
        assertThat(history).isEqualTo(new MemberHistory(Set.of(), Set.of(3L), true));
        assertThat(history.after(twoWith(3L, 4L), THREE)).isEqualTo(new MemberHistory(Set.of(4L), Set.of(), true));
        assertThat(history.after(twoWith(3L, 4L), twoWith(4L)))
                .isEqualTo(new MemberHistory(Set.of(3L), Set.of(), true));
    }

    @Test
    void a_replaced_voter_is_removed_until_its_id_is_used_again() {
        ConfState joint = new ConfState(List.of(1L, 2L), THREE.voters(), List.of(), List.of(), true);
        MemberHistory history = MemberHistory.NONE.after(THREE, joint);
        assertThat(history).isEqualTo(new MemberHistory(Set.of(3L), Set.of(), false));
        assertThat(history.after(joint, twoWith()).afterNotice().after(twoWith(), twoWith(3L)))
                .isEqualTo(MemberHistory.NONE);
    }

    @Test
    void a_restore_keeps_the_removed_ids_that_no_founder_has() {
        assertThat(SOME.restoredWith(Set.of(1L, 2L))).isEqualTo(new MemberHistory(Set.of(-7L), Set.of(), false));
    }

    @ParameterizedTest
    @ValueSource(ints = {5, 6})
    void snapshots_and_rows_have_it_from_format_6_on(int format) throws IOException {
        HostData empty = HostData.empty();
        // More than one row of a snapshot holds.
        MemberHistory many =
                new MemberHistory(Set.copyOf(LongStream.range(-7_000, 0).boxed().toList()), Set.of(5L), true);
        Map<Long, MemberInfo> known = Map.of(0L, new MemberInfo("", 0), -1L, new MemberInfo("a:1", 7));
        HostData data = new HostData(
                empty.sessions(), empty.clients(), known, 1, format, 9, many, Optional.empty(), SqlFacts.NONE);
        MemberHistory expected = format == 6 ? many : MemberHistory.NONE;
        SnapshotPoint point = new SnapshotPoint(1, 2, 8, 1, THREE);
        ByteArrayOutputStream bytes = new ByteArrayOutputStream();
        SnapshotFormat.writerOf(data, out -> {}, point).writeTo(bytes);
        DataInputStream in = new DataInputStream(new ByteArrayInputStream(bytes.toByteArray()));
        assertThat(SnapshotFormat.peekExtraIndexes(in)).isEqualTo(9);
        HostData read = SnapshotFormat.readHostData(in, point);
        assertThat(read.history()).isEqualTo(expected);
        assertThat(read.members()).isEqualTo(known);

        Map<Integer, byte[]> rows = new HostRows(new DiskStates.Owner(1, 2, 3, 4), data)
                .changes(new Snapshot(8, 1, THREE, new byte[0]), data);
        assertThat(HostRows.read(rows).data().history()).isEqualTo(expected);
    }
}
