package dev.keelraft.groups;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.regex.Pattern;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** The code on the page is not compiled, so it must be code of this module. */
class PagesTest {
    private static final Path MODULE =
            Path.of(System.getProperty("basedir", "")).toAbsolutePath();

    @ParameterizedTest
    @CsvSource({
        "0, main, Host",
        "1, main, LogWriter",
        "2, main, Quiescence",
        "3, main, CatchUpBudget",
        "4, test, HostPropertyTest"
    })
    void the_page_for_many_groups_shows_this_code(int position, String sources, String name) throws IOException {
        String block = Pattern.compile("(?s)```java\\R(.*?)```")
                .matcher(Files.readString(MODULE.resolve("../../kernel/docs/many-groups.md")))
                .results()
                .toList()
                .get(position)
                .group(1);
        String source =
                Files.readString(MODULE.resolve("src/" + sources + "/java/dev/keelraft/groups/" + name + ".java"));
        assertThat(source.lines().map(String::strip))
                .containsSequence(block.lines().map(String::strip).toList());
    }
}
