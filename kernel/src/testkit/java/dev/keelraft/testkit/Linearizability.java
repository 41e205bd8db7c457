package dev.keelraft.testkit;

import java.util.ArrayList;
import java.util.BitSet;
import java.util.Comparator;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;

/**
 * Checks whether a history of register operations is linearizable: whether each operation can take effect at one moment
 * between its call and its return, so that each operation sees the value that the previous one left (Herlihy and Wing,
 * 1990).
 *
 * <p>This is the search of Wing and Gong, with Lowe's cache of visited states ("Testing for linearizability", 2017).
 * The candidates for the next operation are those that were called before any other remaining operation returned. A
 * state is the set of operations done so far and the value; no state is searched twice. Registers are independent, so
 * each is checked separately.
 *
 * <p>A candidate that reads the current value is taken at once, and no other order is tried: it changes nothing, so a later place
 * cannot be better. Only concurrent writes can make the search take exponential time.
 */
public final class Linearizability {
    private final List<Operation> operations;
    private final BitSet taken = new BitSet();
    private final Set<Tried> tried = new HashSet<>();
    private int longest;

    /* All operations before "first" are taken. */
    private record Tried(int first, BitSet after, long value) {}

    private Linearizability(List<Operation> operations) {
        this.operations = operations;
    }

    /**
     * Checks a history.
     *
     * @return the operations of one register, up to the first that cannot be explained; empty if all can
     */
    public static Optional<List<Operation>> violation(List<Operation> history) {
        TreeMap<Integer, List<Operation>> byKey = new TreeMap<>();
        for (Operation operation : history) {
            // A read without an answer has no effect and shows nothing.
            if (operation.write() || !operation.isOpen()) {
                byKey.computeIfAbsent(operation.key(), key -> new ArrayList<>()).add(operation);
            }
        }
        for (List<Operation> operations : byKey.values()) {
            List<Operation> effective = withoutUnseen(operations);
            effective.sort(Comparator.comparingLong(Operation::invoked));
            Linearizability search = new Linearizability(effective);
            if (!search.isPossible()) {
                return Optional.of(List.copyOf(effective.subList(0, Math.min(search.longest + 1, effective.size()))));
            }
        }
        return Optional.empty();
    }

    /*
     * An unanswered write whose value no operation returned can be left out: in any valid order only other such writes
     * can directly follow it. An unanswered write whose value was returned took effect before that
     * operation returned. Without these two rules there would be too many orders to try, because an unanswered write
     * may come anywhere.
     */
    private static List<Operation> withoutUnseen(List<Operation> operations) {
        Map<Long, Long> seenBefore = new HashMap<>();
        for (Operation operation : operations) {
            if (!operation.isOpen()) {
                seenBefore.merge(operation.result(), operation.returned(), Math::min);
            }
        }
        List<Operation> effective = new ArrayList<>();
        for (Operation operation : operations) {
            if (!operation.isOpen()) {
                effective.add(operation);
            } else if (seenBefore.containsKey(operation.value())) {
                effective.add(operation.takingEffectBefore(seenBefore.get(operation.value())));
            }
        }
        return effective;
    }

    /** One step of the search; the candidates from {@code next} on have not been tried. */
    private static final class Step {
        private final long value;
        private int next;
        private int chosen = -1;

        Step(long value, int next) {
            this.value = value;
            this.next = next;
        }
    }

    private boolean isPossible() {
        List<Step> path = new ArrayList<>();
        path.add(new Step(0, 0));
        while (!path.isEmpty()) {
            Step step = path.get(path.size() - 1);
            if (taken.cardinality() == operations.size()) {
                return true;
            }
            int candidate = candidate(step);
            if (candidate < 0) {
                path.remove(path.size() - 1);
                if (!path.isEmpty()) {
                    taken.clear(path.get(path.size() - 1).chosen);
                }
                continue;
            }
            step.chosen = candidate;
            Operation operation = operations.get(candidate);
            step.next = operation.write() ? candidate + 1 : operations.size();
            long value = operation.write() ? operation.value() : step.value;
            taken.set(candidate);
            int first = taken.nextClearBit(0);
            if (tried.add(new Tried(first, taken.get(first, taken.length()), value))) {
                longest = Math.max(longest, first);
                path.add(new Step(value, first));
            } else {
                taken.clear(candidate);
            }
        }
        return false;
    }

    /*
     * Returns a read if there is one, or else the next write, or -1. An operation cannot come before one that returned
     * before its call. The operations are sorted by call, so the search ends there.
     */
    private int candidate(Step step) {
        long earliestReturn = Operation.NEVER;
        int write = -1;
        for (int i = taken.nextClearBit(0); i < operations.size(); i = taken.nextClearBit(i + 1)) {
            Operation operation = operations.get(i);
            if (operation.invoked() > earliestReturn) {
                break;
            }
            earliestReturn = Math.min(earliestReturn, operation.returned());
            if (i >= step.next && (operation.result() == Operation.UNKNOWN || operation.result() == step.value)) {
                if (!operation.write()) {
                    return i;
                }
                write = write < 0 ? i : write;
            }
        }
        return write;
    }
}
