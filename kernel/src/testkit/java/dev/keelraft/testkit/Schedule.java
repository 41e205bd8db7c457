package dev.keelraft.testkit;

import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collections;
import java.util.List;
import java.util.stream.Collectors;

/**
 * The faults of a run.
 *
 * @param faults the faults, ordered by time
 */
public record Schedule(List<Fault> faults) {
    /** No faults. */
    public static final Schedule NONE = new Schedule(List.of());

    /** Sorts the faults by time. */
    public Schedule(List<Fault> faults) {
        List<Fault> sorted = new ArrayList<>(faults);
        Collections.sort(sorted);
        this.faults = List.copyOf(sorted);
    }

    /**
     * Draws a schedule. It uses only some kinds of faults, so that runs differ in what happens often and what never
     * happens.
     */
    static Schedule draw(SimulationOptions options, long seed) {
        List<Fault.Kind> allowed = new ArrayList<>(options.kinds());
        boolean aims = allowed.remove(Fault.Kind.AIMED) && Variety.of(seed) != Variety.FIXED;
        if (options.faultsPerMinute() == 0 || allowed.isEmpty()) {
            return NONE;
        }
        Dice dice = new Dice(~seed);
        List<Fault.Kind> kinds = new ArrayList<>();
        int share = dice.of(List.of(150, 350, 700, 1000));
        for (Fault.Kind kind : allowed) {
            if (dice.chance(share)) {
                kinds.add(kind);
            }
        }
        if (kinds.isEmpty()) {
            kinds.addAll(allowed);
        }
        long pause = 2L * 60_000 / options.faultsPerMinute();
        List<Fault> faults = new ArrayList<>();
        // Faults come in groups: protocols mostly fail when a second fault occurs during the recovery from the first.
        int grouping = dice.of(List.of(0, 300, 600));
        for (long at = dice.nextInt(1_500);
                at < options.millis();
                at += 1 + dice.nextInt(dice.chance(grouping) ? 200 : (int) pause)) {
            faults.add(new Fault(
                    at,
                    dice.of(kinds),
                    dice.nextInt(16),
                    dice.nextInt(64),
                    dice.nextInt(1000),
                    dice.of(List.of(50, 400, 1_500, 4_000)) + dice.nextInt(400)));
        }
        for (int left = aims ? dice.nextInt(4) : 0; left > 0; left--) {
            long at = dice.chance(700) ? 0 : options.millis() / dice.between(2, 6);
            faults.add(new Fault(
                    at, Fault.Kind.AIMED, 0, dice.nextInt(64), dice.between(400, 999), options.millis() - at));
        }
        return new Schedule(faults);
    }

    /** Returns this schedule without some of its faults. */
    Schedule without(int from, int to) {
        List<Fault> fewer = new ArrayList<>(faults.subList(0, from));
        fewer.addAll(faults.subList(to, faults.size()));
        return new Schedule(fewer);
    }

    /** Parses the text that {@link #toString()} returns. */
    public static Schedule parse(String text) {
        return text.isBlank()
                ? NONE
                : new Schedule(Arrays.stream(text.split(",")).map(Fault::parse).toList());
    }

    /** Returns the text that {@link #parse} reads. */
    @Override
    public String toString() {
        return faults.stream().map(Fault::toString).collect(Collectors.joining(","));
    }
}
