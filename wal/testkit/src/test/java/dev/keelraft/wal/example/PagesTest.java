package dev.keelraft.wal.example;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.regex.Pattern;
import org.junit.jupiter.api.Test;

/** The code on the pages is not compiled, so it must be code of this package. */
class PagesTest {
    @Test
    void the_page_of_the_loop_quotes_this_code() throws IOException {
        String source = Files.readString(Mistake.SOURCES.resolve("AsyncLoop.java"));
        String page = Files.readString(Path.of(System.getProperty("basedir", ""), "../../kernel/docs/async.md"));
        assertThat(Pattern.compile("(?s)```java\\R(.*?)```").matcher(page).results())
                .isNotEmpty()
                .allSatisfy(block -> assertThat(source).containsIgnoringWhitespaces(block.group(1)));
    }
}
