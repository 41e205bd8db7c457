package dev.keelraft.tool;

import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import dev.keelraft.testsupport.Await;
import dev.keelraft.testsupport.LongRun;
import java.io.File;
import java.io.IOException;
import java.net.URISyntaxException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.sqlite.JDBC;

/** The recipe "Change the driver or the time zone", with real processes of the bank under load. */
@LongRun
class DriverUpgradeTest {
    private static final String OLD = "3.45.3";

    private final Set<Integer> upgraded = new HashSet<>();

    /* The tests of keel-sqlite bring this driver into Maven's local repository. */
    private static Path oldDriver() throws URISyntaxException {
        Path present = Path.of(
                JDBC.class.getProtectionDomain().getCodeSource().getLocation().toURI());
        return present.resolveSibling("../" + OLD + ".0/sqlite-jdbc-" + OLD + ".0.jar")
                .normalize();
    }

    @Test
    void a_rolling_restart_brings_a_new_driver_and_a_new_time_zone(@TempDir Path directory) throws Exception {
        Path driver = oldDriver();
        assumeTrue(Files.exists(driver), "the local repository lacks the oldest driver of SQLite");
        try (StatefulSet set = new StatefulSet(directory)) {
            set.template = (process, pod) -> {
                List<String> command = process.command();
                int path = command.indexOf("-cp") + 1;
                if (!upgraded.contains(pod)) {
                    command.set(path, driver + File.pathSeparator + command.get(path));
                }
                command.add(1, "-Duser.timezone=" + (upgraded.contains(pod) ? "UTC" : "Asia/Tokyo"));
            };
            set.scale(3);
            set.awaitReady();
            try (Customers customers = new Customers(set, 3)) {
                upgrade(set, 0);
                Await.that(
                        "the reason",
                        Duration.ofMillis(200),
                        () -> healthOf(set, 0)
                                .contains("but the next commands need SQLite " + OLD
                                        + " and a time zone with UTC+09:00"));
                customers.awaitSome();

                upgrade(set, 1);
                Await.that(
                        "two members with the new driver",
                        Duration.ofMillis(200),
                        () -> healthOf(set, 0).contains("READY")
                                && healthOf(set, 1).contains("READY"));
                customers.awaitSome();
                assertThat(healthOf(set, 2)).contains("this member has SQLite " + OLD);

                upgrade(set, 2);
                set.awaitReady();
                customers.awaitSome();
                customers.pause();
            }
        }
    }

    private void upgrade(StatefulSet set, int pod) throws IOException {
        upgraded.add(pod);
        set.end(pod, false);
        set.scale(3);
    }

    private static String healthOf(StatefulSet set, int pod) {
        return Call.of("health", "--json", "--at", set.forOperators(pod)).out();
    }
}
