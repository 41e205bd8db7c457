package dev.keelraft.testkit;

import static dev.keelraft.testkit.internal.UserBytes.textOf;

import dev.keelraft.testkit.Violation.Rule;
import dev.keelraft.testkit.internal.UserBytes;
import java.util.Objects;
import java.util.function.BooleanSupplier;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/** One state machine with its invariant. What it throws becomes a violation that names the call. */
record Instance(StateMachine machine, BooleanSupplier invariant) {
    byte[] apply(long index, byte[] command) {
        return Service.call(() -> "apply of " + textOf(command), () -> orEmpty(machine.apply(index, command)));
    }

    byte[] query(byte[] question) {
        return Service.call(() -> "the query " + textOf(question), () -> orEmpty(machine.query(question.clone())));
    }

    static byte[] orEmpty(byte @Nullable [] answer) {
        return answer == null ? new byte[0] : answer;
    }

    byte[] snapshot() {
        return Service.call(() -> "snapshot", () -> Objects.requireNonNull(machine.snapshot(), "it has returned null"));
    }

    void restore(byte[] snapshot) {
        Service.call(() -> "restore", () -> {
            machine.restore(snapshot);
            return true;
        });
    }

    String state() {
        return UserBytes.stateOf(snapshot());
    }

    void checkInvariant(Supplier<String> where) {
        if (!Service.call(() -> "the invariant, " + where.get() + ",", invariant::getAsBoolean)) {
            throw new Violation(Rule.STATE_MACHINE_SAFETY, "the invariant is broken " + where.get());
        }
    }
}
