package dev.keelraft.multiraft.internal.disk;

import static dev.keelraft.multiraft.internal.disk.SteadyOutput.PIECE_BYTES;
import static java.util.stream.Collectors.counting;
import static java.util.stream.Collectors.groupingBy;
import static org.assertj.core.api.Assertions.assertThat;

import dev.keelraft.model.Snapshot;
import dev.keelraft.multiraft.internal.loop.Ballast;
import dev.keelraft.multiraft.internal.loop.VirtualCluster;
import dev.keelraft.multiraft.internal.model.Events;
import dev.keelraft.multiraft.internal.model.Limits;
import dev.keelraft.wal.SnapshotFile;
import dev.keelraft.wal.SnapshotInUse;
import dev.keelraft.wal.Wal;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.OutputStream;
import java.nio.ByteBuffer;
import java.nio.LongBuffer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.SplittableRandom;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.atomic.LongAdder;
import java.util.stream.LongStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

/** A large file reaches the disk, and leaves it, in pieces. */
class LargeCopiesTest {
    @Test
    void a_file_is_synced_after_each_piece_however_it_is_written() throws IOException {
        byte[] content = new byte[2 * PIECE_BYTES + 1000];
        new SplittableRandom(1).nextBytes(content);
        ByteArrayOutputStream file = new ByteArrayOutputStream();
        List<Integer> synced = new ArrayList<>();
        try (OutputStream out = new SteadyOutput(file, () -> synced.add(file.size()))) {
            out.write(content[0]);
            out.write(content, 1, content.length - 1);
        }

        assertThat(synced).containsExactly(PIECE_BYTES, 2 * PIECE_BYTES);
        assertThat(file.toByteArray()).isEqualTo(content);
    }

    @Test
    void a_capture_may_write_whole_records_from_several_threads() throws IOException {
        int threads = 4;
        int records = 50_000;
        Wal wal = new VirtualCluster(1).member(1).wal;
        SnapshotInUse use = wal.newSnapshotFile();

        filesOf(wal)
                .streams
                .write(
                        0,
                        out -> {
                            try (ExecutorService pool = Executors.newFixedThreadPool(threads)) {
                                for (int thread = 0; thread < threads; thread++) {
                                    byte[] record = ByteBuffer.allocate(Long.BYTES)
                                            .putLong(0x0101010101010101L * thread)
                                            .array();
                                    var _ = pool.submit(() -> {
                                        for (int i = 0; i < records; i++) {
                                            out.write(record);
                                        }
                                        return null;
                                    });
                                }
                            }
                        },
                        use.path());

        LongBuffer stored = ByteBuffer.wrap(Files.readAllBytes(use.path())).asLongBuffer();
        assertThat(Stream.generate(stored::get)
                        .limit(stored.limit())
                        .collect(groupingBy(each -> each, counting()))
                        .values())
                .hasSize(threads)
                .containsOnly((long) records);
    }

    @Test
    void a_state_may_read_whole_records_from_several_threads() throws IOException {
        int records = 1_000_000;
        ByteBuffer content = ByteBuffer.allocate(records * Long.BYTES);
        LongStream.range(0, records).forEach(content::putLong);
        Wal wal = new VirtualCluster(1).member(1).wal;
        Path file = Files.write(wal.newSnapshotFile().path(), content.array());
        LongAdder sum = new LongAdder();

        filesOf(wal).streams.read("stage", 0, file, in -> {
            try (ExecutorService pool = Executors.newFixedThreadPool(4)) {
                for (int thread = 0; thread < 4; thread++) {
                    var _ = pool.submit(() -> {
                        for (byte[] record = new byte[Long.BYTES]; in.read(record) > 0; ) {
                            sum.add(ByteBuffer.wrap(record).getLong());
                        }
                        return null;
                    });
                }
            }
            return true;
        });

        assertThat(sum.sum()).isEqualTo(LongStream.range(0, records).sum());
    }

    @Test
    void a_temporary_copy_shrinks_before_its_deletion() throws IOException {
        VirtualCluster.Member member = new VirtualCluster(1).member(1);
        SnapshotFiles files = filesOf(member.wal);
        SnapshotInUse use = member.wal.newSnapshotFile();
        SnapshotFile file = files.streams.write(0, out -> out.write(new byte[3 * PIECE_BYTES + 5]), use.path());

        files.close(new Export.Outgoing(Snapshot.NONE, file, use));
        assertThat(Files.size(use.path())).isEqualTo(5);
        files.flush();
        assertThat(use.path()).doesNotExist();
    }

    @Test
    void a_snapshot_of_the_log_stays_whole_after_it_was_sent() throws IOException {
        VirtualCluster cluster = new VirtualCluster(
                1,
                new Limits(VirtualCluster.BUDGET, 100, 5),
                () -> new Ballast(2 * PIECE_BYTES, new Ballast.Counts()),
                1);
        while (cluster.group(1, 0).storage.snapshot().isNone()) {
            cluster.writeAll(0);
        }
        Wal wal = cluster.member(1).wal;
        Snapshot snapshot = cluster.group(1, 0).storage.snapshot();
        SnapshotInUse use =
                wal.snapshotToSend(cluster.group(1, 0).key, snapshot).orElseThrow();

        filesOf(wal).close(new Export.Outgoing(snapshot, use.file(), use));
        assertThat(Files.size(use.path())).isEqualTo(use.file().bytes()).isGreaterThan(PIECE_BYTES);
    }

    private static SnapshotFiles filesOf(Wal wal) {
        Events events = new Events() {};
        return new SnapshotFiles(wal, Runnable::run, Runnable::run, Runnable::run, new Watchdog(10, events), events);
    }
}
