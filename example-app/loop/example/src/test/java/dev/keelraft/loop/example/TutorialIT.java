package dev.keelraft.loop.example;

import static org.assertj.core.api.Assertions.assertThat;

import dev.keelraft.testsupport.Checkout;
import dev.keelraft.testsupport.Checkout.Block;
import dev.keelraft.testsupport.LongRun;
import dev.keelraft.testsupport.UserShell;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Follows keel-loop's tutorial in an empty project, with the jars of this build. */
@LongRun
class TutorialIT {
    @Test
    void its_commands_print_what_it_shows(@TempDir Path directory) throws Exception {
        List<Block> blocks = Checkout.blocksOf("example-app/loop/docs/tutorial.md", "Tutorial: a service on keel-loop");
        assertThat(blocks.get(0).content())
                .as("the command that this test replaces")
                .isEqualTo("mvn -B -ntp -q -DskipTests -pl :keel-loop-testkit -am install\n");
        try (UserShell shell = new UserShell(directory)) {
            for (String module : List.of("kernel", "proto", "wal", "wal/testkit")) {
                shell.install(module, "keel-" + module.replace('/', '-'));
            }
            shell.install("example-app/loop", "keel-loop");
            shell.install("example-app/loop/testkit", "keel-loop-testkit");
            shell.run("ln -s \"$CHECKOUT/example-app\" .");

            assertThat(shell.follow(blocks.subList(1, blocks.size())))
                    .containsSubsequence("put its whole state into a snapshot", "\nfound the mistake\n");
        }
    }
}
