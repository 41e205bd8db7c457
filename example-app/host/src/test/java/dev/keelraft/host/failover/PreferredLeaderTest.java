package dev.keelraft.host.failover;

import static org.assertj.core.api.Assertions.assertThat;

import dev.keelraft.host.Move;
import dev.keelraft.host.Placement;
import dev.keelraft.host.RaftGroup;
import dev.keelraft.host.fixtures.QuietHosts;
import dev.keelraft.model.Message;
import dev.keelraft.model.MessageType;
import dev.keelraft.testsupport.LongRun;
import java.util.List;
import java.util.Set;
import java.util.stream.Collectors;
import java.util.stream.LongStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Members with priorities. */
@ExtendWith(QuietHosts.class)
@LongRun
class PreferredLeaderTest {
    private static final long SETTLED_MILLIS = 5_000;
    private static final long MINUTES = 120_000;

    private static long termOf(Trio hosts, long member) {
        return hosts.group(member).status().term();
    }

    @ParameterizedTest
    @CsvSource({"2,1,0", "0,2,1", "1,0,2"})
    void the_best_member_leads_then_the_next_best_and_the_best_again_after_its_restart(
            int first, int second, int third) {
        Trio hosts = new Trio(1, 1, first, second, third);
        long best = List.of(first, second, third).indexOf(2) + 1L;
        long next = best % 3 + 1;
        hosts.assertLeaderAfter(SETTLED_MILLIS, best);
        long term = termOf(hosts, best);

        hosts.kill(best);
        hosts.assertLeaderAfter(250, next);
        hosts.answer(hosts.group(next).propose(new byte[1]));
        hosts.startMember(best);
        hosts.assertLeaderAfter(SETTLED_MILLIS, best);

        hosts.assertLeaderAfter(MINUTES, best);
        assertThat(termOf(hosts, best)).isEqualTo(term + 2);
    }

    @Test
    void the_next_best_member_takes_over_the_quiescent_groups_with_one_election_each() {
        Trio hosts = new Trio(1, 40, 2, 1, 0);
        hosts.network.run(2 * SETTLED_MILLIS);

        hosts.kill(1);
        hosts.network.run(400);

        assertThat(hosts.groupsOf(2)).allMatch(group -> group.status().leader() == 2);
    }

    @Test
    void members_with_the_same_priority_leave_each_other_alone() {
        Trio hosts = new Trio(1, 1, 1, 1, 0);
        hosts.network.run(SETTLED_MILLIS);
        long term = termOf(hosts, 1);

        hosts.network.run(MINUTES);

        assertThat(hosts.group(1).status().leader()).isIn(1L, 2L);
        assertThat(termOf(hosts, 1)).isEqualTo(term);
    }

    @Test
    void the_worst_member_leads_while_no_other_can() {
        Trio hosts = new Trio(1, 1, 2, 1, 0);
        hosts.assertLeaderAfter(SETTLED_MILLIS, 1);
        hosts.network.drop(message -> message.type() == MessageType.APPEND && message.to() == 2);
        hosts.answer(hosts.group(1).propose(new byte[1]));

        hosts.kill(1);
        hosts.assertLeaderAfter(20_000, 3);

        hosts.network.heal();
        hosts.assertLeaderAfter(MINUTES, 2);
    }

    @Test
    void a_transfer_stands_until_a_better_member_restarts() {
        Trio hosts = new Trio(1, 1, 2, 1, 0);
        hosts.assertLeaderAfter(SETTLED_MILLIS, 1);

        hosts.lead(3);
        hosts.assertLeaderAfter(MINUTES, 3);

        hosts.kill(1);
        hosts.startMember(1);
        hosts.assertLeaderAfter(SETTLED_MILLIS, 1);
    }

    @Test
    void a_leader_that_hands_over_chooses_the_next_best_and_does_not_come_back() {
        Trio hosts = new Trio(1, 1, 2, 0, 1);
        hosts.assertLeaderAfter(SETTLED_MILLIS, 1);
        long term = termOf(hosts, 1);

        hosts.handOver(1, hosts.group(1));

        hosts.assertLeaderAfter(MINUTES, 3);
        assertThat(termOf(hosts, 1)).isEqualTo(term + 1);
    }

    @Test
    void a_best_member_that_reaches_no_majority_does_not_disturb_the_group() {
        Trio hosts = new Trio(1, 1, 2, 1, 0, 0, 0);
        hosts.assertLeaderAfter(SETTLED_MILLIS, 1);
        hosts.kill(1);
        hosts.assertLeaderAfter(SETTLED_MILLIS, 2);
        long term = termOf(hosts, 2);
        LongStream.rangeClosed(3, 5).forEach(other -> hosts.network.setOpen(1, other, false));

        hosts.startMember(1);

        hosts.assertLeaderAfter(MINUTES, 2);
        assertThat(termOf(hosts, 2)).isEqualTo(term);
    }

    @Test
    void a_best_member_that_cannot_win_tries_more_and_more_seldom() {
        Trio hosts = new Trio(1, 1, 1, 0, 0);
        hosts.assertLeaderAfter(SETTLED_MILLIS, 1);
        hosts.kill(1);
        hosts.network.run(SETTLED_MILLIS);
        List<Message> orders = hosts.hold(message -> message.type() == MessageType.TIMEOUT_NOW);

        hosts.startMember(1);
        hosts.network.run(MINUTES);

        assertThat(orders).hasSizeBetween(2, 6);
    }

    @Test
    void quiescent_groups_return_to_the_best_member_and_placement_ends() {
        Trio hosts = new Trio(1, 40, 1, 0, 0);
        hosts.network.run(SETTLED_MILLIS);
        hosts.kill(1);
        hosts.network.run(SETTLED_MILLIS);
        hosts.startMember(1);
        hosts.network.run(2 * SETTLED_MILLIS);
        assertThat(hosts.groupsOf(1)).allMatch(group -> group.status().leader() == 1);

        for (int round = 0; round < 3; round++) {
            for (Move move : moves(hosts)) {
                int place = (int) move.group() - 1;
                long leader = hosts.groupsOf(1).get(place).status().leader();
                hosts.answer(hosts.groupsOf(leader).get(place).take(move, ""));
            }
            hosts.network.run(2 * SETTLED_MILLIS);
        }

        assertThat(moves(hosts)).isEmpty();
    }

    private static List<Move> moves(Trio hosts) {
        return Placement.suggestMoves(
                hosts.groupsOf(1).stream().collect(Collectors.toMap(RaftGroup::id, RaftGroup::status)),
                Set.copyOf(hosts.ids()),
                3,
                1);
    }
}
