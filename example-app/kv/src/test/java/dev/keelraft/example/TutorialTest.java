package dev.keelraft.example;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Map;
import java.util.TreeMap;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

/** Compares the tutorial of keel-host with its project. {@link BundleIT} follows the page. */
class TutorialTest {
    private static final Path PROJECT = Checkout.ROOT.resolve("example-app/host/tutorial");

    @Test
    void the_page_shows_each_file_of_the_project() throws IOException {
        Map<Path, String> shown = new TreeMap<>();
        Checkout.blocksOf("example-app/host/docs/tutorial.md").stream()
                .filter(block -> !block.file().isEmpty())
                .forEach(block -> shown.put(PROJECT.resolve(block.file()), block.content()));
        Map<Path, String> project = new TreeMap<>();
        try (Stream<Path> sources = Files.walk(PROJECT.resolve("src"))) {
            for (Path file : Stream.concat(Stream.of(PROJECT.resolve("pom.xml")), sources.filter(Files::isRegularFile))
                    .toList()) {
                project.put(file, Checkout.read(file));
            }
        }
        assertThat(shown).isEqualTo(project);
        assertThat(shown.get(PROJECT.resolve("pom.xml"))).contains("<keel.version>" + Checkout.version() + "<");
    }
}
