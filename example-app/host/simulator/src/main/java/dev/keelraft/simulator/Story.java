package dev.keelraft.simulator;

import static java.util.Objects.requireNonNull;

import dev.keelraft.testkit.Dice;
import dev.keelraft.testkit.internal.UserBytes;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Function;
import java.util.function.Predicate;
import java.util.random.RandomGenerator;

/**
 * What happens to a group in one run. Each step makes sense without the others, so that a story can be shortened.
 *
 * @param seed also draws the delays of the network, the timeouts, and what a loss of power takes
 */
record Story(long seed, List<Step> steps) {
    private static final int STEPS = 120;
    private static final String RECOVERY = "all faults end, and each member is killed and started once";

    /** How many commands follow the permanent fault. */
    private static final int LAST_COMMANDS = 5;

    /** The last steps of each so many give one member their commands at the same time, so that it makes batches. */
    private static final int BURST_EVERY = 40;

    private static final int BURST_STEPS = 16;

    /** How many shorter stories are tried. */
    private static final int MOST_ATTEMPTS = 150;

    /**
     * What a step does. The text begins with the place of a member; a new member takes the place of the one that it
     * replaces.
     */
    enum Kind {
        COMMAND("gets the command "),
        KILL("is killed"),
        POWER_LOSS("loses power"),
        FAILED_COMMAND("fails at the end of its next command"),
        PAUSE("is paused for some seconds"),
        ISOLATE("is cut off"),
        LOSE_MESSAGES("and the others lose messages"),
        HEAL("and the others are connected, and start if they are down"),
        REPLACE("is replaced by a new member"),
        WRONG_CLOCK("restarts with a clock that is a day wrong"),
        RESTART("restarts, and is read before the next command"),
        WIPED_FOUNDERS("is killed, and the other two run for a while without their disks"),
        STAYS_DOWN("is killed, and stays down"),
        STAYS_CUT_OFF("stays cut off"),
        STAYS_DEAF("stays deaf: it sends, and receives nothing"),
        STAYS_MUTE("stays mute: it receives, and sends nothing"),
        STAYS_FLAPPING("loses and regains its links, again and again");

        /** The faults that never end. Only commands follow them. */
        static final List<Kind> PERMANENT = List.of(STAYS_DOWN, STAYS_CUT_OFF, STAYS_DEAF, STAYS_MUTE, STAYS_FLAPPING);

        private final String text;

        Kind(String text) {
            this.text = text;
        }
    }

    /**
     * One step, and the time until the next.
     *
     * @param place which of the three members it concerns, from 0 on
     */
    record Step(Kind kind, int place, byte[] command, int pauseMillis) {
        String text() {
            return kind.text + (kind == Kind.COMMAND ? UserBytes.textOf(command) : "");
        }
    }

    static Story of(long seed, Function<RandomGenerator, byte[]> generator, boolean isOnDisk, boolean hasJobs) {
        Dice dice = new Dice(seed);
        Dice forCommands = new Dice(dice.nextLong());
        List<Kind> faults = new ArrayList<>(List.of(
                Kind.KILL, Kind.ISOLATE, Kind.LOSE_MESSAGES, Kind.REPLACE, Kind.HEAL, Kind.HEAL, Kind.HEAL, Kind.HEAL));
        faults.addAll(isOnDisk ? List.of(Kind.POWER_LOSS, Kind.POWER_LOSS, Kind.FAILED_COMMAND) : List.of(Kind.KILL));
        faults.addAll(List.of(Kind.WRONG_CLOCK, Kind.RESTART, Kind.WIPED_FOUNDERS));
        faults.addAll(hasJobs ? List.of(Kind.PAUSE, Kind.PAUSE) : List.of());
        List<Step> steps = new ArrayList<>();
        for (int i = 0; i <= STEPS + LAST_COMMANDS; i++) {
            int place = dice.nextInt(Run.MEMBERS);
            if (i == STEPS) {
                steps.add(new Step(Kind.PERMANENT.get(dice.nextInt(Kind.PERMANENT.size())), place, new byte[0], 0));
            } else if (i < STEPS && dice.chance(170)) {
                steps.add(
                        new Step(faults.get(dice.nextInt(faults.size())), place, new byte[0], dice.between(0, 1_500)));
            } else {
                byte[] command =
                        requireNonNull(generator.apply(forCommands), "the generator of commands has returned null");
                int pause = dice.between(0, 100);
                boolean isInBurst = i < STEPS && i % BURST_EVERY >= BURST_EVERY - BURST_STEPS;
                steps.add(new Step(
                        Kind.COMMAND,
                        isInBurst ? i / BURST_EVERY % Run.MEMBERS : place,
                        command.clone(),
                        isInBurst ? 0 : pause));
            }
        }
        return new Story(seed, steps);
    }

    List<byte[]> commands() {
        return steps.stream()
                .filter(step -> step.kind == Kind.COMMAND)
                .map(Step::command)
                .toList();
    }

    /** Leaves out ever smaller runs of steps, as long as the story still fails. */
    Story shortest(Predicate<Story> fails) {
        List<Step> best = steps;
        int attempts = 0;
        for (int length = best.size(); length > 0; length = Math.min(length / 2, best.size())) {
            for (int end = best.size(); end > 0 && attempts < MOST_ATTEMPTS; end -= length, attempts++) {
                List<Step> shorter = new ArrayList<>(best);
                shorter.subList(Math.max(0, end - length), end).clear();
                best = fails.test(new Story(seed, shorter)) ? shorter : best;
            }
        }
        return new Story(seed, best);
    }

    List<String> lines() {
        List<String> lines = new ArrayList<>(List.of("the members 1, 2 and 3 bootstrap the group"));
        int[] ids = {1, 2, 3};
        int lastId = ids.length;
        for (Step step : steps) {
            if (Kind.PERMANENT.contains(step.kind)) {
                lines.add(RECOVERY);
            }
            String line = "member " + ids[step.place] + " " + step.text();
            if (step.kind == Kind.REPLACE) {
                ids[step.place] = ++lastId;
                line += ", " + lastId;
            }
            lines.add(line);
        }
        if (!lines.contains(RECOVERY)) {
            lines.add(RECOVERY);
        }
        return lines;
    }
}
