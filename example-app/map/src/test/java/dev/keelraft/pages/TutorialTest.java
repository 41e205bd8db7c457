package dev.keelraft.pages;

import static org.assertj.core.api.Assertions.assertThat;

import dev.keelraft.testsupport.Checkout;
import java.io.IOException;
import org.junit.jupiter.api.Test;

/** Compares keel-loop's tutorial with its project. {@code TutorialIT} of its server follows the page. */
class TutorialTest {
    @Test
    void the_readme_quotes_the_property_of_the_kernels_tutorial() throws IOException {
        String source = Checkout.read(
                Checkout.ROOT.resolve("example-app/loop/tutorial/src/test/java/tickets/TicketsTest.java"));
        assertThat(Checkout.blocksOf("README.md"))
                .filteredOn(block -> block.content().contains("@Property"))
                .isNotEmpty()
                .allSatisfy(block -> assertThat(source).containsIgnoringWhitespaces(block.content()));
    }

    @Test
    void the_page_shows_each_file_of_the_project() throws IOException {
        Checkout.assertTutorialShowsItsProject("example-app/loop");
    }
}
