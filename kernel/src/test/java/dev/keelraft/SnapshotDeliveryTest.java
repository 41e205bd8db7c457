package dev.keelraft;

import static dev.keelraft.Deviations.with;
import static org.assertj.core.api.Assertions.assertThat;

import dev.keelraft.model.Body;
import dev.keelraft.model.ConfChange;
import dev.keelraft.model.ConfChange.Change;
import dev.keelraft.model.ConfChange.ChangeType;
import dev.keelraft.model.ConfState;
import dev.keelraft.model.Entry;
import dev.keelraft.model.HardState;
import dev.keelraft.model.Message;
import dev.keelraft.model.MessageType;
import dev.keelraft.model.ProgressState;
import java.util.List;
import java.util.function.UnaryOperator;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Nested;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/**
 * Tests how often a leader sends a snapshot to a peer, whatever the host reports and whichever messages are lost; and
 * that each member gets a snapshot.
 */
class SnapshotDeliveryTest {
    private static final int ELECTION = 10;
    private static final int TIMEOUT = 200;

    private static TestNode leader(UnaryOperator<RaftConfig.Builder> settings) {
        TestNode leader = TestNode.of(
                        1,
                        3,
                        config -> settings.apply(config).electionTicks(ELECTION).snapshotTimeoutTicks(TIMEOUT))
                .win();
        leader.propose("a");
        leader.propose("b");
        leader.acknowledge(3, 3);
        leader.compact(3);
        leader.sent();
        return leader;
    }

    /**
     * Lets ticks pass while a peer answers everything at once, and has no entries.
     *
     * @return how many snapshots the leader has sent to the peer
     */
    private static int snapshots(TestNode leader, int ticks, long peer) {
        int snapshots = 0;
        for (int i = 0; i < ticks; i++) {
            leader.tick(1);
            for (List<Message> sent = leader.sent(); !sent.isEmpty(); sent = leader.sent()) {
                for (Message message : sent) {
                    if (message.to() == peer && message.body() instanceof Body.Append append) {
                        leader.reject(peer, append.prevIndex(), 0, 0);
                    } else if (message.to() == peer && message.type() == MessageType.HEARTBEAT) {
                        leader.answerHeartbeat(peer);
                    } else if (message.to() == peer && message.type() == MessageType.INSTALL_SNAPSHOT) {
                        snapshots++;
                    }
                }
                // Ends a leader that sends one snapshot after the other within one tick.
                assertThat(snapshots).isLessThan(10_000);
            }
        }
        return snapshots;
    }

    /** Returns a leader that has just sent the first snapshot to node 2, which has no entries. */
    private static TestNode sending(UnaryOperator<RaftConfig.Builder> settings) {
        TestNode leader = leader(settings);
        assertThat(snapshots(leader, 1, 2)).isEqualTo(1);
        assertThat(leader.peer(2).state()).isEqualTo(ProgressState.SNAPSHOT);
        return leader;
    }

    /** ClickHouse pull request 112405. */
    @Nested
    @DisplayName("a snapshot has arrived and is being unpacked")
    class Unpacking {
        private int snapshotsMeanwhile(boolean on) {
            TestNode leader = sending(with(Deviation.ONE_SNAPSHOT_ON_ITS_WAY, on));
            int snapshots = 0;
            for (int i = 0; i < TIMEOUT / 4; i++) {
                leader.raw.reportSnapshot(2, true);
                snapshots += snapshots(leader, 1, 2);
            }
            return snapshots;
        }

        @Test
        void off_the_peer_is_sent_the_next_one_at_every_heartbeat() {
            assertThat(snapshotsMeanwhile(false)).isGreaterThan(TIMEOUT / 8);
        }

        @Test
        void on_the_peer_is_sent_no_other() {
            assertThat(snapshotsMeanwhile(true)).isZero();
        }
    }

    /** Etcd issues 12473 and 13741. */
    @Nested
    @DisplayName("a member is added after the last snapshot was made")
    class AddedLater {
        /** Node 1 was alone, has compacted its log, and adds node 2 as a voter. */
        private TestCluster grown(boolean on) {
            UnaryOperator<RaftConfig.Builder> settings = with(Deviation.SNAPSHOT_NEED_NOT_NAME_RECEIVER, on);
            MemoryStorage storage = new MemoryStorage();
            storage.setHardState(new HardState(1, 0, 0));
            TestNode first =
                    TestNode.restarted(settings.apply(TestNode.plain(1)).build(), storage, TestNode.confState(1));
            TestCluster cluster = new TestCluster(List.of(first, TestNode.in(ConfState.EMPTY, 2, settings)));
            cluster.elect(1);
            cluster.propose(1, "before");
            first.compact(2);
            first.raw.proposeConfChange(ConfChange.of(new Change(ChangeType.ADD_VOTER, 2)));
            cluster.tick(50);
            cluster.propose(1, "after");
            cluster.tick(50);
            return cluster;
        }

        @Test
        void off_it_refuses_the_only_snapshot_and_a_group_that_needs_it_commits_nothing_more() {
            TestCluster cluster = grown(false);
            assertThat(cluster.node(2).storage.snapshot().isNone()).isTrue();
            assertThat(cluster.node(1).appliedTexts()).doesNotContain("after");
        }

        @Test
        void on_it_takes_the_snapshot_and_learns_from_the_log_that_it_is_a_member() {
            TestCluster cluster = grown(true);
            assertThat(cluster.node(2).storage.snapshot().confState()).isEqualTo(TestNode.confState(1));
            assertThat(cluster.node(2).members()).isEqualTo(TestNode.confState(2));
            assertThat(cluster.node(2).appliedTexts()).endsWith("after");
            assertThat(cluster.node(1).appliedTexts()).endsWith("after");
        }
    }

    @Nested
    @DisplayName("the next snapshot")
    class Next {
        private TestNode leader;

        @BeforeEach
        void send() {
            leader = sending(UnaryOperator.identity());
        }

        @Test
        void is_not_needed_where_the_peer_installs_the_first_one_long_after_it_has_arrived() {
            leader.raw.reportSnapshot(2, true);
            assertThat(snapshots(leader, TIMEOUT / 2 - 1, 2)).isZero();
            leader.acknowledge(3, 2);
            assertThat(leader.peer(2).state()).isEqualTo(ProgressState.REPLICATE);
            leader.propose("c");
            assertThat(leader.appendsTo(2))
                    .flatExtracting(Body.Append::entries)
                    .contains(Entry.normal(2, 4, TestNode.bytes("c")));
        }

        /** The answer to a later append gives the leader the same information as the lost answer. */
        @Test
        void is_not_needed_where_the_acknowledgement_of_the_first_one_was_lost() {
            leader.raw.reportSnapshot(2, true);
            leader.tick(1);
            leader.answerHeartbeat(2);
            leader.propose("c");
            leader.tick(1);
            leader.answerHeartbeat(2);
            List<Body.Append> appends = leader.appendsTo(2);
            assertThat(appends).isNotEmpty().allMatch(append -> append.prevIndex() == 3);
            leader.acknowledge(3, 2);
            assertThat(leader.peer(2).state()).isEqualTo(ProgressState.REPLICATE);
            assertThat(leader.appendsTo(2))
                    .flatExtracting(Body.Append::entries)
                    .contains(Entry.normal(2, 4, TestNode.bytes("c")));
        }

        /** The peer still has appends in its inbox that the leader sent before it compacted its log. */
        @Test
        void is_not_needed_where_the_peer_still_acknowledges_old_appends() {
            leader.raw.reportSnapshot(2, true);
            for (long index = 1; index <= 2; index++) {
                leader.acknowledge(index, 2);
                assertThat(snapshots(leader, 1, 2)).isZero();
                assertThat(leader.peer(2).match()).isEqualTo(index);
            }
            leader.acknowledge(3, 2);
            assertThat(leader.peer(2).state()).isEqualTo(ProgressState.REPLICATE);
        }

        /** The peer's host has dropped the snapshot, because that of an earlier leader was waiting for the disk. */
        @Test
        void follows_an_election_time_out_after_the_peer_has_installed_an_older_one() {
            leader.raw.reportSnapshot(2, true);
            assertThat(snapshots(leader, 2 * ELECTION, 2)).isZero();
            leader.acknowledge(2, 2);
            assertThat(snapshots(leader, ELECTION - 1, 2)).isZero();
            assertThat(snapshots(leader, 2, 2)).isEqualTo(1);
        }

        @Test
        void is_not_needed_where_a_slow_peer_that_has_followed_this_leader_acknowledges_more() {
            leader.acknowledge(1, 2);
            leader.raw.reportSnapshot(2, true);
            leader.acknowledge(2, 2);
            assertThat(snapshots(leader, TIMEOUT / 2 - 1, 2)).isZero();
        }

        @Test
        void follows_an_election_time_out_after_a_reported_failure() {
            leader.raw.reportSnapshot(2, false);
            assertThat(snapshots(leader, ELECTION - 1, 2)).isZero();
            assertThat(snapshots(leader, 2, 2)).isEqualTo(1);
            assertThat(snapshots(leader, TIMEOUT - 2, 2))
                    .as("no third snapshot")
                    .isZero();
        }

        @Test
        void follows_the_time_out_where_the_host_never_reports() {
            assertThat(snapshots(leader, TIMEOUT - 2, 2)).isZero();
            assertThat(snapshots(leader, ELECTION + 2, 2)).isEqualTo(1);
        }

        /** The peer was silent during its restart, and has lost the snapshot that it had received but not installed. */
        @Test
        void follows_soon_after_the_peer_was_restarted() {
            leader.raw.reportSnapshot(2, true);
            leader.tick(ELECTION + 1);
            leader.sent();
            assertThat(snapshots(leader, 2 * ELECTION, 2)).isEqualTo(1);
        }

        /**
         * The peer refuses a snapshot that does not name the peer, and acknowledges its old index. Either the host's
         * report or the answer arrives first.
         */
        @ParameterizedTest
        @ValueSource(booleans = {true, false})
        void to_a_member_of_etcds_that_refuses_each_one_follows_after_an_election_time_out(boolean reportedFirst) {
            int snapshots = 0;
            int sent = 1;
            for (int tick = 0; tick < 10 * ELECTION; tick++) {
                for (; sent > 0; sent--) {
                    if (reportedFirst) {
                        leader.raw.reportSnapshot(2, true);
                    }
                    leader.acknowledge(0, 2);
                    if (!reportedFirst) {
                        leader.raw.reportSnapshot(2, true);
                    }
                }
                sent = snapshots(leader, 1, 2);
                snapshots += sent;
            }
            assertThat(snapshots).isBetween(5, 10);
        }

        /** The host reports that the connection broke. */
        @Test
        void follows_soon_after_a_peer_was_restarted_at_once() {
            leader.raw.reportSnapshot(2, true);
            leader.tick(1);
            leader.raw.reportUnreachable(2);
            assertThat(snapshots(leader, 2 * ELECTION, 2)).isEqualTo(1);
        }

        @Test
        void of_one_peer_does_not_wait_for_that_of_another() {
            TestNode five =
                    TestNode.of(1, 5, config -> config.electionTicks(ELECTION)).win();
            five.propose("a");
            five.acknowledge(2, 4, 5);
            five.compact(2);
            five.reject(2, 0, 0, 0);
            five.reject(3, 0, 0, 0);
            assertThat(five.sent(MessageType.INSTALL_SNAPSHOT))
                    .extracting(Message::to)
                    .containsExactly(2L, 3L);
            five.raw.reportSnapshot(2, false);
            five.raw.reportSnapshot(3, true);
            five.acknowledge(2, 3);
            assertThat(five.peer(3).state()).isEqualTo(ProgressState.REPLICATE);
            assertThat(snapshots(five, ELECTION + 1, 2)).isEqualTo(1);
        }
    }

    /**
     * The log must keep the entries after the snapshot that is being sent; otherwise the peer would need another
     * snapshot.
     */
    @Test
    void the_log_may_be_compacted_up_to_the_snapshot_that_is_on_its_way() {
        TestNode leader = sending(UnaryOperator.identity());
        for (int i = 0; i < 5; i++) {
            leader.propose("more");
        }
        leader.acknowledge(8, 3);
        assertThat(leader.raw.status().applied()).isEqualTo(8);
        assertThat(leader.raw.safeCompactIndex()).isEqualTo(3);
        leader.raw.reportSnapshot(2, true);
        // The peer is installing the snapshot, and does not answer.
        leader.tick(2 * ELECTION);
        leader.acknowledge(8, 3);
        assertThat(leader.raw.safeCompactIndex())
                .as("the snapshot has arrived, but is not installed")
                .isEqualTo(3);
        leader.acknowledge(3, 2);
        leader.acknowledge(8, 2);
        assertThat(leader.raw.safeCompactIndex()).isEqualTo(8);
    }
}
