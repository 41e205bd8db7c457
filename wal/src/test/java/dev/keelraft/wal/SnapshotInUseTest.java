package dev.keelraft.wal;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.keelraft.model.HardState;
import dev.keelraft.model.Snapshot;
import dev.keelraft.wal.files.OpenFile;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Random;
import net.jqwik.api.Example;

/** Tests which snapshot files are deleted, which are kept, and which one is sent. */
class SnapshotInUseTest {
    private final MemoryFiles files = new MemoryFiles();
    private Wal wal = Driver.create(files, Driver.smallOptions(1));

    SnapshotInUseTest() {
        Driver entries = new Driver(files, Driver.smallOptions(1));
        wal.append(new HardState(1, 0, 40), Snapshot.NONE, SnapshotFile.NONE, entries.some(1, 1, 50, 10));
        wal.append(9, new HardState(1, 0, 40), Snapshot.NONE, SnapshotFile.NONE, entries.some(1, 1, 50, 10));
    }

    private SnapshotInUse write() throws IOException {
        SnapshotInUse use = wal.newSnapshotFile();
        try (OpenFile file = files.create(use.path())) {
            file.write(ByteBuffer.wrap(use.path().toString().getBytes(UTF_8)), 0);
        }
        return use;
    }

    private static Snapshot at(long index) {
        return new Snapshot(index, 1, Driver.MEMBERS, new byte[0]);
    }

    private Path save(long group, long index) throws IOException {
        try (SnapshotInUse use = write()) {
            wal.saveSnapshot(group, at(index), SnapshotFile.of(files, use.path()));
            return use.path();
        }
    }

    private List<Path> left() throws IOException {
        return files.list(wal.snapshotDirectory()).stream()
                .sorted()
                .map(wal.snapshotDirectory()::resolve)
                .toList();
    }

    @Example
    void what_is_written_or_received_is_spared_until_it_is_stored_or_given_up() throws IOException {
        SnapshotInUse arriving = write();
        SnapshotInUse notBegun = wal.newSnapshotFile();
        Path saved = save(0, 10);
        wal.deleteUnusedSnapshots();
        assertThat(left()).containsExactly(arriving.path(), saved);
        assertThat(notBegun.file()).isEqualTo(SnapshotFile.NONE);
        arriving.close();
        arriving.close();
        wal.deleteUnusedSnapshots();
        assertThat(left()).containsExactly(saved);
    }

    @Example
    void what_is_sent_is_spared_though_newer_ones_have_replaced_it() throws IOException {
        Path first = save(0, 10);
        SnapshotInUse sent = wal.snapshotToSend(at(10)).orElseThrow();
        SnapshotInUse sentToAnother = wal.snapshotToSend(at(10)).orElseThrow();
        Path second = save(0, 20);
        assertThat(sent.path()).isEqualTo(first);
        assertThat(sent.file()).isEqualTo(SnapshotFile.of(files, first));
        assertThat(wal.snapshotToSend(at(20)).orElseThrow().path()).isEqualTo(second);
        Path third = save(0, 30);
        wal.deleteUnusedSnapshots();
        assertThat(left()).containsExactly(first, second, third);
        assertThat(wal.snapshotToSend(at(10))).as("a message that arrives late").isEmpty();
        sent.close();
        sent.close();
        wal.deleteUnusedSnapshots();
        assertThat(left()).as("the second snapshot is not sent yet").containsExactly(first, second, third);
        sentToAnother.close();
        wal.deleteUnusedSnapshots();
        assertThat(left()).containsExactly(second, third);
    }

    @Example
    void a_damaged_file_is_not_sent_and_a_new_snapshot_replaces_it() throws IOException {
        Path path = save(9, 10);
        SnapshotInUse sent = wal.snapshotToSend(9, at(10)).orElseThrow();
        SnapshotInUse kept = wal.keepSnapshotFile(sent.file()).orElseThrow();
        assertThat(List.of(sent.path(), kept.path())).containsOnly(path);
        try (OpenFile file = files.open(path)) {
            file.write(ByteBuffer.wrap(new byte[] {'?'}), 3);
        }

        SnapshotInUse next = wal.snapshotToSend(9, at(10)).orElseThrow();
        for (SnapshotInUse use : List.of(next, kept)) {
            assertThatThrownBy(use::path)
                    .isInstanceOf(UncheckedIOException.class)
                    .hasMessageContainingAll(path + " is damaged", "save a new snapshot");
            assertThat(use.uncheckedPath()).isEqualTo(path);
        }
        assertThat(sent.path()).as("one transfer reads the file for one check").isEqualTo(path);

        Path again = save(9, 10);
        assertThat(wal.snapshotToSend(9, at(10)).orElseThrow().path()).isEqualTo(again);
    }

    @Example
    void each_group_sends_its_own() throws IOException {
        Path first = save(0, 10);
        Path other = save(9, 10);
        assertThat(wal.snapshotToSend(at(10)).orElseThrow().path()).isEqualTo(first);
        assertThat(wal.snapshotToSend(9, at(10)).orElseThrow().path()).isEqualTo(other);
        assertThat(wal.snapshotToSend(8, at(10))).isEmpty();
        wal.deleteUnusedSnapshots();
        assertThat(left()).containsExactly(first, other);
    }

    @Example
    void no_name_is_used_twice_not_even_by_the_next_start() throws IOException {
        Path first = write().path();
        Path second = write().path();
        wal.close();
        wal = Driver.open(files, Driver.smallOptions(1));
        Path third = write().path();
        assertThat(left()).containsExactly(first, second, third).doesNotHaveDuplicates();
        Path next = third.resolveSibling(third.getFileName().toString().replace("-1.snap", "-2.snap"));
        files.put(next, new byte[1]);
        assertThat(write().path()).isNotEqualTo(next);
        wal.deleteUnusedSnapshots();
        assertThat(left())
                .as("files from before the restart are gone")
                .hasSize(2)
                .doesNotContain(first, second, next);
    }

    @Example
    void what_cannot_be_deleted_holds_up_no_other_and_goes_the_next_time() throws IOException {
        write().close();
        write().close();
        files.failAt(files.operations() + 1, new Random(2));
        assertThatThrownBy(wal::deleteUnusedSnapshots).isInstanceOf(MemoryFiles.PlannedException.class);
        assertThat(left()).hasSizeLessThan(2);
        wal.deleteUnusedSnapshots();
        assertThat(left()).isEmpty();
    }

    // ---------------------------------------------------------------- on several threads

    /*
     * The log's thread stores a snapshot, and the host stops using a snapshot, just after another thread has begun to
     * delete files.
     */
    @Example
    void what_is_stored_during_the_deletion_stays() throws IOException {
        files.put(wal.snapshotDirectory().resolve("0-leftover"), new byte[1]);
        SnapshotInUse use = write();
        SnapshotFile file = SnapshotFile.of(files, use.path());
        files.before("delete 0-leftover", () -> {
            wal.saveSnapshot(at(10), file);
            use.close();
        });
        wal.deleteUnusedSnapshots();
        assertThat(wal.referencedSnapshots()).containsExactly(file);
        assertThat(left()).containsExactly(use.path());
    }

    @Example
    void what_is_being_deleted_is_not_sent() throws IOException {
        SnapshotDirectory directory = new SnapshotDirectory(files, wal.snapshotDirectory(), 7);
        files.put(wal.snapshotDirectory().resolve("old"), new byte[1]);
        SnapshotFile old = new SnapshotFile("old", 1, 0);
        List<Boolean> canBeSent = new ArrayList<>();
        Runnable send = () -> {
            directory
                    .use(old, () -> true)
                    .ifPresentOrElse(
                            use -> {
                                canBeSent.add(true);
                                use.close();
                            },
                            () -> canBeSent.add(false));
        };
        send.run();
        files.before("delete old", send);
        directory.deleteUnused();
        assertThat(canBeSent).as("before the deletion, and during it").containsExactly(true, false);
        assertThat(left()).isEmpty();
        assertThat(directory.use(old, () -> false))
                .as("deleted in the meantime")
                .isEmpty();
    }
}
