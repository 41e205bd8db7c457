package dev.keelraft.wal.testkit;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.assertj.core.api.Assertions.catchThrowable;

import dev.keelraft.testkit.Dice;
import dev.keelraft.testkit.MemoryDisk;
import dev.keelraft.testkit.Report;
import dev.keelraft.testkit.Simulation;
import dev.keelraft.testkit.SimulationOptions;
import dev.keelraft.testsupport.Sampled;
import dev.keelraft.testsupport.Seeds;
import dev.keelraft.wal.SnapshotFile;
import dev.keelraft.wal.WalLocked;
import dev.keelraft.wal.WalOptions;
import java.io.IOException;
import java.nio.channels.ClosedChannelException;
import java.nio.channels.FileChannel;
import java.nio.file.DirectoryStream;
import java.nio.file.FileAlreadyExistsException;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import org.junit.jupiter.api.Test;

/** The disk serves the log and a host's own files, and loses only what was not synced. */
class WalDiskTest {
    private final Dice dice = new Dice(1);
    private final WalDisk disk = new WalDisk(1, dice, WalOptions.defaults());
    private final Path directory = WalDisk.walOf(disk.open()).snapshotDirectory();
    private final Path file = directory.resolve("a.snap");

    @Test
    void the_usual_calls_of_files_work() throws IOException {
        Files.writeString(file, "a longer text");
        Files.writeString(file, "one");
        Files.writeString(file, "two", StandardOpenOption.APPEND);
        assertThat(Files.size(file)).isEqualTo(6);
        assertThat(SnapshotFile.of(file).bytes()).isEqualTo(6);
        assertThatThrownBy(() -> Files.createFile(file)).isInstanceOf(FileAlreadyExistsException.class);

        Path moved = Files.move(file, directory.resolve("b.snap"));
        assertThat(Files.readString(moved)).isEqualTo("onetwo");
        assertThat(Files.isDirectory(Files.createDirectories(directory.resolve("c/d"))))
                .isTrue();
        try (DirectoryStream<Path> found = Files.newDirectoryStream(directory, "*.snap")) {
            assertThat(found).map(Path::toString).containsExactly(moved.toString());
        }
        Files.delete(moved);
        assertThatThrownBy(() -> Files.size(moved)).isInstanceOf(NoSuchFileException.class);
    }

    @Test
    void a_power_loss_takes_only_what_was_not_synced() throws IOException {
        int lost = 0;
        for (int i = 0; i < 20; i++) {
            Path synced = sync(Files.writeString(directory.resolve("synced" + i), "text"));
            Path unsynced = Files.writeString(directory.resolve("unsynced" + i), "text");
            sync(directory);
            disk.kill();
            assertThat(Files.mismatch(synced, unsynced)).isEqualTo(-1);
            disk.losePower(dice);
            assertThat(Files.readString(synced)).isEqualTo("text");
            lost += Files.mismatch(synced, unsynced) < 0 ? 0 : 1;
        }
        assertThat(lost).isBetween(1, 19);
    }

    private static Path sync(Path path) throws IOException {
        try (FileChannel channel = FileChannel.open(path)) {
            channel.force(true);
        }
        return path;
    }

    @Test
    void the_disk_is_to_blame_only_for_its_faults() throws IOException {
        disk.fill(true);
        assertThatThrownBy(() -> Files.writeString(file, "text")).matches(disk::isToBlame);
        assertThat(disk.failAt(1, false, dice)).isFalse();
        disk.heal();
        disk.failAt(1, true, dice);
        assertThatThrownBy(() -> Files.readString(file)).matches(disk::isToBlame);
        assertThat(disk.isToBlame(catchThrowable(() -> Files.readString(directory.resolve("none")))))
                .isFalse();
        Files.writeString(file, "text");
        disk.losePowerAt(1, dice);
        assertThatThrownBy(() -> Files.delete(file)).matches(disk::isToBlame);
        assertThat(disk.isOff()).isTrue();
    }

    @Test
    void a_process_holds_the_log_and_its_files_until_it_ends() throws IOException {
        try (FileChannel channel = FileChannel.open(Files.createFile(file))) {
            assertThatThrownBy(disk::open).isInstanceOf(WalLocked.class);
            disk.kill();
            assertThatThrownBy(channel::size).isInstanceOf(ClosedChannelException.class);
        }
        assertThat(WalDisk.walOf(disk.open()).recovered().bootCount()).isEqualTo(2);
    }

    @Test
    void the_log_of_another_disk_is_refused() {
        assertThatThrownBy(() -> WalDisk.walOf(new MemoryDisk().open())).hasMessageContaining("withDisks");
    }

    @Test
    @Sampled
    void the_default_hosts_run_on_it_and_each_run_can_be_repeated() {
        SimulationOptions options =
                SimulationOptions.defaults().withDisks((id, random) -> new WalDisk(id, random, WalOptions.defaults()));
        Seeds.of(4, 40).forEach(seed -> {
            Report report = Simulation.run(options, seed);
            report.check();
            assertThat(Simulation.run(options, seed).traceHash()).isEqualTo(report.traceHash());
        });
    }
}
