package dev.keelraft.host;

import static org.assertj.core.api.Assertions.assertThat;

import dev.keelraft.host.fixtures.Diary;
import dev.keelraft.host.fixtures.QuietHosts;
import dev.keelraft.host.fixtures.Scripted;
import dev.keelraft.host.fixtures.TcpMembers;
import dev.keelraft.host.fixtures.VirtualMembers;
import dev.keelraft.model.MessageType;
import dev.keelraft.testsupport.Await;
import dev.keelraft.testsupport.LongRun;
import dev.keelraft.wal.WalOptions;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.Semaphore;
import java.util.stream.IntStream;
import java.util.stream.LongStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.api.io.TempDir;

@ExtendWith(QuietHosts.class)
@LongRun
class HealthTest {
    private final List<String> heard = new ArrayList<>();
    private final VirtualMembers members = new VirtualMembers(options -> options.listener(new HostListener() {
        @Override
        public void requestAnswered(long group, RequestKind kind, long nanos) {
            heard.add(kind + " of " + group + (nanos > 0 ? " after some time" : " at once"));
        }

        @Override
        public void requestFailed(long group, RequestKind kind, RequestFailure failure) {
            heard.add(kind + " of " + group + ": " + failure);
        }
    }));

    private Health health(long member) {
        return members.answer(members.group(member).health());
    }

    @Test
    void each_member_of_a_sound_group_is_ready_and_the_leader_knows_the_others() {
        long leader = members.leader();
        members.answer(members.group(leader).openSession());
        members.network.run(500);

        assertThat(LongStream.rangeClosed(1, 3).mapToObj(this::health)).allSatisfy(health -> {
            assertThat(health.isReady()).isTrue();
            assertThat(health.lag()).isZero();
            assertThat(health.sessions()).isOne();
            assertThat(health.logEntries())
                    .isEqualTo(members.group(leader).status().commitIndex());
            assertThat(health.sinceLeader()).isLessThan(Duration.ofMillis(300));
        });
        assertThat(health(leader).followers()).hasSize(2).allMatch(other -> other.isReachable() && other.lag() == 0);
        assertThat(health(members.follower()).followers()).isEmpty();
    }

    @Test
    void the_leader_tells_the_lag_of_a_member_that_is_away() {
        long leader = members.leader();
        long away = members.follower();
        members.network.run(2_000);
        members.network.isolate(away);

        IntStream.range(0, 7).forEach(line -> members.write(leader, "x"));

        assertThat(health(leader).followers()).contains(new Health.Follower(away, 7, false));
        assertThat(health(away).state()).isEqualTo(Health.State.NO_LEADER);
    }

    @Test
    void a_member_that_hears_its_leader_and_lacks_entries_is_behind() {
        long leader = members.leader();
        long behind = members.follower();
        members.network.run(2_000);
        members.network.drop(message -> message.to() == behind && message.type() == MessageType.APPEND);

        IntStream.range(0, 50).forEach(line -> members.write(leader, "x"));

        GroupStatus status = members.group(behind).status();
        assertThat(status.commitIndex()).as("what the status shows").isEqualTo(status.appliedIndex());
        assertThat(health(behind)).extracting(Health::state, Health::lag).containsExactly(Health.State.BEHIND, 50L);
    }

    @Test
    void without_a_majority_neither_the_leader_nor_a_replica_is_ready() {
        long leader = members.leader();
        members.startMember(4);
        members.answer(members.group(leader).addReplica(4, VirtualMembers.address(4)));
        members.until(() -> !members.group(4).replicas().isEmpty());
        LongStream.rangeClosed(1, 3).filter(member -> member != leader).forEach(members::close);

        assertThat(health(leader).state()).isEqualTo(Health.State.NO_LEADER);
        members.network.run(20_000);

        assertThat(health(4).state()).isEqualTo(Health.State.NO_LEADER);
        assertThat(health(4).sinceLeader()).isGreaterThan(Duration.ofSeconds(19));
    }

    @Test
    void a_member_that_is_not_added_or_removed_or_closed_says_so() {
        long removed = members.follower();
        long leader = members.leader();
        members.startMember(4);
        members.answer(members.group(leader).remove(removed));
        members.until(members.group(removed).ended()::isDone);
        members.close(leader);

        assertThat(health(4).state()).isEqualTo(Health.State.JOINING);
        assertThat(health(removed).state()).isEqualTo(Health.State.REMOVED);
        assertThat(health(leader).state()).isEqualTo(Health.State.STOPPED);
    }

    @Test
    void a_leader_that_rests_is_not_ready_when_the_other_processes_run_without_its_group() throws IOException {
        for (long member = 1; member <= 3; member++) {
            for (long group = 2; group <= 20; group++) {
                members.host(member).group(group, Diary::new, VirtualMembers.upTo(3));
            }
        }
        members.network.run(10_000);
        long leader = members.leader();
        assertThat(health(leader).isReady()).isTrue();
        members.network.run(2_000);

        LongStream.rangeClosed(1, 3)
                .filter(member -> member != leader)
                .forEach(member -> members.answer(members.host(member).delete(1)));

        assertThat(health(leader).state()).isEqualTo(Health.State.NO_LEADER);
    }

    @Test
    void a_member_whose_thread_is_stuck_is_busy(@TempDir Path directory) throws IOException {
        Scripted.Script script = new Scripted.Script();
        Semaphore mayReturn = new Semaphore(0);
        try (TcpMembers real = new TcpMembers(directory)) {
            RaftGroup<Scripted> group = real.open(1, TcpMembers.options()).group(1, script::machine, real.upTo(1));
            TcpMembers.write(group);
            assertThat(real.host(1).logBytes())
                    .isGreaterThanOrEqualTo(WalOptions.defaults().segmentBytes());
            script.inApply = mayReturn::acquireUninterruptibly;
            var _ = group.propose(TcpMembers.COMMAND);
            Await.that("the command", mayReturn::hasQueuedThreads);

            Health health = group.health().join();

            mayReturn.release();
            assertThat(health.state()).isEqualTo(Health.State.BUSY);
        }
    }

    @Test
    void the_listener_hears_how_each_request_ends() {
        RaftGroup<Diary> group = members.group(members.leader());
        members.answer(group.propose(new byte[1]));
        members.answer(group.read(Diary::lines));
        members.answer(group.readLocal(0, Diary::lines));
        members.thrown(group.propose(12345, 1, new byte[1]));
        members.thrown(group.readLocal(12345, Diary::lines));

        assertThat(heard)
                .containsExactly(
                        "COMMAND of 1 after some time",
                        "READ of 1 after some time",
                        "LOCAL_READ of 1 at once",
                        "COMMAND of 1: SESSION_EXPIRED",
                        "LOCAL_READ of 1: NOT_READY");
    }
}
