package dev.keelraft.testkit;

import dev.keelraft.testkit.Violation.Rule;
import java.util.function.Function;
import java.util.function.Supplier;
import java.util.random.RandomGenerator;

/** The state machine of a run, and the generators of its requests. */
record Service(
        Supplier<Instance> instances,
        Function<RandomGenerator, byte[]> commands,
        Function<RandomGenerator, byte[]> queries) {
    /** Calls the user's code, and turns what it throws into a violation. */
    static <T> T call(Supplier<String> what, Supplier<T> code) {
        try {
            return code.get();
        } catch (RuntimeException | AssertionError thrown) {
            throw new Violation(Rule.NO_FAILURE, what.get() + " has failed: " + thrown, thrown);
        }
    }

    byte[] command(Dice dice) {
        byte[] command = call(
                () -> "the generator of commands", () -> commands.apply(dice).clone());
        if (command.length == 0) {
            throw new Violation(
                    Rule.NO_FAILURE,
                    "the generator of commands has returned no bytes: the kernel refuses an empty command");
        }
        return command;
    }

    byte[] question(Dice dice) {
        return call(() -> "the generator of queries", () -> queries.apply(dice).clone());
    }
}
