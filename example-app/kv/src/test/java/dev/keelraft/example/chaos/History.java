package dev.keelraft.example.chaos;

import dev.keelraft.example.chaos.Operation.Kind;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;

/**
 * Compares what clients were told with what has happened. A watcher knows all changes and their order, so there is nothing to
 * search: each answer names its revision, and the state at that revision is known.
 */
final class History {
    /** The keys that are checked. Others only take part in the order of revisions. */
    static final String PREFIX = "load/";

    private static final Event NOTHING = new Event(0, "", "");

    private final List<String> violations = new ArrayList<>();
    private final Map<String, TreeMap<Long, Event>> byKey = new HashMap<>();
    private final Map<String, Event> byValue = new HashMap<>();

    private History() {}

    /**
     * Returns everything that is wrong.
     *
     * @param events all changes since the start of the cluster
     * @param operations of all clients, in any order
     */
    static List<String> violations(List<Event> events, List<Operation> operations) {
        History history = new History();
        history.index(events);
        history.checkWritten(operations);
        operations.stream().filter(Operation::isKnown).forEach(history::checkAnswer);
        history.checkTimes(operations);
        return history.violations;
    }

    private void index(List<Event> events) {
        long last = 1;
        for (Event event : events) {
            if (event.revision() != last && event.revision() != last + 1) {
                violations.add("a watcher was told of revision " + event.revision() + " after " + last);
            }
            last = event.revision();
            if (!event.key().startsWith(PREFIX)) {
                continue;
            }
            byKey.computeIfAbsent(event.key(), key -> new TreeMap<>()).put(event.revision(), event);
            if (!event.value().isEmpty() && byValue.put(event.value(), event) != null) {
                violations.add("written twice: " + event);
            }
        }
    }

    private void checkWritten(List<Operation> operations) {
        Set<String> sent = new HashSet<>();
        for (Operation operation : operations) {
            if (operation.writes()) {
                sent.add(operation.key() + "=" + operation.value());
            }
        }
        for (Event event : byValue.values()) {
            if (!sent.contains(event.key() + "=" + event.value())) {
                violations.add("nobody has written " + event);
            }
        }
    }

    private Event stateOf(String key, long revision) {
        var entry = byKey.getOrDefault(key, new TreeMap<>()).floorEntry(revision);
        return entry == null ? NOTHING : entry.getValue();
    }

    private static long modified(Event state) {
        return state.value().isEmpty() ? 0 : state.revision();
    }

    private void checkAnswer(Operation operation) {
        Event after = stateOf(operation.key(), operation.revision());
        Event before = stateOf(operation.key(), operation.revision() - 1);
        boolean right = !operation.writes()
                ? operation.modified() == modified(after) && operation.value().equals(after.value())
                : operation.applied()
                        ? after.revision() == operation.revision()
                                && after.value().equals(operation.value())
                                && (operation.kind() != Kind.SWAP || modified(before) == operation.expected())
                        : operation.kind() == Kind.SWAP
                                ? modified(after) != operation.expected()
                                : after.value().isEmpty();
        if (!right) {
            violations.add("wrong answer: " + operation + ", but the state was " + after + ", and before it " + before);
        }
    }

    /** An operation must see everything that was finished when it began. */
    private void checkTimes(List<Operation> operations) {
        List<Operation> byStart = new ArrayList<>(operations);
        byStart.sort(Comparator.comparingLong(Operation::invoked));
        List<Operation> byEnd = new ArrayList<>(operations);
        byEnd.removeIf(operation -> !operation.isKnown());
        byEnd.sort(Comparator.comparingLong(Operation::returned));
        long finished = 0;
        int ended = 0;
        for (Operation operation : byStart) {
            while (ended < byEnd.size() && byEnd.get(ended).returned() < operation.invoked()) {
                finished = Math.max(finished, byEnd.get(ended).revision());
                ended++;
            }
            Event effect = operation.value().isEmpty() || !operation.writes() ? null : byValue.get(operation.value());
            boolean early = effect != null
                    ? effect.revision() <= finished
                    : operation.isKnown()
                            && operation.kind() != Kind.SERIALIZABLE_READ
                            && (operation.applied()
                                    ? operation.revision() <= finished
                                    : operation.revision() < finished);
            if (early) {
                violations.add("too old: " + operation + " began after revision " + finished + " was known");
            }
        }
    }
}
