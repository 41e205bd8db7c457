package dev.keelraft.wal.example;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.regex.Pattern;
import org.junit.jupiter.api.Test;

/** The code on the pages is not compiled, so it must be code of this package. */
class PagesTest {
    @Test
    void the_page_of_the_loop_quotes_this_code() throws IOException {
        StringBuilder sources = new StringBuilder();
        for (String name : List.of("AsyncLoop", "SimulatedLoop", "AsyncLoopPropertyTest")) {
            sources.append(Files.readString(Mistake.SOURCES.resolve(name + ".java")));
        }
        String page = Files.readString(Path.of(System.getProperty("basedir", ""), "../../kernel/docs/async.md"));
        assertThat(Pattern.compile("(?s)```java\\R(.*?)```").matcher(page).results())
                .isNotEmpty()
                .allSatisfy(block -> assertThat(sources.toString()).containsIgnoringWhitespaces(block.group(1)));
    }
}
