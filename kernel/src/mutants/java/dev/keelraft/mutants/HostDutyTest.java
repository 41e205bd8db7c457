package dev.keelraft.mutants;

import static org.assertj.core.api.Assertions.assertThat;

import dev.keelraft.testkit.Violation.Rule;
import dev.keelraft.testsupport.Checkout;
import dev.keelraft.testsupport.LongRun;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

/**
 * Tests that the simulator notices a host that neglects a duty. {@link #DUTIES} lists what the documentation requires
 * of a host. The fault of a row is an entry in {@code kernel/src/mutants} that makes the simulated hosts
 * neglect the duty. If you document a new duty, add a row with a fault.
 */
@LongRun
class HostDutyTest {
    /** The number of seeds until a fault must be found; most need fewer than ten. */
    private static final int RUNS = 1_000;

    private static final String CONTRACT = "docs/ready.md";
    private static final String HOST = "docs/host.md";
    private static final String READY = "src/main/java/dev/keelraft/Ready.java";
    private static final String NODE = "src/main/java/dev/keelraft/RawNode.java";
    private static final String STORAGE = "src/main/java/dev/keelraft/Storage.java";
    private static final String CONFIG = "src/main/java/dev/keelraft/RaftConfig.java";

    /**
     * A duty.
     *
     * @param page the documenting file, relative to the folder of the kernel
     * @param text the text on the page, or its beginning
     * @param fault the number of the planted fault that neglects it
     * @param breaks the rule that this fault violates
     */
    record Duty(String page, String text, int fault, Rule breaks) {
        @Override
        public String toString() {
            return page + ": " + text + " (fault " + fault + ", " + breaks + ")";
        }
    }

    private static final List<Duty> DUTIES = List.of(
            new Duty(CONTRACT, "| `messages` | send them |", 231, Rule.LIVENESS),
            new Duty(CONTRACT, "Each batch must be atomic", 236, Rule.LOG_RECOVERY),
            new Duty(CONTRACT, "Sync all of it if `mustSync`", 206, Rule.LOG_RECOVERY),
            new Duty(CONTRACT, "when this Ready and all before it are durable", 202, Rule.DURABLE_BEFORE_PROMISED),
            new Duty(CONTRACT, "store it in the same batch; install it", 205, Rule.STATE_MACHINE_SAFETY),
            new Duty(CONTRACT, "apply each entry once, in order", 211, Rule.STATE_MACHINE_SAFETY),
            new Duty(CONTRACT, "in their order, alike on every member", 233, Rule.MEMBERSHIP),
            new Duty(CONTRACT, "serve the reads | when their `index` is applied", 209, Rule.LINEARIZABILITY),
            new Duty(CONTRACT, "ask again, or tell the client", 235, Rule.LIVENESS),
            new Duty(CONTRACT, "when it is stored, sent, installed and applied", 203, Rule.STATE_MACHINE_SAFETY),
            new Duty(HOST, "let it join under a new id", 238, Rule.NO_FAILURE),
            new Duty(READY, "<td>{@link #messages()}</td><td>send</td>", 231, Rule.LIVENESS),
            new Duty(READY, "<td>store as one batch, which must be atomic</td>", 207, Rule.LOG_RECOVERY),
            new Duty(READY, "<td>{@link #messagesAfterPersist()}</td><td>send</td>", 201, Rule.DURABLE_BEFORE_PROMISED),
            new Duty(READY, "<td>install in the state machine</td>", 205, Rule.STATE_MACHINE_SAFETY),
            new Duty(READY, "<td>{@link #committedEntries()}</td>", 234, Rule.NO_FAILURE),
            new Duty(
                    READY,
                    "<td>serve the reads</td><td>when their index has been applied</td>",
                    209,
                    Rule.LINEARIZABILITY),
            new Duty(READY, "<td>ask again, or tell the client</td>", 235, Rule.LIVENESS),
            new Duty(NODE, "Confirms that everything in a Ready is done", 203, Rule.STATE_MACHINE_SAFETY),
            new Duty(NODE, "and then calls {@link #advance}", 232, Rule.LIVENESS),
            new Duty(NODE, "only for the reads that arrived before this call", 3611, Rule.LINEARIZABILITY),
            new Duty(NODE, "Give each question a number that the answer repeats", 3612, Rule.LINEARIZABILITY),
            new Duty(NODE, "or if no quorum confirms in time", 3614, Rule.LIVENESS),
            new Duty(STORAGE, "and calls {@link RawNode#entriesFetched}", 239, Rule.LIVENESS),
            new Duty(CONFIG, "<em>before any other call</em>", 237, Rule.LINEARIZABILITY));

    /** The faults that only few runs show, each with a seed shortly before such a run. */
    private static final Map<Integer, Long> RARE = Map.of(236, 73L, 237, 1676L, 238, 204L);

    static Stream<Duty> duties() {
        return DUTIES.stream();
    }

    @ParameterizedTest(name = "{0}")
    @MethodSource("duties")
    void a_host_that_neglects_a_duty_breaks_a_rule(Duty duty) throws IOException, ReflectiveOperationException {
        Path root = Checkout.ROOT;
        Mutant mutant = MutantCatalog.read(root).stream()
                .filter(one -> one.number() == duty.fault())
                .findFirst()
                .orElseThrow();
        TreeMap<String, Long> others = new TreeMap<>();
        try (PlantedFault fault = new PlantedFault(root, mutant)) {
            long first = RARE.getOrDefault(duty.fault(), 1L);
            for (long seed = first; seed < first + RUNS; seed++) {
                Optional<String> broken = fault.run(seed);
                if (broken.isPresent() && broken.get().startsWith(duty.breaks() + ":")) {
                    return;
                }
                if (broken.isPresent()) {
                    others.putIfAbsent(broken.get(), seed);
                }
            }
        }
        throw new AssertionError(
                "no violation of " + duty.breaks() + " in " + RUNS + " runs; other violations: " + others);
    }

    @Test
    void the_pages_say_what_the_table_says() throws IOException {
        for (Duty duty : DUTIES) {
            assertThat(page(duty.page())).as(duty.page()).contains(duty.text());
        }
    }

    @Test
    void each_duty_of_the_two_tables_of_ready_has_a_row() throws IOException {
        List<String> duties = new ArrayList<>();
        duties.addAll(parts(CONTRACT, "| --- | --- | --- | ---", " - ", " | | "));
        duties.removeIf(text -> text.contains("optional:"));
        duties.addAll(parts(READY, "<caption>The contract of Ready</caption>", "</table>", "<tr><td>"));
        assertThat(duties).hasSizeGreaterThan(10);
        for (String text : duties) {
            assertThat(DUTIES).as(text).anyMatch(duty -> text.contains(duty.text()));
        }
    }

    /** Returns the parts of a section that begin with a tag. */
    private static List<String> parts(String name, String from, String to, String tag) throws IOException {
        Matcher section = Pattern.compile(Pattern.quote(from) + "(.*?)" + Pattern.quote(to))
                .matcher(page(name));
        assertThat(section.find()).as("%s in %s", from, name).isTrue();
        List<String> parts = new ArrayList<>();
        for (String part : section.group(1).split(Pattern.quote(tag), -1)) {
            parts.add(tag + part);
        }
        return parts.subList(1, parts.size());
    }

    /** Returns the text of a file, without the stars and line breaks of comments. */
    private static String page(String name) throws IOException {
        Path file = Checkout.ROOT.resolve("kernel").resolve(name);
        return Files.readString(file).replaceAll("\\R\\s*\\* ?", " ").replaceAll("\\s+", " ");
    }
}
