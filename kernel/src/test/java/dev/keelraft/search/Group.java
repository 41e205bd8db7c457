package dev.keelraft.search;

import dev.keelraft.model.Message;
import dev.keelraft.search.Input.Kind;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.function.Predicate;

/** New members, which get one input after the other, without fingerprints. Plays openings, and repeats traces. */
final class Group {
    private final List<Member> members = new ArrayList<>();
    private final List<Input> played = new ArrayList<>();
    private final List<Message> network = new ArrayList<>();
    private History history;

    /** Creates the members of a start, and plays its opening. */
    Group(Start start) {
        for (int id = 1; id <= start.size(); id++) {
            members.add(new Member(id, start));
        }
        history = History.of(start.founders());
        start.opening().accept(this);
    }

    List<Input> played() {
        return played;
    }

    List<Message> network() {
        return network;
    }

    History history() {
        return history;
    }

    View view(int id) {
        return members.get(id - 1).view();
    }

    /** Lets a member win an election, and commit with the help of the others. */
    Group elect(int id, String among) {
        play(id, Kind.TIMEOUT).deliver(among);
        if (!view(id).leads()) {
            throw new IllegalStateException("the opening does not elect member " + id + ": " + view(id));
        }
        return this;
    }

    /** Lets a leader propose a change, in the notation of {@link Budget#change}. */
    Group change(int id, String change) {
        int length = view(id).log().length();
        play(new Input(id, Kind.CHANGE, Budget.change(change)));
        if (view(id).log().length() == length) {
            throw new IllegalStateException("member " + id + " refuses the opening's change " + change);
        }
        return this;
    }

    /** Lets a leader ask its peers for a read that arrives now. */
    Group ask(int id) {
        return play(new Input(id, Kind.QUESTION, history.committed().length()));
    }

    /** Delivers all messages among some members, such as "12", and their answers: each once, in order. */
    Group deliver(String among) {
        return deliver(message -> among.contains("" + message.from()) && among.contains("" + message.to()));
    }

    Group deliver(Predicate<Message> arrives) {
        int position = 0;
        while (position < network.size()) {
            if (arrives.test(network.get(position))) {
                play(Input.of(network.remove(position)));
            } else {
                position++;
            }
        }
        return this;
    }

    Group loseMessages() {
        network.clear();
        return this;
    }

    Group loseMessages(Predicate<Message> isLost) {
        network.removeIf(isLost);
        return this;
    }

    Group play(int id, Kind kind) {
        return play(new Input(id, kind));
    }

    Group play(Input input) {
        View before = view(input.member());
        played.add(input);
        network.addAll(members.get(input.member() - 1).handle(input));
        View now = view(input.member());
        history = input.kind() == Kind.RESCUE
                ? history.afterRescue(now)
                : history.after(before, now, members.stream().map(Member::view).toList());
        return this;
    }

    /**
     * Repeats a trace, and returns it as text that begins with the violation.
     *
     * @throws IllegalStateException if the trace does not lead to that violation
     */
    String repeat(List<Input> trace, Violation expected) {
        StringBuilder text = new StringBuilder(expected.getMessage() + "\nAfter the opening:");
        members.stream().map(Member::view).forEach(view -> text.append("\n  " + view.id() + ": " + view));
        text.append("\nThe shortest trace:");
        try {
            for (Input input : trace) {
                text.append("\n  ").append(input);
                if (input.argument() instanceof Message message && !network.contains(message)) {
                    break;
                }
                View before = view(input.member());
                View after = play(input).view(input.member());
                text.append(after.equals(before) ? "" : "\n       => " + after);
            }
        } catch (Violation actual) {
            if (Objects.equals(actual.getMessage(), expected.getMessage())) {
                return text.toString();
            }
            text.append("\n       => ").append(actual.getMessage());
        }
        throw new IllegalStateException(
                "new nodes do not repeat this trace; check the ignored fields of Fingerprint\n" + text, expected);
    }
}
