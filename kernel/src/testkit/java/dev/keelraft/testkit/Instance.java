package dev.keelraft.testkit;

import dev.keelraft.model.ConfChange;
import dev.keelraft.model.ConfState;
import dev.keelraft.testkit.Violation.Rule;
import java.util.Objects;
import java.util.function.BooleanSupplier;
import java.util.function.Function;
import java.util.function.Supplier;
import java.util.random.RandomGenerator;
import org.jspecify.annotations.Nullable;

/** One state machine with its invariant, and the generators that see it. What they throw becomes a violation that names the call. */
record Instance(
        StateMachine machine,
        BooleanSupplier invariant,
        Function<RandomGenerator, byte[]> commands,
        Function<RandomGenerator, byte[]> questions,
        Names names) {
    /** A committed change, and the members after it. */
    record Change(ConfChange change, ConfState members) {}

    byte[] apply(long index, byte[] command) {
        return call(() -> "apply of " + names.request(command), () -> orEmpty(machine.apply(index, command)));
    }

    void applyChange(long index, Change change) {
        call(() -> "applyChange of " + change.change(), () -> {
            machine.applyChange(index, change.change(), change.members());
            return true;
        });
    }

    byte[] query(byte[] question) {
        return call(() -> "the query " + names.request(question), () -> orEmpty(machine.query(question.clone())));
    }

    static byte[] orEmpty(byte @Nullable [] answer) {
        return answer == null ? new byte[0] : answer;
    }

    byte[] snapshot() {
        return call(() -> "snapshot", () -> Objects.requireNonNull(machine.snapshot(), "it has returned null"));
    }

    void restore(byte[] snapshot) {
        call(() -> "restore", () -> {
            machine.restore(snapshot);
            return true;
        });
    }

    byte[] command(long seed) {
        byte[] command = call(
                () -> "the generator of commands",
                () -> commands.apply(new Dice(seed)).clone());
        if (command.length == 0) {
            throw new Violation(
                    Rule.NO_FAILURE,
                    "the generator of commands has returned no bytes: the kernel refuses an empty command");
        }
        return command;
    }

    byte[] question(long seed) {
        return call(
                () -> "the generator of queries",
                () -> questions.apply(new Dice(seed)).clone());
    }

    void checkInvariant(Supplier<String> where) {
        try {
            if (invariant.getAsBoolean()) {
                return;
            }
        } catch (RuntimeException | AssertionError thrown) {
            throw new Violation(
                    Rule.STATE_MACHINE_SAFETY, "the invariant is broken " + where.get() + ": " + thrown, thrown);
        }
        throw new Violation(Rule.STATE_MACHINE_SAFETY, "the invariant is broken " + where.get());
    }

    /** Checks the invariant of a copy. The original has kept it, so a failure names the duty. */
    void checkInvariant(Supplier<String> when, Duty duty) {
        try {
            checkInvariant(when);
        } catch (Violation broken) {
            throw broken.explained(duty.text());
        }
    }

    /** Calls the user's code, and turns what it throws into a violation. */
    static <T> T call(Supplier<String> what, Supplier<T> code) {
        try {
            return code.get();
        } catch (RuntimeException | AssertionError thrown) {
            throw new Violation(Rule.NO_FAILURE, what.get() + " has failed: " + thrown, thrown);
        }
    }
}
