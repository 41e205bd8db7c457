package dev.keelraft.testkit;

import dev.keelraft.testkit.Script.Call;
import dev.keelraft.testkit.Script.Failure;
import dev.keelraft.testkit.Script.Kind;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.function.IntFunction;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/** Looks for a short {@link Script} that shows a fault of the state machine in a failed run. All its limits are counts. */
final class ScriptSearch {
    private static final int RECORDED_ATTEMPTS = 40;
    private static final int GENERATED_ATTEMPTS = 1500;
    private static final int MAX_GENERATED_COMMANDS = 30;

    /** So many failing scripts of each origin are shrunk, since each may end in another local minimum. */
    private static final int MAX_SHRUNK = 6;

    /** Even a coin toss hardly gives the same failure so often. */
    private static final int REPETITIONS = 10;

    private static final int MAX_CALLS_FOR_PAIRS = 24;
    private static final long CALLS_PER_ORIGIN = 300_000;
    private static final List<Kind> EVENTS =
            List.of(Kind.RESTART, Kind.RESTART, Kind.FALL_BEHIND, Kind.INSTALL, Kind.INSTALL, Kind.SNAPSHOT_OF_B);

    private final Supplier<Instance> instances;
    private final Dice dice = new Dice(1);
    private @Nullable Failure best;
    private long callsLeft;

    private ScriptSearch(Supplier<Instance> instances) {
        this.instances = instances;
    }

    /**
     * Returns a failure if the state machine fails without a cluster, at best in the way of the recorded calls.
     *
     * @param mayGenerate whether the state machine takes the generator's commands as they are. New commands help where
     *     an id is a count, so that no earlier command can be left out
     */
    static Optional<Failure> find(Supplier<Instance> instances, List<Call> recorded, boolean mayGenerate) {
        ScriptSearch search = new ScriptSearch(instances);
        List<Call> plain =
                recorded.stream().filter(call -> !EVENTS.contains(call.kind())).toList();
        search.tryEach(RECORDED_ATTEMPTS, attempt -> attempt == 0 ? recorded : search.withEvents(plain));
        if (mayGenerate) {
            search.tryEach(GENERATED_ATTEMPTS, attempt -> search.withEvents(search.seeds()));
        }
        return Optional.ofNullable(search.best).map(search::confirmed);
    }

    /** Two instances that read a clock differ only now and then, and so also by chance after a restore. */
    private Failure confirmed(Failure failure) {
        Optional<String> text = Optional.ofNullable(failure.violation().getMessage());
        for (int i = 0; i < REPETITIONS; i++) {
            Optional<Failure> again = Script.play(instances, failure.calls());
            if (!again.map(same -> same.violation().getMessage()).equals(text)) {
                Violation violation = failure.violation().unrepeatable();
                return new Failure(failure.symptom(), violation, failure.calls(), failure.answers(), failure.needsB());
            }
        }
        return failure;
    }

    private void tryEach(int attempts, IntFunction<List<Call>> scripts) {
        callsLeft = CALLS_PER_ORIGIN;
        int shrunk = 0;
        for (int attempt = 0; attempt < attempts && shrunk < MAX_SHRUNK; attempt++) {
            List<Call> calls = scripts.apply(attempt);
            Optional<Failure> failure = play(calls);
            if (failure.isPresent()) {
                shrunk++;
                Failure smaller = shrink(calls, failure.get());
                shrink(smaller.calls(), smaller);
            }
        }
    }

    private List<Call> seeds() {
        List<Call> calls = new ArrayList<>();
        for (int left = dice.between(2, MAX_GENERATED_COMMANDS); left > 0; left--) {
            boolean repeats = !calls.isEmpty() && dice.chance(100);
            calls.add(repeats ? dice.of(calls) : new Call(Kind.APPLY, dice.nextLong(), null));
            calls.add(new Call(Kind.QUERY, dice.nextLong(), null));
        }
        return calls;
    }

    private List<Call> withEvents(List<Call> plain) {
        int eventPermille = dice.of(List.of(0, 30, 150, 150, 500));
        int queryPermille = dice.of(List.of(0, 300, 1000));
        List<Call> calls = new ArrayList<>();
        for (Call call : plain) {
            if (dice.chance(eventPermille)) {
                calls.add(new Call(dice.of(EVENTS), 0, call.bytes() == null ? null : new byte[0]));
            }
            boolean isOnlyB = call.kind() == Kind.QUERY && dice.chance(queryPermille);
            calls.add(isOnlyB ? new Call(Kind.QUERY_OF_B, call.number(), call.bytes()) : call);
        }
        return calls;
    }

    /** Leaves out ever smaller ranges, and at last pairs, such as a command and the one that undoes it. */
    private Failure shrink(List<Call> original, Failure failure) {
        Shrinking shrinking = new Shrinking(original, failure);
        for (int before = Integer.MAX_VALUE; shrinking.calls.size() < before; ) {
            before = shrinking.calls.size();
            for (int size = before / 2; size > 0; size /= 2) {
                for (int from = shrinking.calls.size() - size; from >= 0; from -= size) {
                    shrinking.tryWithout(from, from + size, -1);
                }
            }
            for (int second = 1; second < before && before <= MAX_CALLS_FOR_PAIRS; second++) {
                for (int first = 0; first < second; first++) {
                    shrinking.tryWithout(second, second + 1, first);
                }
            }
        }
        return shrinking.failure;
    }

    private final class Shrinking {
        private List<Call> calls;
        private Failure failure;

        Shrinking(List<Call> calls, Failure failure) {
            this.calls = calls.subList(0, failure.calls().size());
            this.failure = failure;
        }

        /** Tries the calls without a range, and without one call before it unless that is -1. */
        void tryWithout(int from, int to, int other) {
            if (to <= calls.size()) {
                List<Call> fewer = new ArrayList<>(calls);
                fewer.subList(from, to).clear();
                if (other >= 0) {
                    fewer.remove(other);
                }
                play(fewer).ifPresent(found -> {
                    calls = fewer.subList(0, found.calls().size());
                    failure = found;
                });
            }
        }
    }

    private Optional<Failure> play(List<Call> calls) {
        if (callsLeft <= 0) {
            return Optional.empty();
        }
        callsLeft -= calls.size();
        Failure known = best;
        Optional<Failure> found = Script.play(instances, calls)
                .filter(failure -> known == null || failure.symptom().equals(known.symptom()));
        found.filter(failure ->
                        known == null || failure.calls().size() < known.calls().size())
                .ifPresent(failure -> best = failure);
        return found;
    }
}
