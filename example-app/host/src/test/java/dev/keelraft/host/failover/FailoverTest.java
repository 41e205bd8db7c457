package dev.keelraft.host.failover;

import static org.assertj.core.api.Assertions.assertThat;

import dev.keelraft.host.RaftGroup;
import dev.keelraft.host.fixtures.Diary;
import dev.keelraft.host.fixtures.QuietHosts;
import dev.keelraft.host.fixtures.VirtualHosts;
import dev.keelraft.model.MessageType;
import dev.keelraft.testkit.Dice;
import dev.keelraft.testsupport.LongRun;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.function.Supplier;
import java.util.stream.LongStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;
import org.junit.jupiter.params.provider.ValueSource;

/** The leader's process ends, or only seems to. */
@ExtendWith(QuietHosts.class)
class FailoverTest {
    /** A message takes up to 10 ms here, and a closed socket up to 30 ms. */
    private static final long SOON_MILLIS = 250;

    private static LongStream seeds() {
        return LongStream.rangeClosed(1, 12);
    }

    @ParameterizedTest
    @MethodSource("seeds")
    void commands_and_reads_that_wait_go_on_at_once_after_one_election(long seed) {
        Trio hosts = seed % 3 == 0 ? new Trio(seed, 1, 0, 0, 0, 0, 0) : new Trio(seed);
        hosts.lead(1);
        long term = hosts.group(2).status().term();
        CompletableFuture<?> requests = CompletableFuture.allOf(
                hosts.group(2).propose(new byte[1]), hosts.group(3).read(Diary::lines));

        hosts.kill(1);

        assertThat(hosts.millisOf(requests)).isLessThan(SOON_MILLIS);
        assertThat(hosts.group(2).status().term()).isEqualTo(term + 1);
    }

    @ParameterizedTest
    @ValueSource(longs = {2, 3})
    void a_survivor_with_a_shorter_log_does_not_delay_the_other(long behind) {
        Trio hosts = new Trio(1);
        hosts.lead(1);
        hosts.network.drop(message -> message.type() == MessageType.APPEND && message.to() == behind);
        hosts.answer(hosts.group(1).propose(new byte[1]));

        hosts.kill(1);
        hosts.network.heal();

        assertThat(hosts.millisOf(hosts.group(behind).propose(new byte[1]))).isLessThan(SOON_MILLIS);
    }

    @ParameterizedTest
    @MethodSource("seeds")
    void survivors_that_are_far_apart_do_not_split_their_votes(long seed) {
        Trio hosts = new Trio(seed);
        hosts.lead(1);
        hosts.network.narrow(2, 3, 60, 1 << 20);
        hosts.network.narrow(3, 2, 60, 1 << 20);
        long term = hosts.group(2).status().term();

        hosts.kill(1);

        hosts.until(() -> hosts.group(2).status().leader() > 1);
        assertThat(hosts.group(2).status().term()).isEqualTo(term + 1);
    }

    @ParameterizedTest
    @MethodSource("seeds")
    void a_leader_that_closes_nothing_costs_an_election_timeout(long seed) {
        Trio hosts = new Trio(seed);
        hosts.lead(1);

        hosts.losePower(1);

        assertThat(hosts.millisOf(hosts.group(2).propose(new byte[1])))
                .isBetween(VirtualHosts.ELECTION_MILLIS - 200, VirtualHosts.ELECTION_MILLIS * 13 / 10);
    }

    @ParameterizedTest
    @ValueSource(ints = {1, 20})
    void closed_connections_depose_no_leader_that_a_majority_hears(int groups) {
        Trio hosts = new Trio(1, groups, 0, 0, 0);
        hosts.network.run(3_000);
        Supplier<List<Long>> terms = () -> hosts.ids().stream()
                .flatMap(id -> hosts.groupsOf(id).stream())
                .map(group -> group.status().term())
                .toList();
        List<Long> before = terms.get();

        Dice dice = new Dice(1);
        for (int i = 0; i < 30; i++) {
            long one = dice.between(1, 3);
            long millis = dice.between(40, 1_500);
            hosts.network.interrupt(one, one % 3 + 1, millis);
            hosts.network.run(millis + 300);
        }

        assertThat(terms.get()).isEqualTo(before);
        hosts.ids().forEach(id -> hosts.groupsOf(id).forEach(group -> hosts.answer(group.propose(new byte[1]))));
    }

    @Test
    void quiescent_groups_elect_without_a_timeout_too() {
        Trio hosts = new Trio(1, 60, 0, 0, 0);
        hosts.network.run(3_000);
        List<RaftGroup<Diary>> orphans = hosts.groupsOf(2).stream()
                .filter(group -> group.status().leader() == 1)
                .toList();
        assertThat(orphans).hasSizeGreaterThan(10);

        hosts.kill(1);

        assertThat(hosts.millisOf(orphans.get(0).propose(new byte[1]))).isLessThan(SOON_MILLIS);
        hosts.network.run(SOON_MILLIS);
        assertThat(orphans).allMatch(group -> group.status().leader() > 1);
    }

    @Test
    @LongRun
    void a_thousand_transfers_fail_no_request() {
        Trio hosts = new Trio(1);
        List<CompletableFuture<?>> requests = new ArrayList<>();
        int commands = hosts.answer(hosts.group(1).read(Diary::lines)).size();
        for (long transfer = 0; transfer < 1_000; transfer++) {
            long leader = hosts.group(1).status().leader();
            CompletableFuture<?> done = hosts.group(leader).transferLeadership(leader % 3 + 1);
            do {
                for (long member : hosts.ids()) {
                    requests.add(hosts.group(member).propose(new byte[1]));
                    requests.add(hosts.group(member).read(diary -> true));
                }
                hosts.network.run(15);
            } while (!done.isDone() || hosts.group(1).status().leader() != leader % 3 + 1);
            requests.add(done);
        }

        requests.forEach(hosts::answer);

        assertThat(hosts.answer(hosts.group(1).read(Diary::lines))).hasSize(commands + (requests.size() - 1_000) / 2);
    }
}
