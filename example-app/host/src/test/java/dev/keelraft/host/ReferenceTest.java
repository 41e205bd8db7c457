package dev.keelraft.host;

import static org.assertj.core.api.Assertions.assertThat;

import dev.keelraft.host.tcp.TcpOptions;
import java.io.IOException;
import java.lang.reflect.Method;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

/** The reference pages have a row for each setting, failure and state, and for nothing else. */
class ReferenceTest {
    private static List<String> rows(String page, String heading) throws IOException {
        String text = Files.readString(Path.of("docs/reference", page))
                .split("\n## " + heading, -1)[1]
                .split("\n## ", -1)[0];
        return text.lines().filter(line -> line.startsWith("| `")).toList();
    }

    private static Stream<String> names(List<String> rows) {
        return rows.stream().map(row -> row.split("`", -1)[1]);
    }

    private static List<String> setters(Class<?> builder) {
        return Stream.of(builder.getMethods())
                .filter(method -> method.getReturnType() == builder)
                .map(Method::getName)
                .toList();
    }

    @Test
    void each_setting_has_a_row() throws IOException {
        assertThat(names(rows("settings.md", "HostOptions")))
                .containsExactlyInAnyOrderElementsOf(setters(HostOptions.Builder.class));
        assertThat(names(rows("settings.md", "TcpOptions")))
                .containsExactlyInAnyOrderElementsOf(setters(TcpOptions.Builder.class));
    }

    @Test
    void each_failure_has_a_row_that_says_whether_its_command_may_be_executed() throws IOException {
        assertThat(rows("failures.md", "Failed requests"))
                .zipSatisfy(
                        List.of(RequestFailure.values()),
                        (row, failure) -> assertThat(row)
                                .startsWith(
                                        "| `" + failure + "` | " + (failure.mayBeExecuted() ? "yes" : "no") + " |"));
    }

    @Test
    void each_state_of_health_has_a_row() throws IOException {
        assertThat(names(rows("failures.md", "Health states")).map(Health.State::valueOf))
                .containsExactly(Health.State.values());
    }
}
