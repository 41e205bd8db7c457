package dev.keelraft.simulator;

import static java.nio.charset.StandardCharsets.UTF_8;
import static java.util.Objects.requireNonNull;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.keelraft.host.LeaderJob;
import dev.keelraft.host.RaftGroup;
import dev.keelraft.host.SnapshotWriter;
import dev.keelraft.host.StateMachine;
import dev.keelraft.host.internal.loop.GroupAccess;
import dev.keelraft.testsupport.Await;
import dev.keelraft.testsupport.LongRun;
import dev.keelraft.testsupport.Sampled;
import dev.keelraft.testsupport.Seeds;
import java.io.DataInputStream;
import java.io.DataOutputStream;
import java.io.IOException;
import java.io.InputStream;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.TimeUnit;
import java.util.function.Function;
import locks.Locks;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** The example {@link Locks} with its leader's job, on members whose clocks differ, and which are paused. */
class LocksSimulationTest {
    @TempDir
    Path pages;

    /** The run that goes on, and the true time at which it has first executed each index. */
    private @Nullable Run<?> run;

    private final Map<Long, Long> executions = new HashMap<>();

    /** Follows the claims by the true time, which the example does not know. */
    final class Judged implements StateMachine {
        private final Locks locks = new Locks();
        /** Until when the client of each "OWNER NAME" may count on its claim, in the order of arrival. */
        private final Map<String, Long> ends = new LinkedHashMap<>();

        private String tokenOf(String claim) {
            return new String(locks.query(claim.getBytes(UTF_8)), UTF_8);
        }

        @Override
        public byte[] apply(long index, byte[] command) {
            long millis =
                    executions.computeIfAbsent(index, any -> requireNonNull(run).trueMillis());
            byte[] answer = locks.apply(index, command);
            String[] words = new String(command, UTF_8).split(" ", -1);
            if (words[0].equals("tick")) {
                checkTick(millis);
            } else {
                ends.merge(words[1] + " " + words[3], millis + Long.parseLong(words[2]) / 1_000_000, Math::max);
            }
            ends.keySet().removeIf(claim -> tokenOf(claim).equals("none"));
            return answer;
        }

        private void checkTick(long millis) {
            Set<String> held = new HashSet<>();
            ends.forEach((claim, end) -> {
                if (tokenOf(claim).equals("none")) {
                    assertThat(millis).as("a lease ends early").isGreaterThanOrEqualTo(end);
                } else {
                    assertThat(!tokenOf(claim).equals("waiting"))
                            .as("only the first claim has the lock")
                            .isEqualTo(held.add(claim.split(" ", -1)[1]));
                }
            });
        }

        @Override
        public SnapshotWriter snapshot() {
            Map<String, Long> copy = new LinkedHashMap<>(ends);
            SnapshotWriter rest = locks.snapshot();
            return stream -> {
                DataOutputStream out = new DataOutputStream(stream);
                out.writeInt(copy.size());
                for (Map.Entry<String, Long> end : copy.entrySet()) {
                    out.writeUTF(end.getKey());
                    out.writeLong(end.getValue());
                }
                rest.writeTo(out);
            };
        }

        @Override
        public void restore(InputStream stream) throws IOException {
            DataInputStream in = new DataInputStream(stream);
            for (int left = in.readInt(); left > 0; left--) {
                ends.put(in.readUTF(), in.readLong());
            }
            locks.restore(in);
        }
    }

    @SuppressWarnings("unchecked")
    private static LeaderJob job(RaftGroup<Judged> group) {
        // A view replaces that of the simulator, so it gets the simulator's wrapper.
        return Locks.job((RaftGroup<Locks>) GroupAccess.parts()
                .viewOf(group, state -> ((Judged) ((Watched<?>) state).machine).locks, Runnable::run));
    }

    /* A member answers this read before it executes a command. */
    private RaftGroup<Judged> followingRun(RaftGroup<Judged> group) {
        RaftGroup<?> view = (RaftGroup<?>) GroupAccess.parts().viewOf(group, this::follow, Runnable::run);
        var _ = view.readLocal(0, state -> true);
        return group;
    }

    private Object follow(Object state) {
        Run<?> present = ((Watched<?>) state).run;
        if (run != present) {
            run = present;
            executions.clear();
        }
        return state;
    }

    private GroupSimulation<Judged> simulation(Function<RaftGroup<Judged>, LeaderJob> job) {
        return GroupSimulation.of(Judged::new)
                .commands(random -> (List.of("take", "take", "renew", "release").get(random.nextInt(4)) + " o"
                                + random.nextInt(5) + " " + random.nextInt(200, 4_000) + "000000 n" + random.nextInt(2))
                        .getBytes(UTF_8))
                .whileLeading(job.compose(this::followingRun))
                .eventually("all claims expire", judged -> judged.ends.isEmpty())
                .pagesIn(pages);
    }

    @Test
    @Sampled
    void no_lease_ends_early_and_no_waiter_is_forgotten() {
        Seeds.of(2, 20).forEach(simulation(LocksSimulationTest::job)::runSeed);
    }

    @Test
    void a_run_with_a_blocking_job_is_deterministic_and_leaves_no_thread() throws InterruptedException {
        List<List<Long>> times = List.of(new ArrayList<>(), new ArrayList<>());
        Set<Thread> threads = new HashSet<>();
        for (List<Long> own : times) {
            simulation(LocksSimulationTest::job)
                    .whileLeading(group -> lead -> {
                        threads.add(Thread.currentThread());
                        for (int claims = 0; true; own.add(lead.nanoTime())) {
                            claims = group.awaitChange(judged -> judged.ends.size(), claims)
                                    .get(2, TimeUnit.SECONDS);
                        }
                    })
                    .runSeed(3);
        }
        assertThat(times.get(0)).hasSizeGreaterThan(10).isEqualTo(times.get(1));
        Await.that("the end of the jobs", () -> threads.stream().noneMatch(Thread::isAlive));
    }

    @Test
    @LongRun
    void a_job_that_waits_for_the_wrong_change_is_found() {
        assertThatThrownBy(() -> simulation(group -> lead -> {
                            group.withTimeout(Duration.ofDays(1))
                                    .awaitChange(judged -> 0, 0)
                                    .get();
                            job(group).run(lead);
                        })
                        .runSeed(1))
                .hasMessageContaining("the goal \"all claims expire\" is not reached");
    }

    @Test
    void a_job_that_throws_or_sleeps_is_named() {
        assertThatThrownBy(
                        () -> simulation(group -> lead -> Integer.parseInt("x")).runSeed(1))
                .hasMessageContaining("the leader's job has failed: java.lang.NumberFormatException");
        assertThatThrownBy(() -> simulation(group -> lead -> Thread.sleep(Long.MAX_VALUE))
                        .runSeed(1))
                .hasMessageContaining("the leader's job waits in real time");
    }

    @Test
    @LongRun
    void a_job_that_polls_is_named() {
        assertThatThrownBy(() -> simulation(group -> lead -> {
                            while (!lead.isOver()) {
                                group.readLocal(0, judged -> 0).get();
                            }
                        })
                        .runSeed(1))
                .hasMessageContaining("the leader's job polls without a pause");
    }
}
