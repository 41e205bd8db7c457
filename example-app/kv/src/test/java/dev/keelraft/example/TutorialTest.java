package dev.keelraft.example;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Map;
import java.util.TreeMap;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Compares each tutorial with its project. {@link BundleIT} follows the pages. */
class TutorialTest {
    @Test
    void the_readme_quotes_the_property_of_the_kernels_tutorial() throws IOException {
        String source = Checkout.read(Checkout.ROOT.resolve("kernel/tutorial/src/test/java/tickets/TicketsTest.java"));
        assertThat(Checkout.blocksOf("README.md"))
                .filteredOn(block -> block.content().contains("@Property"))
                .isNotEmpty()
                .allSatisfy(block -> assertThat(source).containsIgnoringWhitespaces(block.content()));
    }

    @ParameterizedTest
    @ValueSource(strings = {"kernel", "example-app/host"})
    void the_page_shows_each_file_of_the_project(String module) throws IOException {
        Path root = Checkout.ROOT.resolve(module + "/tutorial");
        Map<Path, String> shown = new TreeMap<>();
        Checkout.blocksOf(module + "/docs/tutorial.md").stream()
                .filter(block -> !block.file().isEmpty())
                .forEach(block -> shown.put(root.resolve(block.file()), block.content()));
        Map<Path, String> project = new TreeMap<>();
        try (Stream<Path> sources = Files.walk(root.resolve("src"))) {
            for (Path file : Stream.concat(Stream.of(root.resolve("pom.xml")), sources.filter(Files::isRegularFile))
                    .toList()) {
                project.put(file, Checkout.read(file));
            }
        }
        assertThat(shown).isEqualTo(project);
        assertThat(shown.get(root.resolve("pom.xml"))).contains("<keel.version>" + Checkout.version() + "<");
    }
}
