package dev.keelraft.loop;

import static dev.keelraft.loop.Group.ENTRIES_PER_SNAPSHOT;
import static org.assertj.core.api.Assertions.assertThat;

import dev.keelraft.model.ConfChange.ChangeType;
import dev.keelraft.model.MessageType;
import dev.keelraft.testkit.Dice;
import dev.keelraft.wal.WalOptions;
import dev.keelraft.wal.testkit.WalDisk;
import java.io.IOException;
import java.io.OutputStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.function.Consumer;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** When the loop captures its machine, what it releases, and what a start restores. */
class CompactionTest {
    private final Group group = new Group();

    @ParameterizedTest
    @ValueSource(ints = {1, 3 * ENTRIES_PER_SNAPSHOT})
    void a_state_that_survives_a_restart_gets_no_command_twice(int commands) {
        group.start(1L).write(commands, 10);
        group.stop(1);

        group.start(1, group.member(1).disk, group.member(1).machine);
        group.tick(25);

        assertThat(group.read(1)).isEqualTo("" + commands);
    }

    @Test
    void a_new_member_with_a_left_over_state_does_not_differ() {
        group.start(1L).write(1, 1);
        Tally leftOver = new Tally();
        leftOver.commands = 50;

        group.start(2, new WalDisk(2, new Dice(2), WalOptions.defaults().onItsOwnThread()), leftOver);
        group.change(1, ChangeType.ADD_LEARNER, 2);
        group.tick(2);

        assertThat(group.read(2)).isEqualTo("1");
    }

    @Test
    void by_default_a_snapshot_takes_ten_thousand_entries() {
        group.compaction = new Compaction() {};
        Group.Member member = group.start(1L).member(1);
        while (member.wal.storage().snapshot().isNone()) {
            group.settled(group.propose(1, 1));
        }

        assertThat(member.wal.storage().snapshot().index()).isEqualTo(10_000);
        assertThat(member.keptEntries()).isEqualTo(10_000);
    }

    @Test
    void the_user_chooses_when_to_capture_and_what_to_release() {
        long[] wanted = {6};
        group.compaction = new Compaction() {
            @Override
            public boolean isDue(long entries, long entryBytes, long snapshotBytes) {
                return entryBytes >= 10_000;
            }

            @Override
            public long releaseUpTo(long snapshotIndex, long safeIndex, long defaultIndex) {
                return wanted[0];
            }
        };
        Group.Member member = group.start(1L).member(1);
        group.write(9, 1000);
        assertThat(member.machine.captures).isZero();
        group.write(1, 1000);
        assertThat(member.wal.storage().firstIndex()).isEqualTo(7);

        wanted[0] = -1;
        group.write(1, 10_000);
        assertThat(member.wal.storage().firstIndex()).isEqualTo(7);
        wanted[0] = Long.MAX_VALUE;
        group.write(1, 10_000);
        assertThat(member.keptEntries()).isZero();
        assertThat(member.machine.captures).isEqualTo(3);
    }

    @ParameterizedTest
    @ValueSource(strings = {"isDue", "capture", "writeTo", "releaseUpTo"})
    void a_failed_snapshot_costs_a_warning_and_is_tried_again(String failing) throws IOException {
        String[] fails = {failing};
        int[] open = {0};
        Consumer<String> check = call -> {
            if (call.equals(fails[0])) {
                throw new IllegalStateException("planned failure");
            }
        };
        group.start(1L).stop(1);
        group.compaction = new Compaction() {
            @Override
            public boolean isDue(long entries, long entryBytes, long snapshotBytes) {
                check.accept("isDue");
                return entries >= ENTRIES_PER_SNAPSHOT;
            }

            @Override
            public long releaseUpTo(long snapshotIndex, long safeIndex, long defaultIndex) {
                check.accept("releaseUpTo");
                return snapshotIndex;
            }
        };
        Group.Member member = group.start(1, group.member(1).disk, new Tally() {
            @Override
            public Capture capture() {
                check.accept("capture");
                Capture capture = super.capture();
                open[0]++;
                return new Capture() {
                    @Override
                    public void writeTo(OutputStream out) throws IOException {
                        capture.writeTo(out);
                        check.accept("writeTo");
                    }

                    @Override
                    public void close() {
                        open[0]--;
                    }
                };
            }
        });
        group.tick(25);

        group.write(20, 1);
        assertThat(member.wal.storage().firstIndex()).isOne();
        assertThat(group.warnings).singleElement().asString().contains("its log grows", "planned failure");
        assertThat(member.machine.captures).isLessThanOrEqualTo(6);

        fails[0] = "";
        group.write(ENTRIES_PER_SNAPSHOT, 1);
        assertThat(member.keptEntries()).isLessThan(ENTRIES_PER_SNAPSHOT);
        assertThat(open).containsExactly(0);
        try (Stream<Path> files = Files.list(member.wal.snapshotDirectory())) {
            assertThat(files).hasSizeLessThanOrEqualTo(2);
        }
    }

    @Test
    void a_member_that_answers_but_never_catches_up_cannot_fill_the_disk() {
        int bytes = 1 << 19;
        int bound = (int) (Releases.KEPT_BYTES / bytes);
        group.start(1L).add(2);
        group.change(1, ChangeType.ADD_LEARNER, 2);
        group.isLost = (to, packet) -> to == 2 && !Group.has(packet, MessageType.HEARTBEAT);

        group.write(2 * bound, bytes);

        assertThat(group.member(1).keptEntries()).isBetween(bound, bound + 2 * ENTRIES_PER_SNAPSHOT);
    }

    @ParameterizedTest
    @ValueSource(longs = {1, 2})
    void a_short_absence_costs_entries_also_from_a_new_leader_that_has_restarted(long leader) {
        group.start(1L, 2L, 3L).isolate(3);
        group.write(40, 10);
        group.restart(2);
        group.write(10, 10);
        group.call(1, node -> node.transferLeadership(leader));
        group.tick(1);
        group.heal();
        group.tick(5);

        assertThat(group.chunksSent).isZero();
        assertThat(group.read(3)).isEqualTo("50");
    }

    @Test
    void frequent_restarts_do_not_let_the_log_grow() {
        int bytes = 1 << 20;
        int bound = (int) (Releases.KEPT_BYTES / bytes);
        group.start(1L);
        for (int i = 0; i < 3; i++) {
            group.restart(1);
            group.tick(25);
            group.write(10, bytes);
        }

        assertThat(group.member(1).keptEntries()).isBetween(bound, bound + 2 * ENTRIES_PER_SNAPSHOT);
    }

    @ParameterizedTest
    @ValueSource(strings = {"saved", "found at the start", "received"})
    void a_snapshot_waits_until_the_log_has_grown_by_the_size_of_the_last(String last) {
        group.paddingBytes = 50_000;
        group.start(1L).compaction = Group.keeping(last.equals("received"));
        while (group.member(1).machine.captures < 3) {
            group.write(1, 1000);
        }
        group.compaction = Group.keeping(false);
        if (last.equals("found at the start")) {
            group.restart(1);
            group.tick(25);
        } else if (last.equals("received")) {
            group.add(2);
            group.change(1, ChangeType.ADD_LEARNER, 2);
            group.tick(5);
        }
        Tally machine = group.member(last.equals("received") ? 2 : 1).machine;
        machine.captures = 0;

        group.write(45, 1000);
        assertThat(machine.captures).isZero();
        group.write(110, 1000);
        assertThat(machine.captures).isEqualTo(3);
    }

    @Test
    void an_idle_log_frees_its_released_segments() throws IOException {
        group.start(1L).write(200, WalOptions.MIN_SEGMENT_BYTES / 2);
        group.compaction = Group.keeping(true);
        while (group.member(1).keptEntries() > 100) {
            group.write(1, 1);
        }
        assertThat(logFiles()).isGreaterThan(50);

        group.tick(200);

        assertThat(logFiles()).isLessThan(10);
    }

    private long logFiles() throws IOException {
        try (var files = Files.list(group.member(1).wal.snapshotDirectory().resolveSibling("wal"))) {
            return files.count();
        }
    }

    @Test
    void by_default_large_commands_cause_a_snapshot_after_64_mib() {
        Compaction rule = new Compaction() {};

        assertThat(rule.isDue(16, (64 << 20) - 1, 100)).isFalse();
        assertThat(rule.isDue(16, 64 << 20, 100)).isTrue();
        assertThat(rule.isDue(16, 64 << 20, 65 << 20)).isFalse();
    }
}
