package dev.keelraft.wal.internal.directory;

import static org.assertj.core.api.Assertions.assertThat;

import dev.keelraft.wal.WalCorrupt;
import java.nio.file.Path;
import net.jqwik.api.Example;

class CorruptionTest {
    @Example
    void two_findings_are_the_same_if_file_offset_and_words_are() {
        Path file = Path.of("a");
        WalCorrupt found = Corruption.at(file, 8, 100, "damaged");
        assertThat(Corruption.isSame(found, Corruption.at(file, 8, 200, "damaged")))
                .isTrue();
        assertThat(Corruption.isSame(found, Corruption.at(Path.of("b"), 8, 100, "damaged")))
                .isFalse();
        assertThat(Corruption.isSame(found, Corruption.at(file, 9, 100, "damaged")))
                .isFalse();
        assertThat(Corruption.isSame(found, Corruption.at(file, 8, 100, "gone")))
                .isFalse();
    }
}
