package dev.keelraft.host.internal.state;

import static dev.keelraft.host.internal.disk.SnapshotFilesTest.names;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.keelraft.Ready;
import dev.keelraft.Readys;
import dev.keelraft.host.HostListener;
import dev.keelraft.host.fixtures.LogLines;
import dev.keelraft.host.fixtures.QuietHosts;
import dev.keelraft.host.fixtures.SingleMember;
import dev.keelraft.host.internal.disk.GroupLog;
import dev.keelraft.host.internal.disk.LogThread;
import dev.keelraft.host.internal.disk.Observer;
import dev.keelraft.host.internal.disk.SnapshotFiles;
import dev.keelraft.host.internal.disk.SnapshotFiles.Stored;
import dev.keelraft.host.internal.disk.SnapshotFilesTest;
import dev.keelraft.host.internal.threads.Clock;
import dev.keelraft.host.internal.threads.Inbox;
import dev.keelraft.model.ConfState;
import dev.keelraft.model.Entry;
import dev.keelraft.model.EntryType;
import dev.keelraft.model.HardState;
import dev.keelraft.model.Snapshot;
import dev.keelraft.wal.MemoryLogDisk;
import dev.keelraft.wal.Wal;
import dev.keelraft.wal.WalAppendRefused;
import dev.keelraft.wal.WalIdentity;
import dev.keelraft.wal.WalOptions;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.FileTime;
import java.util.ArrayDeque;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Random;
import java.util.concurrent.Executor;
import java.util.function.LongSupplier;
import java.util.logging.Level;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.api.io.TempDir;

/**
 * When a snapshot is written, and what is released of the log then. Background work and the host's inbox run when a
 * test says so.
 */
@ExtendWith(QuietHosts.class)
class SnapshotsTest {
    private static final long GROUP = SingleMember.GROUP;
    private static final ConfState MEMBERS = ConfState.of(List.of(SingleMember.ID));
    private static final long ENTRY_BYTES = new Entry(1, 1, EntryType.NORMAL, new byte[200]).wireBytes();

    /** Four entries make a snapshot due, and two are a half. */
    private long logBytes = 4 * ENTRY_BYTES;

    @TempDir
    private Path directory = Path.of("");

    private final ArrayDeque<Runnable> background = new ArrayDeque<>();
    private final Inbox inbox = new Inbox();
    private final AppliedState applied = new AppliedState(
            SingleMember.CLUSTER,
            GROUP,
            new StateSource.First(SingleMember.emptyStore(), new Snapshot(0, 0, MEMBERS, new byte[0])));
    private final ArrayDeque<AutoCloseable> open = new ArrayDeque<>();
    private long last;

    /** The index up to which no live member needs the log. */
    private long safe = Long.MAX_VALUE;

    /** The parts that take part in a snapshot. This class takes the place of the group. */
    private static final class Parts implements GroupLog.Listener {
        final Wal wal;
        final LogThread thread;
        final GroupLog log;
        final SnapshotFiles files;
        final Snapshots snapshots;

        Parts(Wal wal, Path directory, Inbox inbox, long logBytes, LongSupplier safe, Executor background) {
            this.wal = wal;
            files = new SnapshotFiles(directory, wal.recovered().bootCount());
            files.begin(Map.of(GROUP, wal.referencedSnapshots()));
            thread = new LogThread(wal, files, true, HostListener.NONE, Clock.SYSTEM, Observer.NONE);
            Stored newest =
                    new Stored(wal.recovered().snapshot(), wal.recovered().snapshotFile());
            log = new GroupLog(thread, inbox, GROUP, newest, this);
            snapshots = new Snapshots(GROUP, log, files, newest, logBytes, safe, background, inbox);
        }

        @Override
        public void persisted(List<Ready> readys) {}

        @Override
        public void saved(Stored stored, boolean saved) {
            snapshots.saved(stored, saved);
        }
    }

    private Parts start() {
        WalIdentity identity = new WalIdentity(SingleMember.CLUSTER, SingleMember.ID);
        Wal wal = Wal.exists(directory)
                ? Wal.open(directory, identity, WalOptions.defaults())
                : Wal.create(directory, identity, WalOptions.defaults());
        return start(wal, wal.snapshotDirectory());
    }

    private Parts start(Wal wal, Path snapshotDirectory) {
        open.push(wal);
        return new Parts(wal, snapshotDirectory, inbox, logBytes, () -> safe, background::add);
    }

    @AfterEach
    void close() throws Exception {
        while (!open.isEmpty()) {
            open.pop().close();
        }
    }

    /** Stores and applies entries. */
    private void apply(Parts parts, int count) {
        for (int i = 0; i < count; i++) {
            last++;
            Entry entry = new Entry(1, last, EntryType.NORMAL, new byte[200]);
            MemoryLogDisk.append(parts.wal, new HardState(1, 0, last), List.of(entry));
            applied.moveTo(entry);
            parts.snapshots.applied(entry);
        }
        parts.snapshots.takeIfDue(applied);
    }

    /** Writes a snapshot that is due, and reports it to the host's thread. */
    private void writeOne(Parts parts) {
        Objects.requireNonNull(background.poll()).run();
        report(parts);
    }

    private void report(Parts parts) {
        Objects.requireNonNull(inbox.poll()).run();
        parts.thread.runPending();
        for (Inbox.Task task = inbox.poll(); task != null; task = inbox.poll()) {
            task.run();
        }
    }

    @Test
    void a_snapshot_is_due_when_the_log_has_grown_by_so_many_bytes() {
        Parts parts = start();
        apply(parts, 3);
        assertThat(background).isEmpty();
        apply(parts, 1);
        assertThat(background).hasSize(1);
        writeOne(parts);
        assertThat(parts.wal.referencedSnapshots()).hasSize(1);

        apply(parts, 3);
        assertThat(background).isEmpty();
        apply(parts, 1);
        assertThat(background).hasSize(1);
    }

    @Test
    void one_snapshot_is_written_at_a_time() {
        Parts parts = start();
        apply(parts, 4);
        apply(parts, 9);
        assertThat(background).hasSize(1);
        Objects.requireNonNull(background.poll()).run();
        parts.snapshots.takeIfDue(applied);
        assertThat(background).as("the host's thread does not know of it yet").isEmpty();
        report(parts);
        parts.snapshots.takeIfDue(applied);
        assertThat(background).hasSize(1);
        writeOne(parts);
        assertThat(parts.wal.storage().snapshot().index()).isEqualTo(13);
    }

    @Test
    void the_newer_half_of_the_log_stays() throws IOException {
        Parts parts = start();
        apply(parts, 4);
        assertThat(parts.wal.storage().firstIndex()).isEqualTo(1);
        writeOne(parts);
        assertThat(parts.wal.storage().firstIndex()).isEqualTo(3);
        assertThat(parts.wal.storage().snapshot().index()).isEqualTo(4);
        assertThat(parts.snapshots.find(parts.wal.storage().snapshot())).isPresent();
    }

    @Test
    void the_log_of_a_member_that_restarts_often_does_not_grow_without_end() {
        for (int snapshot = 1; snapshot <= 5; snapshot++) {
            Parts parts = start();
            apply(parts, 4);
            writeOne(parts);
            assertThat(parts.wal.storage().firstIndex())
                    .as("the newer half stays")
                    .isEqualTo(4 * (snapshot - 1) + 3);
            parts.wal.close();
        }
    }

    /**
     * A live follower, or a snapshot that is on its way to one, has the entries up to this index and needs the next.
     */
    @Test
    void entries_that_a_live_member_needs_stay_but_no_more_than_make_a_snapshot_due() {
        Parts parts = start();
        safe = 1;
        apply(parts, 4);
        writeOne(parts);
        assertThat(parts.wal.storage().firstIndex()).as("the member needs 2").isEqualTo(2);

        apply(parts, 4);
        writeOne(parts);
        assertThat(parts.wal.storage().firstIndex())
                .as("the member still needs 2, and now needs a snapshot")
                .isEqualTo(5);

        safe = 8;
        apply(parts, 4);
        writeOne(parts);
        assertThat(parts.wal.storage().firstIndex())
                .as("all have 8, and the newer half begins after 10")
                .isEqualTo(9);

        safe = 16;
        apply(parts, 4);
        writeOne(parts);
        assertThat(parts.wal.storage().firstIndex())
                .as("all have everything, and the newer half stays for members that restart")
                .isEqualTo(15);
    }

    @Test
    void a_failed_snapshot_is_tried_again_later_and_releases_nothing() throws IOException {
        Parts parts = start();
        apply(parts, 4);
        Path snapshots = parts.wal.snapshotDirectory();
        Path away = directory.resolve("away");
        Files.move(snapshots, away);
        writeOne(parts);
        Files.move(away, snapshots);
        assertThat(parts.wal.storage().firstIndex()).isEqualTo(1);
        assertThat(parts.wal.referencedSnapshots()).isEmpty();
        parts.snapshots.takeIfDue(applied);
        assertThat(background).as("not at once").isEmpty();

        apply(parts, 1);
        assertThat(background).hasSize(1);
        writeOne(parts);
        assertThat(parts.wal.storage().snapshot().index()).isEqualTo(5);
        assertThat(parts.wal.storage().firstIndex())
                .as("half of the limit stays")
                .isEqualTo(4);
    }

    @Test
    void half_of_the_limit_stays_also_if_the_entries_do_not_fill_it_exactly() {
        logBytes = 17 * ENTRY_BYTES + ENTRY_BYTES / 2;
        Parts parts = start();
        for (int snapshot = 1; snapshot <= 6; snapshot++) {
            apply(parts, 18);
            writeOne(parts);
            assertThat(parts.wal.storage().firstIndex()).isEqualTo(last - 8);
        }
    }

    @Test
    void a_late_snapshot_keeps_the_entries_after_the_snapshot_that_a_member_receives() {
        Parts parts = start();
        apply(parts, 4);
        writeOne(parts);
        safe = 4;
        apply(parts, 6);
        writeOne(parts);
        assertThat(parts.wal.storage().firstIndex()).isEqualTo(5);
    }

    /** An operator would look for a fault of the disk. */
    @Test
    void the_end_of_the_host_during_a_snapshot_is_no_error() {
        Parts parts = start();
        apply(parts, 4);
        LogLines errors = new LogLines(Snapshots.class, Level.SEVERE);
        open.push(errors);
        parts.files.close();
        Objects.requireNonNull(background.poll()).run();
        assertThat(errors.messages).isEmpty();
    }

    /** The log looks for the file on its own disk, where it is not. */
    @Test
    void a_file_that_the_log_cannot_prepare_is_deleted_and_written_again_later() throws IOException {
        MemoryLogDisk disk = new MemoryLogDisk(new WalIdentity(SingleMember.CLUSTER, SingleMember.ID), new Random(1));
        Parts parts = start(disk.open(), directory);
        apply(parts, 4);
        writeOne(parts);
        assertThat(names(directory)).isEmpty();
        assertThat(parts.wal.referencedSnapshots()).isEmpty();
        apply(parts, 1);
        assertThat(background).as("tried again").hasSize(1);
    }

    /** What takes long was done before. The thread of the log only checks that the file has not changed. */
    @Test
    void the_thread_of_the_log_refuses_a_file_that_has_changed() throws IOException {
        Parts parts = start();
        apply(parts, 4);
        Objects.requireNonNull(background.poll()).run();
        Path file = parts.wal
                .snapshotDirectory()
                .resolve(names(parts.wal.snapshotDirectory()).iterator().next());
        Files.setLastModifiedTime(file, FileTime.fromMillis(0));
        assertThatThrownBy(() -> report(parts)).isInstanceOf(WalAppendRefused.class);
    }

    @Test
    void a_newer_snapshot_of_a_leader_replaces_one_that_is_being_written() throws IOException {
        Parts parts = start();
        apply(parts, 4);
        assertThat(background).hasSize(1);
        Snapshot point = new Snapshot(10, 2, MEMBERS, new byte[0]);
        Stored newer = parts.files.write(GROUP, point, SnapshotFilesTest.writer(point, 5));
        parts.log.persist(
                Readys.of(new HardState(2, 0, 10), newer.snapshot(), List.of()),
                Optional.of(parts.log.prepare(newer.file())));
        parts.thread.runPending();
        assertThat(inbox.poll()).as("the report of that Ready").isNotNull();
        applied.install(SnapshotFilesTest.state(5), point);
        parts.snapshots.installed(newer);
        assertThat(parts.wal.storage().firstIndex()).isEqualTo(11);

        writeOne(parts);

        assertThat(parts.wal.storage().snapshot()).isEqualTo(newer.snapshot());
        assertThat(names(parts.wal.snapshotDirectory()))
                .containsExactly(newer.file().name());
        assertThat(parts.snapshots.find(newer.snapshot())).contains(newer);
        parts.snapshots.takeIfDue(applied);
        assertThat(background).isEmpty();
    }

    @Test
    void a_replaced_snapshot_is_no_longer_sent() {
        Parts parts = start();
        apply(parts, 4);
        writeOne(parts);
        Snapshot old = parts.wal.storage().snapshot();
        apply(parts, 4);
        writeOne(parts);
        apply(parts, 4);
        writeOne(parts);
        assertThat(parts.snapshots.find(old)).isEmpty();
    }

    @Test
    void the_next_start_deletes_the_files_that_a_crash_has_left() throws IOException {
        Parts parts = start();
        apply(parts, 4);
        writeOne(parts);
        Path snapshots = parts.wal.snapshotDirectory();
        Snapshot point = new Snapshot(3, 1, MEMBERS, new byte[0]);
        Stored unreferenced = parts.files.write(GROUP, point, SnapshotFilesTest.writer(point, 0));
        Files.createFile(snapshots.resolve(unreferenced.file().name() + ".tmp"));
        assertThat(names(snapshots)).hasSize(3).contains(unreferenced.file().name());
        String referenced = parts.wal.referencedSnapshots().get(0).name();
        parts.wal.close();

        start();
        assertThat(names(snapshots)).containsExactly(referenced);
    }
}
