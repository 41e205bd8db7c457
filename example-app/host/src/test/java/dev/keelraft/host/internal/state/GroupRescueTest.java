package dev.keelraft.host.internal.state;

import static org.assertj.core.api.Assertions.assertThat;

import dev.keelraft.host.internal.protocol.ClusterIdentity;
import dev.keelraft.host.internal.protocol.Report.Condition;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import org.junit.jupiter.api.Test;

/** Voter 2 is lost while the demotion of voter 3 is not committed. The learner 1 has the longest log. */
class GroupRescueTest {
    private static final long DEMOTION = 9;
    private static final LogEnd.Members BEFORE = new LogEnd.Members(List.of(2L, 3L, 5L), List.of(), List.of(1L));
    private static final LogEnd.Members AFTER = new LogEnd.Members(List.of(2L, 5L), List.of(), List.of(1L, 3L));

    private static LogEnds report(long member, long last) {
        LogEnd log = new LogEnd(
                0, 8, last, new TreeMap<>(Map.of(1L, 2L)), last < DEMOTION ? BEFORE : AFTER, BEFORE, Condition.SOUND);
        return new LogEnds(7, member, List.of(), Map.of(1L, log), ClusterIdentity.NONE);
    }

    @Test
    void no_log_is_continued_while_the_other_members_could_elect_a_leader_without_it() {
        Map<Long, LogEnds> reports = Map.of(1L, report(1, 10), 3L, report(3, 9), 5L, report(5, 9));
        assertThat(new GroupRescue(1, reports, Set.of(2L)).decide())
                .isInstanceOfSatisfying(
                        GroupRescue.Impossible.class,
                        refusal -> assertThat(refusal.why()).contains("Name [3, 5] as lost"));
        assertThat(new GroupRescue(1, Map.of(1L, report(1, 10)), Set.of(2L, 3L, 5L)).decide())
                .isInstanceOf(GroupRescue.Rescued.class);
    }

    @Test
    void a_change_that_only_a_learner_has_does_not_take_the_majority_away() {
        Map<Long, LogEnds> reports = Map.of(1L, report(1, 10), 3L, report(3, 8), 5L, report(5, 8));
        assertThat(new GroupRescue(1, reports, Set.of(2L)).decide())
                .isInstanceOfSatisfying(
                        GroupRescue.Unchanged.class,
                        plan -> assertThat(plan.why()).contains("it has a majority", "Remove [2]"));
    }

    @Test
    void a_change_that_one_remaining_voter_has_takes_the_majority_away() {
        Map<Long, LogEnds> reports = Map.of(1L, report(1, 10), 3L, report(3, 8), 5L, report(5, 9));
        assertThat(new GroupRescue(1, reports, Set.of(2L)).decide()).isNotInstanceOf(GroupRescue.Unchanged.class);
    }

    @Test
    void the_log_of_a_voter_that_each_election_needs_is_continued() {
        Map<Long, LogEnds> reports = Map.of(1L, report(1, 9), 3L, report(3, 9), 5L, report(5, 9));
        assertThat(new GroupRescue(1, reports, Set.of(2L)).decide())
                .isInstanceOfSatisfying(
                        GroupRescue.Rescued.class,
                        rescue -> assertThat(rescue.member()).isEqualTo(5));
    }
}
