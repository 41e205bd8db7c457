package dev.keelraft.testkit;

import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/** Turns a failed run into the error that its user reads: the cause first, and all on one screen. */
final class Explanation {
    private static final int MAX_CALLS = 25;
    private static final int MAX_COMMANDS = 8;
    private static final Set<Violation.Rule> RULES_OF_A_SERVICE =
            Set.of(Violation.Rule.STATE_MACHINE_SAFETY, Violation.Rule.LINEARIZABILITY, Violation.Rule.NO_FAILURE);

    private final SimulationOptions options;
    private final Report failed;
    private final List<String> lines = new ArrayList<>();

    private Explanation(SimulationOptions options, Report failed) {
        this.options = options;
        this.failed = failed;
    }

    static AssertionError of(SimulationOptions options, Report failed) {
        Explanation explanation = new Explanation(options, failed);
        Throwable cause = explanation.explain();
        return new AssertionError(String.join(System.lineSeparator(), explanation.lines), cause);
    }

    private @Nullable Throwable explain() {
        Optional<String> unseeded = failed.service().replayOfService().flatMap(Replay::unseededGenerator);
        Optional<Script.Failure> script =
                RULES_OF_A_SERVICE.contains(failed.violation().orElseThrow().rule())
                        ? failed.service().failingScript()
                        : Optional.empty();
        if (script.isEmpty() && unseeded.isEmpty()) {
            return shrinkRun();
        }
        script.ifPresentOrElse(this::describe, () -> describe(failed));
        lines.add(unseeded.map(
                        what -> "the run cannot be repeated, because the generator of " + what
                                + " ignores the seed: it must use only the random numbers that it is given, and not Arbitrary.sample() or a counter")
                .orElse("to repeat the run: "
                        + (failed.schedule().equals(Simulation.schedule(options, failed.seed()))
                                ? "Simulation.check(options, " + failed.seed() + "L);"
                                : failed.command())));
        return script.isPresent()
                ? script.get().violation().getCause()
                : failed.violation().orElseThrow();
    }

    private void describe(Script.Failure script) {
        List<String> calls = script.lines(options.names());
        lines.add(String.valueOf(script.violation().getMessage()));
        lines.add(
                "the state machine fails without a cluster" + (script.needsB() ? ", on two instances A and B:" : ":"));
        if (calls.size() > MAX_CALLS) {
            lines.add("  ... "
                    + write(failed, ".txt", "to see all " + calls.size() + " calls", String.join("\n", calls)));
        }
        calls.subList(Math.max(0, calls.size() - MAX_CALLS), calls.size()).forEach(call -> lines.add("  " + call));
    }

    private Violation shrinkRun() {
        Shrinker shrinker = new Shrinker(options, failed);
        shrinker.shrinkSoon(options.service().isPresent() || options.hasOwnHosts());
        Report smallest = shrinker.smallest();
        describe(smallest);
        lines.add("after " + smallest.millis() + " ms; to repeat the run: " + smallest.command(shrinker.changes()));
        if (shrinker.isIncomplete() && smallest.schedule().faults().size() > 1) {
            lines.add("shrinking has stopped at its budget; Simulation.shrink has none, and may remove more faults");
        }
        Report shown = Simulation.run(shrinker.options().withTrace(), failed.seed(), smallest.schedule());
        Violation violation = smallest.violation().orElseThrow();
        if (shown.violation().filter(violation::isRepeatedBy).isEmpty() || shown.millis() != smallest.millis()) {
            lines.set(0, String.valueOf(violation.unrepeatable().getMessage()));
            lines.add(
                    "a second run was different: a host must use no thread, clock or random numbers of its own, and keep no state between runs. The same holds for a state machine");
        } else {
            lines.add(write(shown, ".html", "to see the run", shown.picture()));
        }
        return violation;
    }

    private void describe(Report report) {
        lines.add(String.valueOf(report.violation().orElseThrow().getMessage()));
        report.service()
                .replayOfService()
                .filter(replay -> replay.position() > 0)
                .ifPresent(replay -> {
                    int count = replay.position();
                    lines.add(
                            count > MAX_COMMANDS
                                    ? "the last of " + count + " applied commands:"
                                    : "the applied commands:");
                    for (int position = Math.max(0, count - MAX_COMMANDS); position < count; position++) {
                        Replay.Step step = replay.step(position);
                        lines.add(
                                "  apply(" + step.index() + ", " + step.names().request(step.command()) + ") -> "
                                        + step.names().answer(Replay.bytes(step.answer())));
                    }
                });
    }

    /** Writes a file, and returns the line that leads to it. */
    private static String write(Report report, String suffix, String purpose, String content) {
        // Several tests can fail with one seed.
        String name = "seed-" + report.seed() + "-" + Long.toHexString(report.traceHash()) + suffix;
        try {
            Path file =
                    Files.createDirectories(Path.of("target", "simulations")).resolve(name);
            return purpose + ", open "
                    + Files.write(file, content.getBytes(StandardCharsets.UTF_8))
                            .toAbsolutePath();
        } catch (IOException e) {
            return "the file " + purpose + " could not be written: " + e;
        }
    }
}
