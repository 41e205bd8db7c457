package dev.keelraft.groups.compare;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.keelraft.testsupport.LongRun;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.PrintStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.condition.EnabledOnOs;
import org.junit.jupiter.api.condition.OS;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class ComparisonTest {
    private final ByteArrayOutputStream out = new ByteArrayOutputStream();
    private final ByteArrayOutputStream progress = new ByteArrayOutputStream();

    private int run(String... args) {
        return Comparison.run(new PrintStream(out, true, UTF_8), new PrintStream(progress, true, UTF_8), args);
    }

    /** Runs one short turn of each row, which must succeed. */
    private void runBriefly(Path directory, String... flags) {
        Stream<String> brief = Stream.of(
                "--turns=1",
                "--seconds=0.1",
                "--options=-XX:+UseSerialGC -XX:TieredStopAtLevel=1",
                "--directory=" + directory);
        int status = run(Stream.concat(Stream.of(flags), brief).toArray(String[]::new));
        assertThat(status).as(progress.toString(UTF_8)).isZero();
    }

    @Test
    void the_start_of_a_member_does_not_rewrite_the_settings_that_another_one_reads(@TempDir Path home)
            throws IOException {
        Side side = new DragonboatSide("dragonboat", List.of());
        Side.Setup setup = new Side.Setup(1000, Side.Purpose.LOADS);
        Path settings = home.resolve("dragonboat-soft-settings.json");
        side.configure(setup, home);
        assertThat(settings).content(UTF_8).contains("\"IncomingProposalQueueLength\": 512");

        Files.delete(settings);
        side.member(2, setup, home);
        assertThat(settings).doesNotExist();
    }

    @Test
    @LongRun
    @EnabledOnOs(OS.LINUX)
    void a_tiny_comparison_of_keel_alone_fills_each_table(@TempDir Path directory) {
        runBriefly(
                directory,
                "--sides=keel",
                "--rows=6:128x1,6:readx8,6:readx8a,6:1024x8s,6:128x8:half,6:128x8:fresh,6:idle,6:memory,6:kill",
                "--warm-up=0.1",
                "--idle=0.2",
                "--fresh=0.3",
                "--starts=1",
                "--threads");

        assertThat(progress.toString(UTF_8)).contains("each member has the acknowledged writes");
        for (String what : List.of(
                "128 B, 1 in flight",
                "reads, 8 in flight",
                "reads at all processes, 8 in flight",
                "1 KiB, skewed, 8 in flight",
                "reads, 8 in flight \\| allocated",
                "128 B, 8 in flight, 0 to 0.3 s",
                "128 B, 8 in flight, 0.15 to 0.3 s",
                "threads of a process",
                "live heap of a process, MiB",
                "restart until caught up, s")) {
            assertThat(out.toString(UTF_8)).containsPattern("\\| 6 \\| " + what + " \\| [\\d,.]*[1-9][\\d,.]* \\|\n");
        }
        assertThat(out.toString(UTF_8))
                .contains(
                        "| 6 | an idle process",
                        "| 6 | **not warm** after",
                        "| 6 | 128 B, 8 in flight, half | keel | ");
    }

    @Test
    @LongRun
    @EnabledOnOs(OS.LINUX)
    void a_side_that_forwards_writes_to_its_only_group_and_finds_the_leader_with_a_listener(@TempDir Path directory) {
        runBriefly(directory, "--sides=keel-forward-watch", "--rows=1:128x1", "--warm-up=0");

        assertThat(out.toString(UTF_8)).containsPattern("\\| 1 \\| 128 B, 1 in flight \\| [\\d,.]*[1-9][\\d,.]* \\|\n");
    }

    @Test
    @LongRun
    @EnabledOnOs(OS.LINUX)
    void keel_loop_takes_part_in_the_rows_with_one_group(@TempDir Path directory) {
        runBriefly(directory, "--sides=keel-loop", "--rows=1:4096x94,1:readx8a,3:128x1", "--warm-up=0");

        assertThat(progress.toString(UTF_8)).contains("each member has the acknowledged writes");
        assertThat(out.toString(UTF_8))
                .containsPattern("\\| 1 \\| 4 KiB, 94 in flight \\| [\\d,.]*[1-9][\\d,.]* \\|\n")
                .contains("not measured, because it runs one group");
    }

    @Test
    @LongRun
    @EnabledOnOs(OS.LINUX)
    void the_same_processes_take_writes_without_a_line_and_then_through_relays(@TempDir Path directory) {
        runBriefly(
                directory,
                "--sides=keel",
                "--rows=1:4096x94,1:4096:line-half,1:4096:line-twice",
                "--line-turns=1",
                "--line=0.1",
                "--warm-up=0.1");

        assertThat(out.toString(UTF_8))
                .contains("| 1 | 4 KiB, 94 in flight | ", "| 1 | 4 KiB, half of the link | keel | ");
        // No machine is so fast that the line carries more than its capacity.
        String twice = out.toString(UTF_8).replaceFirst("(?s).*twice the link \\| keel \\| (\\S+) .*", "$1");
        assertThat(Double.parseDouble(twice)).isStrictlyBetween(0.0, 100.0);
    }

    @ParameterizedTest
    @CsvSource({"1:1000:line-half, 6250", "2:1000:line-twice, 25000", "3:1000:line-twice, 37500"})
    void the_rate_on_a_line_follows_from_the_commands_that_one_process_receives(String text, double rate) {
        Row row = Row.parse(text);

        assertThat(row.lineRate()).isEqualTo(rate);
        assertThat(row).hasToString(text);
    }

    @Test
    void the_report_of_a_line_has_the_useful_bytes_and_each_kind_of_failure() {
        Options options = Options.parse("--rows=1:12500:line-twice", "--line-turns=1");
        Results results = new Results(new PrintStream(progress, true, UTF_8));
        long[] answer = {3200, 4800, 4_000_000_000L, 4000, 40_000_000, 2800, 3_500_000_000L, 400};
        results.recorder(options.rows().get(0), "a").turn(Turn.of(List.of(answer), new Usage(4, 1, 1, Map.of(), 0), 0));

        assertThat(new Report(options, List.of("a"), results).markdown())
                .contains("| side | useful bytes | refused | unknown | late | p50 | p99 |")
                .contains("| 1 | 12500 B, twice the link | a | 80 | 50 | 10 | 5 | 40 | 3,500 |")
                .doesNotContain("**");
    }

    @ParameterizedTest
    @CsvSource(
            delimiter = '|',
            value = {
                "--turn 3 | unknown flag: --turn",
                "--turns --threads | --turns needs a value",
                "--turns 0 | invalid --turns '0'",
                "--turns 1 --turns=2 | --turns is given twice",
                "--seconds 1s | invalid --seconds '1s'",
                "--rows 100:128 | invalid row '100:128'",
                "--rows 100:idle:half | invalid row '100:idle:half'",
                "--rows 1:read:line-half | invalid row '1:read:line-half'",
                "--rows 1:4096x94:line-twice | invalid row '1:4096x94:line-twice'",
                "--rows 30000:idle | at most 20000 groups",
                "--sides keel,keel | --sides has keel twice",
                "--sides dragonbot | invalid side 'dragonbot'",
                "--keel-g1.options -Xmx1g | --keel-g1.options fits none of the --sides",
                "--options -Xms1g -Xmx1g | unexpected argument '-Xmx1g'",
                "--classpath no-such.jar | no-such.jar does not exist",
                "--sides ratis --settings log=pebble | --settings fits none of the --sides",
                "--sides jraft --jraft.settings applyBatch | invalid setting 'applyBatch' of jraft",
                "--settings log=rocks | invalid setting 'log=rocks'"
            })
    void a_wrong_flag_is_named_before_anything_runs(String flags, String message) {
        assertThat(run(flags.split(" ", -1))).isEqualTo(2);
        assertThat(progress.toString(UTF_8)).contains(message);
    }

    @Test
    void a_flag_for_one_side_replaces_the_flag_for_all() {
        Options options = Options.parse("--sides=keel,keel-b", "--options=-Da=1", "--keel-b.options=-Db=1 -Dc=1");

        assertThat(options.sides())
                .map(side ->
                        side.describe(new Side.Setup(1, Side.Purpose.LOADS)).replaceFirst(".* with ", ""))
                .containsExactly("`-Xmx1g -Da=1`", "`-Xmx1g -Db=1 -Dc=1`");
    }

    @Test
    void a_java_library_takes_no_part_in_rows_that_its_settings_do_not_fit() {
        Options options = Options.parse("--sides=ratis", "--rows=101:128x1,3:idle,3:kill");
        Results results = new Results(new PrintStream(progress, true, UTF_8));
        Cluster cluster = new Cluster(options.sides().get(0), Path.of("no-such-directory"));

        new Schedule(options, List.of(cluster), results).run();

        assertThat(results.hasFailed()).isFalse();
        assertThat(results.notes()).hasSize(3).allMatch(note -> note.contains("not measured, because"));
    }

    @Test
    void a_lost_or_invented_write_fails_the_check() throws IOException {
        Ledger ledger = new Ledger();
        ledger.add(10, 2);

        ledger.check(10);
        ledger.check(12);
        assertThatThrownBy(() -> ledger.check(9)).hasMessageContaining("has applied 9");
        assertThatThrownBy(() -> ledger.check(13)).hasMessageContaining("has applied 13");
    }

    @Test
    void the_report_divides_neighbouring_turns_and_adds_up_the_members() {
        Options options = Options.parse("--rows=100:128x64", "--turns=3");
        Row row = options.rows().get(0);
        Results results = new Results(new PrintStream(progress, true, UTF_8));
        List.of(100, 400, 200).forEach(done -> results.recorder(row, "a").turn(turn(done)));
        List.of(500, 400, 600).forEach(done -> results.recorder(row, "b").turn(turn(done)));

        assertThat(new Report(options, List.of("a", "b"), results).markdown())
                .contains("| 100 | 128 B, 64 in flight | 100 (75 to 150) | 250 (225 to 275) | 3 (2 to 4) |")
                .contains("| 100 | 128 B, 64 in flight | 1; 7 | 1; 7 | 5,000 (JIT 25 %) | 2,000 (JIT 25 %) |");
    }

    @Test
    void a_fixed_rate_follows_its_load_at_full_speed_and_is_half_of_the_median_there() {
        Options options = Options.parse("--rows=100:128x64:half,100:128x64", "--turns=3");
        assertThat(options.rows()).map(Row::toString).containsExactly("100:128x64", "100:128x64:half");
        Results results = new Results(new PrintStream(progress, true, UTF_8));
        List.of(100, 800, 200)
                .forEach(done -> results.recorder(options.rows().get(0), "a").turn(turn(done)));
        results.recorder(options.rows().get(1), "a")
                .turn(Turn.of(
                        List.of(new long[] {100, 0, 2_000_000_000, 0, 2_000_000, 50, 21_000_000, 49, 90_000_000, 1}),
                        new Usage(2, 1, 1, Map.of(), 0),
                        0));

        assertThat(new Report(options, List.of("a"), results).markdown())
                .contains("| 100 | 128 B, 64 in flight, half | a | 50 | 2 | 21 | 90 | 3 | 10,000 |");
    }

    @Test
    void the_report_has_the_whole_load_of_new_processes_and_its_parts() {
        Options options = Options.parse("--rows=100:128x64:fresh", "--starts=1");
        Results results = new Results(new PrintStream(progress, true, UTF_8));
        results.recorder(options.rows().get(0), "a").start(new FreshStart(List.of(turn(100), turn(300), turn(800))));

        assertThat(new Report(options, List.of("a"), results).markdown())
                .contains("""
                        | 100 | 128 B, 64 in flight, 0 to 60 s | 200 |
                        | 100 | 128 B, 64 in flight, 0 to 10 s | 50 |
                        | 100 | 128 B, 64 in flight, 10 to 30 s | 150 |
                        | 100 | 128 B, 64 in flight, 30 to 60 s | 400 |
                        """)
                .contains("| 100 | 128 B, 64 in flight, 0 to 60 s | 1; 7 | 2,500 (JIT 25 %) |")
                .doesNotContain("**");
    }

    @Test
    void the_report_calls_a_side_warm_only_if_the_jit_has_a_small_share_in_each_load() {
        Options options = Options.parse("--rows=100:128x64,100:128x1", "--turns=1");
        Row many = options.rows().get(0);
        Row one = options.rows().get(1);
        Results results = new Results(new PrintStream(progress, true, UTF_8));
        results.warmUp(100, "a", new WarmUp(30, 2, Map.of(many, 2.0, one, 9.9)));
        results.warmUp(100, "b", new WarmUp(60, 2, Map.of(many, 2.0, one, 12.0)));
        results.warmUp(100, "c", new WarmUp(1, 2, Map.of(many, 2.0)));
        results.recorder(one, "b").turn(turn(100));

        assertThat(new Report(options, List.of("a", "b", "c", "go"), results).markdown())
                .contains("| 100 | warm after 30 s: JIT 9 % | **not warm** after 60 s: JIT 12 %"
                        + " | **not warm** after 1 s: JIT 2 % | - |")
                .contains("- b was **not warm** in the turns of 100:128x1.")
                .doesNotContain("- a was");
    }

    @Test
    void the_report_says_that_turns_are_missing() {
        Options options = Options.parse("--rows=100:128x64", "--turns=2");
        Results results = new Results(new PrintStream(progress, true, UTF_8));
        results.recorder(options.rows().get(0), "a").turn(turn(100));

        assertThat(new Report(options, List.of("a"), results).markdown()).contains("a, 100:128x64: **only 1 of");
    }

    /** One member does a tenth of the requests. It takes two seconds, and 7 ms for each. */
    private static Turn turn(int done) {
        long slow = done / 10;
        return Turn.of(
                List.of(
                        new long[] {slow, 0, 2_000_000_000, 0, 7_000_000, slow},
                        new long[] {done - slow, 0, 1_000_000_000, 0, 1_000_000, done - slow}),
                new Usage(2, 1, 1, Map.of("JIT", 0.25), 0),
                0);
    }
}
