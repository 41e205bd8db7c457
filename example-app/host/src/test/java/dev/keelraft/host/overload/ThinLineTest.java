package dev.keelraft.host.overload;

import static java.util.Objects.requireNonNull;
import static org.assertj.core.api.Assertions.assertThat;

import dev.keelraft.host.Health;
import dev.keelraft.host.RaftGroup;
import dev.keelraft.host.fixtures.QuietHosts;
import dev.keelraft.simulator.internal.Line;
import dev.keelraft.testsupport.LongRun;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.stream.LongStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** Lines of 10 Mbit/s or less, and long round trips. */
@ExtendWith(QuietHosts.class)
class ThinLineTest {
    private static final int LARGE = 1_000_000;
    private static final Duration PATIENCE = Duration.ofMinutes(1);

    @ParameterizedTest
    @ValueSource(longs = {1, 2})
    void a_command_that_takes_longer_than_an_election_timeout_causes_no_election(long member) {
        Workers hosts = new Workers();
        hosts.narrow(15, Workers.THIN / 4);
        // Otherwise member 3 would give the leader its quorum while the command of member 2 is on its way.
        hosts.kill(3);
        long term = Workers.termOf(hosts.groups);

        for (int i = 0; i < 3; i++) {
            hosts.answer(hosts.group(member).withTimeout(PATIENCE).propose(new byte[LARGE]));
        }

        assertThat(Workers.termOf(hosts.groups)).isEqualTo(term);
    }

    @Test
    void a_large_command_causes_no_election_in_other_groups_either_awake_or_quiescent() {
        Workers hosts = new Workers();
        var others = LongStream.rangeClosed(2, 20).mapToObj(hosts::addGroup).toList();
        hosts.network.run(3_000);
        List<Long> terms = others.stream().map(Workers::termOf).toList();
        hosts.narrow(15, Workers.THIN / 4);
        RaftGroup<Work> awake = requireNonNull(others.get(0).get(1L)).withTimeout(PATIENCE);
        new Offer(hosts.network, 10, 10_000, () -> awake.propose(new byte[1]));

        for (int i = 0; i < 3; i++) {
            hosts.answer(hosts.group(1).withTimeout(PATIENCE).propose(new byte[LARGE]));
        }
        hosts.network.run(3_000);

        assertThat(others.stream().map(Workers::termOf)).containsExactlyElementsOf(terms);
    }

    @Test
    @LongRun
    void a_burst_in_many_groups_causes_no_election() {
        Workers hosts = new Workers();
        var groups = LongStream.rangeClosed(2, 40).mapToObj(hosts::addGroup).toList();
        List<Long> terms = groups.stream().map(Workers::termOf).toList();
        groups.forEach(group -> hosts.answer(requireNonNull(group.get(1L)).propose(new byte[1])));
        hosts.narrow(15, Workers.THIN);

        groups.stream()
                .map(group ->
                        requireNonNull(group.get(1L)).withTimeout(PATIENCE).propose(new byte[100_000]))
                .toList()
                .forEach(hosts::answer);
        hosts.network.run(3_000);

        assertThat(groups.stream().map(Workers::termOf)).containsExactlyElementsOf(terms);
    }

    @Test
    @LongRun
    void the_bytes_of_another_group_do_not_keep_a_leader_that_has_ended() {
        Workers hosts = new Workers();
        Map<Long, RaftGroup<Work>> other = hosts.addGroup(2);
        hosts.narrow(15, Workers.THIN);
        new Offer(
                hosts.network,
                5,
                40_000,
                () -> hosts.group(1).withTimeout(PATIENCE).propose(new byte[300_000]));
        hosts.network.run(2_000);

        hosts.answer(hosts.host(1).delete(2));

        RaftGroup<Work> survivor = requireNonNull(other.get(2L));
        assertThat(hosts.network.runUntil(20_000, () -> survivor.status().leader() > 1))
                .isTrue();
    }

    @Test
    void forwarded_commands_cross_the_line_once() {
        Workers hosts = new Workers();
        Line line = requireNonNull(hosts.narrow(15, Workers.THIN).get(21L));

        Stream.generate(() -> hosts.group(2).withTimeout(PATIENCE).propose(new byte[LARGE]))
                .limit(8)
                .toList()
                .forEach(hosts::answer);

        assertThat(line.bytes()).isBetween(8L * LARGE, 8L * LARGE + LARGE / 2);
    }

    @Test
    void a_forwarded_command_that_is_lost_without_a_word_is_sent_again() {
        Workers hosts = new Workers();
        hosts.network.lose(1000);
        CompletableFuture<byte[]> lost = hosts.group(2).propose(new byte[1]);
        hosts.network.run(20);
        hosts.network.heal();
        long term = Workers.termOf(hosts.groups);

        hosts.answer(lost);

        assertThat(Workers.termOf(hosts.groups)).isEqualTo(term);
    }

    /** In the second case, the snapshot takes longer than the kernel waits for it. */
    @LongRun
    @ParameterizedTest
    @CsvSource({"1250, 6000000", "100, 7000000"})
    void a_follower_whose_line_is_faster_than_the_writes_needs_one_snapshot(int bytesPerMilli, int stateBytes) {
        Workers hosts = new Workers(1, stateBytes, options -> options.snapshotLogBytes(1_000_000));
        hosts.close(3);
        for (int i = 0; i < 40; i++) {
            hosts.answer(hosts.group(1).propose(new byte[100_000]));
        }
        hosts.network.narrow(1, 3, 15, bytesPerMilli);
        int commandBytes = 20_000;
        long millis = 5L * stateBytes / bytesPerMilli;
        new Offer(
                hosts.network,
                0.6 * bytesPerMilli * 1000 / commandBytes,
                millis,
                () -> hosts.group(1).propose(new byte[commandBytes]));

        hosts.startMember(3);
        hosts.network.run(2_000);
        assertThat(hosts.answer(hosts.group(3).health()).state()).isEqualTo(Health.State.BEHIND);
        hosts.network.run(millis - 3_000);

        assertThat(hosts.group(3).installedSnapshots()).isEqualTo(1);
        assertThat(hosts.group(1).status().appliedIndex()
                        - hosts.group(3).status().appliedIndex())
                .isLessThan(10);
    }

    @ParameterizedTest
    @ValueSource(longs = {1, 2})
    @LongRun
    void a_round_trip_of_100_ms_does_not_limit_the_rate(long member) {
        Workers hosts = new Workers();
        hosts.narrow(50, 1 << 20);

        Offer offer = new Offer(
                hosts.network, 20_000, 4_000, () -> hosts.group(member).propose(new byte[16]));
        hosts.network.run(4_500);

        assertThat(offer.answers()).as("%s", offer).isGreaterThan(80_000);
    }
}
