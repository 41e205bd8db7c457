package dev.keelraft.host.internal.group;

import static dev.keelraft.host.fixtures.SingleMember.errorOf;
import static dev.keelraft.host.fixtures.SingleMember.get;
import static org.assertj.core.api.Assertions.assertThat;

import dev.keelraft.ProposalResult;
import dev.keelraft.host.CommandName;
import dev.keelraft.host.GroupStatus;
import dev.keelraft.host.RequestFailure;
import dev.keelraft.host.fixtures.Followers;
import dev.keelraft.host.fixtures.QuietHosts;
import dev.keelraft.host.fixtures.SingleMember;
import dev.keelraft.host.fixtures.Store;
import dev.keelraft.host.internal.disk.DiskSpace;
import dev.keelraft.host.internal.member.Timing;
import dev.keelraft.host.internal.protocol.Greeting;
import dev.keelraft.host.internal.state.Proposal;
import dev.keelraft.model.Body;
import dev.keelraft.model.Entry;
import dev.keelraft.model.Message;
import dev.keelraft.model.MessageType;
import dev.keelraft.testsupport.Await;
import dev.keelraft.testsupport.LongRun;
import dev.keelraft.wal.MemoryLogDisk;
import dev.keelraft.wal.WalIdentity;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Random;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CountDownLatch;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.api.io.TempDir;

/**
 * The answers that clients get from one of three members when the group has no leader, loses it or hands over, or when
 * the member's disk is full or stalls. The deadlines are a day away, so no answer here comes from a deadline.
 */
@ExtendWith(QuietHosts.class)
@LongRun
class TroublesTest {
    private static final long SEED = 21;
    private static final Duration DAY = Duration.ofDays(1);

    private final MemoryLogDisk disk =
            new MemoryLogDisk(new WalIdentity(SingleMember.CLUSTER, SingleMember.ID), new Random(SEED));
    private final Followers others = new Followers();
    private Optional<SingleMember> running = Optional.empty();
    private CountDownLatch stall = new CountDownLatch(0);

    @TempDir
    private Path snapshots = Path.of("");

    @AfterEach
    void kill() {
        stall.countDown();
        disk.empty();
        running.ifPresent(SingleMember::kill);
    }

    private SingleMember start(Timing timing) {
        SingleMember member = new SingleMember(
                        disk, snapshots, new Random(SEED), List.of(SingleMember.ID, 8L, 9L), others, timing)
                .start();
        running = Optional.of(member);
        return member;
    }

    /** Starts a member that leads, and has committed a write. */
    private SingleMember startLeader(Timing timing) {
        SingleMember member = start(timing);
        others.answerTo(member);
        hear(member, MessageType.TIMEOUT_NOW, 8, 1, new Body.TimeoutNow());
        awaitLeader(member, SingleMember.ID);
        get(write(member, "first"));
        // The client gets its answer before the status changes.
        Await.that("everything to be applied", () -> {
            GroupStatus now = member.status();
            return now.commitIndex() == now.appliedIndex() && now.appliedIndex() > 0;
        });
        return member;
    }

    private static void hear(SingleMember member, MessageType type, long from, long term, Body body) {
        member.onHostThread(
                group -> group.step(new Message(type, from, SingleMember.ID, term, body), Greeting.NOT_CARRIED));
    }

    private static void hearHeartbeat(SingleMember member, long from, long term) {
        hear(member, MessageType.HEARTBEAT, from, term, new Body.Heartbeat(0, new byte[0]));
    }

    /** Does not wait until the host's thread has the heartbeat, so that the same turn takes what the test does next. */
    private static void receiveHeartbeat(SingleMember member, long from, long term) {
        member.inbound()
                .received(
                        SingleMember.GROUP,
                        new Message(
                                MessageType.HEARTBEAT,
                                from,
                                SingleMember.ID,
                                term,
                                new Body.Heartbeat(0, new byte[0])));
    }

    private static void awaitLeader(SingleMember member, long leader) {
        Await.that("the leader to be " + leader, () -> member.status().leader() == leader);
    }

    /** Makes a leader hand over, and returns the member that it hands over to. */
    private long handOver(SingleMember member, CompletableFuture<Boolean> done) {
        member.onHostThread(group -> group.leadershipTransfers().leave(done));
        Await.that("the order to campaign", () -> others.count(MessageType.TIMEOUT_NOW) == 1);
        return others.lastReceiver(MessageType.TIMEOUT_NOW);
    }

    private static CompletableFuture<byte[]> write(SingleMember member, String key) {
        return member.write(key, 10, DAY);
    }

    /** Returns the failure of a write that fails at once. */
    private static RequestFailure errorOfNewWrite(SingleMember member) {
        CompletableFuture<Object> future = new CompletableFuture<>();

        member.onHostThread(group -> {
            group.tray().add(new Write(Proposal.of(Store.put("new", 10)), 10, 0, DAY.toNanos(), future));
            group.takeCommands();
            assertThat(future).as("before the call returns").isDone();
        });
        return errorOf(future);
    }

    // No leader

    @Test
    void without_a_leader_for_longer_than_an_election_waiting_requests_fail_and_new_ones_at_once() {
        SingleMember member = start(SingleMember.WANTS_LEADER);
        CompletableFuture<Map<String, Long>> read = member.read(DAY);
        CompletableFuture<byte[]> write = write(member, "a");

        assertThat(errorOf(read)).isEqualTo(RequestFailure.NO_LEADER);
        assertThat(errorOf(write)).isEqualTo(RequestFailure.NO_LEADER);
        assertThat(errorOfNewWrite(member)).isEqualTo(RequestFailure.NO_LEADER);
        assertThat(errorOf(member.read(DAY))).isEqualTo(RequestFailure.NO_LEADER);

        others.answerTo(member);
        awaitLeader(member, SingleMember.ID);
        get(write(member, "b"));
        get(member.read(DAY));
    }

    @Test
    void a_leader_that_loses_its_followers_fails_its_reads_and_its_writes() {
        SingleMember member = startLeader(SingleMember.WANTS_LEADER);
        CountDownLatch release = member.hold();
        others.fallSilent(true);
        CompletableFuture<Map<String, Long>> read = member.read(DAY);
        CompletableFuture<byte[]> write = write(member, "lost");
        release.countDown();

        assertThat(errorOf(read)).isEqualTo(RequestFailure.NO_LEADER);
        assertThat(errorOf(write)).as("it is in this member's log").isEqualTo(RequestFailure.LEADER_FAILED);
    }

    @Test
    void reads_of_a_follower_fail_when_the_leader_is_gone_and_there_is_no_other() {
        SingleMember member = start(SingleMember.WANTS_LEADER);
        CountDownLatch release = member.hold();
        receiveHeartbeat(member, 8, 2);
        CompletableFuture<Map<String, Long>> read = member.read(DAY);
        release.countDown();
        assertThat(errorOf(read)).isEqualTo(RequestFailure.NO_LEADER);
        assertThat(others.count(MessageType.READ_INDEX)).isPositive();
    }

    @Test
    void reads_of_a_follower_go_to_each_next_leader() {
        SingleMember member = start(SingleMember.STEADY);
        hearHeartbeat(member, 8, 2);
        CompletableFuture<Map<String, Long>> read = member.read(DAY);
        Await.that("the question", () -> others.lastReceiver(MessageType.READ_INDEX) == 8);
        hearHeartbeat(member, 9, 3);
        Await.that("the question", () -> others.lastReceiver(MessageType.READ_INDEX) == 9);
        hearHeartbeat(member, 8, 4);
        Await.that("the question", () -> others.lastReceiver(MessageType.READ_INDEX) == 8);
        assertThat(read).isNotDone();
    }

    /** The call may have failed after the leader accepted the write. */
    @Test
    void a_forwarded_write_whose_call_failed_may_have_been_executed() {
        SingleMember member = startLeader(SingleMember.WANTS_LEADER);
        others.fallSilent(true);
        CountDownLatch release = member.hold();
        long term = member.status().term() + 1;
        receiveHeartbeat(member, 8, term);
        CompletableFuture<byte[]> write = write(member, "forwarded");
        release.countDown();

        assertThat(errorOf(write)).isEqualTo(RequestFailure.LEADER_FAILED);
    }

    // A hand-over

    @Test
    void a_write_waits_for_a_hand_over_and_is_executed_if_that_is_given_up() {
        SingleMember member = startLeader(SingleMember.STEADY);
        CompletableFuture<Boolean> handedOver = new CompletableFuture<>();
        handOver(member, handedOver);
        CompletableFuture<byte[]> write = write(member, "waits");
        get(member.read(DAY));

        get(write);

        assertThat(member.status().leader()).as("no other member leads yet").isEqualTo(SingleMember.ID);
        assertThat(handedOver).isNotDone();
    }

    @Test
    void a_hand_over_is_complete_when_another_member_leads() {
        SingleMember member = startLeader(SingleMember.STEADY);
        CompletableFuture<Boolean> handedOver = new CompletableFuture<>();
        long successor = handOver(member, handedOver);
        long term = member.status().term() + 1;
        hear(member, MessageType.VOTE, successor, term, new Body.Vote(100, term - 1, true));
        awaitLeader(member, 0);
        assertThat(handedOver).isNotDone();
        hearHeartbeat(member, successor, term);
        assertThat(get(handedOver)).isTrue();
    }

    @Test
    void a_follower_has_nothing_to_hand_over() {
        SingleMember member = start(SingleMember.STEADY);
        CompletableFuture<Boolean> handedOver = new CompletableFuture<>();
        member.onHostThread(group -> group.leadershipTransfers().leave(handedOver));
        assertThat(get(handedOver)).isFalse();
    }

    // A disk that stalls, or is full

    @Test
    void a_leader_whose_disk_stalls_hands_over_and_fails_its_requests() {
        SingleMember member = startLeader(SingleMember.WANTS_DISK);
        stall = disk.holdForces();
        CompletableFuture<byte[]> write = write(member, "stored by the others alone");
        Await.that("the others to have stored it", () -> {
            GroupStatus now = member.status();
            return now.commitIndex() > now.appliedIndex();
        });
        CompletableFuture<Map<String, Long>> read = member.read(DAY);

        assertThat(errorOf(write)).isEqualTo(RequestFailure.APPLY_STALLED);
        assertThat(errorOf(read)).as("it would have to see the write").isEqualTo(RequestFailure.APPLY_STALLED);
        assertThat(errorOfNewWrite(member)).isEqualTo(RequestFailure.TOO_MANY_REQUESTS);
        awaitLeader(member, 0);
        assertThat(others.count(MessageType.TIMEOUT_NOW)).isEqualTo(1);

        stall.countDown();
        awaitLeader(member, SingleMember.ID);
        get(write(member, "again"));
        assertThat(get(member.read(DAY))).hasSize(3);
    }

    @Test
    void a_leader_whose_disk_stays_full_hands_over_and_follows() {
        SingleMember member = startLeader(SingleMember.WANTS_DISK);
        member.onHostThread(group -> disk.fill());
        CompletableFuture<byte[]> large = member.write("large", 64 << 10, DAY);
        Await.that("the disk to be full", () -> member.status().isDiskFull());
        assertThat(errorOfNewWrite(member)).isEqualTo(RequestFailure.NO_SPACE);
        assertThat(errorOf(large)).as("the others may have stored it").isEqualTo(RequestFailure.APPLY_STALLED);
        awaitLeader(member, 0);
        assertThat(others.count(MessageType.TIMEOUT_NOW)).isEqualTo(1);

        long term = member.status().term() + 1;
        hearHeartbeat(member, 8, term);
        awaitLeader(member, 8);
        assertThat(errorOfNewWrite(member)).as("it could not apply it").isEqualTo(RequestFailure.NO_SPACE);
    }

    @Test
    void a_leader_with_a_full_disk_refuses_proposals_of_other_members() {
        SingleMember member = startLeader(SingleMember.PATIENT);
        byte[] command = Proposal.of(Store.put("theirs", 10)).encode(new CommandName(1, 2, 2));
        assertThat(get(member.inbound().propose(SingleMember.GROUP, command, DAY))
                        .outcome())
                .isEqualTo(ProposalResult.Outcome.ACCEPTED);
        member.onHostThread(group -> disk.fill());
        CompletableFuture<byte[]> unused = member.write("large", 64 << 10, DAY);
        Await.that("the disk to be full", () -> member.status().isDiskFull());
        assertThat(get(member.inbound().propose(SingleMember.GROUP, command, DAY))
                        .outcome())
                .isEqualTo(ProposalResult.Outcome.NO_LEADER);
        assertThat(unused).isNotDone();
    }

    /** Each answer to a heartbeat is a Ready, and waits for the disk. */
    @Test
    void a_follower_stands_still_while_too_much_waits_for_its_full_disk() {
        SingleMember member = start(SingleMember.STEADY);
        hearHeartbeat(member, 8, 2);
        member.onHostThread(group -> disk.fill());
        List<Entry> large = List.of(Entry.normal(2, 4, new byte[64 << 10]));
        hear(member, MessageType.APPEND, 8, 2, new Body.Append(3, 1, 3, large));
        Await.that("the disk to be full", () -> member.status().isDiskFull());
        awaitLeader(member, 8);
        int heard = 0;
        while (member.status().leader() == 8) {
            hearHeartbeat(member, 8, 2);
            heard++;
        }
        assertThat(heard).as("each turn takes one or more").isGreaterThanOrEqualTo(DiskSpace.MAX_READYS_OUT / 2);
        int answers = others.count(MessageType.HEARTBEAT_RESPONSE);
        for (int i = 0; i < 100; i++) {
            hearHeartbeat(member, 8, 2);
        }
        assertThat(others.count(MessageType.HEARTBEAT_RESPONSE)).isEqualTo(answers);
        assertThat(others.count(MessageType.APPEND_RESPONSE)).isZero();

        disk.empty();
        Await.that("the entries to be stored", () -> others.count(MessageType.APPEND_RESPONSE) == 1);
        Await.that("room", () -> !member.status().isDiskFull());
        awaitLeader(member, 8);
        hearHeartbeat(member, 8, 2);
        Await.that("an answer", () -> others.count(MessageType.HEARTBEAT_RESPONSE) > answers);

        member.onHostThread(group -> disk.fill());
        List<Entry> next = List.of(Entry.normal(2, 5, new byte[64 << 10]));
        hear(member, MessageType.APPEND, 8, 2, new Body.Append(4, 2, 3, next));
        Await.that("the disk to be full", () -> member.status().isDiskFull());
        int answersBefore = others.count(MessageType.HEARTBEAT_RESPONSE);
        hearHeartbeat(member, 8, 2);
        Await.that("an answer", () -> others.count(MessageType.HEARTBEAT_RESPONSE) > answersBefore);
    }
}
