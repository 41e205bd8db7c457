package dev.keelraft.testkit;

import static org.assertj.core.api.Assertions.assertThat;

import dev.keelraft.Storage;
import dev.keelraft.model.ConfState;
import dev.keelraft.testkit.Violation.Rule;
import java.util.List;
import java.util.stream.LongStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

/** Checks that each story ends as it tells. */
class StoriesTest {
    /** No story is longer than this. */
    private static final long LIMIT_MILLIS = 20_000;

    /** Plays a story to its end, and two seconds more. */
    static Session play(String name, boolean likeEtcd) {
        Session session = new Session(Stories.named(name), likeEtcd);
        while (!session.isTold() && session.now() < LIMIT_MILLIS && session.advance(session.now() + 10)) {
            // The condition does all.
        }
        session.advance(session.now() + 2_000);
        return session;
    }

    /** Returns the writes that a member's log has, in their order. */
    private static List<String> writes(Session session, long member) {
        Storage log = session.actions().member(member).survivingLog();
        return LongStream.rangeClosed(log.firstIndex(), log.lastIndex())
                .mapToObj(index -> MessageText.of(MemoryLogs.entry(log, index)))
                .filter(text -> text.startsWith("x="))
                .toList();
    }

    private static long leader(Session session) {
        return session.cluster().leader().map(SimulatedMember::id).orElse(0L);
    }

    static Stream<String> names() {
        return Stories.all().stream().map(Story::name);
    }

    @ParameterizedTest
    @MethodSource("names")
    void a_story_is_told_to_its_end_and_breaks_no_rule(String name) {
        Session session = play(name, false);
        assertThat(session.violation()).isEmpty();
        assertThat(session.isTold()).isTrue();
    }

    @Test
    void a_split_vote_leaves_a_term_without_a_leader() {
        Session session = play("split-vote", false);
        assertThat(session.cluster().safetyChecker().leaderOf(2)).isZero();
        assertThat(session.cluster().safetyChecker().leaderOf(3)).isNotZero();
    }

    @Test
    void figure_8_replaces_an_entry_that_a_majority_had() {
        Session session = play("figure-8", false);
        for (long id = 1; id <= 5; id++) {
            assertThat(writes(session, id)).as("member %d", id).containsExactly("x=2");
        }
        assertThat(session.records()).contains("x=1 is on 1, 2 and 3");
    }

    @Test
    void a_stale_leader_loses_only_what_no_client_was_told() {
        Session session = play("stale-leader", false);
        assertThat(session.actions().stored()).isEqualTo(2);
        for (long id = 1; id <= 5; id++) {
            assertThat(writes(session, id)).as("member %d", id).containsExactly("x=1", "x=3");
        }
    }

    @Test
    void a_joint_change_ends_with_the_new_members() {
        Session session = play("joint-change", false);
        assertThat(session.cluster().safetyChecker().newestConfiguration())
                .isEqualTo(ConfState.of(List.of(1L, 4L, 5L)));
        assertThat(writes(session, 5)).containsExactly("x=1", "x=2");
    }

    @Test
    void a_snapshot_brings_a_member_up_to_date() {
        Session session = play("snapshot", false);
        Storage log = session.actions().member(3).expectedLog().written();
        assertThat(log.firstIndex()).isGreaterThan(5);
        assertThat(writes(session, 3)).endsWith("x=8");
        assertThat(session.records()).contains("\"type\":\"INSTALL_SNAPSHOT\"");
    }

    /** The write was acknowledged in both runs. */
    @Test
    void a_write_is_lost_only_where_vote_requests_do_not_wait_for_the_disk() {
        Session keel = play("lost-write", false);
        assertThat(keel.actions().stored()).isEqualTo(1);
        for (long id = 1; id <= 3; id++) {
            assertThat(writes(keel, id)).as("member %d", id).containsExactly("x=1");
        }

        Session etcd = play("lost-write", true);
        assertThat(etcd.actions().stored()).isEqualTo(1);
        assertThat(etcd.violation().orElseThrow().rule()).isEqualTo(Rule.LEADER_COMPLETENESS);
        assertThat(leader(etcd)).isEqualTo(1);
        assertThat(writes(etcd, 1)).isEmpty();
    }

    @Test
    void a_read_is_stale_only_where_a_lease_lasts_until_the_next_check_of_the_quorum() {
        Session keel = play("stale-read", false);
        assertThat(keel.records()).contains("1 cannot answer the read");
        assertThat(play("stale-read", true).violation().orElseThrow().rule()).isEqualTo(Rule.LINEARIZABILITY);
    }

    private static long millisUntil(int storedWrites) {
        Session session = new Session(Stories.named("stalled-disk"), false);
        while (session.actions().stored() < storedWrites && session.now() < LIMIT_MILLIS) {
            session.advance(session.now() + 10);
        }
        return session.now();
    }

    @Test
    void a_disk_that_hangs_stops_all_writes_only_where_its_leader_leads_on() {
        Session keel = play("stalled-disk", false);
        assertThat(leader(keel)).isNotEqualTo(1);
        assertThat(millisUntil(2) - millisUntil(1)).as("about two seconds").isBetween(1_700L, 2_300L);
        assertThat(keel.actions().stored()).isEqualTo(2);

        Session etcd = play("stalled-disk", true);
        assertThat(leader(etcd)).isEqualTo(1);
        assertThat(etcd.actions().stored()).isEqualTo(1);
    }

    @Test
    void the_last_member_is_elected_only_if_it_learns_of_the_removal_first() {
        Session keel = play("removed-leader", false);
        assertThat(leader(keel)).isEqualTo(2);
        assertThat(keel.actions().stored()).isEqualTo(2);
        assertThat(leader(play("removed-leader", true))).isZero();
    }
}
