package dev.keelraft.host;

import static java.util.Objects.requireNonNull;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.keelraft.host.fixtures.Diary;
import dev.keelraft.host.fixtures.LogLines;
import dev.keelraft.host.fixtures.QuietHosts;
import dev.keelraft.host.fixtures.Scripted;
import dev.keelraft.host.fixtures.TcpMembers;
import dev.keelraft.host.fixtures.VirtualMembers;
import dev.keelraft.host.internal.group.LeaderWork;
import dev.keelraft.testsupport.Await;
import dev.keelraft.testsupport.LongRun;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.Semaphore;
import java.util.concurrent.TimeUnit;
import java.util.logging.Level;
import java.util.stream.IntStream;
import java.util.stream.LongStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.api.io.TempDir;

@ExtendWith(QuietHosts.class)
class LeaderJobsTest {
    private final VirtualMembers members = new VirtualMembers(options -> options.snapshotLogBytes(2000));
    private final Map<Long, Leadership> newest = new TreeMap<>();
    private final List<Long> fences = new ArrayList<>();

    private AutoCloseable runJob(long member) {
        return members.group(member).whileLeading(lead -> {
            newest.put(member, lead);
            fences.add(lead.fence());
        });
    }

    private Leadership leadOf(long member) {
        members.until(() -> newest.containsKey(member) && !newest.get(member).isOver());
        return requireNonNull(newest.get(member));
    }

    private void runJobs() {
        LongStream.rangeClosed(1, 3)
                .forEach(member -> assertThat(runJob(member)).isNotNull());
    }

    private long awaitOtherLeader(long old) {
        members.until(() -> members.group(old % 3 + 1).status().leader() != old && members.leader() != old);
        return members.leader();
    }

    @Test
    void a_leader_that_is_paused_100_times_has_no_command_executed_in_a_later_term() {
        runJobs();
        List<String> expected = new ArrayList<>();
        for (int round = 0; round < 100; round++) {
            long old = members.leader();
            Leadership lead = leadOf(old);
            members.answer(lead.propose(Diary.bytes("in " + lead.fence())));
            expected.add("in " + lead.fence());
            members.pause(old, 1_000_000);
            members.until(() -> fences.get(fences.size() - 1) > lead.fence());

            assertThat(lead.isOver()).as("what the paused member knows").isFalse();
            CompletableFuture<byte[]> late = lead.propose(Diary.bytes("late"));
            members.pause(old, 0);
            assertThat(members.failure(late)).isEqualTo(RequestFailure.LEADER_CHANGED);
            assertThat(lead.ended()).isDone();
        }
        assertThat(members.lines(members.leader())).isEqualTo(expected);
        assertThat(fences).hasSize(101).isSorted().doesNotHaveDuplicates();
    }

    @Test
    void a_job_begins_only_when_the_state_has_all_earlier_terms() {
        long old = members.leader();
        for (long member = 1; member <= 3; member++) {
            RaftGroup<Diary> group = members.group(member);
            var _ = group.whileLeading(lead -> fences.add(group.status().appliedIndex()));
        }
        members.until(() -> fences.size() == 1);
        long index = members.write(old, "the others have not heard that this is committed");
        members.network.isolate(old);

        members.until(() -> fences.size() == 2);

        assertThat(fences.get(1)).isGreaterThan(index);
    }

    /** Executes "first". Then the leader's job sends "second" to the others, and the leader hears nothing more. */
    private CompletableFuture<byte[]> proposeAndCutOff(long leader) {
        runJobs();
        Leadership lead = leadOf(leader);
        members.write(leader, "first");
        CompletableFuture<byte[]> command = lead.propose(Diary.bytes("second"));
        members.network.run(0);
        members.network.isolate(leader);
        members.pause(leader, 1_000_000);
        return command;
    }

    @Test
    void a_command_that_the_next_leader_commits_gets_its_answer() {
        long old = members.leader();
        CompletableFuture<byte[]> command = proposeAndCutOff(old);
        long next = awaitOtherLeader(old);
        members.write(next, "third");
        members.network.heal();
        members.pause(old, 0);

        members.answer(command);
        assertThat(members.lines(next)).containsExactly("first", "second", "third");
    }

    @Test
    void a_command_that_a_snapshot_may_hold_is_not_called_refused() {
        long old = members.leader();
        CompletableFuture<byte[]> command = proposeAndCutOff(old);
        long next = awaitOtherLeader(old);
        IntStream.range(0, 30).forEach(line -> members.write(next, "x".repeat(500)));

        members.network.heal();
        members.pause(old, 0);

        assertThat(members.failure(command).mayBeExecuted()).isTrue();
        assertThat(members.group(old).installedSnapshots()).isOne();
        assertThat(members.lines(next)).contains("second");
    }

    @Test
    void a_job_that_throws_runs_again_after_a_pause() {
        List<Long> runs = new ArrayList<>();
        var _ = members.group(members.leader()).whileLeading(lead -> {
            runs.add(members.network.millis());
            if (runs.size() < 3) {
                throw new IOException("a defect");
            }
        });

        members.network.run(20_000);

        assertThat(runs).hasSize(3);
        assertThat(runs.get(1) - runs.get(0)).isGreaterThanOrEqualTo(900);
    }

    @Test
    void a_closed_job_proposes_nothing_and_runs_in_no_later_term() throws Exception {
        long leader = members.leader();
        AutoCloseable job = runJob(leader);
        Leadership lead = leadOf(leader);

        job.close();

        assertThat(lead.ended()).isDone();
        assertThat(members.failure(lead.propose(Diary.bytes("late")))).isEqualTo(RequestFailure.LEADER_CHANGED);
        members.answer(members.group(leader).transferLeadership(members.follower()));
        members.answer(members.group(members.leader()).transferLeadership(leader));
        members.network.run(2_000);
        assertThat(fences).hasSize(1);
    }

    @Test
    @LongRun
    void the_end_of_a_term_interrupts_the_job_and_the_next_run_waits_for_it(@TempDir Path directory) throws Exception {
        BlockingQueue<String> events = new LinkedBlockingQueue<>();
        Semaphore mayReturn = new Semaphore(0);
        try (TcpMembers real = new TcpMembers(directory);
                LogLines log = new LogLines(LeaderWork.class, Level.WARNING)) {
            List<RaftGroup<Scripted>> groups = real.startThree();
            var _ = groups.get(0).whileLeading(lead -> {
                events.add("begins");
                assertThatThrownBy(new CountDownLatch(1)::await).isInstanceOf(InterruptedException.class);
                events.add("interrupted, over: " + lead.isOver());
                mayReturn.acquireUninterruptibly();
                events.add("returns");
            });
            letLead(groups, 1);
            assertThat(events.poll(Await.SECONDS, TimeUnit.SECONDS)).isEqualTo("begins");
            letLead(groups, 2);
            assertThat(events.poll(Await.SECONDS, TimeUnit.SECONDS)).isEqualTo("interrupted, over: true");
            letLead(groups, 1);
            TcpMembers.write(groups.get(0));

            Await.that("a warning", () -> log.count("no member runs the leader's job") > 0);
            mayReturn.release(Integer.MAX_VALUE);

            letLead(groups, 1);
            assertThat(events.poll(Await.SECONDS, TimeUnit.SECONDS)).isEqualTo("returns");
            assertThat(events.poll(Await.SECONDS, TimeUnit.SECONDS)).isEqualTo("begins");
        }
        assertThat(events).as("after the close").endsWith("interrupted, over: true", "returns");
    }

    private static void letLead(List<RaftGroup<Scripted>> groups, int member) {
        Await.that("member " + member + " leads", () -> {
            groups.forEach(group -> group.withTimeout(Duration.ofSeconds(1))
                    .transferLeadership(member)
                    .handle((any, failure) -> any)
                    .join());
            return groups.get(member - 1).status().leader() == member;
        });
    }
}
