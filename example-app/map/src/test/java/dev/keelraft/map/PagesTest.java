package dev.keelraft.map;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.regex.Pattern;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** The code on the pages is not compiled, so it must be code of this module. */
class PagesTest {
    private static final Path MODULE =
            Path.of(System.getProperty("basedir", "")).toAbsolutePath();

    @ParameterizedTest
    @CsvSource({
        "kernel/docs/host.md, void handleReadys, main, Replica",
        "kernel/docs/host.md, void apply, main, Replica",
        "kernel/docs/host.md, readInBackground, test, Cluster",
        "kernel/docs/rescue.md, void rescue, test, ReplicaTest",
        "README.md, node.hasReady(), main, Replica"
    })
    void the_page_for_hosts_shows_this_code(String page, String words, String sources, String name) throws IOException {
        List<String> blocks = Pattern.compile("(?s)```java\\R(.*?)```")
                .matcher(Files.readString(MODULE.resolve("../../" + page)))
                .results()
                .map(block -> block.group(1))
                .filter(block -> block.contains(words))
                .toList();
        assertThat(blocks).hasSize(1);
        String source = Files.readString(MODULE.resolve("src/" + sources + "/java/dev/keelraft/map/" + name + ".java"));
        assertThat(source.lines().map(String::strip))
                .containsSequence(blocks.get(0).lines().map(String::strip).toList());
    }
}
