package dev.keelraft.multiraft.internal.group;

import static dev.keelraft.multiraft.Outcome.Kind.INVALID;
import static dev.keelraft.multiraft.Outcome.Kind.NOT_LEADER;
import static dev.keelraft.multiraft.Outcome.Kind.OK;
import static dev.keelraft.multiraft.Outcome.Kind.UNAVAILABLE;
import static dev.keelraft.multiraft.Outcome.Kind.UNKNOWN;
import static dev.keelraft.multiraft.internal.loop.Outcomes.ofKind;
import static dev.keelraft.multiraft.internal.loop.Outcomes.ok;
import static dev.keelraft.multiraft.internal.loop.VirtualCluster.COMMAND;
import static dev.keelraft.multiraft.internal.loop.VirtualCluster.TICK;
import static dev.keelraft.multiraft.internal.loop.VirtualCluster.TIMEOUT;
import static org.assertj.core.api.Assertions.assertThat;

import dev.keelraft.RawNode;
import dev.keelraft.model.MessageType;
import dev.keelraft.multiraft.Outcome;
import dev.keelraft.multiraft.StateMachine;
import dev.keelraft.multiraft.internal.loop.GroupLoop;
import dev.keelraft.multiraft.internal.loop.NumberSet;
import dev.keelraft.multiraft.internal.loop.VirtualCluster;
import dev.keelraft.multiraft.internal.model.Limits;
import dev.keelraft.multiraft.internal.wire.Packet;
import java.io.IOException;
import java.io.InputStream;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Tests what a client learns if its leader steps down, or its question is invalid. */
class RequestsTest {
    @ParameterizedTest
    @ValueSource(ints = {150, 500})
    void a_write_that_the_successor_commits_succeeds(int diskMillis) {
        VirtualCluster cluster = new VirtualCluster(1);
        List<Outcome> outcomes = new ArrayList<>();
        for (int i = 0; i < 40; i++) {
            cluster.group(1, 0).requests.tick(false, 0); // as in an earlier time as a follower
        }
        cluster.member(1).diskMillis = diskMillis;
        cluster.member(1).loses = packet -> packet.from() == 3;
        cluster.gateway(1).write(0, COMMAND, outcomes::add);
        cluster.host(1).call(0, node -> node.transferLeadership(2));

        cluster.until(TICK, () -> !cluster.host(1).leads(0));
        assertThat(outcomes).isEmpty();
        cluster.pass(2 * TIMEOUT);

        assertThat(outcomes).singleElement().is(ok("added"));
    }

    @Test
    void a_write_that_the_successor_replaces_is_known_to_have_no_effect() {
        VirtualCluster cluster = new VirtualCluster(1);
        List<Outcome> outcomes = new ArrayList<>();
        cluster.member(1).loses = packet -> packet.from() == 1;
        cluster.gateway(1).write(0, COMMAND, outcomes::add);
        cluster.pass(10);

        cluster.host(3).call(0, RawNode::forgetLeader);
        cluster.host(2).call(0, RawNode::forgetLeader);
        cluster.host(2).call(0, RawNode::campaign);
        cluster.pass(10);
        cluster.member(1).loses = packet -> false;
        cluster.pass(TIMEOUT);

        assertThat(cluster.group(1, 0).storage.term(cluster.group(1, 0).appliedIndex()))
                .isEqualTo(3);
        assertThat(outcomes).map(Outcome::kind).containsExactly(NOT_LEADER);
    }

    @ParameterizedTest
    @ValueSource(ints = {1, 2})
    void a_query_that_throws_costs_only_its_own_read(int process) {
        VirtualCluster cluster = new VirtualCluster(1, Limits.DEFAULT, Strict::new, 1);
        List<Outcome> outcomes = new ArrayList<>();
        cluster.gateway(process).read(0, new byte[] {7}, outcomes::add);
        cluster.gateway(process).read(0, new byte[0], outcomes::add);
        cluster.pass(TIMEOUT);

        assertThat(outcomes).map(Outcome::kind).containsExactly(INVALID, OK);
        assertThat(outcomes.get(0))
                .is(ofKind(INVALID, "the query has failed: java.lang.IllegalArgumentException: unknown question 7"));
    }

    @ParameterizedTest
    @ValueSource(booleans = {true, false})
    void a_leader_that_cannot_commit_answers_each_request(boolean isNewLeader) {
        VirtualCluster cluster = new VirtualCluster(1);
        cluster.kill(isNewLeader ? 1 : 3);
        cluster.member(2).loses = packet -> packet.items().stream()
                .anyMatch(item ->
                        item instanceof Packet.Raft raft && raft.message().type() == MessageType.APPEND_RESPONSE);
        GroupLoop leader = cluster.leaderOf(0).host;

        assertThat(cluster.ask(reply -> leader.gateway().write(0, COMMAND, reply)))
                .is(ofKind(UNKNOWN, "the write has timed out"));
        assertThat(cluster.ask(reply -> leader.gateway().read(0, COMMAND, reply)))
                .extracting(Outcome::kind)
                .isEqualTo(isNewLeader ? UNAVAILABLE : OK);
        assertThat(cluster.ask(reply -> leader.gateway().voters(0, List.of(2L), reply)))
                .isNot(ok());
        assertThat(leader.leads(0)).isTrue();
    }

    @Test
    void a_creation_and_a_removal_are_answered_although_the_disk_hangs() {
        VirtualCluster cluster = new VirtualCluster(1);
        cluster.member(1).diskMillis = 100 * TIMEOUT;
        List<Outcome> outcomes = new ArrayList<>();
        cluster.gateway(1).create(1, List.of(), outcomes::add);
        cluster.gateway(1).discard(0, outcomes::add);
        cluster.pass(6 * TIMEOUT);

        assertThat(outcomes).map(Outcome::kind).containsExactly(UNKNOWN, UNKNOWN);
    }

    /** A set of numbers that throws for each question with a byte. */
    private record Strict(StateMachine numbers) implements StateMachine {
        Strict() {
            this(new NumberSet());
        }

        @Override
        public byte[] apply(long index, byte[] command) {
            return numbers.apply(index, command);
        }

        @Override
        public byte[] query(byte[] question) {
            if (question.length > 0) {
                throw new IllegalArgumentException("unknown question " + question[0]);
            }
            return numbers.query(question);
        }

        @Override
        public Capture capture() {
            return numbers.capture();
        }

        @Override
        public Staged stage(InputStream snapshot) throws IOException {
            return numbers.stage(snapshot);
        }
    }
}
