package dev.keelraft.loop;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import dev.keelraft.RawNode;
import dev.keelraft.ReadPolicy;
import dev.keelraft.model.ConfChange.ChangeType;
import dev.keelraft.model.MessageType;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Queue;
import java.util.Random;
import java.util.concurrent.CompletableFuture;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** A snapshot travels in chunks, over a transport that promises nothing. */
class TransferTest {
    private static final int CHUNK_BYTES = Links.PART_BYTES;

    private final Group group = new Group();

    /** Adds member 2, which needs a snapshot of about this size. No job of its transfer has run yet. */
    private void addLearner(int snapshotBytes) {
        group.paddingBytes = snapshotBytes - Integer.BYTES;
        group.compaction = Group.keeping(true);
        group.start(1L).write(10, 1);
        group.compaction = new Compaction() {};
        group.change(1, ChangeType.ADD_LEARNER, 2);
        group.add(2);
    }

    private void awaitCatchUp(int maxTicks) {
        for (int tick = 0; group.member(2).machine.commands != group.member(1).machine.commands; tick++) {
            assertThat(tick).isLessThan(maxTicks);
            group.tick(1);
        }
    }

    private long snapshotFiles(long id) throws IOException {
        try (Stream<Path> files = Files.list(group.member(id).wal.snapshotDirectory())) {
            return files.count();
        }
    }

    @ParameterizedTest
    @ValueSource(ints = {4, CHUNK_BYTES - 1, CHUNK_BYTES, CHUNK_BYTES + 1, 200 * CHUNK_BYTES})
    void each_chunk_is_sent_once(int bytes) {
        addLearner(bytes);

        awaitCatchUp(3);

        assertThat(group.chunksSent).isBetween(Math.ceilDiv(bytes, CHUNK_BYTES), bytes / CHUNK_BYTES + 1);
        assertThat(group.member(2).machine.restores).isOne();
        group.restart(2);
        group.tick(2);
        assertThat(group.read(2)).isEqualTo("10");
    }

    @ParameterizedTest
    @ValueSource(longs = {1, 2, 3})
    void chunks_and_receipts_may_be_lost_repeated_and_reordered(long seed) {
        addLearner(150 * CHUNK_BYTES);
        Random random = new Random(seed);
        List<Runnable> onTheWay = new ArrayList<>();
        group.network = delivery ->
                onTheWay.addAll(Collections.nCopies(random.nextInt(20) == 0 ? 2 * random.nextInt(2) : 1, delivery));
        for (int tick = 0; group.member(2).machine.commands < 10; tick++) {
            assertThat(tick).isLessThan(300);
            Collections.shuffle(onTheWay, random);
            group.jobs.addAll(onTheWay);
            onTheWay.clear();
            group.tick(1);
        }

        assertThat(group.chunksSent).isLessThan(2 * 150);
    }

    @Test
    void a_slow_receiver_bounds_what_is_on_its_way_and_the_transfer_outlasts_the_nodes_timeout() {
        group.settings = config -> config.snapshotTimeoutTicks(20);
        addLearner(500 * CHUNK_BYTES);
        group.member(2).hangDisk();
        Queue<Runnable> disk = group.member(2).diskJobs;
        for (int tick = 0; group.member(2).machine.commands < 10; tick++) {
            assertThat(tick).isLessThan(1000);
            int before = group.chunksSent;
            if (tick % 3 == 0 && !disk.isEmpty()) {
                disk.remove().run();
            }
            group.tick(1);
            assertThat(group.chunksSent - before).isLessThanOrEqualTo(Window.MAX_PARTS);
        }

        assertThat(group.chunksSent).isLessThan(500 * 5 / 4);
    }

    @Test
    void the_entries_that_are_written_meanwhile_follow_the_one_snapshot() {
        addLearner(CHUNK_BYTES);
        group.compaction = Group.keeping(true);
        group.member(2).hangDisk();
        group.tick(2);
        group.write(15, 10);
        group.member(2).resumeDisk();

        awaitCatchUp(10);

        assertThat(group.member(2).machine.restores).isOne();
    }

    @ParameterizedTest
    @ValueSource(longs = {1, 2})
    void a_restart_in_the_middle_leaves_no_file(long restarted) throws IOException {
        addLearner(20 * CHUNK_BYTES);
        group.isLost = (to, packet) -> group.chunksSent > 10;
        group.tick(2);
        group.restart(restarted);
        group.heal();

        awaitCatchUp(60);

        group.tick(30);
        assertThat(snapshotFiles(2)).isOne();
    }

    @Test
    void a_transfer_whose_sender_has_gone_frees_its_file() throws IOException {
        addLearner(20 * CHUNK_BYTES);
        group.isLost = (to, packet) -> group.chunksSent > 10;
        group.tick(2);
        group.tick(590);
        assertThat(snapshotFiles(2)).isOne();
        group.tick(20);
        assertThat(snapshotFiles(2)).isZero();
        assertThat(group.warnings).anyMatch(line -> line.startsWith("member 1 gives up its snapshot for member 2"));
    }

    @Test
    void a_transfer_continues_after_each_break() {
        addLearner(300 * CHUNK_BYTES);
        for (int breaks = 1; breaks <= 3; breaks++) {
            int limit = 80 * breaks;
            group.isLost = (to, packet) -> group.chunksSent > limit;
            group.tick(300);
        }
        group.heal();

        awaitCatchUp(30);
        assertThat(group.transfersBegun).isOne();
        assertThat(group.chunksSent).isLessThan(300 + 4 * Window.MAX_PARTS);
    }

    @Test
    void a_silent_transfer_gives_way_to_that_of_the_next_leader() {
        group.paddingBytes = 20 * CHUNK_BYTES;
        group.compaction = Group.keeping(true);
        group.start(1L, 2L, 3L).write(10, 1);
        group.change(1, ChangeType.ADD_LEARNER, 4);
        group.add(4);
        group.isLost = (to, packet) -> to == 4 && group.chunksSent > 10;
        group.tick(2);
        group.stop(1);
        group.heal();

        group.tick(70);

        assertThat(group.read(4)).isEqualTo("10");
    }

    @Test
    void a_lost_chunk_is_repeated_as_soon_as_a_later_one_arrives() {
        addLearner(100 * CHUNK_BYTES);
        group.isLost = (to, packet) -> to == 2 && group.chunksSent % 7 == 3 && group.chunksSent < 80;

        awaitCatchUp(2);
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void a_member_whose_restore_is_slow_needs_one_snapshot(boolean hasOneDiskThread) {
        group.settings = config -> config.maxInflightBytes(1 << 20);
        addLearner(100);
        Queue<Runnable> restore = group.holdRestore(2, hasOneDiskThread);
        group.tick(3);
        group.compaction = Group.keeping(false);

        group.write(3 * (int) (Releases.KEPT_BYTES >> 19), 1 << 19);
        group.member(2).resumeDisk();
        restore.forEach(Runnable::run);

        awaitCatchUp(100);
        assertThat(group.member(2).machine.restores).isOne();
        group.tick(10);
        assertThat(group.member(1).keptEntries()).isLessThan((int) (Releases.KEPT_BYTES >> 19) + 10);
    }

    @Test
    void a_voter_that_restores_counts_for_the_majority_and_does_not_keep_a_leadership() {
        group.compaction = Group.keeping(true);
        group.start(1L, 2L, 3L).isolate(3);
        group.write(30, 1);
        Queue<Runnable> restore = group.holdRestore(3, false);
        group.isolate(2);
        group.tick(3);

        group.write(5, 1);
        group.call(1, node -> node.transferLeadership(3));
        assertThat(group.call(1, RawNode::leader)).isEqualTo(3);
        group.tick(1);

        group.write(1, 1);
        restore.remove().run();
        assertThat(group.read(3)).isEqualTo("36");
    }

    @Test
    void a_stop_ends_a_restore_and_the_next_start_repeats_it() {
        addLearner(10 * CHUNK_BYTES);
        group.stop(2);
        long[] readBytes = {0};
        group.start(2, group.member(2).disk, new Tally() {
            @Override
            public void restore(InputStream snapshot) throws IOException {
                group.member(2).loop.stop();
                readBytes[0] = snapshot.transferTo(OutputStream.nullOutputStream());
            }
        });

        group.tick(3);

        assertThat(group.member(2).loop.stopped()).isCompletedWithValue(false);
        assertThat(readBytes).containsExactly(0);
        group.restart(2);
        group.tick(3);
        assertThat(group.read(2)).isEqualTo("10");
        assertThat(group.transfersBegun).isOne();
    }

    @Test
    void no_read_sees_a_state_that_is_being_restored() {
        group.compaction = Group.keeping(true);
        group.start(1L, 2L, 3L).write(1, 1);
        group.stop(3);
        List<CompletableFuture<Outcome<byte[]>>> reads = new ArrayList<>();
        Queue<Runnable> late = new ArrayDeque<>();
        group.start(3, group.member(3).disk, new Tally() {
            @Override
            public void restore(InputStream snapshot) throws IOException {
                // The answer has an index that this member has applied.
                group.jobs.addAll(late);
                group.runJobs();
                assertThat(reads).noneMatch(read -> read.isDone() && !late.isEmpty());
                super.restore(snapshot);
            }
        });
        group.tick(2);
        group.network = delivery -> {};
        group.isLost = (to, packet) -> {
            boolean isAnswer = Group.has(packet, MessageType.READ_INDEX_RESPONSE);
            group.network = isAnswer ? late::add : group.jobs::add;
            return false;
        };
        reads.add(group.member(3).loop.read(new byte[1], ReadPolicy.LINEARIZABLE));
        group.runJobs();
        assertThat(late).hasSize(1);
        group.network = group.jobs::add;
        group.isolate(3);
        group.compaction = new Compaction() {
            @Override
            public boolean isDue(long entries, long entryBytes, long snapshotBytes) {
                return true;
            }

            @Override
            public long releaseUpTo(long snapshotIndex, long safeIndex, long defaultIndex) {
                return snapshotIndex;
            }
        };
        group.write(3, 1);
        group.heal();
        group.tick(2);

        assertThat(group.settled(reads.get(0)).result()).asString(UTF_8).isEqualTo("4");
    }

    @Test
    void an_own_snapshot_that_the_leaders_has_overtaken_is_dropped() {
        group.compaction = Group.keeping(true);
        Group.Member slow = group.start(1L, 2L, 3L).member(3);
        int before = slow.machine.captures;
        Queue<Runnable> captures = new ArrayDeque<>();
        slow.diskJobs = new ArrayDeque<>() {
            private static final long serialVersionUID = 1;

            @Override
            public boolean add(Runnable job) {
                return (slow.machine.captures > before && captures.isEmpty() ? captures : group.jobs).add(job);
            }
        };
        while (captures.isEmpty()) {
            group.write(1, 1);
        }
        group.isolate(3);
        group.write(40, 1);
        group.heal();
        group.tick(3);
        long received = slow.wal.storage().snapshot().index();

        captures.element().run();
        group.tick(1);

        assertThat(slow.machine.restores).isOne();
        assertThat(slow.wal.storage().snapshot().index()).isEqualTo(received);
        assertThat(group.read(3)).isEqualTo(group.read(1));
    }

    @Test
    void a_leader_replaces_its_damaged_file_by_a_new_snapshot() throws IOException {
        addLearner(3 * CHUNK_BYTES);
        damageFiles(CHUNK_BYTES);

        awaitCatchUp(20);

        assertThat(group.warnings).singleElement().asString().contains("member 1 cannot read", "damaged");
        group.restart(1);
        group.tick(15);
        assertThat(group.read(1)).isEqualTo("10");
    }

    @Test
    void a_file_that_is_damaged_during_its_transfer_stops_no_member() throws IOException {
        addLearner(20 * CHUNK_BYTES);
        group.isLost = (to, packet) -> group.chunksSent > 2;
        group.tick(2);
        damageFiles(15 * CHUNK_BYTES);
        group.heal();

        awaitCatchUp(60);
        assertThat(group.warnings).first().asString().contains("member 2 cannot store its leader's snapshot");
    }

    private void damageFiles(int position) throws IOException {
        try (Stream<Path> files = Files.list(group.member(1).wal.snapshotDirectory())) {
            for (Path file : files.toList()) {
                byte[] bytes = Files.readAllBytes(file);
                bytes[position] ^= 1;
                Files.write(file, bytes);
            }
        }
    }
}
