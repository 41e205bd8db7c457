package dev.keelraft.host.internal.loop;

import static dev.keelraft.host.fixtures.SingleMember.PATIENCE;
import static dev.keelraft.host.fixtures.SingleMember.errorOf;
import static dev.keelraft.host.fixtures.SingleMember.get;
import static org.assertj.core.api.Assertions.assertThat;

import dev.keelraft.host.RequestFailure;
import dev.keelraft.host.fixtures.QuietHosts;
import dev.keelraft.host.fixtures.SingleMember;
import dev.keelraft.host.fixtures.Store;
import dev.keelraft.host.internal.state.Applier;
import dev.keelraft.host.internal.state.Proposal;
import dev.keelraft.wal.MemoryLogDisk;
import dev.keelraft.wal.WalIdentity;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.BooleanSupplier;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.api.io.TempDir;

/** Several groups with one log, on one thread or more. */
@ExtendWith(QuietHosts.class)
class LoopThreadTest {
    private static final long SEED = 24;

    private final MemoryLogDisk disk =
            new MemoryLogDisk(new WalIdentity(SingleMember.CLUSTER, SingleMember.ID), new Random(SEED));

    @TempDir
    private Path snapshots = Path.of("");

    private SingleMember open() {
        SingleMember member = new SingleMember(disk, snapshots, new Random(SEED));
        // The speed of the machine makes no difference.
        member.clock(() -> 0);
        return member;
    }

    private static List<SingleMember.Client> addGroups(SingleMember member, int count) {
        List<SingleMember.Client> groups = new ArrayList<>();
        for (int id = 1; id <= count; id++) {
            groups.add(member.addGroup(id));
        }
        return groups;
    }

    private static CompletableFuture<byte[]> write(SingleMember.Client group, String key) {
        return group.propose(Proposal.of(Store.put(key, 10)), PATIENCE);
    }

    private void assertOneSync(SingleMember member, List<SingleMember.Client> groups) {
        complete(member, groups);
        assertThat(complete(member, groups))
                .as("operations of the disk, of which a sync is one")
                .isLessThan(groups.size());
    }

    @Test
    void the_writes_of_all_groups_in_one_turn_share_one_sync() {
        SingleMember member = open();
        List<SingleMember.Client> groups = addGroups(member, 50);
        assertOneSync(member, groups);
    }

    @Test
    void the_threads_of_a_host_share_one_sync() {
        SingleMember member = open();
        List<SingleMember.Client> groups = new ArrayList<>();
        for (int id = 1; id <= 50; id++) {
            if (id % 10 == 0) {
                member.addLoop();
            }
            groups.add(member.addGroup(id));
        }
        assertOneSync(member, groups);
    }

    @Test
    void all_threads_of_a_host_hear_that_the_disk_is_full_also_those_that_start_later() {
        SingleMember member = open();
        List<SingleMember.Client> groups = addGroups(member, 1);
        member.addLoop();
        groups.add(member.addGroup(2));
        complete(member, groups);
        disk.fill();
        var _ = groups.get(0).propose(Proposal.of(Store.put("large", 64 << 10)), PATIENCE);
        tickUntil(member, () -> member.status().isDiskFull());
        member.addLoop();
        groups.add(member.addGroup(3));
        member.tick();
        assertThat(groups).allMatch(group -> group.status().isDiskFull());
        disk.empty();
        tickUntil(member, () -> !member.status().isDiskFull());
        member.tick();
        assertThat(groups).noneMatch(group -> group.status().isDiskFull());
        complete(member, groups);
    }

    // One group that has much to do

    @Test
    void a_flood_of_large_commands_lets_the_commands_of_other_groups_pass() {
        SingleMember member = open();
        List<SingleMember.Client> groups = addGroups(member, 2);
        complete(member, groups);
        List<CompletableFuture<byte[]>> flood = new ArrayList<>();
        // A large command takes a tick.
        member.clock(() -> done(flood) * SingleMember.TICK_NANOS);
        for (int i = 0; i < 40; i++) {
            flood.add(groups.get(0).propose(Proposal.of(Store.put("large" + i, 1_000_000)), PATIENCE));
        }
        for (int i = 0; i < 3; i++) {
            CompletableFuture<byte[]> other = write(groups.get(1), "small" + i);
            long before = done(flood);
            tickUntil(member, other::isDone);
            assertThat(done(flood) - before)
                    .as("large commands that were executed meanwhile")
                    .isLessThanOrEqualTo(10);
        }
        tickUntil(member, () -> done(flood) == flood.size());
        assertThat(flood).noneMatch(CompletableFuture::isCompletedExceptionally);
    }

    private static long done(List<CompletableFuture<byte[]>> writes) {
        return writes.stream().filter(CompletableFuture::isDone).count();
    }

    /** Each look at the clock takes a tenth of the time that a turn of a group may take. */
    @Test
    void a_group_with_many_commands_to_execute_lets_the_others_take_their_turns() {
        SingleMember member = open();
        List<SingleMember.Client> groups = addGroups(member, 2);
        complete(member, groups);
        AtomicLong clock = new AtomicLong();
        member.clock(() -> clock.addAndGet(Applier.TURN_NANOS / 10));
        List<CompletableFuture<byte[]>> many = new ArrayList<>();
        for (int i = 0; i < 1000; i++) {
            many.add(write(groups.get(0), "k" + i));
        }
        CompletableFuture<byte[]> other = write(groups.get(1), "other");
        tickUntil(member, other::isDone);
        assertThat(done(many)).isLessThan(50);
        while (done(many) < many.size()) {
            long before = clock.get();
            member.tick();
            assertThat(clock.get() - before)
                    .as("the time between two ticks, which send heartbeats")
                    .isLessThan(4 * Applier.TURN_NANOS);
        }
        assertThat(many).noneMatch(CompletableFuture::isCompletedExceptionally);
    }

    /** Lets one group get a thread of its own, which executes what is in the list when the test says so. */
    private List<Runnable> slowDown(SingleMember member, SingleMember.Client group) {
        List<Runnable> away = new ArrayList<>();
        AtomicLong clock = new AtomicLong();
        member.ownThreads(away::add);
        member.clock(() -> clock.addAndGet(Applier.SLOW_NANOS + 1));
        CompletableFuture<byte[]> slow = write(group, "slow");
        tickUntil(member, slow::isDone);
        member.clock(clock::get);
        assertThat(away)
                .as("the first slow command is executed on the host's thread")
                .isEmpty();
        return away;
    }

    @Test
    void a_slow_state_machine_holds_up_its_own_group_only() {
        SingleMember member = open();
        List<SingleMember.Client> groups = addGroups(member, 2);
        complete(member, groups);
        SingleMember.Client slow = groups.get(0);
        List<Runnable> away = slowDown(member, slow);

        CompletableFuture<byte[]> first = write(slow, "first");
        tickUntil(member, () -> !away.isEmpty());
        CompletableFuture<byte[]> second = write(slow, "second");
        CompletableFuture<Map<String, Long>> read = slow.read(replica -> replica.writes(), PATIENCE);
        for (int i = 0; i < 20; i++) {
            complete(member, groups.subList(1, 2));
        }
        assertThat(List.of(first, second, read)).noneMatch(CompletableFuture::isDone);
        assertThat(slow.status().appliedIndex()).isLessThan(slow.status().commitIndex());
        assertThat(slow.status().leader()).isEqualTo(SingleMember.ID);
        assertThat(away).as("one command at a time").hasSize(1);

        tickUntil(member, () -> {
            List<Runnable> now = List.copyOf(away);
            away.clear();
            now.forEach(Runnable::run);
            return read.isDone() && second.isDone();
        });
        assertThat(first).isCompleted();
        assertThat(second).isCompleted();
        assertThat(read.join()).containsKeys("slow", "first");
    }

    @Test
    void a_state_machine_that_is_fast_again_returns_to_the_thread_of_the_host() {
        SingleMember member = open();
        List<SingleMember.Client> groups = addGroups(member, 1);
        complete(member, groups);
        List<Runnable> away = slowDown(member, groups.get(0));
        for (int i = 0; i < 600; i++) {
            member.tick();
        }
        complete(member, groups);
        assertThat(away).isEmpty();
    }

    @Test
    void a_group_without_others_keeps_the_thread_of_the_host_whatever_its_commands_take() {
        SingleMember member = open();
        List<Runnable> away = slowDown(member, member.client());
        CompletableFuture<byte[]> next = write(member.client(), "next");
        tickUntil(member, next::isDone);
        assertThat(away).isEmpty();
    }

    @Test
    void a_group_whose_state_machine_throws_on_its_own_thread_ends_alone() {
        SingleMember member = open();
        List<SingleMember.Client> groups = addGroups(member, 2);
        complete(member, groups);
        List<Runnable> away = slowDown(member, groups.get(0));
        CompletableFuture<byte[]> defect = groups.get(0).propose(Proposal.of(Store.DEFECT), PATIENCE);
        tickUntil(member, () -> !away.isEmpty());
        away.get(0).run();
        tickUntil(member, defect::isDone);
        assertThat(errorOf(defect)).isEqualTo(RequestFailure.STOPPED);
        assertThat(get(groups.get(0).handle().ended())).get().isInstanceOf(IllegalStateException.class);
        complete(member, groups.subList(1, 2));
    }

    private static void tickUntil(SingleMember member, BooleanSupplier condition) {
        while (!condition.getAsBoolean()) {
            member.tick();
        }
    }

    /** Writes once in each group, and returns how many operations of the disk this takes. */
    private int complete(SingleMember member, List<SingleMember.Client> groups) {
        int before = disk.operations();
        List<CompletableFuture<byte[]>> writes =
                groups.stream().map(group -> write(group, "a")).toList();
        while (!writes.stream().allMatch(CompletableFuture::isDone)) {
            member.tick();
        }
        assertThat(writes).noneMatch(CompletableFuture::isCompletedExceptionally);
        return disk.operations() - before;
    }

    @Test
    void each_group_has_a_state_of_its_own_also_after_a_restart() {
        SingleMember first = open();
        List<SingleMember.Client> groups = addGroups(first, 3);
        try (SingleMember member = first.start()) {
            get(member.write("of 0", 10));
            for (int i = 0; i < groups.size(); i++) {
                get(write(groups.get(i), "of " + (i + 1)));
            }
        }
        SingleMember second = open();
        groups = addGroups(second, 3);
        try (SingleMember member = second.start()) {
            assertThat(get(member.read())).containsOnlyKeys("of 0");
            for (int i = 0; i < groups.size(); i++) {
                Map<String, Long> found = get(groups.get(i).read(replica -> replica.writes(), PATIENCE));
                assertThat(found).containsOnlyKeys("of " + (i + 1));
            }
        }
    }

    @Test
    void a_group_whose_state_machine_throws_ends_alone() {
        SingleMember opened = open();
        List<SingleMember.Client> groups = addGroups(opened, 2);
        try (SingleMember member = opened.start()) {
            SingleMember.Client defective = groups.get(0);
            get(write(defective, "a"));
            CountDownLatch release = member.hold();
            CompletableFuture<byte[]> defect = defective.propose(Proposal.of(Store.DEFECT), PATIENCE);
            CompletableFuture<byte[]> next = write(defective, "b");
            release.countDown();

            assertThat(errorOf(defect)).isEqualTo(RequestFailure.STOPPED);
            assertThat(errorOf(next)).isEqualTo(RequestFailure.STOPPED);
            assertThat(get(defective.handle().ended())).get().isInstanceOf(IllegalStateException.class);
            assertThat(errorOf(write(defective, "c"))).isEqualTo(RequestFailure.STOPPED);
            assertThat(errorOf(defective.read(replica -> 1, PATIENCE))).isEqualTo(RequestFailure.STOPPED);

            get(write(groups.get(1), "a"));
            get(member.write("a", 10));
            assertThat(groups.get(1).handle().ended()).isNotDone();
        }
        assertThat(get(groups.get(1).handle().ended()))
                .as("the host was stopped")
                .isEmpty();
    }

    /** Returns 200 commands that are in one batch, which is proposed and not executed. */
    private List<CompletableFuture<byte[]>> batchOf(SingleMember member, SingleMember.Client group) {
        List<CompletableFuture<byte[]>> batch = List.of();
        for (int round = 0; round < 5; round++) {
            List<CompletableFuture<byte[]>> last = batch;
            tickUntil(member, () -> done(last) == last.size());
            batch = IntStream.range(0, 200).mapToObj(i -> write(group, "k" + i)).toList();
        }
        return batch;
    }

    @Test
    void a_slow_batch_stops_no_tick_and_no_query_sees_a_part_of_it() {
        SingleMember member = open();
        AtomicLong clock = new AtomicLong();
        member.clock(clock::get);
        List<CompletableFuture<byte[]>> batch = batchOf(member, member.client());
        member.clock(() -> clock.addAndGet(Applier.TURN_NANOS / 10));
        tickUntil(member, () -> done(batch) > 0);
        CompletableFuture<Map<String, Long>> read = member.client().read(Store::writes, PATIENCE);

        while (done(batch) < batch.size()) {
            long before = done(batch);
            member.tick();
            assertThat(done(batch) - before)
                    .as("the commands between two ticks")
                    .isLessThan(40);
        }

        tickUntil(member, read::isDone);
        assertThat(read.join().values()).containsOnly(5L);
    }

    @Test
    void a_batch_on_a_thread_of_its_own_answers_each_command_once() {
        SingleMember member = open();
        List<SingleMember.Client> groups = addGroups(member, 2);
        member.clock(() -> 0);
        List<CompletableFuture<byte[]>> first = batchOf(member, groups.get(0));
        tickUntil(member, () -> done(first) == first.size());
        List<Runnable> away = slowDown(member, groups.get(0));
        List<CompletableFuture<byte[]>> batch = IntStream.range(0, 20)
                .mapToObj(i -> write(groups.get(0), "k" + i))
                .toList();

        tickUntil(member, () -> {
            List.copyOf(away).forEach(Runnable::run);
            away.clear();
            return done(batch) == batch.size();
        });

        assertThat(batch).allMatch(answer -> Store.writesIn(answer.join()) == 6);
    }
}
