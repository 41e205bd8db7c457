package dev.keelraft.wal.example;

import static org.assertj.core.api.Assertions.assertThat;

import dev.keelraft.RaftConfig;
import dev.keelraft.RawNode;
import dev.keelraft.model.Body;
import dev.keelraft.model.ConfChange;
import dev.keelraft.model.ConfChange.Change;
import dev.keelraft.model.ConfChange.ChangeType;
import dev.keelraft.model.ConfState;
import dev.keelraft.model.Entry;
import dev.keelraft.model.EntryType;
import dev.keelraft.model.Message;
import dev.keelraft.model.MessageType;
import dev.keelraft.model.Snapshot;
import dev.keelraft.testkit.Dice;
import dev.keelraft.wal.Wal;
import dev.keelraft.wal.WalOptions;
import dev.keelraft.wal.testkit.WalDisk;
import java.io.IOException;
import java.nio.file.Files;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Queue;
import java.util.TreeMap;
import java.util.concurrent.Executor;
import java.util.function.Consumer;
import java.util.function.Predicate;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Runs several loops on one queue of jobs. Member 1 leads, and time passes only when a test ticks. */
class AsyncLoopGroupTest {
    private static final int ENTRIES_PER_SNAPSHOT = 4;

    private final Queue<Runnable> jobs = new ArrayDeque<>();
    private final Queue<Runnable> transfers = new ArrayDeque<>();
    private final Map<Long, Member> members = new TreeMap<>();
    private final List<String> outcomes = new ArrayList<>();
    private Predicate<Message> isLost = message -> false;

    /** The jobs of member 1 that block. */
    private Queue<Runnable> diskJobs = jobs;

    private boolean compactsEarly;

    /** A state has this many bytes, and one for each command. */
    private int fixedStateBytes;

    @Test
    void a_refused_command_is_told_from_one_that_may_take_effect() {
        start(List.of(1L, 2L, 3L));
        propose(2, 1);
        isLost = message -> message.to() == 1;
        propose(1, 1);
        tick(60);
        assertThat(outcomes).containsExactly("refused: NOT_LEADER, try 1", "unknown");
        assertThat(member(2).commands).isEqualTo(1);
    }

    @Test
    void a_stop_leaves_open_commands_unknown_and_refuses_later_ones() {
        start(List.of(1L, 2L));
        isLost = message -> true;
        propose(1, 1);
        member(1).loop.stop();
        propose(1, 1);
        assertThat(outcomes).containsExactlyInAnyOrder("unknown", "refused: the member has stopped, try 0");
    }

    @Test
    void a_change_is_answered_and_a_removed_member_ends_also_after_a_restart() {
        start(List.of(1L, 2L, 3L));
        change(1, ChangeType.REMOVE, 3);
        change(1, ChangeType.REMOVE, 1);
        change(2, ChangeType.REMOVE, 2); // without a tick, so member 1 has transferred its leadership
        assertThat(outcomes)
                .startsWith("voters [1, 2]", "voters [2]")
                .last()
                .asString()
                .startsWith("refused: CONF_CHANGE_INVALID: ");
        assertThat(member(2).loop.stopped()).isNotDone();
        for (long id : List.of(1L, 3L)) {
            assertThat(member(id).loop.stopped()).isCompleted();
            members.put(id, new Member(id, List.of(), member(id).disk));
            tick(1);
            assertThat(member(id).isRemoved).isTrue();
            assertThat(member(id).loop.stopped()).isCompleted();
        }
    }

    @Test
    void a_new_member_gets_one_snapshot_and_then_entries() {
        compactsEarly = true;
        start(List.of(1L));
        write(20, 10);
        add(2, List.of());
        change(1, ChangeType.ADD_LEARNER, 2);
        write(100, 10);
        transfers.remove().run();
        write(5, 10);
        assertThat(transfers).isEmpty();
        assertThat(member(2).commands).isEqualTo(125);
        write(ENTRIES_PER_SNAPSHOT, 10);
        assertThat(keptEntries()).isLessThanOrEqualTo(2 * ENTRIES_PER_SNAPSHOT);
    }

    @Test
    void a_member_that_answers_but_never_catches_up_cannot_fill_the_disk() {
        int bytes = 1 << 19;
        int bound = (int) (AsyncLoop.KEPT_BYTES / bytes);
        start(List.of(1L));
        add(2, List.of());
        change(1, ChangeType.ADD_LEARNER, 2);
        isLost = message -> message.type() == MessageType.APPEND;
        write(2 * bound, bytes);
        assertThat(keptEntries()).isBetween(bound, bound + 2 * ENTRIES_PER_SNAPSHOT);
    }

    @ParameterizedTest
    @ValueSource(longs = {1, 2})
    void a_short_absence_costs_entries_also_from_a_new_leader_that_has_restarted(long leader) {
        start(List.of(1L, 2L, 3L));
        isLost = message -> message.to() == 3 || message.from() == 3;
        write(40, 10);
        restart(2);
        write(10, 10);
        member(1).loop.call(node -> node.transferLeadership(leader));
        tick(1);
        isLost = message -> false;
        tick(5);
        assertThat(transfers).isEmpty();
        assertThat(member(3).commands).isEqualTo(50);
    }

    @Test
    void frequent_restarts_do_not_let_the_log_grow() {
        int bytes = 1 << 20;
        int bound = (int) (AsyncLoop.KEPT_BYTES / bytes);
        start(List.of(1L));
        for (int i = 0; i < 3; i++) {
            restart(1);
            tick(25);
            write(10, bytes);
        }
        assertThat(keptEntries()).isBetween(bound, bound + 2 * ENTRIES_PER_SNAPSHOT);
    }

    @ParameterizedTest
    @ValueSource(strings = {"saved", "found at the start", "received"})
    void a_snapshot_waits_until_the_log_has_grown_by_the_size_of_the_last(String last) {
        fixedStateBytes = 50_000;
        start(List.of(1L));
        compactsEarly = last.equals("received");
        while (member(1).captures < 3) {
            write(1, 1000);
        }
        compactsEarly = false;
        if (last.equals("found at the start")) {
            restart(1);
            tick(25);
        } else if (last.equals("received")) {
            add(2, List.of());
            change(1, ChangeType.ADD_LEARNER, 2);
            tick(5);
            transfers.remove().run();
        }
        Member member = member(members.size());
        member.captures = 0;
        write(45, 1000);
        assertThat(member.captures).isZero();
        write(110, 1000);
        assertThat(member.captures).isEqualTo(3);
    }

    @Test
    void a_simulation_gets_frequent_snapshots_of_a_large_state() {
        fixedStateBytes = 50_000;
        compactsEarly = true;
        start(List.of(1L));
        write(5 * ENTRIES_PER_SNAPSHOT, 1);
        assertThat(member(1).captures).isEqualTo(5);
    }

    @Test
    void a_state_that_survives_a_restart_gets_its_commands_twice() {
        start(List.of(1L));
        write(1, 1);
        int survived = member(1).commands;
        restart(1);
        member(1).commands = survived;
        tick(25);
        assertThat(member(1).restores).isZero();
        assertThat(member(1).commands).isEqualTo(2);
    }

    @Test
    void an_idle_log_frees_its_released_segments() throws IOException {
        start(List.of(1L));
        write(200, WalOptions.MIN_SEGMENT_BYTES / 2);
        compactsEarly = true;
        while (keptEntries() > 100) {
            write(1, 1);
        }
        assertThat(logFiles()).isGreaterThan(50);
        for (int i = 0; i < 200; i++) {
            member(1).loop.tick();
            runJobs();
        }
        assertThat(logFiles()).isLessThan(10);
    }

    @Test
    void one_state_waits_for_a_hung_disk() {
        hangDiskOfFollower();
        for (int index = 10; index <= 30; index += 10) {
            stepSnapshot(index);
        }
        resumeDisk();
        assertThat(member(1).restores).isEqualTo(1);
        stepSnapshot(40);
        assertThat(member(1).commands).isEqualTo(40);
    }

    @Test
    void the_entries_that_wait_for_a_hung_disk_are_bounded_in_bytes() {
        hangDiskOfFollower();
        byte[] command = new byte[(int) (AsyncLoop.MAX_WAITING_BYTES / 16)];
        for (long last = 2; last < 22; last++) {
            Body append = new Body.Append(
                    last, last == 2 ? 1 : 2, 2, List.of(new Entry(2, last + 1, EntryType.NORMAL, command)));
            member(1).loop.step(new Message(MessageType.APPEND, 2, 1, 2, append));
            runJobs();
        }
        propose(1, 1);
        resumeDisk();
        propose(1, 1);
        assertThat(keptEntries()).isEqualTo(2 + 16);
        assertThat(outcomes)
                .containsExactly("refused: too many entries wait for the disk, try 0", "refused: NOT_LEADER, try 2");
    }

    @Test
    void a_leader_whose_disk_pauses_answers_its_clients_and_stores_its_snapshot_afterwards() {
        start(List.of(1L, 2L, 3L));
        long stored = member(1).wal.storage().lastIndex();
        diskJobs = new ArrayDeque<>();

        write(10, 1);

        assertThat(outcomes).hasSize(10).containsOnly("done");
        assertThat(member(1).wal.storage().lastIndex()).isEqualTo(stored);
        resumeDisk();
        tick(1);
        assertThat(member(1).wal.storage().snapshot().index()).isGreaterThan(stored);
    }

    /** Starts only member 1. The test plays its leader, member 2. */
    private void hangDiskOfFollower() {
        isLost = message -> true;
        add(1, List.of(1L, 2L));
        tick(1);
        diskJobs = new ArrayDeque<>();
    }

    private void resumeDisk() {
        jobs.addAll(diskJobs);
        diskJobs = jobs;
        runJobs();
    }

    private void stepSnapshot(int index) {
        Body body = new Body.InstallSnapshot(new Snapshot(index, 2, ConfState.of(List.of(1L, 2L)), new byte[0]));
        member(1).loop.stepSnapshot(new Message(MessageType.INSTALL_SNAPSHOT, 2, 1, 2, body), new byte[index]);
        runJobs();
    }

    private void restart(long id) {
        member(id).loop.stop();
        runJobs();
        members.put(id, new Member(id, List.of(), member(id).disk));
    }

    private long logFiles() throws IOException {
        try (var files = Files.list(member(1).wal.snapshotDirectory().resolveSibling("wal"))) {
            return files.count();
        }
    }

    private int keptEntries() {
        return (int)
                (member(1).wal.storage().lastIndex() - member(1).wal.storage().firstIndex() + 1);
    }

    private void start(List<Long> founders) {
        founders.forEach(id -> add(id, founders));
        tick(1);
        member(1).loop.call(RawNode::campaign);
        tick(1);
    }

    private void add(long id, List<Long> founders) {
        members.put(
                id,
                new Member(
                        id,
                        founders,
                        new WalDisk(id, new Dice(id), WalOptions.defaults().onItsOwnThread())));
    }

    private Member member(long id) {
        return Objects.requireNonNull(members.get(id));
    }

    private void write(int count, int bytes) {
        for (int i = 0; i < count; i++) {
            propose(1, bytes);
            tick(1);
        }
    }

    private void propose(long id, int bytes) {
        member(id)
                .loop
                .propose(
                        new byte[bytes],
                        result -> outcomes.add("done"),
                        this::refused,
                        leader -> outcomes.add("unknown"));
        runJobs();
    }

    private void change(long id, ChangeType type, long other) {
        member(id)
                .loop
                .changeMembers(
                        ConfChange.of(new Change(type, other)),
                        now -> outcomes.add("voters " + now.voters()),
                        this::refused,
                        leader -> outcomes.add("unknown"));
        runJobs();
    }

    private void refused(AsyncLoop.Refusal refusal) {
        outcomes.add("refused: " + refusal.reason() + ", try " + refusal.leader());
    }

    private void tick(int count) {
        for (int i = 0; i < count; i++) {
            members.values().forEach(member -> member.loop.call(RawNode::tick));
            runJobs();
        }
    }

    private void runJobs() {
        while (!jobs.isEmpty()) {
            jobs.remove().run();
        }
    }

    private final class Member implements AsyncLoop.Application {
        final WalDisk disk;
        final Wal wal;
        final AsyncLoop loop;
        int commands;
        int restores;
        int captures;
        boolean isRemoved;

        Member(long id, List<Long> founders, WalDisk disk) {
            this.disk = disk;
            wal = WalDisk.walOf(disk.open());
            RaftConfig config = RaftConfig.builder(id, new Dice(id))
                    .asyncStorageWrites(true)
                    .applyBeforeSync(true)
                    .build();
            Executor onDisk = job -> (id == 1 ? diskJobs : jobs).add(job);
            loop = new AsyncLoop(config, founders, wal, this, jobs::add, onDisk, ENTRIES_PER_SNAPSHOT);
        }

        @Override
        public byte[] apply(Entry entry) {
            commands += entry.type().isConfChange() || entry.payloadBytes() == 0 ? 0 : 1;
            return new byte[0];
        }

        @Override
        public void membersChanged(long index, ConfState now) {}

        @Override
        public void removed() {
            isRemoved = true;
        }

        @Override
        public void capture(Consumer<byte[]> encoded) {
            captures++;
            encoded.accept(new byte[fixedStateBytes + commands]);
        }

        @Override
        public void restore(Snapshot snapshot, byte[] state) {
            commands = state.length - fixedStateBytes;
            restores++;
        }

        @Override
        public boolean compactsEarly() {
            return compactsEarly;
        }

        @Override
        public void send(Message message) {
            if (!isLost.test(message)) {
                jobs.add(() -> member(message.to()).loop.step(message));
            }
        }

        @Override
        public void sendSnapshot(Message message, byte[] state, Consumer<Boolean> arrived) {
            transfers.add(() -> {
                member(message.to()).loop.stepSnapshot(message, state);
                arrived.accept(true);
            });
        }
    }
}
