package dev.keelraft.host;

import dev.keelraft.testsupport.Checkout;
import java.io.IOException;
import org.junit.jupiter.api.Test;

/** Compares the tutorial with its project. {@code .ci/run bundle} follows the page. */
class TutorialPageTest {
    @Test
    void the_page_shows_each_file_of_the_project() throws IOException {
        Checkout.assertTutorialShowsItsProject("example-app/host");
    }
}
