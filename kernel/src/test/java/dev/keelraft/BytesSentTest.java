package dev.keelraft;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.keelraft.model.Body;
import dev.keelraft.model.ConfChange;
import dev.keelraft.model.ConfChange.Change;
import dev.keelraft.model.ConfChange.ChangeType;
import dev.keelraft.model.Entry;
import dev.keelraft.model.Message;
import dev.keelraft.model.MessageType;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Tests the bounds on what leader 1 sends to follower 2. Each proposal has 100 bytes. */
class BytesSentTest {
    private static TestNode leader() {
        TestNode leader = TestNode.of(1, 3).win();
        leader.acknowledge(1, 2, 3);
        leader.sent();
        return leader;
    }

    private static TestNode write(TestNode leader, int count) {
        for (int i = 0; i < count; i++) {
            leader.raw.propose(new byte[100]);
        }
        return leader.run();
    }

    private static long bytes(List<Message> messages, long peer) {
        return messages.stream()
                .filter(message -> message.to() == peer)
                .mapToLong(message ->
                        message.body() instanceof Body.Append append ? Entry.payloadBytes(append.entries()) : 0)
                .sum();
    }

    @ParameterizedTest
    @CsvSource({"false, 6000", "true, 1000"})
    void a_slow_follower_gets_the_entries_of_a_probe_once(boolean on, long expected) {
        TestNode leader = TestNode.of(1, 3, Deviations.with(Deviation.REPEATED_PROBE_IS_EMPTY, on))
                .win();
        leader.acknowledge(1, 2);
        leader.raw.reportUnreachable(2);
        write(leader, 10);
        for (int i = 0; i < 5; i++) {
            leader.tick(1);
            leader.answerHeartbeat(2);
        }
        assertThat(bytes(leader.sent(), 2)).isEqualTo(expected);
        leader.acknowledge(1, 2);
        assertThat(bytes(leader.sent(), 2))
                .as("the answer shows that they were lost")
                .isEqualTo(1000);
    }

    @ParameterizedTest
    @CsvSource({"false, 50", "true, 1"})
    void reads_cause_one_append_in_a_heartbeat_interval(boolean on, int expected) {
        TestNode leader = TestNode.of(1, 3, Deviations.with(Deviation.READS_CAUSE_NO_APPENDS, on))
                .win();
        leader.acknowledge(1, 2);
        write(leader, 1).sent();
        for (int interval = 0; interval < 2; interval++) {
            for (int i = 0; i < 50; i++) {
                leader.raw.readIndex(new byte[1]);
                leader.run().answerHeartbeat(2);
            }
            assertThat(leader.appendsTo(2)).hasSize(expected);
            leader.tick(1);
        }
    }

    @ParameterizedTest
    @CsvSource({"2, 0, 0", "2, 1, 100", "2, 250, 300", "3, 250, 300", "3, 300, 300"})
    void a_limit_is_exceeded_by_less_than_one_entry_and_slows_no_other_peer(long peer, long limit, long expected) {
        TestNode leader = leader();
        leader.raw.limitInflightBytes(peer, limit);
        List<Message> sent = write(leader, 10).sent();
        assertThat(bytes(sent, peer)).isEqualTo(expected);
        assertThat(sent).filteredOn(message -> message.to() != peer).hasSize(1);
        assertThat(bytes(sent, 5 - peer)).isEqualTo(1000);
        assertThat(leader.peer(peer).maxInflightBytes()).isEqualTo(limit);

        leader.raw.limitInflightBytes(peer, Long.MAX_VALUE);
        assertThat(bytes(leader.sent(), peer)).isEqualTo(1000 - expected);
        assertThat(leader.peer(peer).maxInflightBytes()).isEqualTo(leader.config.maxInflightBytes());
    }

    @ParameterizedTest
    @CsvSource({"1, 1000", "100, 1050", "100, 10000"})
    void one_append_fills_a_limited_window(int entryBytes, long limit) {
        TestNode leader = leader();
        leader.raw.limitInflightBytes(2, limit);
        for (long bytes = 0; bytes < 10 * limit; bytes += entryBytes) {
            leader.raw.propose(new byte[entryBytes]);
        }

        for (int round = 0; round < 8; round++) {
            assertThat(leader.appendsTo(2)).hasSize(1);
            assertThat(leader.peer(2).inflightBytes()).isBetween(limit, limit + entryBytes - 1);
            leader.acknowledge(leader.peer(2).next() - 1, 2);
        }
    }

    @Test
    void an_append_that_fills_a_window_keeps_the_limit_of_a_message() {
        TestNode leader =
                TestNode.of(1, 3, config -> config.maxMessageBytes(1000)).win();
        leader.acknowledge(1, 2);
        leader.sent();
        leader.raw.limitInflightBytes(2, 999);

        assertThat(write(leader, 20).appendsTo(2))
                .extracting(append -> append.entries().size())
                .containsExactly(9, 1);
    }

    @ParameterizedTest
    @CsvSource({"false, 1500", "true, 400"})
    void after_a_full_queue_only_the_dropped_entries_are_sent_again(boolean on, long expected) {
        TestNode leader = TestNode.of(1, 3, Deviations.with(Deviation.UNREACHABLE_PEER_IS_ASKED_FIRST, on))
                .win();
        leader.acknowledge(1, 2);
        write(leader, 10).sent();
        for (long arrived = 5; arrived <= 7; arrived++) {
            leader.raw.reportUnreachable(2);
            leader.acknowledge(arrived, 2);
        }
        if (on) {
            leader.answerHeartbeat(2);
            leader.reject(2, 11, 7, leader.term());
        }
        assertThat(bytes(leader.sent(), 2)).isEqualTo(expected);
    }

    @Test
    void a_probe_keeps_the_limit_and_a_changed_limit_repeats_no_entry() {
        TestNode leader = leader();
        leader.raw.reportUnreachable(2);
        leader.raw.limitInflightBytes(2, 250);
        assertThat(bytes(write(leader, 10).sent(), 2)).isEqualTo(300);
        leader.raw.limitInflightBytes(2, 0);
        leader.raw.limitInflightBytes(2, 500);
        assertThat(leader.sent()).isEmpty();
    }

    @Test
    void at_zero_a_peer_gets_heartbeats_but_no_snapshot() {
        TestNode leader = leader();
        leader.raw.limitInflightBytes(2, 0);
        write(leader, 10).acknowledge(11, 3);
        leader.compact(11);
        leader.sent();
        leader.tick(1);
        leader.answerHeartbeat(2);
        assertThat(leader.sent())
                .extracting(Message::type)
                .containsExactly(MessageType.HEARTBEAT, MessageType.HEARTBEAT);
        leader.raw.limitInflightBytes(2, 1);
        assertThat(leader.sent(MessageType.INSTALL_SNAPSHOT)).hasSize(1);
    }

    @Test
    void a_limit_holds_in_each_term_and_from_the_addition_of_a_member_to_its_removal() {
        TestNode node = TestNode.of(1, 1);
        node.raw.limitInflightBytes(2, 0);
        node.win().propose(ConfChange.of(new Change(ChangeType.ADD_LEARNER, 2)));
        assertThat(bytes(write(node, 3).sent(), 2)).isZero();
        node.follow(3, 5).win();
        assertThat(node.peer(2).maxInflightBytes()).isZero();
        node.propose(ConfChange.of(new Change(ChangeType.REMOVE, 2)));
        assertThat(node.appendsTo(2))
                .isNotEmpty()
                .allMatch(append -> append.entries().isEmpty());
    }

    @Test
    void a_wrong_limit_costs_only_its_call() {
        TestNode leader = leader();
        assertThatThrownBy(() -> leader.raw.limitInflightBytes(2, -1))
                .isInstanceOf(IllegalArgumentException.class)
                .hasMessageContaining("-1");
        leader.raw.limitInflightBytes(1, 0);
        leader.raw.limitInflightBytes(1, 10);
        leader.raw.limitInflightBytes(77, 0);
        assertThat(write(leader, 1).sent()).extracting(Message::to).containsExactly(2L, 3L);
        leader.acknowledge(2, 2);
        assertThat(leader.commit()).isEqualTo(2);
    }

    @Test
    void groups_can_share_a_budget() {
        List<TestNode> lagging = new ArrayList<>(
                Stream.generate(BytesSentTest::leader).limit(100).toList());
        lagging.forEach(group -> group.raw.limitInflightBytes(2, 0));
        lagging.forEach(group -> write(group, 10));
        for (int round = 0; round < 50; round++) {
            share(2000, 4, 2, lagging.stream().map(group -> group.raw).toList());
            assertThat(lagging.stream()
                            .mapToLong(group -> bytes(group.sent(), 2))
                            .sum())
                    .isEqualTo(2000);
            lagging.forEach(group -> group.acknowledge(group.peer(2).next() - 1, 2));
            lagging.removeIf(group -> group.peer(2).match() == 11);
        }
        assertThat(lagging).isEmpty();
    }

    private static void share(long budgetBytes, int atOnce, long peer, List<RawNode> lagging) {
        for (int i = 0; i < lagging.size(); i++) {
            lagging.get(i).limitInflightBytes(peer, i < atOnce ? budgetBytes / atOnce : 0);
        }
    }
}
