package dev.keelraft.host;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.keelraft.ForcedConfiguration;
import dev.keelraft.host.fixtures.QuietHosts;
import dev.keelraft.host.fixtures.Scripted;
import dev.keelraft.host.fixtures.ScriptedStore;
import dev.keelraft.host.fixtures.TcpMembers;
import dev.keelraft.model.ConfState;
import dev.keelraft.model.Entry;
import dev.keelraft.model.HardState;
import dev.keelraft.testsupport.LongRun;
import dev.keelraft.wal.Wal;
import dev.keelraft.wal.WalIdentity;
import dev.keelraft.wal.WalInspection;
import dev.keelraft.wal.WalMustRejoin;
import dev.keelraft.wal.WalRepair;
import dev.keelraft.wal.WalReport;
import java.io.IOException;
import java.io.RandomAccessFile;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.stream.LongStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Rescues a damaged last copy with two groups: group 1 has its state on the heap, and group 2 on disk. */
@ExtendWith(QuietHosts.class)
@LongRun
class CutLogRescueTest {
    private static final int COMMANDS = 40;
    private static final long NO_SNAPSHOTS = Long.MAX_VALUE;

    @TempDir
    Path directory;

    @ParameterizedTest
    @CsvSource({"1, " + NO_SNAPSHOTS, "2, " + NO_SNAPSHOTS, "2, 300"})
    void a_store_keeps_what_the_cut_has_dropped_and_a_new_member_gets_it(int size, long snapshotBytes)
            throws IOException {
        try (TcpMembers members = new TcpMembers(directory)) {
            Path data = cut(members, size, snapshotBytes);
            assertThatThrownBy(() -> Rescue.report(data, members.id, 1)).isInstanceOf(WalMustRejoin.class);
            if (size > 1) {
                assertThatThrownBy(() -> Rescue.plan(data, members.id, 1, Set.of(), List.of()))
                        .hasMessageContaining("can only continue alone");
            }
            Rescue.plan(data, members.id, 1, size > 1 ? Set.of(2L) : Set.of(), List.of())
                    .apply();

            RaftHost host = members.open(1, TcpMembers.options());
            RaftGroup<Scripted> heap = host.group(1, new Scripted.Script()::machine, members.upTo(size));
            int kept = TcpMembers.read(heap);
            assertThat(kept).isBetween(1, snapshotBytes == NO_SNAPSHOTS ? COMMANDS - 1 : COMMANDS);
            assertThat(TcpMembers.write(heap)).isEqualTo(kept + 1);
            assertStoreIsShared(members, size);
        }
    }

    @Test
    void a_new_member_gets_the_commands_of_a_store_whose_entries_the_cut_has_made_empty() throws IOException {
        try (TcpMembers members = new TcpMembers(directory)) {
            Path data = cut(members, 1, NO_SNAPSHOTS);
            // A cut leaves such entries if it loses a copied entry below the commit index.
            try (Wal wal = WalRepair.of(data).openForRescue(new WalIdentity(members.id, 1))) {
                HardState old = wal.storage(2).hardState();
                long last = 2 * COMMANDS;
                List<Entry> empty = LongStream.rangeClosed(wal.storage(2).lastIndex() + 1, last)
                        .mapToObj(index -> Entry.empty(old.term(), index))
                        .toList();
                wal.forceConfiguration(
                        2,
                        new ForcedConfiguration(empty, new HardState(old.term(), old.vote(), last), ConfState.EMPTY));
            }
            Rescue plan = Rescue.plan(data, members.id, 1, Set.of(), List.of());
            assertThat(plan.toString()).contains("earlier entries that the cut has reported as lost");
            plan.apply();
            members.open(1, TcpMembers.options());
            assertStoreIsShared(members, 1);
        }
    }

    @Test
    void a_first_start_that_fails_after_it_has_moved_the_store_can_be_repeated() throws IOException {
        try (TcpMembers members = new TcpMembers(directory)) {
            Rescue.plan(cut(members, 1, NO_SNAPSHOTS), members.id, 1, Set.of(), List.of())
                    .apply();
            Path snapshots = members.directory(1).resolve("raft/snap");
            try (RaftHost host = members.open(1, TcpMembers.options())) {
                ScriptedStore.Script script = new ScriptedStore.Script();
                script.before.put("commit", () -> Files.delete(snapshots));
                assertThatThrownBy(() -> host.groupOnDisk(2, script::open, members.upTo(1)))
                        .isInstanceOf(IOException.class);
            }
            members.open(1, TcpMembers.options());
            assertStoreIsShared(members, 1);
        }
    }

    @Test
    void no_store_is_lost_because_the_log_has_forgotten_it() throws IOException {
        try (TcpMembers members = new TcpMembers(directory)) {
            Path data = cut(members, 1, NO_SNAPSHOTS);
            Files.move(data.resolve("stores/2/0"), data.resolve("stores/2/1"));
            Files.move(data.resolve("stores/2/0.keel"), data.resolve("stores/2/1.keel"));
            Files.createDirectories(data.resolve("stores/3/0"));
            Rescue.plan(data, members.id, 1, Set.of(), List.of()).apply();
            members.open(1, TcpMembers.options());
            assertStoreIsShared(members, 1);
            assertThat(data.resolve("stores/3/0.kept-1")).exists();
        }
    }

    @Test
    void a_group_without_any_trace_in_the_log_is_not_bootstrapped_again_and_its_members_are_given_up()
            throws IOException {
        try (TcpMembers members = new TcpMembers(directory)) {
            TcpMembers.write(members.start(1, members.upTo(1)));
            members.host(1).close();
            Path data = members.directory(1);
            Path segment = data.resolve("raft/wal/0000000000000001.wal");
            Path older = Files.copy(segment, directory.resolve("older"));
            RaftGroup<ScriptedStore> group = members.open(1, TcpMembers.options())
                    .groupOnDisk(2, new ScriptedStore.Script()::open, members.upTo(1));
            members.open(2, TcpMembers.options()).joinOnDisk(2, new ScriptedStore.Script()::open, members.upTo(1));
            TcpMembers.done(() -> group.add(2, members.address(2)).thenApply(any -> true));
            for (int i = 0; !Files.readString(data.resolve("cluster-identity")).contains("peer 2"); i++) {
                assertThat(i).isLessThan(10_000);
                TcpMembers.done(() -> group.propose(TcpMembers.COMMAND));
            }
            members.host(1).close();
            members.host(2).close();
            Files.delete(segment);
            Files.move(older, segment);
            WalRepair.of(data).cut(WalInspection.of(data).read().verdict().cutPosition());

            Rescue.plan(data, members.id, 1, Set.of(), List.of()).apply();
            RaftHost host = members.open(1, TcpMembers.options());
            assertThatThrownBy(() -> host.groupOnDisk(2, new ScriptedStore.Script()::open, members.upTo(1)))
                    .hasMessageContaining("cut");
            assertThat(data.resolve("lost-members")).hasContent("2");
            assertThat(data.resolve("stores/2/0.kept-1")).exists();
            assertThat(TcpMembers.write(host.group(3, new Scripted.Script()::machine, members.upTo(1))))
                    .isOne();
        }
    }

    private static void assertStoreIsShared(TcpMembers members, int size) throws IOException {
        RaftGroup<ScriptedStore> group =
                members.host(1).groupOnDisk(2, new ScriptedStore.Script()::open, members.upTo(size));
        TcpMembers.done(() -> group.propose(TcpMembers.COMMAND));
        RaftGroup<ScriptedStore> joiner =
                members.open(9, TcpMembers.options()).joinOnDisk(2, new ScriptedStore.Script()::open, members.upTo(1));
        TcpMembers.done(() -> group.add(9, members.address(9)).thenApply(any -> true));
        assertThat(List.of(group, joiner))
                .map(each -> TcpMembers.done(() -> each.read(ScriptedStore::count)))
                .containsOnly(COMMANDS + 1);
    }

    private static Path cut(TcpMembers members, int size, long snapshotBytes) throws IOException {
        List<RaftGroup<?>> groups = new ArrayList<>();
        for (long member = 1; member <= size; member++) {
            RaftHost host = members.open(member, TcpMembers.options().snapshotLogBytes(snapshotBytes));
            groups.add(host.group(1, new Scripted.Script()::machine, members.upTo(size)));
            groups.add(host.groupOnDisk(2, new ScriptedStore.Script()::open, members.upTo(size)));
        }
        for (int i = 0; i < 2 * COMMANDS; i++) {
            RaftGroup<?> group = groups.get(i % 2);
            TcpMembers.done(() -> group.propose(TcpMembers.COMMAND));
        }
        members.close();
        Path data = members.directory(1);
        WalReport.SegmentFile segment = WalInspection.of(data).read().segments().get(0);
        try (RandomAccessFile file = new RandomAccessFile(
                data.resolve("raft/wal").resolve(segment.name()).toFile(), "rw")) {
            file.seek((4096 + segment.endPosition()) / 2);
            file.writeBytes("damage".repeat(150)); // Frames of both groups.
        }
        WalRepair.of(data).cut(WalInspection.of(data).read().verdict().cutPosition());
        return data;
    }
}
