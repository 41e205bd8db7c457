package dev.keelraft.multiraft.internal.requests;

import static dev.keelraft.multiraft.Outcome.Kind.OK;
import static dev.keelraft.multiraft.Outcome.Kind.UNAVAILABLE;
import static dev.keelraft.multiraft.internal.loop.Outcomes.ofKind;
import static dev.keelraft.multiraft.internal.loop.Outcomes.ok;
import static dev.keelraft.multiraft.internal.loop.VirtualCluster.COMMAND;
import static dev.keelraft.multiraft.internal.loop.VirtualCluster.TICK;
import static dev.keelraft.multiraft.internal.loop.VirtualCluster.TIMEOUT;
import static org.assertj.core.api.Assertions.assertThat;

import dev.keelraft.multiraft.Outcome;
import dev.keelraft.multiraft.internal.loop.VirtualCluster;
import dev.keelraft.multiraft.internal.wire.Packet;
import dev.keelraft.testsupport.LongRun;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Predicate;
import java.util.stream.LongStream;
import org.junit.jupiter.api.Test;

/** Tests the reads whose indexes a follower's process gets with one question. */
class FollowerReadsTest {
    private static final int GROUPS = 120;
    private static final List<Long> FIVE = List.of(1L, 2L, 3L, 4L, 5L);

    private static Predicate<Packet> has(Class<? extends Packet.Item> kind) {
        return packet -> packet.items().stream().anyMatch(kind::isInstance);
    }

    private static VirtualCluster withFiveVoters(int groups) {
        VirtualCluster cluster = new VirtualCluster(0);
        cluster.add();
        cluster.add();
        LongStream.range(0, groups).forEach(group -> cluster.create(group, FIVE));
        cluster.pass(30 * TIMEOUT);
        return cluster;
    }

    private static int followerOf(VirtualCluster cluster, long group) {
        return cluster.host(1).leads(group) ? 2 : 1;
    }

    /** Reads twice in each group that process 1 follows, and returns what all processes send for that. */
    private static List<Packet.Item> itemsOfReads(VirtualCluster cluster) {
        List<Outcome> outcomes = new ArrayList<>();
        cluster.takeItems();
        LongStream.range(0, 2 * GROUPS)
                .map(number -> number % GROUPS)
                .filter(group -> !cluster.host(1).leads(group))
                .forEach(group -> cluster.gateway(1).forwardRead(group, new byte[0], outcomes::add));

        assertThat(cluster.until(5 * TIMEOUT, () -> cluster.awake() > 0)).isFalse();
        assertThat(outcomes).hasSizeGreaterThan(GROUPS).allMatch(outcome -> outcome.kind() == OK);
        return cluster.takeItems();
    }

    @Test
    void with_three_voters_the_reads_of_all_groups_take_one_question_for_each_leading_process_and_wake_no_group() {
        assertThat(itemsOfReads(new VirtualCluster(GROUPS))).hasSize(2 * 2);
    }

    @Test
    @LongRun
    void with_five_voters_each_leading_process_also_asks_each_peer_once() {
        assertThat(itemsOfReads(withFiveVoters(GROUPS))).hasSize(4 * (2 + 2 * 4));
    }

    @Test
    @LongRun
    void two_long_round_trips_wake_no_group_either() {
        VirtualCluster cluster = withFiveVoters(GROUPS);
        cluster.lines.shape(0, 3 * TIMEOUT / 10);
        cluster.pass(10 * TIMEOUT);

        itemsOfReads(cluster);
    }

    @Test
    void a_read_sees_a_write_whose_commit_no_append_has_announced_and_waits_for_no_tick() {
        VirtualCluster cluster = new VirtualCluster(1);
        List<Outcome> outcomes = new ArrayList<>();
        cluster.gateway(1).write(0, COMMAND, outcomes::add);
        cluster.until(TICK, () -> !outcomes.isEmpty());
        assertThat(cluster.group(2, 0).appliedIndex())
                .isLessThan(cluster.group(1, 0).appliedIndex());

        cluster.gateway(2).read(0, new byte[0], outcomes::add);

        assertThat(cluster.until(TICK / 10, () -> outcomes.size() == 2)).isTrue();
        assertThat(outcomes.getLast()).is(ok());
        assertThat(cluster.group(2, 0).appliedIndex())
                .isEqualTo(cluster.group(1, 0).appliedIndex());
    }

    @Test
    void a_deposed_leader_and_one_follower_of_five_voters_serve_no_stale_read() {
        VirtualCluster cluster = withFiveVoters(1);
        long leader = cluster.leaderOf(0).id;
        long follower = followerOf(cluster, 0);
        cluster.isCut = (from, to) -> (from == leader || from == follower) != (to == leader || to == follower);

        assertThat(cluster.read((int) follower, 0)).is(ofKind(UNAVAILABLE, ""));
    }

    @Test
    void a_follower_of_a_later_term_confirms_no_deposed_leader() {
        VirtualCluster cluster = new VirtualCluster(1);
        long term = cluster.group(1, 0).node.term();
        long[] numbers = {0, cluster.group(2, 0).member, term + 1, 0, 0, cluster.group(2, 0).member, term, 0};
        cluster.takeItems();

        cluster.member(2).outbox.add(1, new Packet.IndexQuestion(7, numbers));
        cluster.pass(2 * TICK);

        assertThat(cluster.takeItems())
                .filteredOn(Packet.IndexAnswer.class::isInstance)
                .singleElement()
                .extracting(answer -> ((Packet.IndexAnswer) answer).numbers())
                .isEqualTo(new long[] {7, 0, 8, cluster.group(1, 0).appliedIndex()});
    }

    @Test
    void an_answer_counts_for_no_read_that_came_after_its_question() {
        VirtualCluster cluster = new VirtualCluster(1);
        List<Outcome> first = new ArrayList<>();
        List<Outcome> second = new ArrayList<>();
        cluster.member(2).receiveMillis = 50;
        cluster.gateway(2).read(0, new byte[0], first::add);
        cluster.pass(20);
        cluster.gateway(2).read(0, new byte[0], second::add);

        cluster.until(TICK, () -> !first.isEmpty());

        assertThat(first).hasSize(1);
        assertThat(second).isEmpty();
    }

    @Test
    void without_an_answer_a_read_uses_the_messages_of_its_node() {
        VirtualCluster cluster = new VirtualCluster(1);
        cluster.member(2).loses = has(Packet.IndexAnswer.class);

        assertThat(cluster.read(2, 0)).is(ok());
    }

    @Test
    void a_read_waits_for_no_answer_of_a_process_that_has_ended() {
        VirtualCluster cluster = new VirtualCluster(1);
        List<Outcome> outcomes = new ArrayList<>();
        cluster.member(1).loses = has(Packet.IndexQuestion.class);
        cluster.gateway(2).read(0, new byte[0], outcomes::add);
        cluster.pass(10);

        cluster.kill(1);

        assertThat(cluster.until(TICK, () -> !outcomes.isEmpty())).isTrue();
    }
}
