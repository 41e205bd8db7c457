package dev.keelraft.host;

import static dev.keelraft.host.fixtures.VirtualHosts.ELECTION_MILLIS;
import static dev.keelraft.host.fixtures.VirtualHosts.GROUP;
import static org.assertj.core.api.Assertions.assertThat;

import dev.keelraft.host.fixtures.Diary;
import dev.keelraft.host.fixtures.LogLines;
import dev.keelraft.host.fixtures.QuietHosts;
import dev.keelraft.host.fixtures.VirtualHosts;
import dev.keelraft.host.internal.group.Bootstrap;
import dev.keelraft.model.Body;
import dev.keelraft.model.Message;
import dev.keelraft.model.MessageType;
import dev.keelraft.testsupport.LongRun;
import java.io.IOException;
import java.util.HexFormat;
import java.util.List;
import java.util.logging.Level;
import java.util.stream.LongStream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Nested;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** When a founder without data bootstraps its group, and when it waits or joins. In virtual time. */
@ExtendWith(QuietHosts.class)
class FoundersTest {
    /** Longer than a founder waits for any other. */
    private static final long LONG_MILLIS = 12 * ELECTION_MILLIS;

    private boolean requiresAll;
    private final VirtualHosts hosts =
            new VirtualHosts(1, options -> requiresAll ? options : options.requireAllFounders(false));
    private final LogLines lines = new LogLines(Bootstrap.class, Level.WARNING);
    private final List<String> warnings = lines.messages;

    @AfterEach
    void stopListening() {
        lines.close();
    }

    /** A founder that joins has no members before a leader sends it the log. */
    private static boolean hasMembers(RaftGroup<?> group) {
        return !group.status().members().isEmpty();
    }

    private long millisUntilMembers(RaftGroup<?> group) {
        long begin = hosts.network.millis();
        hosts.until(() -> hasMembers(group));
        return hosts.network.millis() - begin;
    }

    private void assertNeverHasMembers(RaftGroup<?> group) {
        assertThat(hosts.network.runUntil(LONG_MILLIS, () -> hasMembers(group))).isFalse();
    }

    private static boolean isQuestionOrAnswer(Message message) {
        return message.type() == MessageType.HEARTBEAT && message.term() == 0;
    }

    /** Lets the members 1 to {@code running} of three founders execute a command each. */
    private void write(long running) {
        List<RaftGroup<Diary>> groups = LongStream.rangeClosed(1, running)
                .mapToObj(id -> hosts.startDiary(id, 3))
                .toList();
        groups.forEach(this::millisUntilMembers);
        hosts.network.run(3 * ELECTION_MILLIS);
        groups.forEach(group -> hosts.answer(group.propose(Diary.bytes("line"))));
        hosts.network.run(ELECTION_MILLIS);
    }

    @Test
    void a_founder_does_not_wait_for_its_next_tick_when_the_last_one_starts() {
        RaftGroup<Diary> first = hosts.startDiary(1, 3);
        hosts.startDiary(2, 3);
        hosts.network.run(ELECTION_MILLIS + 1);

        hosts.startDiary(3, 3);

        assertThat(millisUntilMembers(first)).isLessThan(50);
    }

    @Test
    void a_majority_waits_two_election_timeouts_for_a_founder_that_it_cannot_reach() throws IOException {
        RaftHost host = hosts.start(1);
        host.group(GROUP + 1, Diary::new, VirtualHosts.upTo(3));
        hosts.network.run(LONG_MILLIS);

        hosts.startDiary(2, 3);
        RaftGroup<Diary> group = host.group(GROUP, Diary::new, VirtualHosts.upTo(3));

        assertThat(millisUntilMembers(group)).isBetween(2 * ELECTION_MILLIS + 1, 2 * ELECTION_MILLIS + 200);
    }

    @Test
    void a_majority_waits_ten_election_timeouts_for_a_founder_that_it_can_reach() {
        hosts.start(3);
        hosts.network.drop(message -> message.from() == 3);
        hosts.startDiary(2, 3);

        assertThat(millisUntilMembers(hosts.startDiary(1, 3)))
                .isBetween(10 * ELECTION_MILLIS + 1, 10 * ELECTION_MILLIS + 200);
    }

    @Test
    void a_majority_does_not_wait_for_a_host_that_says_that_it_has_no_data() {
        hosts.start(3);
        hosts.startDiary(2, 3);

        assertThat(millisUntilMembers(hosts.startDiary(1, 3))).isLessThan(ELECTION_MILLIS);
    }

    /** The other half could bootstrap the group too. */
    @Test
    void half_of_the_founders_bootstrap_nothing() {
        hosts.startDiary(2, 4);

        assertNeverHasMembers(hosts.startDiary(1, 4));
    }

    @Test
    void by_default_a_majority_waits_until_all_founders_have_started() {
        requiresAll = true;
        hosts.startDiary(2, 3);
        RaftGroup<Diary> first = hosts.startDiary(1, 3);

        assertNeverHasMembers(first);
        hosts.startDiary(3, 3);
        assertThat(millisUntilMembers(first)).isLessThan(ELECTION_MILLIS);
    }

    @ParameterizedTest
    @CsvSource({"false, a majority", "true, all"})
    void a_founder_that_waits_for_sixty_election_timeouts_says_once_what_it_needs(boolean all, String needed) {
        requiresAll = all;
        hosts.startDiary(1, 3);

        hosts.network.run(60 * ELECTION_MILLIS);
        assertThat(warnings).isEmpty();
        hosts.network.run(LONG_MILLIS);
        assertThat(warnings)
                .singleElement()
                .asString()
                .endsWith("needs " + needed + " of its 3 founders. These have not started it: [2, 3]");
    }

    @Test
    void a_majority_waits_while_a_member_with_other_founders_runs() {
        RaftGroup<Diary> first = hosts.startDiary(1, 3);
        hosts.startDiary(2, 3);
        hosts.startDiary(3, 5);

        assertNeverHasMembers(first);
        hosts.close(3);
        assertThat(millisUntilMembers(first)).isLessThan(ELECTION_MILLIS);
    }

    @Test
    void founders_with_different_lists_say_so_once() {
        hosts.startDiary(1, 2);
        hosts.startDiary(2, 3);

        hosts.network.run(5 * ELECTION_MILLIS);

        assertThat(warnings)
                .hasSize(2)
                .anyMatch(line -> line.contains("member 2 was started with founders that differ from [1, 2]."));
    }

    /** Members of other releases compare this number with their own. */
    @Test
    void the_fingerprint_of_the_founders_is_that_of_the_last_release() {
        hosts.startDiary(2, 3);
        hosts.startDiary(1, 3);

        hosts.network.run(ELECTION_MILLIS);

        assertThat(hosts.sent.stream()
                        .filter(FoundersTest::isQuestionOrAnswer)
                        .map(message -> HexFormat.of().formatHex(((Body.Heartbeat) message.body()).context())))
                .anyMatch(context -> context.matches("02.{16}646f3fe9a3ac5a5a"));
    }

    @Test
    void late_founders_do_not_bootstrap_a_group_that_exists() {
        LongStream.rangeClosed(1, 3).forEach(id -> hosts.startDiary(id, 5));
        hosts.network.run(5 * ELECTION_MILLIS);
        hosts.network.drop(message -> message.to() > 3 && !isQuestionOrAnswer(message));
        hosts.startDiary(4, 5);
        RaftGroup<Diary> late = hosts.startDiary(5, 5);

        assertNeverHasMembers(late);
        hosts.network.heal();
        assertThat(millisUntilMembers(late)).isLessThan(ELECTION_MILLIS);
    }

    @Test
    void a_wiped_founder_ends_its_group() {
        write(3);
        hosts.close(3);
        hosts.wipe(3);

        assertThat(hosts.answer(hosts.startDiary(3, 3).ended())).containsInstanceOf(MemberDataLostException.class);
    }

    private RaftGroup<Diary> restartTwoWiped() {
        LongStream.rangeClosed(1, 3).forEach(hosts::close);
        hosts.start(3);
        hosts.wipe(1);
        hosts.wipe(2);
        hosts.startDiary(2, 3);
        return hosts.startDiary(1, 3);
    }

    @Test
    @LongRun
    void two_wiped_founders_do_not_bootstrap_a_group_whose_data_a_host_has_and_does_not_run() {
        write(3);

        assertNeverHasMembers(restartTwoWiped());
    }

    @Test
    void two_wiped_founders_wait_until_the_host_with_the_data_can_say_that_they_have_lost_theirs() throws IOException {
        write(3);
        RaftGroup<Diary> wiped = restartTwoWiped();
        hosts.network.run(5 * ELECTION_MILLIS);

        hosts.host(3).group(GROUP, Diary::new, VirtualHosts.upTo(3));

        assertThat(hosts.answer(wiped.ended())).containsInstanceOf(MemberDataLostException.class);
    }

    @Test
    void two_wiped_founders_do_not_bootstrap_a_group_that_a_host_has_deleted() {
        write(3);
        hosts.answer(hosts.host(3).delete(GROUP));

        assertNeverHasMembers(restartTwoWiped());
    }

    @Test
    void two_wiped_founders_bootstrap_a_group_that_has_never_had_a_leader() {
        hosts.network.drop(message -> !isQuestionOrAnswer(message));
        LongStream.rangeClosed(1, 3).forEach(id -> hosts.startDiary(id, 3));
        hosts.network.run(ELECTION_MILLIS);

        assertThat(millisUntilMembers(restartTwoWiped())).isLessThan(ELECTION_MILLIS);
    }

    @Test
    void a_founder_that_the_group_does_not_know_says_once_how_to_add_it() {
        millisUntilMembers(hosts.startDiary(1, 1));
        hosts.network.run(ELECTION_MILLIS);

        hosts.startDiary(2, 3);
        hosts.network.run(LONG_MILLIS);

        assertThat(warnings)
                .singleElement()
                .asString()
                .contains("member 1 does not know this one as a member", "RaftGroup.add");
    }

    @Nested
    class WhileAnswersAreLost {
        private final RaftGroup<Diary> group = hosts.startDiary(1, 3);

        @BeforeEach
        void start() {
            hosts.network.drop(FoundersTest::isQuestionOrAnswer);
            hosts.start(2);
            hosts.start(3);
            hosts.network.run(1);
        }

        private void requestVote(long from, long lastTerm) {
            hosts.send(new Message(
                    MessageType.PRE_VOTE, from, 1, lastTerm + 1, new Body.Vote(3, lastTerm, false, 0, 0, 0)));
        }

        @ParameterizedTest
        @CsvSource({"1, true", "2, false"})
        void a_request_for_a_vote_is_no_answer_and_shows_that_the_group_exists_only_with_entries_of_a_leader(
                long lastTerm, boolean bootstraps) throws IOException {
            requestVote(2, 1);
            requestVote(3, lastTerm);
            assertNeverHasMembers(group);

            hosts.network.drop(message -> !isQuestionOrAnswer(message));
            hosts.host(2).group(GROUP, Diary::new, VirtualHosts.upTo(3));

            assertThat(hosts.network.runUntil(LONG_MILLIS, () -> hasMembers(group)))
                    .isEqualTo(bootstraps);
        }
    }
}
