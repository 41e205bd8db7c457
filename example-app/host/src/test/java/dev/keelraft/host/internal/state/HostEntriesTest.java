package dev.keelraft.host.internal.state;

import static java.util.Objects.requireNonNull;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.keelraft.host.CommandName;
import dev.keelraft.host.DigestingStateMachine;
import dev.keelraft.host.GroupMember;
import dev.keelraft.host.MemberInfo;
import dev.keelraft.host.SnapshotPoint;
import dev.keelraft.host.SnapshotWriter;
import dev.keelraft.host.SplittableStateMachine;
import dev.keelraft.host.VersionedStateMachine;
import dev.keelraft.host.fixtures.Diary;
import dev.keelraft.host.fixtures.QuietHosts;
import dev.keelraft.host.fixtures.SingleMember;
import dev.keelraft.host.internal.protocol.DigestProbe;
import dev.keelraft.model.ConfState;
import dev.keelraft.model.Entry;
import java.io.ByteArrayInputStream;
import java.io.ByteArrayOutputStream;
import java.io.InputStream;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.Set;
import java.util.function.Function;
import java.util.function.LongSupplier;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;

/** What the entries do that are no commands of the user: rises of the version, digest probes and splits. */
@ExtendWith(QuietHosts.class)
class HostEntriesTest {
    private static final Self SELF = new Self(1, "a", 11);
    private static final long SESSION = 7;

    private final List<String> calls = new ArrayList<>();
    private LongSupplier digest = () -> 42;
    private Function<Machine, Optional<Machine>> split = whole -> Optional.of(new Machine());
    private ReplicatedState state = SingleMember.emptyState(Machine::new, SELF);
    private long index;

    private final class Machine
            implements VersionedStateMachine, DigestingStateMachine, SplittableStateMachine<Machine> {
        @Override
        public byte[] apply(long at, byte[] command) {
            calls.add("apply");
            return command;
        }

        @Override
        public int highestVersion() {
            return 3;
        }

        @Override
        public void useVersion(int version) {
            calls.add("use " + version);
        }

        @Override
        public void migrateTo(int version) {
            calls.add("migrate " + version);
        }

        @Override
        public long digest() {
            return digest.getAsLong();
        }

        @Override
        public Optional<Machine> split(byte[] part) {
            calls.add("split");
            return split.apply(this);
        }

        @Override
        public SnapshotWriter snapshot() {
            return out -> {};
        }

        @Override
        public void restore(InputStream in) {}
    }

    private Execution execute(byte[] data) {
        return state.execute(Entry.normal(1, ++index, data));
    }

    private Execution execute(Proposal proposal) {
        return execute(proposal.encode(new CommandName(SESSION, index + 1, 1)));
    }

    private void register() {
        execute(state.encodeRegistration(new CommandName(SESSION, 1, 1), 0));
    }

    private static byte[] resultOf(Execution execution) {
        return (byte[]) requireNonNull(execution.result());
    }

    @Test
    void a_registration_gives_an_address_to_a_member_that_has_none() {
        state.setMember(1, Optional.of(""));

        register();

        assertThat(state.members()).containsExactly(Map.entry(1L, new MemberInfo("a", 11)));
    }

    @Test
    void a_rise_and_a_split_need_their_numbers_and_nothing_else() {
        CommandName name = new CommandName(SESSION, 1, 1);
        for (byte[] shortest : List.of(
                Proposal.encodeRise(2, List.of(), Set.of()),
                Proposal.split(5, new byte[0]).encode(name))) {
            assertThat(state.isCommand(shortest)).isTrue();
            assertThat(state.isCommand(Arrays.copyOf(shortest, shortest.length - 1)))
                    .isFalse();
        }
    }

    @Test
    void a_state_machine_that_has_run_before_is_not_restored_into() {
        Machine only = new Machine();
        state = SingleMember.emptyState(() -> only, SELF);
        SnapshotPoint point = new SnapshotPoint(1, 1, 5, 1, ConfState.of(List.of(1L)));
        ByteArrayOutputStream snapshot = new ByteArrayOutputStream();

        assertThatThrownBy(() -> {
                    state.snapshot(point).writeTo(snapshot);
                    state.read(new ByteArrayInputStream(snapshot.toByteArray()), point);
                })
                .hasMessageContaining("has returned the same object again");
    }

    // Versions

    private void rise(int version) {
        execute(Proposal.encodeRise(version, List.of(new GroupMember(1, "a", true)), Set.of(2L)));
    }

    @Test
    void a_rise_migrates_through_each_version_once() {
        register();
        state.setMember(2, Optional.of("b"));

        rise(3);
        rise(3);
        rise(2);

        assertThat(calls).containsExactly("use 1", "migrate 2", "use 2", "migrate 3", "use 3");
        assertThat(state.version()).isEqualTo(3);
    }

    @Test
    void a_rise_has_no_effect_if_the_group_has_a_member_that_was_not_asked() {
        state.setMember(3, Optional.of("c"));

        rise(2);

        assertThat(state.version()).isOne();
    }

    @Test
    void a_rise_beyond_the_code_of_this_member_names_both_versions() {
        assertThat(state.highestVersion()).isEqualTo(3);
        assertThatThrownBy(() -> rise(4))
                .hasMessageContaining("has version 4, and the code of this member knows only 3");
    }

    // Digests

    private byte[] probe() {
        return resultOf(execute(new DigestProbe(0, 0, 0, OptionalLong.of(0)).encode()));
    }

    @Test
    void a_probe_gets_the_digest_of_the_state() {
        assertThat(state.hasDigest()).isTrue();
        assertThat(probe()).containsExactly(0, 0, 0, 0, 0, 0, 0, 42);
    }

    @Test
    void a_probe_gets_nothing_if_the_digest_throws() {
        digest = () -> {
            throw new IllegalStateException("a defect");
        };

        assertThat(probe()).isEmpty();
    }

    @Test
    void a_probe_gets_nothing_if_the_state_machine_has_no_digest() {
        state = SingleMember.emptyStore();

        assertThat(state.hasDigest()).isFalse();
        assertThat(probe()).isEmpty();
    }

    // Splits

    private Execution split() {
        register();
        return execute(Proposal.split(5, new byte[0]));
    }

    @Test
    void a_copy_of_a_split_gets_the_first_answer_and_begins_no_second_group() {
        register();
        byte[] entry = Proposal.split(5, new byte[0]).encode(new CommandName(SESSION, 2, 1));
        assertThat(requireNonNull(execute(entry).splitOff()).group()).isEqualTo(5);

        Execution copy = execute(entry);

        assertThat(Split.answerIn(resultOf(copy))).isCompletedWithValue(true);
        assertThat(copy.splitOff()).isNull();
    }

    @Test
    void the_new_group_knows_the_addresses_of_the_members_and_not_their_incarnations() {
        assertThat(requireNonNull(split().splitOff()).state().members())
                .containsExactly(Map.entry(1L, new MemberInfo("a", 0)));
    }

    @Test
    void the_new_group_does_not_execute_a_command_of_a_client_again() {
        register();
        long client = ByteBuffer.wrap(resultOf(execute(Proposal.drawnClient(SessionTable.MAX_CLIENTS))))
                .getLong();
        execute(Proposal.of(client, 1, new byte[] {1}));
        execute(Proposal.of(client, 2, new byte[] {2}));
        state = requireNonNull(split().splitOff()).state();
        register();
        calls.clear();

        execute(Proposal.of(client, 1, new byte[] {1}));
        execute(Proposal.of(client, 2, new byte[] {2}));

        assertThat(calls).isEmpty();
        assertThat(state.sessions()).isOne();
    }

    @Test
    void a_split_that_the_state_machine_declines_begins_no_group() {
        split = whole -> Optional.empty();

        Execution declined = split();

        assertThat(Split.answerIn(resultOf(declined))).isCompletedWithValue(false);
        assertThat(declined.splitOff()).isNull();
    }

    @Test
    void a_split_that_returns_the_state_machine_itself_begins_no_group() {
        split = Optional::of;

        Execution misused = split();

        assertThatThrownBy(Split.answerIn(resultOf(misused))::join).hasMessageContaining("the state machine itself");
        assertThat(misused.splitOff()).isNull();
    }

    @Test
    void a_state_machine_without_a_split_says_so() {
        state = SingleMember.emptyState(Diary::new, SELF);

        assertThatThrownBy(Split.answerIn(resultOf(split()))::join)
                .hasCauseInstanceOf(UnsupportedOperationException.class);
    }
}
