package dev.keelraft.host.internal.disk;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.keelraft.host.SnapshotWriter;
import dev.keelraft.host.fixtures.SingleMember;
import dev.keelraft.host.fixtures.Store;
import dev.keelraft.host.internal.disk.SnapshotFiles.Stored;
import dev.keelraft.host.internal.state.AppliedState;
import dev.keelraft.host.internal.state.ReplicatedState;
import dev.keelraft.model.ConfState;
import dev.keelraft.model.Snapshot;
import dev.keelraft.testsupport.Needs;
import dev.keelraft.wal.SnapshotFile;
import java.io.IOException;
import java.io.InputStream;
import java.nio.channels.FileChannel;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeSet;
import java.util.stream.Stream;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

public class SnapshotFilesTest {
    private static final long CLUSTER = SingleMember.CLUSTER;
    private static final long GROUP = SingleMember.GROUP;
    private static final ConfState MEMBERS = ConfState.of(List.of(1L, 2L, 3L));
    private static final Snapshot POINT = new Snapshot(5, 2, MEMBERS, new byte[0]);

    @TempDir
    private Path directory = Path.of("");

    private SnapshotFiles files = new SnapshotFiles(directory, 1);

    @BeforeEach
    void open() {
        files = new SnapshotFiles(directory, 1);
    }

    /** Returns a writer of a store with as many keys. */
    public static SnapshotWriter writer(Snapshot point, int keys) {
        return state(keys).snapshot(AppliedState.pointOf(CLUSTER, GROUP, point));
    }

    /** Returns the state with as many keys. */
    public static ReplicatedState state(int keys) {
        ReplicatedState state = SingleMember.emptyStore();
        for (int i = 0; i < keys; i++) {
            ((Store) state.view()).apply(i + 1, Store.put("key" + i, 100));
        }
        return state;
    }

    private Stored write(int keys) throws IOException {
        return files.write(GROUP, POINT, writer(POINT, keys));
    }

    public static Set<String> names(Path directory) {
        try (Stream<Path> files = Files.list(directory)) {
            Set<String> names = new TreeSet<>();
            files.forEach(file -> names.add(String.valueOf(file.getFileName())));
            return names;
        } catch (IOException e) {
            throw new AssertionError(e);
        }
    }

    @Test
    void a_written_snapshot_can_be_read_again_and_its_descriptor_names_the_file() throws IOException {
        Stored stored = write(30);

        assertThat(names(directory)).containsExactly(stored.file().name());
        assertThat(stored.file())
                .isEqualTo(SnapshotFile.of(directory.resolve(stored.file().name())));
        SnapshotDescriptor descriptor = SnapshotDescriptor.of(stored.snapshot());
        assertThat(descriptor.bytes()).isEqualTo(stored.file().bytes());
        assertThat(descriptor.crc32c()).isEqualTo(stored.file().crc32c());
        try (InputStream in = new SnapshotFiles(directory, 2).read(stored.file())) {
            ReplicatedState read = SingleMember.emptyStore().read(in, AppliedState.pointOf(CLUSTER, GROUP, POINT));
            assertThat(((Store) read.view()).writes())
                    .hasSize(30)
                    .isEqualTo(((Store) state(30).view()).writes());
        }
    }

    @Test
    void no_name_is_used_twice_within_a_run_or_by_the_next() {
        Set<String> seen = new HashSet<>();
        for (long boot = 1; boot <= 3; boot++) {
            SnapshotFiles run = new SnapshotFiles(directory, boot);
            for (int i = 0; i < 20; i++) {
                assertThat(seen.add(run.newName(i % 3, POINT))).isTrue();
            }
        }
    }

    @Test
    void a_write_that_fails_leaves_no_file_and_no_reservation() throws IOException {
        Path moved = directory.resolveSibling(directory.getFileName() + "-away");
        Files.move(directory, moved);
        assertThatThrownBy(() -> write(3)).isInstanceOf(IOException.class);
        Files.move(moved, directory);
        assertThat(names(directory)).isEmpty();
        assertThat(write(3).file().bytes()).isPositive();
    }

    @Test
    void files_that_are_neither_referenced_nor_reserved_are_deleted() throws IOException {
        Stored referenced = write(1);
        Stored reserved = write(2);
        Stored old = write(3);
        files.release(referenced.file().name());
        files.release(old.file().name());
        String coming = files.newName(GROUP, POINT);
        Files.createFile(files.unfinished(coming));

        files.deleteAllBut(GROUP, List.of(referenced.file()));
        String unfinished = String.valueOf(files.unfinished(coming).getFileName());
        assertThat(names(directory))
                .containsExactlyInAnyOrder(
                        referenced.file().name(), reserved.file().name(), unfinished);

        files.release(reserved.file().name());
        files.discard(GROUP, coming);
        files.deleteAllBut(GROUP, List.of(referenced.file()));
        assertThat(names(directory)).containsExactly(referenced.file().name());
    }

    @Test
    void the_files_of_other_groups_stay() throws IOException {
        Stored one = files.write(1, POINT, writer(POINT, 1));
        Stored other = files.write(2, POINT, writer(POINT, 1));
        files.release(one.file().name());
        files.release(other.file().name());
        files.deleteAllBut(1, List.of());
        assertThat(names(directory)).containsExactly(other.file().name());
    }

    @Test
    void the_start_deletes_files_that_no_group_refers_to_and_keeps_the_others_until_they_are_replaced()
            throws IOException {
        Stored one = files.write(1, POINT, writer(POINT, 1));
        Stored other = files.write(2, POINT, writer(POINT, 1));
        write(1);
        Files.createFile(directory.resolve("0000000000000002-0000000000000005-1-9.snap.tmp"));

        SnapshotFiles next = new SnapshotFiles(directory, 2);
        next.begin(Map.of(1L, List.of(one.file()), 2L, List.of(other.file())));
        assertThat(names(directory))
                .containsExactlyInAnyOrder(one.file().name(), other.file().name());

        next.deleteAllBut(1, List.of());
        assertThat(names(directory)).containsExactly(other.file().name());
    }

    @Test
    void an_open_file_can_be_read_after_it_was_deleted() throws IOException {
        Needs.posixFiles();
        Stored stored = write(3);
        try (FileChannel channel = files.open(stored.file())) {
            files.release(stored.file().name());
            files.deleteAllBut(GROUP, List.of());
            assertThat(names(directory)).isEmpty();
            assertThat(channel.size()).isEqualTo(stored.file().bytes());
        }
    }
}
