package dev.keelraft.search;

import dev.keelraft.model.ConfChange;
import dev.keelraft.search.Input.Kind;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Collections;
import java.util.Deque;
import java.util.HashMap;
import java.util.IdentityHashMap;
import java.util.Iterator;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Queue;
import java.util.Set;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import java.util.stream.LongStream;
import org.jspecify.annotations.Nullable;

/**
 * Visits all states that a start can reach within its bounds. The search is breadth first, so the first violation has
 * the fewest steps. It skips a state if a known one has the same members, and at least the same messages and budgets.
 */
final class Search {
    /** Ends a search that does not close, with a message instead of a full heap. */
    private static final int MAX_STATES = 1_500_000;

    /** The number of visited states, and the trace of the first violation. Without one, the search has closed. */
    record Result(int states, Optional<String> violation) {}

    /** A state, what is left of each budget of the start, and the step that led here. */
    private record Visit(
            GroupState state, int[] left, @Nullable Visit parent, int input, int depth) {
        boolean covers(Visit other) {
            for (int i = 0; i < left.length; i++) {
                if (left[i] < other.left[i]) {
                    return false;
                }
            }
            return state.hasMessagesOf(other.state);
        }
    }

    private final Start start;
    private final MemberStates steps;
    private final List<ConfChange> changes;
    private final Map<GroupState.Key, List<Visit>> known = new HashMap<>();
    private final Queue<Visit> queue = new ArrayDeque<>();
    private final Set<Visit> superseded = Collections.newSetFromMap(new IdentityHashMap<>());

    Search(Start start) {
        this.start = start;
        this.steps = new MemberStates(start);
        this.changes = start.budgets().stream()
                .flatMap(budget -> budget.changes().stream())
                .map(Budget::change)
                .toList();
    }

    Result run() {
        int[] budgets = start.budgets().stream().mapToInt(Budget::count).toArray();
        addIfNew(new Visit(GroupState.afterOpening(start, steps), budgets, null, -1, 0));
        int states = 0;
        while (!queue.isEmpty()) {
            Visit visit = queue.remove();
            if (superseded.remove(visit)) {
                continue;
            }
            if (++states + queue.size() > MAX_STATES) {
                throw new IllegalStateException("the start " + start + " has more than " + MAX_STATES
                        + " states: lower its budgets, or let Fingerprint ignore a new counter or clock");
            }
            for (int input : inputs(visit)) {
                try {
                    follow(visit, input);
                } catch (Violation violation) {
                    return new Result(states, Optional.of(new Group(start).repeat(trace(visit, input), violation)));
                }
            }
        }
        return new Result(states, Optional.empty());
    }

    /** Returns the combinations of members that the search has reached. */
    Set<List<View>> reached() {
        return known.keySet().stream()
                .map(key -> key.members().stream().map(member -> member.view).toList())
                .collect(Collectors.toSet());
    }

    /** Returns the inputs that may come next. */
    private List<Integer> inputs(Visit visit) {
        GroupState state = visit.state();
        List<Integer> inputs = new ArrayList<>();
        state.messages().forEach(message -> {
            Input input = steps.input(message);
            if (!state.step(message).staysAt(state.receiver(message))
                    && (input.kind() == Kind.MESSAGE || hasBudget(visit, input.kind(), input.member()))) {
                inputs.add(message);
            }
        });
        for (int id = 1; id <= start.size(); id++) {
            for (Budget budget : start.budgets()) {
                if (budget.kind() == Kind.SLOW_READY || hasBudget(visit, budget.kind(), id)) {
                    inputsOfHost(state, id, budget.kind()).forEach(input -> inputs.add(steps.number(input)));
                }
            }
        }
        for (int number : List.copyOf(inputs)) {
            Input input = steps.input(number);
            if (hasBudget(visit, Kind.SLOW_READY, input.member())) {
                inputs.add(steps.number(input.slow()));
            }
        }
        return inputs;
    }

    private boolean hasBudget(Visit visit, Kind kind, int member) {
        for (int i = 0; i < visit.left().length; i++) {
            if (start.budgets().get(i).kind() == kind) {
                return visit.left()[i] > 0 && start.budgets().get(i).allows(member);
            }
        }
        return false;
    }

    private List<Input> inputsOfHost(GroupState state, int id, Kind kind) {
        View view = state.key().members().get(id - 1).view;
        boolean isPossible = switch (kind) {
            case PROPOSAL, CHANGE, QUESTION, TRANSFER, HEARTBEAT, QUORUM_LOSS -> view.leads();
            case TIMEOUT -> !view.leads() && view.term() < start.maxTerm();
            case SLOW_READY -> view.hasOpenReady();
            case READ, SNAPSHOT, RESTART, POWER_LOSS, LOST_COMMIT -> true;
            case FORWARDED_READ -> false;
            case MESSAGE, LOSS, RESCUE, BACKUP, NEW_DISK ->
                throw new IllegalArgumentException(kind + " cannot have a budget");
        };
        if (!isPossible) {
            return List.of();
        }
        return switch (kind) {
            case LOST_COMMIT ->
                LongStream.range(0, view.commit())
                        .mapToObj(commit -> new Input(id, kind, commit))
                        .toList();
            case CHANGE ->
                changes.stream().map(change -> new Input(id, kind, change)).toList();
            case TRANSFER ->
                IntStream.rangeClosed(1, start.size())
                        .mapToObj(target -> new Input(id, kind, target))
                        .toList();
            case READ, QUESTION ->
                List.of(new Input(id, kind, state.key().history().committed().length()));
            default -> List.of(new Input(id, kind));
        };
    }

    private void follow(Visit visit, int number) {
        GroupState next = visit.state().after(number);
        if (next.receiver(number).view.term() > start.maxTerm()) {
            return;
        }
        Input input = steps.input(number);
        int[] left = visit.left().clone();
        for (int i = 0; i < left.length; i++) {
            Kind kind = start.budgets().get(i).kind();
            if (kind == Kind.SLOW_READY ? input.isSlow() : kind == input.kind()) {
                left[i]--;
            }
        }
        addIfNew(new Visit(next, left, visit, number, visit.depth() + 1));
    }

    private void addIfNew(Visit visit) {
        List<Visit> alike = known.computeIfAbsent(visit.state().key(), key -> new ArrayList<>(1));
        for (Visit other : alike) {
            if (other.covers(visit)) {
                return;
            }
        }
        visit.state().addAnswers((request, answer) -> {});
        for (Iterator<Visit> others = alike.iterator(); others.hasNext(); ) {
            Visit other = others.next();
            if (visit.covers(other)) {
                others.remove();
                // A state with fewer steps is still continued, or a trace might not be the shortest.
                if (other.depth() == visit.depth()) {
                    superseded.add(other);
                }
            }
        }
        alike.add(visit);
        queue.add(visit);
    }

    /** Returns the inputs up to a violation, including the requests whose answers the search has added without a step. */
    private List<Input> trace(Visit last, int lastInput) {
        Deque<Integer> path = new ArrayDeque<>(List.of(lastInput));
        for (Visit visit = last; visit.parent() != null; visit = visit.parent()) {
            path.push(visit.input());
        }
        record Event(Input input, @Nullable Object onlyFor) {}
        Deque<Event> newestFirst = new ArrayDeque<>();
        GroupState state = GroupState.afterOpening(start, steps);
        while (!path.isEmpty()) {
            state.addAnswers((request, answer) -> newestFirst.push(
                    new Event(steps.input(request), steps.input(answer).argument())));
            int input = path.pop();
            newestFirst.push(new Event(steps.input(input), null));
            state = path.isEmpty() ? state : state.after(input);
        }
        Deque<Input> trace = new ArrayDeque<>();
        for (Event event : newestFirst) {
            Object answer = event.onlyFor();
            if (answer == null || trace.stream().anyMatch(later -> answer.equals(later.argument()))) {
                trace.push(event.input());
            }
        }
        return List.copyOf(trace);
    }
}
