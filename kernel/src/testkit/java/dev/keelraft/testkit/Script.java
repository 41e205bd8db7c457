package dev.keelraft.testkit;

import static dev.keelraft.testkit.internal.UserBytes.textOf;
import static java.util.Objects.requireNonNull;

import dev.keelraft.testkit.Violation.Rule;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.Function;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * Makes calls on two instances of a user's state machine, without a cluster, until one fails. Instance A gets each
 * command. Instance B also restarts, falls behind and installs snapshots, as a member does.
 */
final class Script {
    private static final int MAX_SHOWN_OF_CALL = 200;

    enum Kind {
        APPLY,
        CHANGE,
        QUERY,
        QUERY_OF_B,
        SNAPSHOT_OF_B,
        RESTART,
        /** B gets no calls until its next restore. */
        FALL_BEHIND,
        INSTALL
    }

    /**
     * One step.
     *
     * @param number the index of a command; or, without bytes, the seed from which a generator makes them
     */
    record Call(Kind kind, long number, byte @Nullable [] bytes, Instance.@Nullable Change change) {
        Call(Kind kind, long number, byte @Nullable [] bytes) {
            this(kind, number, bytes, null);
        }
    }

    /**
     * A failed script.
     *
     * @param symptom is equal for failures that look alike. Shrinking keeps it, so that it finds no other fault
     * @param calls those that were made, with their bytes; the last one has failed
     * @param answers what A has answered to each of them
     */
    record Failure(
            String symptom, Violation violation, List<Call> calls, List<Optional<byte[]>> answers, boolean needsB) {
        /** Returns a line for each call. */
        List<String> lines(Names names) {
            List<String> lines = new ArrayList<>();
            boolean isBehind = false;
            for (int i = 0; i < calls.size(); i++) {
                Call call = calls.get(i);
                String both = !needsB ? "" : isBehind ? "A:    " : "A, B: ";
                String argument =
                        names.request(Instance.orEmpty(call.bytes()), bytes -> textOf(bytes, MAX_SHOWN_OF_CALL));
                lines.add(switch (call.kind()) {
                            case APPLY -> both + "apply(" + call.number() + ", " + argument + ")";
                            case CHANGE ->
                                both + "applyChange("
                                        + requireNonNull(call.change()).change() + ")";
                            case QUERY -> both + "query(" + argument + ")";
                            case QUERY_OF_B -> "B:    query(" + argument + ")";
                            case SNAPSHOT_OF_B -> "B:    snapshot()";
                            case RESTART -> "B:    starts empty, restore(A.snapshot())";
                            case FALL_BEHIND -> "B:    falls behind";
                            case INSTALL -> "B:    restore(A.snapshot())";
                        }
                        + answers.get(i)
                                .map(answer -> " -> " + names.answer(answer))
                                .orElse(""));
                isBehind = isBehindAfter(call, isBehind);
            }
            return lines;
        }
    }

    /** No command of a real log has a lower index. */
    private static final long FIRST_INDEX = 3;

    private final Supplier<Instance> instances;
    private final List<Call> made = new ArrayList<>();
    private final List<Optional<byte[]>> answers = new ArrayList<>();
    private final Map<Long, byte[]> commands = new HashMap<>();
    private final Instance a;
    private Instance b;
    private @Nullable Instance shown;
    private long nextIndex = FIRST_INDEX;
    private boolean isBehind;
    private boolean isRestored;
    private boolean needsB;

    private Script(Supplier<Instance> instances) {
        this.instances = instances;
        a = instances.get();
        b = instances.get();
    }

    /** Makes the calls on new instances. Either all commands and queries have their bytes, or none has. */
    static Optional<Failure> play(Supplier<Instance> instances, List<Call> calls) {
        Script script = new Script(instances);
        for (Call call : calls) {
            Call concrete;
            try {
                concrete = script.generate(call);
            } catch (Violation ofGenerator) {
                return Optional.empty();
            }
            try {
                script.make(concrete);
            } catch (Violation violation) {
                Throwable thrown = violation.getCause();
                String symptom = thrown == null || thrown instanceof AssertionError
                        ? "wrong in " + (script.needsB ? "B" : "A")
                        : thrown.getClass().getName();
                boolean showsB = script.needsB
                        || script.made.stream()
                                .anyMatch(each -> !List.of(Kind.APPLY, Kind.CHANGE, Kind.QUERY)
                                        .contains(each.kind()));
                return Optional.of(new Failure(symptom, violation, script.made, script.answers, showsB));
            }
        }
        return Optional.empty();
    }

    private Call generate(Call call) {
        if (call.bytes() != null) {
            return call;
        }
        if (shown == null) {
            shown = instances.get();
        }
        Call last = made.isEmpty() ? null : made.get(made.size() - 1);
        if (last != null && last.kind() == Kind.APPLY) {
            shown.apply(last.number(), Instance.orEmpty(last.bytes()).clone());
        }
        return switch (call.kind()) {
            // A client repeats a command, with the same bytes, if it misses the answer.
            case APPLY -> new Call(Kind.APPLY, nextIndex++, commands.computeIfAbsent(call.number(), shown::command));
            case QUERY, QUERY_OF_B -> new Call(call.kind(), 0, shown.question(call.number()));
            default -> new Call(call.kind(), 0, new byte[0]);
        };
    }

    private void make(Call call) {
        made.add(call);
        answers.add(Optional.empty());
        byte[] bytes = Instance.orEmpty(call.bytes());
        needsB = true;
        switch (call.kind()) {
            case APPLY -> compare(instance -> instance.apply(call.number(), bytes.clone()));
            case CHANGE -> {
                compare(instance -> {
                    instance.applyChange(call.number(), requireNonNull(call.change()));
                    return new byte[0];
                });
                answers.set(answers.size() - 1, Optional.empty());
            }
            case QUERY -> compare(instance -> instance.query(bytes));
            case QUERY_OF_B -> {
                if (!isBehind) {
                    b.query(bytes);
                }
            }
            case SNAPSHOT_OF_B -> b.snapshot();
            case FALL_BEHIND -> {}
            case RESTART, INSTALL -> {
                b = call.kind() == Kind.RESTART ? instances.get() : b;
                b.restore(a.snapshot().clone());
                isRestored = true;
                checkInvariantOfB();
            }
        }
        isBehind = isBehindAfter(call, isBehind);
    }

    private static boolean isBehindAfter(Call call, boolean wasBehind) {
        return call.kind() == Kind.FALL_BEHIND
                || (wasBehind && call.kind() != Kind.RESTART && call.kind() != Kind.INSTALL);
    }

    private void compare(Function<Instance, byte[]> call) {
        needsB = false;
        byte[] expected = call.apply(a).clone();
        answers.set(answers.size() - 1, Optional.of(expected));
        a.checkInvariant(() -> "after the last call");
        if (isBehind) {
            return;
        }
        needsB = true;
        byte[] found = call.apply(b);
        if (!Arrays.equals(found, expected)) {
            answers.set(answers.size() - 1, Optional.empty());
            throw new Violation(
                    Rule.STATE_MACHINE_SAFETY,
                    "A answers the last call with "
                            + a.names().answerBeside(ByteBuffer.wrap(expected), ByteBuffer.wrap(found))
                            + ", but B with "
                            + a.names().answerBeside(ByteBuffer.wrap(found), ByteBuffer.wrap(expected)),
                    duty());
        }
        checkInvariantOfB();
    }

    private void checkInvariantOfB() {
        b.checkInvariant(() -> "in B after the last call", duty());
    }

    private Duty duty() {
        return isRestored ? Duty.WHOLE_SNAPSHOT : Duty.DETERMINISM;
    }
}
