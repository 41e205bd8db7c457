package dev.keelraft.host.internal.group;

import static dev.keelraft.host.internal.group.GroupParts.APPLIED;
import static dev.keelraft.host.internal.group.GroupParts.ELECTION;
import static dev.keelraft.host.internal.group.GroupParts.SELF;
import static dev.keelraft.host.internal.group.GroupParts.TICK;
import static org.assertj.core.api.Assertions.assertThat;

import dev.keelraft.Status;
import dev.keelraft.host.fixtures.QuietHosts;
import dev.keelraft.host.fixtures.SingleMember;
import dev.keelraft.host.internal.group.Reports.Need;
import dev.keelraft.host.internal.protocol.Hindrance;
import dev.keelraft.host.internal.protocol.Hindrance.Reason;
import dev.keelraft.host.internal.protocol.Report;
import dev.keelraft.host.internal.state.Batch;
import dev.keelraft.host.internal.state.Proposal;
import dev.keelraft.model.ProgressState;
import java.nio.file.Path;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.api.io.TempDir;

/** Each rule of {@link Reports} alone, on a leader that decides about member 8. */
@ExtendWith(QuietHosts.class)
class ReportsRulesTest {
    private final GroupParts parts;
    private final Reports reports;

    ReportsRulesTest(@TempDir Path directory) {
        parts = new GroupParts(directory);
        reports = parts.reports;
        parts.follow(SELF);
    }

    private Optional<Reason> reason(long id, Need need) {
        Status.Peer peer =
                new Status.Peer(id, APPLIED, APPLIED + 1, ProgressState.REPLICATE, false, true, 0, 0, 0, false, false);
        return reports.hindranceOf(peer, need).map(Hindrance::reason);
    }

    private Optional<Reason> reason(Need need) {
        return reason(8, need);
    }

    private void report(long appliedIndex) {
        parts.report(8, appliedIndex, Batch.FORMAT);
    }

    private void beginFormat() {
        parts.apply(Proposal.encodeFormatRise(Batch.FORMAT, parts.view.members(), Set.of()));
    }

    @Test
    void another_member_is_asked_once_in_each_tick_for_as_long_as_wanted() {
        reports.want(SELF, 2);
        assertThat(reports.isIdle()).isTrue();
        reports.want(8, 2);
        reports.want(8, 2);
        assertThat(parts.takeSent()).isOne();
        reports.tick();
        assertThat(parts.takeSent()).isOne();
        assertThat(reports.isIdle()).isFalse();
        report(APPLIED);
        reports.tick();
        assertThat(parts.takeSent()).isZero();
        assertThat(reports.isIdle()).isTrue();
    }

    @Test
    void a_stranger_is_neither_heard_nor_asked_again() {
        parts.report(5, APPLIED, Batch.FORMAT);
        reports.want(5, 9);
        reports.tick();
        assertThat(reports.of(5)).isNull();
        assertThat(reports.isIdle()).isTrue();
    }

    @Test
    void a_former_leader_neither_hears_nor_asks() {
        reports.want(8, 9);
        parts.follow(9);
        report(APPLIED);
        reports.tick();
        assertThat(reports.of(8)).isNull();
        assertThat(reports.isIdle()).isTrue();
    }

    @Test
    void a_report_counts_for_three_ticks_while_its_member_is_reachable() {
        report(APPLIED);
        parts.pass(3 * TICK);
        assertThat(reason(Need.LEADS)).isEmpty();
        parts.unreachable.add(8L);
        assertThat(reason(Need.LEADS)).contains(Reason.SILENT);
        parts.unreachable.clear();
        parts.pass(1);
        assertThat(reason(Need.LEADS)).contains(Reason.SILENT);
    }

    @Test
    void a_member_with_old_code_is_asked_again_and_remembered_for_three_election_timeouts() {
        beginFormat();
        report(APPLIED);
        assertThat(reports.hasOldCode(8)).isFalse();
        assertThat(parts.takeSent()).isZero();
        parts.report(8, APPLIED, Batch.FORMAT - 1);
        parts.pass(3 * ELECTION);
        reports.tick();
        assertThat(reports.hasOldCode(8)).isTrue();
        assertThat(parts.takeSent()).isOne();
        parts.pass(1);
        reports.tick();
        assertThat(reports.hasOldCode(8)).isFalse();
    }

    @Test
    void the_version_and_the_condition_in_a_report_are_hindrances() {
        reports.heard(new Report(
                8, SELF, Report.Condition.SOUND, APPLIED, 0, Batch.FORMAT, false, 0, false, List.of(), 0, 0, 0));
        assertThat(reason(Need.RUNS)).contains(Reason.OLD_CODE);
        reports.heard(new Report(
                8, SELF, Report.Condition.BAD_DISK, APPLIED, 1, Batch.FORMAT, false, 0, false, List.of(), 0, 0, 0));
        assertThat(reason(Need.RUNS)).contains(Reason.BAD_DISK);
    }

    @Test
    void a_member_that_is_behind_runs_unless_it_is_empty() {
        report(0);
        assertThat(reason(Need.RUNS)).contains(Reason.BEHIND);
        report(1);
        assertThat(reason(Need.RUNS)).isEmpty();
        assertThat(reason(Need.LEADS)).contains(Reason.BEHIND);
    }

    @Test
    void the_index_that_a_member_must_reach_moves_once_in_an_election_timeout() {
        report(APPLIED);
        for (long tick = 0; tick < ELECTION / TICK; tick++) {
            assertThat(reason(Need.LEADS)).isEmpty();
            parts.apply(new byte[0]);
            reports.tick();
        }
        assertThat(reason(Need.LEADS)).contains(Reason.BEHIND);
    }

    @Test
    void the_leader_itself_counts_while_its_state_is_trusted() {
        assertThat(reason(SELF, Need.RUNS)).isEmpty();
        parts.context.host().known().noteDiffers(SingleMember.GROUP, true);
        assertThat(reason(SELF, Need.RUNS)).contains(Reason.DIFFERS);
    }
}
