package dev.keelraft.loop.example;

import static org.assertj.core.api.Assertions.assertThat;

import dev.keelraft.testsupport.Checkout;
import java.io.IOException;
import java.nio.file.Files;
import java.util.regex.Pattern;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** The code on the pages is not compiled, so it must be a part of a class that is. */
class PagesTest {
    @ParameterizedTest
    @CsvSource({
        "example-app/loop/README.md, keel-loop, example-app/loop/example/src/main/java/dev/keelraft/loop/example/Member",
        "example-app/loop/docs/recipes.md, Time as a command, example-app/loop/example/src/test/java/dev/keelraft/loop/example/Leases",
        "example-app/loop/docs/recipes.md, Sessions, example-app/loop/example/src/test/java/dev/keelraft/loop/example/Leases",
        "example-app/loop/docs/recipes.md, A new format, example-app/loop/example/src/test/java/dev/keelraft/loop/example/Leases",
        "example-app/loop/docs/database.md, The database, example-app/loop/example/src/test/java/dev/keelraft/loop/example/Pairs",
        "example-app/loop/docs/database.md, Run it, example-app/loop/example/src/test/java/dev/keelraft/loop/example/PairsServer",
        "example-app/loop/docs/database.md, Test it, example-app/loop/example/src/test/java/dev/keelraft/loop/example/PairsTest",
        "example-app/loop/docs/feed.md, A change feed, example-app/loop/example/src/test/java/dev/keelraft/loop/example/Feed",
        "example-app/loop/docs/feed.md, Test your promises, example-app/loop/example/src/test/java/dev/keelraft/loop/example/FeedPropertyTest",
        "kernel/docs/async.md, A loop of your own, example-app/loop/src/main/java/dev/keelraft/loop/Driver",
        "kernel/docs/snapshots.md, A state on disk, example-app/loop/example/src/test/java/dev/keelraft/loop/example/DiskMember",
        "kernel/docs/snapshots.md, A follower sends the snapshot, example-app/loop/example/src/test/java/dev/keelraft/loop/example/DiskMember"
    })
    void a_section_quotes_this_code(String file, String heading, String name) throws IOException {
        String source = Files.readString(Checkout.ROOT.resolve(name + ".java"));
        String page = Files.readString(Checkout.ROOT.resolve(file));
        String section = page.substring(page.indexOf("# " + heading)).split("\\R## ", 2)[0];
        assertThat(Pattern.compile("(?s)```java\\R(.*?)```").matcher(section).results())
                .isNotEmpty()
                .allSatisfy(block -> assertThat(source).containsIgnoringWhitespaces(block.group(1)));
    }
}
