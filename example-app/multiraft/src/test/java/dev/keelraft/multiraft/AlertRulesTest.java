package dev.keelraft.multiraft;

import static java.util.stream.Collectors.joining;
import static org.assertj.core.api.Assertions.assertThat;

import dev.keelraft.testsupport.Checkout;
import dev.keelraft.testsupport.LongRun;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.function.IntPredicate;
import java.util.function.IntUnaryOperator;
import java.util.regex.Pattern;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Gives each alert's fault to {@code promtool test rules}. Then that alert must fire, and no other. */
class AlertRulesTest {
    private static final Path RULES = Checkout.ROOT.resolve("example-app/multiraft/tutorial/alerts.yml");
    private static final String REFUSALS = "refusals_total{reason='BUSY_STATE'}";
    private static final String FAILOVERS = "elections_total{cause='failover'}";
    private static final String SILENCES = "peer_silences_total{peer='2'}";

    /** The value of a series, by the seconds since the fault has begun. Other series of the process are healthy. */
    private record Fault(String alert, int minutes, Map<String, IntUnaryOperator> series) {
        Fault(String alert, int minutes, String name, int value) {
            this(alert, minutes, Map.of(name, seconds -> value));
        }
    }

    private static final List<Fault> FAULTS = List.of(
            new Fault("NotReady", 5, "ready", 0),
            new Fault("NoMajority", 5, "groups{condition='NO_MAJORITY'}", 3),
            new Fault("NoLeader", 5, "groups{condition='LEADERLESS'}", 3),
            new Fault("CatalogUnavailable", 6, "catalog_unavailable", 1),
            new Fault("PeerSilent", 5, "peer_silent_seconds{peer='2'}", 20),
            new Fault("PeerSilent", 8, Map.of(SILENCES, seconds -> seconds / 10)),
            new Fault(
                    "PeerSilent",
                    9,
                    Map.of(
                            "peer_silent_seconds{peer='2'}",
                            seconds -> seconds,
                            "peer_stopped{peer='2'}",
                            seconds -> 1)),
            new Fault("VoterMissing", 14, "groups{condition='LACKING_VOTER'}", 3),
            new Fault("VoterBehind", 6, "peer_lagging_voters{peer='2'}", 40),
            new Fault("Failovers", 22, Map.of(FAILOVERS, seconds -> seconds / 60)),
            new Fault(
                    "DiskFull", 5, Map.of("disk_full", seconds -> 1, "groups{condition='NO_MAJORITY'}", seconds -> 3)),
            new Fault(
                    "FilesExhausted",
                    5,
                    Map.of("files_exhausted", seconds -> 1, "peer_silent_seconds{peer='2'}", seconds -> seconds)),
            new Fault("DiskFillsUp", 9, "disk_free_bytes", 1_000_000),
            new Fault("DiskHangs", 5, Map.of("sync_pending_seconds", seconds -> 9, "slow{part='disk'}", seconds -> 1)),
            new Fault("DiskSlow", 5, "slow{part='disk'}", 1),
            new Fault(
                    "StateSlow",
                    5,
                    Map.of(
                            "slow{part='states'}", seconds -> seconds / 15 % 2,
                            "groups{condition='LAGGING'}", seconds -> 1 - seconds / 15 % 2)),
            new Fault("LoopBlocked", 5, "loop_blocked_seconds", 9),
            new Fault("NetworkSlow", 5, "slow{part='network'}", 1),
            new Fault("LineFull", 5, "peer_full_seconds{peer='2'}", 4),
            new Fault("Overload", 9, Map.of(REFUSALS, seconds -> 1000 * seconds)),
            new Fault(
                    "WritesUnknown",
                    9,
                    Map.of("requests_total{operation='write',outcome='UNKNOWN'}", seconds -> seconds)),
            new Fault("MemberFault", 5, "faults", 1),
            new Fault("FileDamaged", 5, "damaged", 1),
            new Fault("MoveStuck", 65, "groups{condition='MOVING'}", 1),
            new Fault("CertificateEnds", 5, "certificate_ends_soon", 1));

    /** The faults of whole processes. */
    private static final List<String> OTHER_ALERTS = List.of("NoTargets", "ProcessDown", "Restarts");

    /** One sample of these is normal, for instance during a planned close. */
    private static final List<String> PASSING_FAULTS = List.of(
            "NotReady",
            "NoMajority",
            "NoLeader",
            "CatalogUnavailable",
            "VoterBehind",
            "DiskSlow",
            "StateSlow",
            "NetworkSlow",
            "LineFull");

    @TempDir
    Path directory;

    private final List<String> tests = new ArrayList<>();
    private int interval;
    private boolean isRough;

    @Test
    void each_alert_has_a_fault() throws IOException {
        List<String> tested = new ArrayList<>(OTHER_ALERTS);
        FAULTS.forEach(fault -> tested.add(fault.alert()));

        assertThat(Pattern.compile("alert: Keel(\\w+)")
                        .matcher(Files.readString(RULES))
                        .results())
                .map(found -> found.group(1))
                .hasSameElementsAs(tested);
    }

    /* A rough run loses each fourth scrape, and restarts the process in its third minute. */
    @ParameterizedTest
    @CsvSource({"5, true", "15, false", "15, true", "60, false", "60, true"})
    @LongRun
    void each_fault_raises_only_its_alert(int seconds, boolean hasGaps) throws IOException {
        interval = seconds;
        isRough = hasGaps;
        FAULTS.forEach(fault -> expect(fault.alert(), fault.minutes(), process("a", fault.minutes(), fault.series())));
        expect("", 20, process("a", 20, Map.of()));
        expect(
                "",
                20,
                process("a", 20, Map.of(REFUSALS, now -> now >= 300 ? 500 : 0, FAILOVERS, now -> now >= 300 ? 90 : 0)));
        expect(
                "",
                20,
                process("a", 20, Map.of(SILENCES, now -> now >= 300 ? 1 : 0, "slow{part='processors'}", now -> 1)));

        FAULTS.stream()
                .filter(fault -> PASSING_FAULTS.contains(fault.alert()))
                .forEach(fault -> expect("", 10, stopAfterOneSample(fault)));

        expect("NoTargets", 7, series("up", "other", "b", 7, now -> 1, now -> false));
        expect("ProcessDown", 7, series("up", "keel", "a", 7, now -> 0, now -> false));
        expect("Restarts", 20, process("a", 20, Map.of("turn_seconds_count", now -> now % 100)));
        expect("Restarts", 20, series("up", "keel", "a", 20, now -> now / 60 % 3 == 0 ? 1 : 0, now -> false));
        // Each process wins the elections of each ninth minute.
        expect(
                "Failovers",
                25,
                IntStream.range(0, 3)
                        .mapToObj(id -> process("p" + id, 25, Map.of(FAILOVERS, now -> (now + 180 * id) / 540)))
                        .collect(joining()));

        Path file = Files.writeString(
                directory.resolve("test.yml"),
                "rule_files: ['%s']\nevaluation_interval: %ds\ntests:\n%s"
                        .formatted(RULES, Math.max(15, interval), String.join("", tests)));
        Promtool.check(file, "test", "rules", file.toString());
    }

    private void expect(String alert, int minutes, String input) {
        tests.add("""
                - name: '%s %d'
                  interval: %ds
                  input_series:
                %s\
                  promql_expr_test:
                  - expr: group by (alertname) (count_over_time(ALERTS{alertstate="firing"}[%dm]))
                    eval_time: %dm
                    exp_samples: [%s]
                """.formatted(
                        alert,
                        tests.size(),
                        interval,
                        input,
                        minutes,
                        minutes,
                        alert.isEmpty() ? "" : "{labels: '{alertname=\"Keel" + alert + "\"}', value: 1}"));
    }

    private String stopAfterOneSample(Fault fault) {
        IntPredicate isDown = now -> now > 300 && now < 540;
        return series("up", "keel", "a", 10, now -> isDown.test(now) ? 0 : 1, now -> false)
                + fault.series().entrySet().stream()
                        .map(each -> series(
                                "keel_" + each.getKey(),
                                "keel",
                                "a",
                                10,
                                now -> now == 300
                                        ? each.getValue().applyAsInt(now)
                                        : each.getKey().equals("ready") ? 1 : 0,
                                isDown))
                        .collect(joining());
    }

    private String process(String instance, int minutes, Map<String, IntUnaryOperator> faulty) {
        Map<String, IntUnaryOperator> all = new LinkedHashMap<>(Map.of(
                "ready", now -> 1,
                "disk_free_bytes", now -> 2_000_000_000,
                "log_bytes", now -> 1_000_000,
                "turn_seconds_count", now -> now));
        all.putAll(faulty);
        IntPredicate isLost = now -> isRough && now / interval % 4 == 3;
        StringBuilder text = new StringBuilder(
                series("up", "keel", instance, minutes, now -> isLost.test(now) ? 0 : 1, now -> false));
        all.forEach((name, values) -> {
            boolean isCounter = name.matches(".*_(total|count)\\b.*");
            IntUnaryOperator restarting = now -> values.applyAsInt(now)
                    - (isRough && isCounter && now >= 130 && !faulty.containsKey("turn_seconds_count")
                            ? values.applyAsInt(130)
                            : 0);
            text.append(series("keel_" + name, "keel", instance, minutes, restarting, isLost));
        });
        return text.toString();
    }

    private String series(
            String name, String job, String instance, int minutes, IntUnaryOperator values, IntPredicate isLost) {
        String labels = "{job='" + job + "',instance='" + instance + "'";
        String samples = IntStream.iterate(0, now -> now <= 60 * minutes, now -> now + interval)
                .mapToObj(now -> isLost.test(now) ? "stale" : Integer.toString(values.applyAsInt(now)))
                .collect(joining(" "));
        return "  - {series: \"%s\", values: '%s'}\n"
                .formatted(name.contains("{") ? name.replace("{", labels + ",") : name + labels + "}", samples);
    }
}
