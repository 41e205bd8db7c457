package dev.keelraft.host;

import static dev.keelraft.host.fixtures.VirtualHosts.ELECTION_MILLIS;
import static dev.keelraft.host.fixtures.VirtualHosts.GROUP;
import static dev.keelraft.host.fixtures.VirtualHosts.address;
import static dev.keelraft.host.fixtures.VirtualHosts.upTo;
import static java.util.Objects.requireNonNull;
import static org.assertj.core.api.Assertions.assertThat;

import dev.keelraft.RaftFailedException;
import dev.keelraft.host.fixtures.Diary;
import dev.keelraft.host.fixtures.LogLines;
import dev.keelraft.host.fixtures.QuietHosts;
import dev.keelraft.host.fixtures.VirtualHosts;
import dev.keelraft.host.internal.member.Claims;
import dev.keelraft.host.internal.state.LogEnds;
import dev.keelraft.host.internal.state.RescuePlan;
import dev.keelraft.testkit.SimulatedDisk;
import dev.keelraft.testsupport.LongRun;
import java.io.IOException;
import java.nio.file.Files;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.logging.Level;
import java.util.stream.LongStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Members that have lost their data, and that a supervisor starts again and again. In virtual time. */
@ExtendWith(QuietHosts.class)
class LostDataTest {
    /** Longer than a founder waits for any other. */
    private static final long LONG_MILLIS = 15 * ELECTION_MILLIS;

    private final VirtualHosts hosts = new VirtualHosts();
    private final Map<Long, RaftGroup<Diary>> groups = new TreeMap<>();
    private long founders = 3;

    private RaftGroup<Diary> start(long id) {
        groups.put(id, hosts.startDiary(id, founders));
        return group(id);
    }

    private RaftGroup<Diary> group(long id) {
        return requireNonNull(groups.get(id));
    }

    private RaftGroup<Diary> restart(long id) {
        hosts.losePower(id);
        return start(id);
    }

    private void write(long id, String line) {
        hosts.until(() -> group(id).status().leader() != 0);
        hosts.answer(group(id).propose(Diary.bytes(line)));
        hosts.network.run(ELECTION_MILLIS);
    }

    private void wipe(long... ids) {
        for (long id : ids) {
            hosts.close(id);
            hosts.wipe(id);
        }
    }

    /** Lets three founders execute a command, and wipes 1 and 2. Member 3 restarts, and so forgets their progress. */
    private void loseMajority() {
        LongStream.rangeClosed(1, 3).forEach(this::start);
        write(3, "old");
        wipe(1, 2);
        restart(3);
    }

    private void assertEndsWithLoss(RaftGroup<?> group) {
        assertThat(hosts.answer(group.ended())).containsInstanceOf(MemberDataLostException.class);
    }

    private void assertBootstrapsNothing(List<RaftGroup<Diary>> empty) {
        hosts.network.run(LONG_MILLIS);
        assertThat(empty).allMatch(group -> group.status().term() == 0);
    }

    @Test
    void wiped_founders_that_were_told_of_their_loss_end_again_while_the_witness_is_down() {
        loseMajority();
        assertEndsWithLoss(start(1));
        hosts.losePower(1);
        assertEndsWithLoss(start(2));
        hosts.losePower(2);
        hosts.close(3);

        List.of(start(1), start(2)).forEach(this::assertEndsWithLoss);
    }

    @Test
    @LongRun
    void a_founder_that_has_lost_one_group_bootstraps_no_other_unless_all_other_founders_do() throws IOException {
        loseMajority();
        List.of(start(1), start(2)).forEach(this::assertEndsWithLoss);
        hosts.close(3);
        restart(1);
        restart(2);

        hosts.start(3);
        assertBootstrapsNothing(List.of(
                hosts.host(1).group(2, Diary::new, upTo(3)), hosts.host(2).group(2, Diary::new, upTo(3))));

        Map<Long, String> pair = Map.of(1L, address(1), 3L, address(3));
        hosts.host(3).group(3, Diary::new, pair);
        RaftGroup<Diary> added = hosts.host(1).group(3, Diary::new, pair);
        hosts.until(() -> added.status().leader() != 0);
    }

    @Test
    void a_host_answers_for_data_of_a_group_that_it_has_not_started() {
        loseMajority();
        hosts.close(3);
        hosts.start(3);

        assertBootstrapsNothing(List.of(start(1), start(2)));
    }

    @Test
    void founders_that_have_only_heard_that_the_group_exists_remember_it() {
        loseMajority();
        hosts.close(3);
        hosts.start(3);
        start(1);
        hosts.network.run(ELECTION_MILLIS);
        hosts.close(3);

        assertBootstrapsNothing(List.of(restart(1), start(2)));

        start(3);
        assertEndsWithLoss(restart(1));
    }

    @Test
    void a_founder_that_a_rescue_has_given_up_is_told_of_its_loss() {
        loseMajority();
        hosts.close(3);
        hosts.withLog(3, wal -> {
            new RescuePlan(wal, Set.of(1L, 2L), List.of(), Instant.EPOCH).apply(wal);
            return true;
        });
        start(3);
        write(3, "rescued");

        assertEndsWithLoss(start(1));
    }

    @Test
    void a_member_that_starts_from_an_old_copy_ends_under_the_next_leader_too() {
        LongStream.rangeClosed(1, 3).forEach(this::start);
        write(1, "first");
        long old = hosts.leaderOf(groups) % 3 + 1;
        hosts.close(old);
        SimulatedDisk copy = hosts.disk(old).copy();
        start(old);
        write(old, "second");
        hosts.close(old);
        hosts.swapDisk(old, copy);
        assertThat(hosts.answer(start(old).ended())).containsInstanceOf(RaftFailedException.class);

        List.of(1L, 2L, 3L).forEach(this::restart);

        assertEndsWithLoss(group(old));
        hosts.close(old);
        assertThat(hosts.withLog(old, LogEnds::of).groups()).isEmpty();
    }

    private void growFromOneToThree() {
        founders = 1;
        start(1);
        write(1, "old");
        for (long id = 2; id <= 3; id++) {
            start(id);
            hosts.answer(group(1).add(id, address(id)));
        }
        hosts.network.run(ELECTION_MILLIS);
    }

    /** Lets the sole founder bootstrap again while it is cut off, and returns the term of the older group. */
    private long bootstrapAgainAlone() {
        growFromOneToThree();
        wipe(1);
        hosts.network.isolate(1);
        hosts.network.run(5 * ELECTION_MILLIS);
        start(1);
        write(1, "new");
        return group(2).status().term();
    }

    private void assertRefusesClientsAfterLongTime(RaftGroup<Diary> founder) {
        hosts.network.run(2 * LONG_MILLIS);
        assertThat(List.of(
                        founder.read(Diary::lines),
                        founder.readLocal(0, Diary::lines),
                        founder.propose(Diary.bytes("refused")),
                        founder.add(4, address(4))))
                .allSatisfy(request -> assertThat(hosts.thrown(request)).hasMessageContaining("an older group"));
        assertThat(hosts.answer(founder.health()))
                .matches(health -> !health.isReady() && health.reason().contains("an older group"));
        assertThat(founder.ended()).isNotDone();
    }

    @Test
    void a_sole_founder_refuses_clients_only_while_the_older_group_answers_and_does_not_disturb_that() {
        long term = bootstrapAgainAlone();
        hosts.network.heal();

        assertRefusesClientsAfterLongTime(group(1));
        assertRefusesClientsAfterLongTime(restart(1));
        assertThat(hosts.answer(group(2).read(Diary::lines))).containsExactly("old");
        assertThat(group(2).status().term()).isEqualTo(term);

        hosts.network.isolate(1);
        try (LogLines log = new LogLines(Claims.class, Level.WARNING)) {
            hosts.network.run(LONG_MILLIS);
            assertThat(log.messages).singleElement().asString().contains("serves its own, new cluster");
        }
        assertThat(hosts.answer(group(1).read(Diary::lines))).containsExactly("new");
        assertThat(Files.exists(hosts.directory(1).resolve("known-groups"))).isFalse();
    }

    /** It may be a cluster of its own that has got the address. With restarts, it has the higher terms. */
    @ParameterizedTest
    @ValueSource(ints = {0, 1, 2, 10})
    void a_sole_founder_that_has_run_for_long_and_the_older_group_both_continue(int restartsAlone) {
        long term = bootstrapAgainAlone();
        hosts.network.run(LONG_MILLIS);
        for (int start = 0; start < restartsAlone; start++) {
            hosts.until(() -> group(1).status().leader() == 1);
            restart(1);
        }
        hosts.network.heal();
        hosts.network.run(LONG_MILLIS);

        assertThat(hosts.answer(group(1).read(Diary::lines))).containsExactly("new");
        assertThat(hosts.answer(group(2).read(Diary::lines))).containsExactly("old");
        assertThat(group(2).status().term()).isEqualTo(term);
    }

    @Test
    void a_follower_takes_no_read_index_from_a_founder_that_has_bootstrapped_again() {
        growFromOneToThree();
        hosts.network.drop(message -> message.to() == 3);
        hosts.answer(group(1).propose(Diary.bytes("missed")));
        hosts.losePower(1);
        hosts.wipe(1);
        hosts.answer(start(1).propose(Diary.bytes("new")));
        hosts.network.heal();

        assertThat(hosts.answer(group(3).read(Diary::lines))).containsExactly("old", "missed");
    }

    @Test
    void a_sole_founder_refuses_clients_when_the_only_other_member_asks_for_its_vote() {
        growFromOneToThree();
        wipe(1, 3);

        assertRefusesClientsAfterLongTime(start(1));
        assertThat(group(2).ended()).isNotDone();
    }

    @Test
    void a_founder_that_has_become_the_only_voter_continues_when_a_former_member_returns() {
        growFromOneToThree();
        hosts.close(3);
        hosts.answer(group(1).remove(3));
        hosts.answer(group(1).remove(2));
        restart(1);

        assertThat(hosts.answer(start(3).ended())).containsInstanceOf(MemberRemovedException.class);
        write(1, "new");
    }

    /** The former member knows only the directory from before the return. */
    @ParameterizedTest
    @ValueSource(booleans = {true, false})
    void a_member_that_has_returned_and_become_the_only_voter_continues_when_a_former_member_returns(boolean deletes)
            throws IOException {
        LongStream.rangeClosed(1, 3).forEach(this::start);
        write(1, "old");
        hosts.close(3);
        hosts.answer(group(1).remove(3));
        hosts.answer(group(1).remove(2));
        // A late heartbeat for the earlier member would end the new one with LOG_LOSS.
        hosts.network.run(ELECTION_MILLIS);
        if (deletes) {
            hosts.answer(hosts.host(2).delete(GROUP));
        } else {
            wipe(2);
            hosts.start(2);
        }
        groups.put(2L, hosts.host(2).join(GROUP, Diary::new, upTo(2)));
        hosts.answer(group(1).add(2, address(2)));
        hosts.answer(group(2).remove(1));
        hosts.close(1);
        write(2, "alone");

        start(3);
        hosts.network.run(LONG_MILLIS);

        assertThat(group(2).ended()).isNotDone();
        assertThat(hosts.answer(group(2).read(Diary::lines))).containsExactly("old", "alone");
    }

    @ParameterizedTest
    @ValueSource(booleans = {true, false})
    void a_majority_that_has_bootstrapped_again_and_the_last_member_of_the_first_group_both_keep_their_data(
            boolean greets) {
        hosts.allowBootstrapByMajority();
        hosts.withoutGreetings.addAll(greets ? List.of() : upTo(3).values());
        loseMajority();
        hosts.close(3);
        start(1);
        start(2);
        write(1, "new");

        start(3);

        hosts.network.run(LONG_MILLIS);
        assertThat(hosts.answer(group(1).read(Diary::lines))).containsExactly("new");
        assertThat(hosts.answer(group(3).readLocal(0, Diary::lines)).value()).containsExactly("old");
        assertThat(group(3).ended()).isNotDone();
        assertThat(group(3).status().leader()).isZero();
    }
}
