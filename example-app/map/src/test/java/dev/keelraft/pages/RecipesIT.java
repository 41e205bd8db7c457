package dev.keelraft.pages;

import static org.assertj.core.api.Assertions.assertThat;

import dev.keelraft.testsupport.Checkout;
import dev.keelraft.testsupport.Checkout.Block;
import dev.keelraft.testsupport.LongRun;
import dev.keelraft.testsupport.UserShell;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/**
 * Follows each recipe for copying, in an empty project, with the jars of this build. A recipe is a section of a page. It
 * installs Keel, copies a host, and adds a state machine whose property passes. Then it breaks that state machine.
 */
@LongRun
class RecipesIT {
    private static final String INSTALL = "mvn -B -ntp -q -DskipTests -pl :keel-proto,:keel-wal-testkit -am install\n";

    @ParameterizedTest
    @CsvSource(delimiter = '|', textBlock = """
            example-app/map/README.md | Copy it                                       | put its whole state into a snapshot
            """)
    void the_property_of_the_copy_passes_and_then_finds_the_mistake(
            String page, String heading, String report, @TempDir Path directory) throws Exception {
        List<Block> blocks = Checkout.blocksOf(page, heading);
        assertThat(blocks.get(0).content())
                .as("the command that this test replaces")
                .isEqualTo(INSTALL);
        try (UserShell shell = new UserShell(directory)) {
            shell.install("kernel", "keel-kernel");
            shell.install("proto", "keel-proto");
            shell.install("wal", "keel-wal");
            shell.install("wal/testkit", "keel-wal-testkit");
            shell.run("ln -s \"$CHECKOUT/example-app\" .");

            assertThat(shell.follow(blocks.subList(1, blocks.size())))
                    .containsSubsequence(report, "\nfound the mistake\n");
        }
    }
}
