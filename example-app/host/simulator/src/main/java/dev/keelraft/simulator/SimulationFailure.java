package dev.keelraft.simulator;

import java.nio.file.Path;
import java.util.Arrays;
import java.util.List;
import java.util.Optional;

/**
 * Signals that a run of a simulation has violated a rule. The message names the rule and the seed, lists the shortest
 * failing <i>story</i> (sequence of commands and faults) that the simulator found, and links to an HTML page that
 * replays it.
 */
public final class SimulationFailure extends AssertionError {
    private static final long serialVersionUID = 1L;

    private final long seed;
    private final transient List<String> story;
    private final transient Optional<Path> page;

    SimulationFailure(long seed, Problem problem, List<String> story, Optional<Path> page) {
        super(messageOf(seed, problem, story, page), problem.getCause());
        this.seed = seed;
        this.story = List.copyOf(story);
        this.page = page;
        Arrays.stream(problem.getSuppressed()).forEach(this::addSuppressed);
    }

    private static String messageOf(long seed, Problem problem, List<String> story, Optional<Path> page) {
        StringBuilder text = new StringBuilder(String.valueOf(problem.getMessage()));
        text.append("\nTo run it again: -D" + GroupSimulation.SEED + "=").append(seed);
        if (!story.isEmpty()) {
            text.append("\nThe shortest story:\n  ").append(String.join("\n  ", story));
        }
        page.ifPresent(file -> text.append("\nTo watch it: ").append(file.toUri()));
        return text.toString();
    }

    /** Returns the seed of the run. */
    public long seed() {
        return seed;
    }

    /**
     * Returns the steps that lead to the failure, one line for each step. The list is empty if the store failed the
     * file checks, which run without a group.
     */
    public List<String> story() {
        return story;
    }

    /**
     * Returns the HTML file that replays the story in the playground; empty if there is no story, or if the file could
     * not be written.
     */
    public Optional<Path> page() {
        return page;
    }
}
