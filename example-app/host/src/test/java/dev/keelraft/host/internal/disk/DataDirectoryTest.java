package dev.keelraft.host.internal.disk;

import static java.util.Objects.requireNonNull;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.keelraft.host.HostOptions;
import dev.keelraft.host.RaftHost;
import dev.keelraft.host.fixtures.NoTransport;
import dev.keelraft.host.fixtures.QuietHosts;
import dev.keelraft.testsupport.Needs;
import dev.keelraft.wal.Wal;
import dev.keelraft.wal.WalIdentity;
import dev.keelraft.wal.WalOptions;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

@ExtendWith(QuietHosts.class)
class DataDirectoryTest {
    private static final WalIdentity OWNER = new WalIdentity(1, 2);
    private static final WalOptions SMALL = WalOptions.defaults().withSegmentBytes(1 << 20);

    private final Path root;
    private final Path data;

    DataDirectoryTest(@TempDir Path root) throws IOException {
        this.root = root;
        this.data = Files.createDirectory(root.resolve("data"));
    }

    private void write(String name, String text) throws IOException {
        Path folder = requireNonNull(data.resolve(name).getParent());
        if (!Files.exists(folder)) {
            Files.createDirectories(folder);
        }
        Files.writeString(data.resolve(name), text);
    }

    private void runMember(String state) throws IOException {
        assertThat(DataDirectory.isNew(data)).isTrue();
        Wal.create(data, OWNER, SMALL).close();
        write("stores/1/0/db", state);
        write(IdentityFile.NAME, state);
        assertThat(DataDirectory.isNew(data)).isFalse();
    }

    @ParameterizedTest
    @ValueSource(strings = {"stores/1/0/db", "cluster-identity", "known-groups", "lost-members"})
    void a_start_without_the_log_changes_nothing(String left) throws IOException {
        write(left, "kept");
        assertThatThrownBy(() -> RaftHost.open(data, 1, 2, new NoTransport() {}, HostOptions.defaults())
                        .close())
                .hasMessageContaining("Put the log back");
        assertThat(StoreDirectories.list(data)).hasSize(1);
        assertThat(data.resolve(left)).hasContent("kept");
    }

    @Test
    void stores_on_a_disk_that_is_missing_are_not_taken_for_lost() throws IOException {
        Needs.symbolicLink(data.resolve("stores"), root.resolve("disk"));
        assertThatThrownBy(() -> DataDirectory.isNew(data)).hasMessageContaining("leads nowhere");
    }

    @ParameterizedTest
    @CsvSource({"raft, IDENTITY", "stores, 1/0/db", "stores/1, 0/db"})
    void a_link_stays_and_its_data_stays_on_its_disk(String linked, String file) throws IOException {
        runMember("first");
        Path disk = Files.move(data.resolve(linked), root.resolve("disk"));
        Needs.symbolicLink(data.resolve(linked), disk);
        Files.createFile(disk.resolve("mine"));
        FormerData.setAside(data, OWNER);
        runMember("second");
        assertThat(List.of(file, "former/" + file, "mine")).allMatch(name -> Files.exists(disk.resolve(name)));
    }

    @Test
    void data_that_is_set_aside_replaces_nothing() throws IOException {
        write("former", "a file of the user");
        for (String state : List.of("first", "second")) {
            runMember(state);
            FormerData.setAside(data, OWNER);
        }
        assertThat(data.resolve("former")).hasContent("a file of the user");
        assertThat(data.resolve("former-2/stores/1/0/db")).hasContent("first");
        assertThat(data.resolve("former-3/stores/1/0/db")).hasContent("second");
    }

    @Test
    void an_interrupted_move_is_completed_only_if_the_log_has_moved() throws IOException {
        runMember("first");
        write("keel-setting-aside", "former");
        FormerData.finish(data);
        Files.move(
                data.resolve("raft/IDENTITY"),
                Files.createDirectories(data.resolve("former/raft")).resolve("IDENTITY"));
        FormerData.finish(data);
        assertThat(StoreDirectories.list(data))
                .containsExactlyInAnyOrder(data.resolve("former"), data.resolve(DataDirectory.JOINING));
        Wal.open(data.resolve("former"), OWNER, SMALL).close();
        assertThat(data.resolve("former/stores/1/0/db")).hasContent("first");
    }

    @ParameterizedTest
    @ValueSource(strings = {"raft", "stores", "stores/1"})
    void an_interrupted_move_waits_for_a_disk_that_is_not_mounted(String linked) throws IOException {
        runMember("first");
        Path mountPoint = Files.move(data.resolve(linked), root.resolve("mount"));
        Needs.symbolicLink(data.resolve(linked), mountPoint);
        write(DataDirectory.JOINING + ".tmp/obstacle", "");
        assertThatThrownBy(() -> FormerData.setAside(data, OWNER)).isInstanceOf(IOException.class);
        StoreDirectories.delete(data.resolve(DataDirectory.JOINING + ".tmp"));
        Path disk = Files.move(mountPoint, root.resolve("disk"));
        Files.createDirectory(mountPoint);

        assertThatThrownBy(() -> FormerData.finish(data)).hasMessageContaining("Mount its disk");

        Files.delete(mountPoint);
        Files.move(disk, mountPoint);
        FormerData.finish(data);
        runMember("second");
    }

    @Test
    void a_log_that_another_process_has_opened_or_created_is_not_set_aside() throws IOException {
        runMember("first");
        try (Wal wal = Wal.open(data, OWNER, SMALL)) {
            assertThatThrownBy(() -> FormerData.setAside(data, wal.identity())).hasMessageContaining("another process");
        }
        assertThatThrownBy(() -> FormerData.setAside(data, new WalIdentity(1, 3)))
                .hasMessageContaining("another process");
        assertThat(StoreDirectories.list(data)).hasSize(3);
    }
}
