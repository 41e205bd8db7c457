package dev.keelraft.wal.example;

import static org.assertj.core.api.Assertions.assertThat;

import dev.keelraft.RaftConfig;
import dev.keelraft.RawNode;
import dev.keelraft.model.ConfChange;
import dev.keelraft.model.ConfChange.Change;
import dev.keelraft.model.ConfChange.ChangeType;
import dev.keelraft.model.ConfState;
import dev.keelraft.model.Entry;
import dev.keelraft.model.Message;
import dev.keelraft.model.MessageType;
import dev.keelraft.model.Snapshot;
import dev.keelraft.testkit.Dice;
import dev.keelraft.wal.Wal;
import dev.keelraft.wal.WalOptions;
import dev.keelraft.wal.testkit.WalDisk;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Queue;
import java.util.TreeMap;
import java.util.function.Consumer;
import java.util.function.Predicate;
import org.junit.jupiter.api.Test;

/** Runs several loops on one queue of jobs. Member 1 leads, and time passes only when a test ticks. */
class AsyncLoopGroupTest {
    private static final int ENTRIES_PER_SNAPSHOT = 4;

    private final Queue<Runnable> jobs = new ArrayDeque<>();
    private final Queue<Runnable> transfers = new ArrayDeque<>();
    private final Map<Long, Member> members = new TreeMap<>();
    private final List<String> outcomes = new ArrayList<>();
    private Predicate<Message> isLost = message -> false;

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
        boolean isRemoved;

        Member(long id, List<Long> founders, WalDisk disk) {
            this.disk = disk;
            wal = WalDisk.walOf(disk.open());
            RaftConfig config = RaftConfig.builder(id, new Dice(id))
                    .asyncStorageWrites(true)
                    .build();
            loop = new AsyncLoop(config, founders, wal, this, jobs::add, jobs::add, ENTRIES_PER_SNAPSHOT);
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
            encoded.accept(new byte[commands]);
        }

        @Override
        public void restore(Snapshot snapshot, byte[] state) {
            commands = state.length;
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
