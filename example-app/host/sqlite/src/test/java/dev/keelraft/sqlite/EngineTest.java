package dev.keelraft.sqlite;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Path;
import java.time.ZoneId;
import java.util.TimeZone;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class EngineTest {
    private static long numberOf(String version, String zone) {
        return Engine.of(version, ZoneId.of(zone)).number();
    }

    @ParameterizedTest
    @CsvSource({
        "UTC, Etc/UTC, true",
        "UTC, GMT+00:00, true",
        "Asia/Calcutta, Asia/Kolkata, true",
        "US/Eastern, America/New_York, true",
        "UTC, Europe/London, false",
        "Europe/Berlin, Africa/Lagos, false",
        "+05:30, +05:31, false"
    })
    void two_zones_are_one_engine_if_they_convert_all_times_alike(String one, String other, boolean areAlike) {
        assertThat(numberOf("3.50.1", one) == numberOf("3.50.1", other)).isEqualTo(areAlike);
    }

    /* Logs and stores have these numbers. */
    @Test
    void the_number_keeps_its_bits_and_describes_the_engine() {
        assertThat(numberOf("3.50.1", "UTC")).isEqualTo(0x03_32_01_00_00000000L);
        assertThat(Engine.describe(numberOf("3.45.3.1", "-03:30")))
                .isEqualTo("SQLite 3.45.3 and a time zone with UTC-03:30 in January (rules ffffcec8)");
        assertThat(Engine.describe(numberOf("3.50.1", "Europe/Berlin"))).contains(", such as ", "Europe/Berlin");
        assertThat(Engine.describe(numberOf("3.50.1", "GMT"))).contains("UTC in January", " or UTC");
    }

    @Test
    void a_store_has_the_version_of_its_driver_and_the_present_zone(@TempDir Path directory) throws IOException {
        TimeZone before = TimeZone.getDefault();
        try (Store store = new Store(directory, "CREATE TABLE t (a)")) {
            for (String zone : new String[] {"Asia/Tokyo", "America/Lima"}) {
                TimeZone.setDefault(TimeZone.getTimeZone(zone));
                assertThat(store.hooks.engine()).isEqualTo(numberOf(store.ask("SELECT sqlite_version()"), zone));
            }
        } finally {
            TimeZone.setDefault(before);
        }
    }
}
