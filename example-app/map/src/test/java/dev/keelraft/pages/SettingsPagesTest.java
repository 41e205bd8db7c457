package dev.keelraft.pages;

import static java.util.stream.Collectors.toMap;
import static org.assertj.core.api.Assertions.assertThat;

import dev.keelraft.RaftConfig;
import dev.keelraft.testsupport.Checkout;
import dev.keelraft.wal.WalOptions;
import java.io.IOException;
import java.lang.reflect.Method;
import java.lang.reflect.Modifier;
import java.time.InstantSource;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

/** Compares the tables of the settings of kernel and log with the code. */
class SettingsPagesTest {
    /** Not the default, so that a default that depends on it differs from a constant. */
    private static final int OTHER_ELECTION_TICKS = 7;

    @Test
    void each_setting_of_the_kernel_has_a_row_with_its_default() throws IOException, ReflectiveOperationException {
        Map<String, String> shown = defaultsIn("kernel/docs/settings.md", "Settings of the kernel");
        assertThat(shown).containsOnlyKeys(setters(RaftConfig.Builder.class));
        for (String name : shown.keySet()) {
            RaftConfig.Builder builder = RaftConfig.builder(1, new Random(1));
            if (!name.equals("electionTicks")) {
                builder.electionTicks(OTHER_ELECTION_TICKS);
            }
            Object value = RaftConfig.class.getMethod(name).invoke(builder.build());
            assertThat(shown).containsEntry(name, String.valueOf(value));
        }
    }

    @Test
    void each_setting_of_the_log_has_a_row_with_its_default() throws IOException {
        WalOptions options = WalOptions.defaults();
        assertThat(defaultsIn("wal/README.md", "Settings"))
                .containsOnlyKeys(setters(WalOptions.class))
                .isEqualTo(Map.of(
                        "withSegmentBytes", String.valueOf(options.segmentBytes()),
                        "withCacheBytes", String.valueOf(options.cacheBytes()),
                        "onItsOwnThread", String.valueOf(options.ownThread()),
                        "withPreparer", options.preparer().isEmpty() ? "none" : "an executor",
                        "withUncheckedSnapshots", options.checksSnapshots() ? "checked" : "unchecked",
                        "withRandom", options.random().getClass().getSimpleName(),
                        "withClock",
                                options.clock().equals(InstantSource.system()) ? "system clock" : "another clock"));
    }

    private static List<String> setters(Class<?> type) {
        return Stream.of(type.getMethods())
                .filter(method -> method.getReturnType() == type && !Modifier.isStatic(method.getModifiers()))
                .map(Method::getName)
                .toList();
    }

    private static Map<String, String> defaultsIn(String page, String heading) throws IOException {
        return Checkout.tableOf(page, heading).stream()
                .collect(toMap(row -> row.get(0), row -> withoutUnit(row.get(1))));
    }

    private static String withoutUnit(String cell) {
        String number = cell.split(" ", -1)[0];
        if (cell.endsWith(" MiB")) {
            return String.valueOf(Long.parseLong(number) << 20);
        }
        if (cell.endsWith(" × electionTicks")) {
            return String.valueOf(Long.parseLong(number) * OTHER_ELECTION_TICKS);
        }
        return cell.replace(",", "");
    }
}
