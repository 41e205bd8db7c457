package dev.keelraft.search;

import dev.keelraft.model.Body;
import dev.keelraft.model.HardState;
import dev.keelraft.model.Message;
import dev.keelraft.search.MemberStates.MemberState;
import dev.keelraft.search.MemberStates.Step;
import java.util.ArrayList;
import java.util.BitSet;
import java.util.List;
import java.util.function.BiConsumer;
import java.util.stream.IntStream;

/**
 * A state of a whole group. Its network has all messages that were ever sent, and each can arrive at any time, often or
 * never. So loss, duplicates and reordering need no budget, and more messages never allow less.
 */
final class GroupState {
    /** States with equal keys differ only in their messages and budgets. */
    record Key(List<MemberState> members, History history) {}

    private final MemberStates steps;
    private final Key key;
    private final BitSet network;

    private GroupState(MemberStates steps, Key key, BitSet network) {
        this.steps = steps;
        this.key = key;
        this.network = network;
    }

    static GroupState afterOpening(Start start, MemberStates steps) {
        Group group = new Group(start);
        List<MemberState> members = IntStream.rangeClosed(1, start.size())
                .mapToObj(id -> steps.afterOpening(id, group.played()))
                .toList();
        BitSet network = new BitSet();
        group.network().forEach(message -> network.set(steps.number(Input.of(message))));
        return new GroupState(steps, new Key(members, group.history()), network);
    }

    Key key() {
        return key;
    }

    IntStream messages() {
        return network.stream();
    }

    MemberState receiver(int input) {
        return key.members().get(steps.input(input).member() - 1);
    }

    Step step(int input) {
        return steps.step(receiver(input), input);
    }

    /** Returns the state after an input, or throws the {@link Violation} that the input causes. */
    GroupState after(int input) {
        Step step = step(input);
        if (step.violation() != null) {
            throw step.violation();
        }
        List<MemberState> members = new ArrayList<>(key.members());
        View before = members.set(steps.input(input).member() - 1, step.next()).view;
        List<View> views = new ArrayList<>(members.size());
        members.forEach(member -> views.add(member.view));
        BitSet messages = (BitSet) network.clone();
        for (int sent : step.sent()) {
            messages.set(sent);
        }
        return new GroupState(steps, new Key(members, key.history().after(before, step.next().view, views)), messages);
    }

    /** Adds all answers that do not change their sender, and reports the request and the answer for each. */
    void addAnswers(BiConsumer<Integer, Integer> added) {
        boolean hasGrown = true;
        while (hasGrown) {
            hasGrown = false;
            for (int message = network.nextSetBit(0); message >= 0; message = network.nextSetBit(message + 1)) {
                Step step = step(message);
                for (int answer : step.sent()) {
                    if (step.staysAt(receiver(message)) && !network.get(answer) && !isOutdated(answer)) {
                        network.set(answer);
                        added.accept(message, answer);
                        hasGrown = true;
                    }
                }
            }
        }
    }

    /** Returns whether this state has all messages that can still matter in another state with the same key. */
    boolean hasMessagesOf(GroupState other) {
        BitSet missing = (BitSet) other.network.clone();
        missing.andNot(network);
        int message = missing.nextSetBit(0);
        while (message >= 0 && isOutdated(message)) {
            message = missing.nextSetBit(message + 1);
        }
        return message < 0;
    }

    /** Assumes that a member which ignores an answer from before its durable term will always ignore it. */
    private boolean isOutdated(int input) {
        Message message = steps.input(input).argument(Message.class);
        HardState durable = receiver(input).view.durable();
        return message.term() < durable.term()
                && message.type().isResponse()
                && !(message.body() instanceof Body.VoteResponse answer && answer.commit() > durable.commit())
                && step(input).staysAt(receiver(input))
                && step(input).sent().length == 0;
    }
}
