package dev.keelraft.wal;

import static org.assertj.core.api.Assertions.assertThat;

import dev.keelraft.wal.files.FileLayer;
import dev.keelraft.wal.files.ForwardingFiles;
import java.io.IOException;
import java.util.List;
import org.junit.jupiter.api.Test;

/** Tests that the file layers of a repair hide nothing of the layer below them. */
class ForwardingFilesTest {
    @Test
    void a_log_makes_the_same_operations_as_without_the_layer() {
        MemoryFiles direct = new MemoryFiles();
        MemoryFiles below = new MemoryFiles();
        List<String> expected = direct.log();
        List<String> found = below.log();
        for (FileLayer files : List.of(direct, new ForwardingFiles(below) {})) {
            try (Wal wal = new LogOpener(files, Driver.DATA, Driver.IDENTITY, Driver.smallOptions(1)).create()) {
                wal.remove(0);
            }
        }
        assertThat(found).isEqualTo(expected).contains("delete 0000000000000001.wal");
    }

    @Test
    void the_properties_of_the_file_system_are_passed_on() throws IOException {
        assertThat(new ForwardingFiles(new MemoryFiles().copyOnWrite()) {}.overwritesInPlace(Driver.DATA))
                .isFalse();
        assertThat(new ForwardingFiles(new MemoryFiles().shareBlocks()) {}.sharesBlocks(Driver.DATA))
                .isTrue();
        FileLayer linked = OtherFiles.with(new MemoryFiles(), "isLinked", (path, call) -> true);
        assertThat(new ForwardingFiles(linked) {}.isLinked(Driver.DATA)).isTrue();
    }
}
