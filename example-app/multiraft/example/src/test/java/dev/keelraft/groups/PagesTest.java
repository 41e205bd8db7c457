package dev.keelraft.groups;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** The code on the page is not compiled, so it must be code of this module or of the library. */
class PagesTest {
    private static final Path MODULE =
            Path.of(System.getProperty("basedir", "")).toAbsolutePath();

    @ParameterizedTest
    @ValueSource(strings = {"../README.md", "../docs/metrics.md", "../docs/operations.md", "../docs/tutorial.md"})
    void a_page_shows_this_code(String page) throws IOException {
        StringBuilder sources = new StringBuilder();
        try (Stream<Path> own = Files.walk(MODULE.resolve("src"));
                Stream<Path> library = Files.walk(MODULE.resolve("../src"));
                Stream<Path> tutorial = Files.walk(MODULE.resolve("../tutorial/src"));
                Stream<Path> files = Stream.of(own, library, tutorial).flatMap(each -> each)) {
            for (Path file :
                    files.filter(each -> each.toString().endsWith(".java")).toList()) {
                sources.append(unindented(Files.readString(file)));
            }
        }
        List<String> blocks = Pattern.compile("(?s)```java\\R(.*?)```")
                .matcher(Files.readString(MODULE.resolve(page)))
                .results()
                .map(block -> unindented(block.group(1)))
                .toList();

        assertThat(blocks)
                .isNotEmpty()
                .filteredOn(block -> !block.contains("\nvoid main()")) // TutorialIT compiles and runs that program.
                .filteredOn(block -> sources.indexOf(block) < 0)
                .isEmpty();
    }

    private static String unindented(String code) {
        return code.lines().map(String::strip).collect(Collectors.joining("\n"));
    }
}
