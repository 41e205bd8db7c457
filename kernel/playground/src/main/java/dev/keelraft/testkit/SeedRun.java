package dev.keelraft.testkit;

import dev.keelraft.EtcdBehaviour;
import java.util.Map;

/** A run of the simulator, with the names that {@link SimulationMain} gives to its options. */
final class SeedRun {
    /** The lowest and the highest value of each number. A larger run would keep the browser busy for too long. */
    private static final Map<String, long[]> RANGES = Map.of(
            "members", new long[] {1, 15},
            "clients", new long[] {0, 100},
            "millis", new long[] {0, 600_000},
            "faults", new long[] {0, 6_000});

    private SeedRun() {}

    /**
     * Runs the simulator.
     *
     * @param options {@code seed}, and any of {@code schedule}, {@code members}, {@code clients}, {@code millis}, {@code
     *     faults} and {@code hosts}; {@code without} names a constant of {@code Deviation} that is off
     * @throws IllegalArgumentException if an option is unknown or invalid
     */
    static Report of(Map<String, String> options) {
        SimulationOptions chosen = SimulationOptions.defaults().withTrace();
        for (Map.Entry<String, String> option : options.entrySet()) {
            chosen = with(chosen, option.getKey(), option.getValue());
        }
        long seed = Address.number("seed", options.getOrDefault("seed", ""), Long.MIN_VALUE, Long.MAX_VALUE);
        String schedule = options.get("schedule");
        return schedule == null ? Simulation.run(chosen, seed) : Simulation.run(chosen, seed, parse(schedule));
    }

    private static SimulationOptions with(SimulationOptions chosen, String name, String value) {
        long[] range = RANGES.get(name);
        if (range != null) {
            return chosen.withArgument(name, Long.toString(Address.number(name, value, range[0], range[1])));
        }
        return switch (name) {
            case "seed", "schedule", "at" -> chosen;
            case "hosts" -> chosen.withArgument(name, value);
            case "without" -> chosen.withConfig(EtcdBehaviour.without(value)).withoutPromises();
            default ->
                throw new IllegalArgumentException("unknown option '" + name
                        + "'; a seed takes schedule, members, clients, millis, faults, hosts, without and at");
        };
    }

    private static Schedule parse(String schedule) {
        try {
            return Schedule.parse(schedule.equals("none") ? "" : schedule);
        } catch (IllegalArgumentException invalid) {
            throw new IllegalArgumentException(
                    "invalid schedule '" + schedule
                            + "'; expected none, or at:KIND:member:other:amount:millis,... without a negative time",
                    invalid);
        }
    }
}
