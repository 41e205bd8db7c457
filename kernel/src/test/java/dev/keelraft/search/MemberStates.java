package dev.keelraft.search;

import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * The states of single members, and the steps between them. Many states of a group share them, so each step runs only
 * once. A node cannot be copied: a state is rebuilt from the inputs that first led to it. Inputs have numbers, so that
 * a set of messages is a set of bits.
 */
final class MemberStates {
    /** There is one object for each state. */
    static final class MemberState {
        final View view;
        private final List<Input> inputs;
        private final Map<Integer, Step> steps = new HashMap<>();

        private MemberState(View view, List<Input> inputs) {
            this.view = view;
            this.inputs = inputs;
        }
    }

    /** The effect of an input. After a violation, {@code next} is the state before the input. */
    record Step(MemberState next, int[] sent, @Nullable Violation violation) {
        boolean staysAt(MemberState state) {
            return next == state && violation == null;
        }
    }

    private record Key(long fingerprint, View view) {}

    /** A member after its last step. Most messages change nothing, so the next step often needs the same state. */
    private record Spare(Member member, MemberState state) {}

    private final Start start;
    private final Fingerprint fingerprint = new Fingerprint();
    private final Map<Key, MemberState> states = new HashMap<>();
    private final Map<Integer, Spare> spares = new HashMap<>();
    private final List<Input> inputs = new ArrayList<>();
    private final Map<Input, Integer> numbers = new HashMap<>();

    MemberStates(Start start) {
        this.start = start;
    }

    int number(Input input) {
        return numbers.computeIfAbsent(input, added -> {
            inputs.add(added);
            return inputs.size() - 1;
        });
    }

    Input input(int number) {
        return inputs.get(number);
    }

    MemberState afterOpening(int id, List<Input> opening) {
        List<Input> own = opening.stream().filter(input -> input.member() == id).toList();
        return stateOf(rebuild(id, own), own);
    }

    Step step(MemberState from, int input) {
        Step step = from.steps.get(input);
        if (step == null) {
            step = run(from, input(input));
            from.steps.put(input, step);
        }
        return step;
    }

    private Step run(MemberState from, Input input) {
        Spare spare = spares.remove(input.member());
        Member member = spare != null && spare.state() == from ? spare.member() : rebuild(input.member(), from.inputs);
        try {
            int[] sent = member.handle(input).stream()
                    .map(Input::of)
                    .mapToInt(this::number)
                    .toArray();
            List<Input> path = new ArrayList<>(from.inputs);
            path.add(input);
            MemberState next = stateOf(member, path);
            spares.put(input.member(), new Spare(member, next));
            return new Step(next, sent, null);
        } catch (Violation violation) {
            return new Step(from, new int[0], violation);
        }
    }

    private Member rebuild(int id, List<Input> path) {
        Member member = new Member(id, start);
        path.forEach(member::handle);
        return member;
    }

    private MemberState stateOf(Member member, List<Input> path) {
        View view = member.view();
        return states.computeIfAbsent(new Key(fingerprint.of(member), view), key -> new MemberState(view, path));
    }
}
