package dev.keelraft.wal;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.keelraft.model.Entry;
import dev.keelraft.model.HardState;
import dev.keelraft.model.Snapshot;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Random;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Lets another program fill a real ext4 or XFS under a log with many groups. Skipped without mkfs, or the right to mount. */
@Tag("faults")
class FullImageTest {
    private static final int GROUPS = 100;
    private static final WalOptions OPTIONS =
            WalOptions.defaults().withSegmentBytes(4 << 20).withRandom(new Random(1));

    @TempDir
    private Path directory;

    private int accepted;

    @ParameterizedTest
    @CsvSource({"ext4, false", "xfs, false", "xfs, true"})
    void a_full_disk_refuses_appends_fails_no_sync_and_loses_nothing(String type, boolean isCopied) throws Exception {
        Root.assume();
        Path disk = Files.createDirectory(directory.resolve("disk"));
        Path image = directory.resolve("image");
        Root.run("truncate", "-s", "300M", image.toString());
        Root.run("mkfs." + type, "-q", image.toString());
        Root.run("mount", "-o", "loop", image.toString(), disk.toString());
        try {
            runOn(disk, isCopied);
        } finally {
            Root.run("umount", disk.toString());
        }
    }

    private void runOn(Path disk, boolean isCopied) throws Exception {
        Path data = disk.resolve("member");
        Path filler = disk.resolve("filler");
        try (Wal wal = Wal.create(data, HostOracle.IDENTITY, OPTIONS)) {
            append(wal, 20_000);
            if (isCopied) {
                Root.run(
                        "cp",
                        "-r",
                        "--reflink=always",
                        data.toString(),
                        disk.resolve("copy").toString());
            }
            Root.fill(filler);
            assertThatThrownBy(() -> append(wal, 100_000)).isInstanceOf(WalSpaceExhausted.class);
            wal.sync();
        }
        try (Wal wal = Wal.open(data, HostOracle.IDENTITY, OPTIONS)) {
            assertHasAll(wal);
            assertThatThrownBy(() -> append(wal, 100_000)).isInstanceOf(WalSpaceExhausted.class);
            Files.delete(filler);
            append(wal, 20_000);
        }
        try (Wal wal = Wal.open(data, HostOracle.IDENTITY, OPTIONS)) {
            assertHasAll(wal);
        }
    }

    private void append(Wal wal, int count) {
        for (int i = 0; i < count; i++) {
            wal.append(accepted % GROUPS, HardState.EMPTY, Snapshot.NONE, SnapshotFile.NONE, List.of(entry(accepted)));
            if (++accepted % GROUPS == 0) {
                wal.sync();
            }
        }
    }

    private void assertHasAll(Wal wal) {
        for (int i = 0; i < accepted; i++) {
            Entry entry = entry(i);
            assertThat(wal.storage(i % GROUPS).entries(entry.index(), entry.index() + 1, 0))
                    .isEqualTo(List.of(entry));
        }
    }

    private static Entry entry(int number) {
        byte[] payload = new byte[200];
        new Random(number).nextBytes(payload);
        return Entry.normal(1, 1 + number / GROUPS, payload);
    }
}
