package dev.keelraft.host.internal.state;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.keelraft.host.CommandName;
import dev.keelraft.host.MemberInfo;
import dev.keelraft.host.Outcome.Kind;
import dev.keelraft.host.SnapshotPoint;
import dev.keelraft.host.SnapshotWriter;
import dev.keelraft.host.StateMachine;
import dev.keelraft.host.fixtures.SingleMember;
import dev.keelraft.host.fixtures.Store;
import dev.keelraft.model.ConfChange;
import dev.keelraft.model.ConfState;
import dev.keelraft.model.Entry;
import dev.keelraft.model.Snapshot;
import java.io.ByteArrayInputStream;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.InputStream;
import java.nio.charset.StandardCharsets;
import java.util.Arrays;
import java.util.HexFormat;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import org.junit.jupiter.api.Test;

class MachineStateTest {
    private static final Self SELF = new Self(9, "host:1", 0x77);
    private static final ConfState MEMBERS = ConfState.of(List.of(1L, 2L, 3L));
    private static final SnapshotPoint POINT = new SnapshotPoint(0xc1, 4, 5, 2, MEMBERS);

    private ReplicatedState state = SingleMember.emptyState(Store::new, SELF);

    private Execution apply(long index, byte[] data) {
        return state.execute(Entry.normal(1, index, data));
    }

    private static Map<String, Long> writesOf(ReplicatedState state) {
        return ((Store) state.view()).writes();
    }

    private void register(long session) {
        byte[] registration = state.encodeRegistration(new CommandName(session, 1, 1), 0);
        assertThat(apply(1, registration).kind()).isEqualTo(Kind.REGISTERED);
    }

    private static byte[] bytesOf(ReplicatedState state, SnapshotPoint point) throws IOException {
        ByteArrayOutputStream out = new ByteArrayOutputStream();
        state.snapshot(point).writeTo(out);
        return out.toByteArray();
    }

    private ReplicatedState read(byte[] bytes, SnapshotPoint point) throws IOException {
        return state.read(new ByteArrayInputStream(bytes), point);
    }

    private static byte[] put(CommandName name) {
        return Proposal.of(Store.put("a", 10)).encode(name);
    }

    /** Returns the entry with which stored logs open a session. */
    private static byte[] newClient(CommandName name) {
        byte[] data = Proposal.of(new byte[0]).encode(name);
        data[0] = Proposal.NEW_CLIENT;
        return data;
    }

    @Test
    void a_member_that_has_registered_after_its_removal_is_added_without_that_incarnation() {
        register(1);
        AppliedState applied =
                new AppliedState(0xc1, 4, new StateSource.First(state, new Snapshot(1, 1, MEMBERS, new byte[0])));
        ConfChange change = ConfChange.of(new ConfChange.Change(ConfChange.ChangeType.ADD_LEARNER, 9));

        applied.reconfigure(
                new Entry(1, 2, change.entryType(), change.encode()),
                ConfState.of(MEMBERS.voters(), List.of(9L)),
                Optional.of(change));

        assertThat(applied.members()).containsEntry(9L, new MemberInfo("host:1", 0));
    }

    // Commands

    /** Later versions must read these logs. */
    @Test
    void commands_have_this_format() {
        CommandName name = new CommandName(0x0102030405060708L, 3, 2);
        String encodedName = "0102030405060708" + "0000000000000003" + "0000000000000002";
        byte[] command = {(byte) 0xaa, (byte) 0xbb};
        assertThat(hex(Proposal.of(command).encode(name))).isEqualTo("01" + encodedName + "aabb");
        assertThat(hex(state.encodeRegistration(name, 5)))
                .isEqualTo("02" + encodedName + "0000000000000005" + "0000000000000009" + "0000000000000077"
                        + hex("host:1".getBytes(StandardCharsets.UTF_8)));
        assertThat(hex(Proposal.of(6, 7, command).encode(name)))
                .isEqualTo("03" + encodedName + "0000000000000006" + "0000000000000007" + "aabb");
        assertThat(hex(Proposal.split(6, command).encode(name)))
                .isEqualTo("05" + encodedName + "0000000000000006" + "aabb");
    }

    private static String hex(byte[] bytes) {
        return HexFormat.of().formatHex(bytes);
    }

    @Test
    void a_command_is_executed_once_and_every_copy_gets_its_result() {
        register(7);
        byte[] command = put(new CommandName(7, 2, 2));
        for (int copy = 0; copy < 3; copy++) {
            Execution outcome = apply(2 + copy, command);
            assertThat(outcome.kind()).isEqualTo(Kind.EXECUTED);
            assertThat(outcome.session()).isEqualTo(7);
            assertThat(outcome.sequence()).isEqualTo(2);
            assertThat(outcome.result()).isEqualTo(new byte[] {0, 0, 0, 0, 0, 0, 0, 1});
        }
        assertThat(writesOf(state)).containsEntry("a", 1L);
    }

    @Test
    void a_copy_of_a_command_gets_the_first_answer_although_the_state_machine_uses_its_array_again() {
        byte[] reused = new byte[1];
        state = SingleMember.emptyState(
                () -> new StateMachine() {
                    @Override
                    public byte[] apply(long index, byte[] command) {
                        reused[0] = command[0];
                        return reused;
                    }

                    @Override
                    public SnapshotWriter snapshot() {
                        return out -> {};
                    }

                    @Override
                    public void restore(InputStream in) {}
                },
                SELF);
        register(7);
        byte[] first = Proposal.of(new byte[] {1}).encode(new CommandName(7, 2, 2));
        apply(2, first);
        apply(3, Proposal.of(new byte[] {2}).encode(new CommandName(7, 3, 2)));

        assertThat(apply(4, first).result()).isEqualTo(new byte[] {1});
    }

    @Test
    void a_command_of_an_unknown_session_does_not_reach_the_state_machine() {
        byte[] command = put(new CommandName(7, 2, 2));
        assertThat(apply(1, command).kind()).isEqualTo(Kind.UNKNOWN_SESSION);
        assertThat(writesOf(state)).isEmpty();
    }

    @Test
    void a_command_of_a_client_is_executed_once_under_whatever_name_members_propose_it() {
        register(7);
        register(8);
        Object opened = apply(20, newClient(new CommandName(7, 2, 2))).result();
        assertThat(opened).isEqualTo(new byte[] {0, 0, 0, 0, 0, 0, 0, 20});
        Proposal first = Proposal.of(20, 1, Store.put("a", 10));
        byte[] answer = {1, 0, 0, 0, 0, 0, 0, 0, 1};
        assertThat(apply(21, first.encode(new CommandName(7, 3, 3))).result()).isEqualTo(answer);
        assertThat(apply(22, first.encode(new CommandName(8, 2, 2))).result()).isEqualTo(answer);
        Proposal second = Proposal.of(20, 2, Store.put("b", 10));
        assertThat(apply(23, second.encode(new CommandName(7, 4, 4))).result()).isEqualTo(answer);
        assertThat(apply(24, first.encode(new CommandName(8, 3, 3))).result())
                .as("the second command has acknowledged the first")
                .isEqualTo(new byte[0]);
        Proposal unknown = Proposal.of(19, 1, Store.put("c", 10));
        assertThat(apply(25, unknown.encode(new CommandName(8, 4, 4))).result())
                .as("no such session")
                .isEqualTo(new byte[0]);
        assertThat(writesOf(state)).containsExactly(Map.entry("a", 1L), Map.entry("b", 1L));
    }

    @Test
    void data_that_is_no_command_is_recognized_and_never_applied() {
        CommandName name = new CommandName(7, 2, 2);
        byte[] command = Proposal.of(new byte[0]).encode(name);
        byte[] ofClient = Proposal.of(20, 1, new byte[0]).encode(name);
        byte[] newClient = newClient(name);
        byte[] registration = SingleMember.emptyStore().encodeRegistration(name, 0);
        assertThat(List.of(command, ofClient, newClient, registration)).allMatch(state::isCommand);
        byte[] otherKind = command.clone();
        otherKind[0] = 5;
        for (byte[] data : List.of(
                new byte[0],
                Arrays.copyOf(command, command.length - 1),
                otherKind,
                Arrays.copyOf(ofClient, ofClient.length - 1),
                Arrays.copyOf(newClient, newClient.length + 1),
                Arrays.copyOf(registration, registration.length - 1))) {
            assertThat(state.isCommand(data)).as("%s", Arrays.toString(data)).isFalse();
            assertThatThrownBy(() -> apply(12, data))
                    .isInstanceOf(IllegalStateException.class)
                    .hasMessageContaining("entry 12");
        }
    }

    // Members

    @Test
    void the_group_knows_each_member_by_its_registration_and_its_newest_address() {
        register(7);
        assertThat(state.members()).containsExactly(Map.entry(9L, new MemberInfo("host:1", 0x77)));
        state.setMember(9, Optional.of("host:2"));
        register(8);
        assertThat(state.members()).containsExactly(Map.entry(9L, new MemberInfo("host:2", 0x77)));
        state.setMember(9, Optional.empty());
        assertThat(state.members()).isEmpty();
    }

    // Snapshots

    @Test
    void a_snapshot_holds_the_state_the_sessions_and_the_members() throws IOException {
        register(7);
        apply(20, newClient(new CommandName(7, 3, 2)));
        byte[] ofClient = Proposal.of(20, 1, Store.put("b", 10)).encode(new CommandName(7, 4, 2));
        apply(21, ofClient);
        byte[] command = put(new CommandName(7, 2, 2));
        apply(2, command);

        state = read(bytesOf(state, POINT), POINT);

        assertThat(writesOf(state)).containsEntry("a", 1L);
        assertThat(apply(3, command).kind()).isEqualTo(Kind.EXECUTED);
        apply(4, Proposal.of(20, 1, Store.put("b", 10)).encode(new CommandName(7, 5, 2)));
        assertThat(writesOf(state))
                .as("the sessions know the commands")
                .containsExactly(Map.entry("a", 1L), Map.entry("b", 1L));
        assertThat(state.members()).containsExactly(Map.entry(9L, new MemberInfo("host:1", 0x77)));
    }

    @Test
    void a_snapshot_begins_with_its_format_and_its_place() throws IOException {
        assertThat(HexFormat.of().formatHex(bytesOf(state, POINT), 0, 44))
                .isEqualTo("4b45454c484f5354" + "00000001" + "00000000000000c1" + "0000000000000004"
                        + "0000000000000005" + "0000000000000002");
    }

    @Test
    void a_snapshot_of_another_place_is_refused() throws IOException {
        byte[] bytes = bytesOf(state, POINT);
        for (SnapshotPoint other : List.of(
                new SnapshotPoint(0xc2, 4, 5, 2, MEMBERS),
                new SnapshotPoint(0xc1, 3, 5, 2, MEMBERS),
                new SnapshotPoint(0xc1, 4, 6, 2, MEMBERS),
                new SnapshotPoint(0xc1, 4, 5, 3, MEMBERS),
                new SnapshotPoint(0xc1, 4, 5, 2, ConfState.of(List.of(1L, 2L, 4L))),
                new SnapshotPoint(0xc1, 4, 5, 2, ConfState.of(List.of(1L, 2L), List.of(3L))))) {
            assertThatThrownBy(() -> read(bytes, other))
                    .as("%s", other)
                    .isInstanceOf(IOException.class)
                    .hasMessageContaining("instead of the expected one at " + other);
        }
        assertThat(writesOf(read(bytes, POINT))).isEmpty();
    }

    @Test
    void a_file_of_another_program_or_version_is_refused_with_a_reason() throws IOException {
        byte[] bytes = bytesOf(state, POINT);
        byte[] otherProgram = bytes.clone();
        otherProgram[0]++;
        assertThatThrownBy(() -> read(otherProgram, POINT)).hasMessageContaining("not a snapshot of a Keel host");
        byte[] nextVersion = bytes.clone();
        nextVersion[11] = 4;
        assertThatThrownBy(() -> read(nextVersion, POINT)).hasMessageContaining("format 4");
    }

    @Test
    void a_snapshot_that_ends_too_early_is_an_io_error() throws IOException {
        register(7);
        apply(2, put(new CommandName(7, 2, 2)));
        byte[] bytes = bytesOf(state, POINT);
        for (int length = 0; length < bytes.length; length++) {
            byte[] part = Arrays.copyOf(bytes, length);
            assertThatThrownBy(() -> read(part, POINT))
                    .as("the first %d bytes", length)
                    .isInstanceOf(IOException.class)
                    .hasMessageNotContaining("null");
        }
    }

    @Test
    void a_list_of_members_with_an_impossible_length_is_refused() throws IOException {
        byte[] bytes = bytesOf(state, POINT);
        for (int value : new int[] {0x80, 0x7f}) {
            byte[] damaged = bytes.clone();
            damaged[44] = (byte) value;
            assertThatThrownBy(() -> read(damaged, POINT))
                    .isInstanceOf(IOException.class)
                    .hasMessageContaining("the list of members has");
        }
    }
}
