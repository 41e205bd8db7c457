package dev.keelraft.wal;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.keelraft.model.Entry;
import dev.keelraft.model.HardState;
import dev.keelraft.model.Snapshot;
import java.io.RandomAccessFile;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Random;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/**
 * Tests a real btrfs in an image file. Another program fills the file system while the last segment still has room;
 * overwriting this room needs new blocks. The test is skipped without btrfs-progs, without the file system, or without
 * the right to mount.
 */
@Tag("faults")
class BtrfsTest {
    private static final WalIdentity IDENTITY = HostOracle.IDENTITY;
    private static final long IMAGE_BYTES = 160L << 20;

    @TempDir
    private Path directory;

    private Path disk;
    private Path data;
    private boolean mounted;

    @BeforeEach
    void mount() throws Exception {
        Root.assume();
        disk = Files.createDirectory(directory.resolve("disk"));
        data = disk.resolve("member");
        Path image = directory.resolve("image");
        try (RandomAccessFile file = new RandomAccessFile(image.toFile(), "rw")) {
            file.setLength(IMAGE_BYTES);
        }
        Root.run("mkfs.btrfs", "-q", image.toString());
        Root.run("mount", "-o", "loop", image.toString(), disk.toString());
        mounted = true;
    }

    @AfterEach
    void unmount() throws InterruptedException {
        if (mounted) {
            Root.run("umount", disk.toString());
        }
    }

    private static WalOptions options(int seed) {
        return WalOptions.defaults().withSegmentBytes(4 << 20).withRandom(new Random(seed));
    }

    private static void append(Wal wal, long index, int bytes) {
        byte[] payload = new byte[bytes];
        new Random(index).nextBytes(payload);
        wal.append(HardState.EMPTY, Snapshot.NONE, SnapshotFile.NONE, List.of(Entry.normal(1, index, payload)));
    }

    private static void assertHolds(Wal wal, long lastIndex) {
        assertThat(wal.storage().lastIndex()).isEqualTo(lastIndex);
        for (long index = 1; index <= lastIndex; index++) {
            byte[] payload = new byte[1000];
            new Random(index).nextBytes(payload);
            assertThat(LogState.of(wal).entries().get((int) index - 1).data()).isEqualTo(payload);
        }
    }

    @Test
    void a_disk_that_another_program_fills_refuses_appends_serves_reads_and_loses_nothing() throws Exception {
        int refused = 0;
        try (Wal wal = Wal.create(data, IDENTITY, options(1))) {
            for (int i = 1; i <= 20; i++) {
                append(wal, i, 1000);
                wal.sync();
            }
            append(wal, 21, 1000);
            Root.fill(disk.resolve("filler"));
            LogState before = LogState.of(wal);
            for (int bytes : new int[] {100, 1000, 100_000, 5_000_000}) {
                assertThatThrownBy(() -> append(wal, 22, bytes)).isInstanceOf(WalSpaceExhausted.class);
                refused++;
            }
            assertThat(LogState.of(wal)).isEqualTo(before);
            wal.sync(); // of what was accepted
            assertHolds(wal, 21);
        }
        for (int i = 2; i < 6; i++) {
            try (Wal wal = Wal.open(data, IDENTITY, options(i))) {
                assertHolds(wal, 21);
                assertThatThrownBy(() -> append(wal, 22, 1000)).isInstanceOf(WalSpaceExhausted.class);
                refused++;
            }
            assertThat(WalInspection.of(data).read().verdict().opens()).isTrue();
        }
        try (Wal wal = Wal.open(data, IDENTITY, options(6))) {
            Files.delete(disk.resolve("filler"));
            append(wal, 22, 1000);
            wal.sync();
        }
        try (Wal wal = Wal.open(data, IDENTITY, options(7))) {
            assertHolds(wal, 22);
            assertThat(wal.recovered().cleanClose()).isTrue();
        }
        System.out.println("full btrfs: " + refused + " appends refused, 4 opens, 22 entries found");
    }

    /* The process dies on the full disk after it has written data that it has not forced. */
    @Test
    void a_process_that_dies_on_a_full_disk_leaves_a_log_that_opens_there() throws Exception {
        Path copy = directory.resolve("copy");
        try (Wal wal = Wal.create(data, IDENTITY, options(1))) {
            for (int i = 1; i <= 5; i++) {
                append(wal, i, 1000);
            }
            wal.sync();
            append(wal, 6, 1000);
            Root.run("cp", "-r", data.toString(), copy.toString()); // as a kill leaves it
        }
        Files.createDirectory(disk.resolve("killed"));
        Root.run("cp", "-r", copy.toString() + "/raft", disk.resolve("killed").toString());
        Root.fill(disk.resolve("filler"));
        for (int i = 2; i < 5; i++) {
            Wal wal = Wal.open(disk.resolve("killed"), IDENTITY, options(i));
            assertHolds(wal, 6);
            assertThatThrownBy(() -> append(wal, 7, 1000)).isInstanceOf(WalSpaceExhausted.class);
            wal.close();
        }
        Files.delete(disk.resolve("filler"));
        try (Wal wal = Wal.open(disk.resolve("killed"), IDENTITY, options(5))) {
            append(wal, 7, 1000);
            wal.sync();
            assertHolds(wal, 7);
        }
    }
}
