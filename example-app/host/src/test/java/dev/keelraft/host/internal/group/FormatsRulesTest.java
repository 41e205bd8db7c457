package dev.keelraft.host.internal.group;

import static dev.keelraft.host.internal.group.GroupParts.APPLIED;
import static dev.keelraft.host.internal.group.GroupParts.ELECTION;
import static dev.keelraft.host.internal.group.GroupParts.SELF;
import static dev.keelraft.host.internal.group.GroupParts.TERM;
import static org.assertj.core.api.Assertions.assertThat;

import dev.keelraft.host.CommandName;
import dev.keelraft.host.fixtures.QuietHosts;
import dev.keelraft.host.fixtures.SingleMember;
import dev.keelraft.host.internal.protocol.Report;
import dev.keelraft.host.internal.state.Batch;
import dev.keelraft.host.internal.state.ReplicatedState;
import dev.keelraft.model.ConfState;
import java.lang.reflect.InvocationHandler;
import java.lang.reflect.Proxy;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.api.io.TempDir;

/** Each rule of {@link Formats} alone. */
@ExtendWith(QuietHosts.class)
class FormatsRulesTest {
    private final Path directory;
    private final GroupParts parts;
    private final Formats formats;
    private final List<byte[]> proposed = new ArrayList<>();
    private boolean canPropose = true;

    FormatsRulesTest(@TempDir Path directory) {
        this.directory = directory;
        parts = new GroupParts(directory);
        parts.follow(SELF);
        formats = new Formats(parts.context, parts.view, parts.reports, new Log());
        formats.want(Batch.FORMAT);
    }

    private final class Log implements Writes.Proposer {
        @Override
        public void propose(byte[] data, Writes.Answer answer) {
            proposed.add(data);
        }

        @Override
        public boolean canPropose() {
            return canPropose;
        }

        @Override
        public Optional<Writes.Obstacle> obstacle() {
            return Optional.empty();
        }

        @Override
        public long appliedIndex() {
            return APPLIED;
        }

        @Override
        public byte[] encodeRegistration(CommandName name, long appliedIndex) {
            throw new AssertionError();
        }

        @Override
        public long appliedTerm() {
            return TERM;
        }

        @Override
        public boolean leadsIn(long term) {
            return true;
        }
    }

    private void allAgree() {
        parts.report(8, APPLIED, Batch.FORMAT);
        parts.report(9, APPLIED, Batch.FORMAT);
        formats.proceed();
    }

    private static boolean canRise(GroupParts group) {
        group.follow(SELF);
        return Formats.canRise(Batch.FORMAT, group.context, group.view);
    }

    @Test
    void the_format_is_proposed_once_when_that_is_possible() {
        canPropose = false;
        allAgree();
        assertThat(proposed).isEmpty();
        canPropose = true;
        allAgree();
        allAgree();
        assertThat(proposed).hasSize(1);
        parts.apply(proposed.get(0));
        assertThat(canRise(parts)).isFalse();
    }

    @Test
    void a_member_that_is_silent_or_has_old_code_or_holds_the_format_back_prevents_it() {
        parts.report(8, APPLIED, Batch.FORMAT);
        formats.proceed();
        parts.report(9, APPLIED, Batch.FORMAT - 1);
        formats.proceed();
        parts.reports.heard(new Report(
                9, SELF, Report.Condition.SOUND, APPLIED, 1, Batch.FORMAT, true, 0, false, List.of(), 0, 0, 0));
        formats.proceed();
        assertThat(proposed).isEmpty();
    }

    @Test
    void a_round_ends_after_an_election_timeout_and_the_next_one_needs_a_pause() {
        parts.pass(ELECTION);
        formats.want(Batch.FORMAT);
        allAgree();
        assertThat(proposed).isEmpty();
        parts.pass(4 * ELECTION);
        formats.want(Batch.FORMAT);
        allAgree();
        assertThat(proposed).hasSize(1);
    }

    @Test
    void a_former_leader_asks_no_member() {
        parts.follow(8);
        formats.proceed();
        assertThat(parts.sent).isEmpty();
    }

    @Test
    void a_joint_configuration_keeps_its_format() {
        parts.configure(new ConfState(List.of(SELF, 8L), List.of(SELF, 9L), List.of(), List.of(), false));
        assertThat(canRise(parts)).isFalse();
    }

    @Test
    void the_leader_can_hold_the_format_back() {
        assertThat(canRise(new GroupParts(directory, 0, true, SingleMember.emptyStore())))
                .isFalse();
    }

    @Test
    void a_state_with_only_the_defaults_of_an_application_has_no_formats() {
        ReplicatedState plain = (ReplicatedState) Proxy.newProxyInstance(
                getClass().getClassLoader(), new Class<?>[] {ReplicatedState.class}, InvocationHandler::invokeDefault);
        assertThat(canRise(new GroupParts(directory, 0, false, plain))).isFalse();
    }

    @Test
    void the_highest_wanted_format_that_all_members_read_begins() {
        formats.want(6);
        for (int highest : List.of(5, 5, 6)) {
            parts.pass(5 * ELECTION);
            formats.want(6);
            parts.report(8, APPLIED, 6);
            parts.report(9, APPLIED, highest);
            formats.proceed();
            parts.apply(proposed.get(proposed.size() - 1));
            assertThat(parts.context.applied().format()).isEqualTo(highest == 6 ? 6 : Batch.FORMAT);
        }
        assertThat(proposed).hasSize(2);
    }

    @Test
    void a_format_without_a_use_does_not_begin() {
        parts.report(8, APPLIED, 6);
        parts.report(9, APPLIED, 6);
        formats.proceed();
        parts.apply(proposed.get(0));
        assertThat(parts.context.applied().format()).isEqualTo(Batch.FORMAT);
    }
}
