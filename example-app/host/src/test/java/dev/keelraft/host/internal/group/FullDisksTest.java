package dev.keelraft.host.internal.group;

import static dev.keelraft.host.fixtures.SingleMember.errorOf;
import static dev.keelraft.host.fixtures.SingleMember.get;
import static org.assertj.core.api.Assertions.assertThat;

import dev.keelraft.host.RequestFailure;
import dev.keelraft.host.fixtures.Followers;
import dev.keelraft.host.fixtures.QuietHosts;
import dev.keelraft.host.fixtures.SingleMember;
import dev.keelraft.host.internal.protocol.Greeting;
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
import java.util.Optional;
import java.util.Random;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.api.io.TempDir;

/**
 * One of three members, whose log finds no room for its next segment. What it has acknowledged fits into the last
 * segment.
 */
@ExtendWith(QuietHosts.class)
@LongRun
class FullDisksTest {
    private static final long SEED = 23;
    private static final Duration DAY = Duration.ofDays(1);

    private final MemoryLogDisk disk = new MemoryLogDisk(
                    new WalIdentity(SingleMember.CLUSTER, SingleMember.ID), new Random(SEED))
            .preparingSegments();
    private final Followers others = new Followers();

    @TempDir
    private Path snapshots = Path.of("");

    private Optional<SingleMember> running = Optional.empty();

    @BeforeEach
    void start() {
        running = Optional.of(new SingleMember(
                        disk,
                        snapshots,
                        new Random(SEED),
                        List.of(SingleMember.ID, 8L, 9L),
                        others,
                        SingleMember.WANTS_DISK)
                .start());
    }

    @AfterEach
    void kill() {
        running.ifPresent(SingleMember::kill);
    }

    private SingleMember member() {
        return running.orElseThrow();
    }

    private void hear(MessageType type, long term, Body body) {
        member().onHostThread(
                        group -> group.step(new Message(type, 8, SingleMember.ID, term, body), Greeting.NOT_CARRIED));
    }

    private void lead() {
        others.answerTo(member());
        hear(MessageType.TIMEOUT_NOW, 1, new Body.TimeoutNow());
        Await.that("the member to lead", () -> member().status().leader() == SingleMember.ID);
    }

    /** Writes until the member accepts no more. All accepted writes are durable. */
    private void fillWithWrites() {
        member().onHostThread(group -> disk.fill());
        for (int i = 0; !member().status().isDiskFull(); i++) {
            var write = member().write("k" + i, 1000, DAY);
            assertThat(write.handle((result, failure) -> failure == null || errorOf(write) == RequestFailure.NO_SPACE)
                            .join())
                    .isTrue();
            assertThat(i).as("writes that fit into two small segments").isLessThan(100);
        }
        assertThat(errorOf(member().write("more", 10, DAY))).isEqualTo(RequestFailure.NO_SPACE);
    }

    private void letPass(int heartbeats) {
        int before = others.count(MessageType.HEARTBEAT);
        Await.that("heartbeats", () -> others.count(MessageType.HEARTBEAT) >= before + heartbeats);
    }

    @Test
    void a_leader_continues_to_lead_and_to_serve_reads_if_no_other_member_has_room() {
        lead();
        fillWithWrites();
        long term = member().status().term();
        // A disk that has stalled makes it give up after 400 ticks.
        letPass(2 * 600);
        assertThat(member().status().leader()).isEqualTo(SingleMember.ID);
        assertThat(member().status().term()).isEqualTo(term);
        assertThat(get(member().read(DAY))).isNotEmpty();

        disk.empty();
        Await.that("room", () -> !member().status().isDiskFull());
        get(member().write("again", 10, DAY));
    }

    @Test
    void a_leader_hands_over_to_a_member_that_has_room() {
        lead();
        fillWithWrites();
        assertThat(others.count(MessageType.TIMEOUT_NOW)).isZero();
        others.haveRoomAt(9);
        Await.that("the order to campaign", () -> others.count(MessageType.TIMEOUT_NOW) > 0);
        assertThat(others.lastReceiver(MessageType.TIMEOUT_NOW)).isEqualTo(9);
    }

    @Test
    void a_follower_accepts_votes_and_first_entries_of_leaders_and_no_data() {
        lead();
        fillWithWrites();
        Await.that("everything to be stored", () -> {
            var now = member().status();
            return now.appliedIndex() == now.commitIndex();
        });
        long last = member().status().appliedIndex();
        long term = member().status().term();
        hear(MessageType.VOTE, term + 1, new Body.Vote(last + 1, term, true));
        Await.that("its vote", () -> others.count(MessageType.VOTE_RESPONSE) == 1);

        others.fallSilent(true);
        List<Entry> data = List.of(Entry.normal(term + 1, last + 1, new byte[100]));
        hear(MessageType.APPEND, term + 1, new Body.Append(last, term, last, data));
        List<Entry> first = List.of(Entry.normal(term + 1, last + 1, new byte[0]));
        hear(MessageType.APPEND, term + 1, new Body.Append(last, term, last, first));
        Await.that("an acknowledgement", () -> others.count(MessageType.APPEND_RESPONSE) > 0);
        hear(MessageType.HEARTBEAT, term + 1, new Body.Heartbeat(last + 1, new byte[0]));
        Await.that(
                "the first entry of the leader to be applied",
                () -> member().status().appliedIndex() == last + 1);
        assertThat(others.count(MessageType.APPEND_RESPONSE))
                .as("the data were dropped")
                .isEqualTo(1);
    }
}
