package dev.keelraft.simulator;

import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import dev.keelraft.testsupport.WindowsRules;
import java.io.IOException;
import java.nio.channels.FileChannel;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class ImageTest {
    @TempDir
    private Path directory;

    private Image imageWhileLocked(byte[] content) throws IOException {
        Path file = Files.write(directory.resolve("locked"), content);
        try (FileChannel store = FileChannel.open(file, StandardOpenOption.WRITE)) {
            assertThat(store.tryLock()).isNotNull();
            return Image.of(new WindowsRules().of(directory));
        }
    }

    @Test
    void a_file_that_its_store_has_locked_is_copied_on_windows() throws IOException {
        for (byte[] content : new byte[][] {{1, 2, 3}, {}}) {
            assertThat(imageWhileLocked(content).files().get("locked")).isEqualTo(content);
        }
    }

    /* Windows could not delete the file. */
    @Test
    void a_locked_file_does_not_stay_mapped() throws IOException {
        Path mappings = Path.of("/proc/self/maps");
        assumeTrue(Files.isReadable(mappings), "this system does not list the mappings of a process");
        imageWhileLocked(new byte[] {1});
        assertThat(Files.readString(mappings)).doesNotContain(directory.toString());
    }
}
