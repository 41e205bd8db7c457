package dev.keelraft.multiraft;

import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.SplittableRandom;
import java.util.concurrent.Callable;
import java.util.function.Function;
import java.util.function.Predicate;
import java.util.function.UnaryOperator;
import java.util.random.RandomGenerator;

/**
 * One run of a {@link StateCheck}, with the steps that both kinds of state share. Each step names the duty that it tests,
 * and all states are compared after it. So a difference belongs to the last duty, unless no query has shown it before.
 */
abstract class CheckRun<M extends CheckRun.Member> {
    private static final int GROUPS = 3;
    private static final int STEPS = 300;
    private static final int MAX_MEMBERS = 6;
    private static final int MAX_BATCH = 8;

    /** Two captures can disturb each other. With more, a store with a small pool might wait, and the check has one thread. */
    private static final int MAX_CAPTURES = 2;

    private static final String SEPARATE = "a new state must be empty, and states must share no data";

    record Workload(
            Function<RandomGenerator, byte[]> commands,
            Function<RandomGenerator, byte[]> queries,
            Predicate<UnaryOperator<byte[]>> invariant) {}

    /** A state of the user, at a position of its group's history. */
    abstract static class Member {
        final CheckHistory history;
        int position;

        Member(CheckHistory history) {
            this.history = history;
        }

        abstract List<byte[]> apply(List<Database.Command> commands) throws Exception;

        abstract byte[] query(byte[] query) throws Exception;

        abstract StateMachine.Capture capture() throws Exception;
    }

    private record Pinned(Member member, int position, StateMachine.Capture capture, AutoCloseable closer) {}

    final RandomGenerator random;
    final List<M> members = new ArrayList<>();

    private final Workload workload;
    private final long seed;
    private final List<CheckHistory> histories = new ArrayList<>();
    private final List<Pinned> captures = new ArrayList<>();
    private final Deque<AutoCloseable> owned = new ArrayDeque<>();
    private String duty = "";

    CheckRun(Workload workload, long seed) {
        this.workload = workload;
        this.seed = seed;
        this.random = new SplittableRandom(seed);
    }

    /** Continues as another process, without any state. */
    abstract void newProcess() throws Exception;

    abstract M newMember(CheckHistory history) throws Exception;

    /** Returns a new member with the state of a snapshot. */
    abstract M restore(CheckHistory history, CheckHistory.Snapshot snapshot) throws Exception;

    abstract void delete(M member) throws Exception;

    /** Takes a step that only this kind of state has. */
    abstract void disturb(M member) throws Exception;

    final void run() {
        AssertionError failure = null;
        try {
            for (int group = 0; group < GROUPS; group++) {
                histories.add(recordHistory(group));
            }
            newProcess();
            for (int step = 0; step < STEPS; step++) {
                step();
                compareAll();
            }
        } catch (Exception | Error thrown) {
            failure = failure(thrown);
        }
        tests("close(), discard() and delete() must not throw");
        while (!owned.isEmpty()) {
            try {
                owned.pop().close();
            } catch (Exception | Error thrown) {
                if (failure == null) {
                    failure = failure(thrown);
                } else {
                    failure.addSuppressed(thrown);
                }
            }
        }
        if (failure != null) {
            throw failure;
        }
    }

    private AssertionError failure(Throwable thrown) {
        if (thrown instanceof InterruptedException) {
            Thread.currentThread().interrupt();
        }
        return new AssertionError(
                duty + ": " + (thrown instanceof AssertionError ? thrown.getMessage() : thrown) + " (seed " + seed
                        + ")",
                thrown);
    }

    /** Applies a log three times, with one difference each time, so that a failure has one cause. */
    private CheckHistory recordHistory(long group) throws Exception {
        tests("the generators must return commands and queries");
        CheckHistory history = new CheckHistory(group, workload, random);
        newProcess();
        M first = replay(history, "apply() must return a result for each command, also for an invalid one");
        replay(
                history,
                "equal commands must give equal states and results, without a clock, random numbers or shared data");
        M unasked = newMember(history);
        tests("query() must change nothing");
        while (unasked.position < CheckHistory.COMMANDS) {
            apply(unasked, 1);
        }
        compare(unasked);
        compare(first);
        // Another process loads this snapshot, so a reference to local data fails.
        M source = newMember(history);
        for (int count = random.nextInt(CheckHistory.COMMANDS / 2); count > 0; count--) {
            apply(source, 1);
        }
        encode(capture(source), "a capture must restore the whole state");
        return history;
    }

    private M replay(CheckHistory history, String tested) throws Exception {
        tests(SEPARATE);
        M member = newMember(history);
        compare(member);
        tests(tested);
        while (member.position < CheckHistory.COMMANDS) {
            apply(member, 1);
            compare(member);
        }
        return member;
    }

    private void step() throws Exception {
        if (members.size() <= random.nextInt(MAX_MEMBERS)) {
            CheckHistory history = pick(histories);
            boolean isEmpty = random.nextBoolean();
            tests(
                    isEmpty
                            ? SEPARATE
                            : "a capture must restore the whole state on any process, and change no other state");
            members.add(isEmpty ? newMember(history) : insist(() -> restore(history, pick(history.snapshots))));
            return;
        }
        M member = pick(members);
        int draw = random.nextInt(100);
        if (draw < 3 || member.position == CheckHistory.COMMANDS) {
            members.remove(member);
            delete(member);
        } else if (draw < 13 && !captures.isEmpty()) {
            finish(pick(captures));
        } else if (draw < 40) {
            disturb(member);
        } else {
            tests(
                    "a command must see all earlier commands, whether they were in its batch, in a snapshot or before a restart");
            apply(member, Math.min(random.nextInt(MAX_BATCH) + 1, CheckHistory.COMMANDS - member.position));
            if (draw < 50 && captures.size() < MAX_CAPTURES) {
                capture(member);
            }
            compare(member);
            tests(SEPARATE);
        }
    }

    private void apply(M member, int count) throws Exception {
        int from = member.position;
        member.position += count;
        List<byte[]> results = member.apply(member.history.commands.subList(from, member.position).stream()
                .map(command ->
                        new Database.Command(command.index(), command.bytes().clone()))
                .toList());
        if (results == null || results.size() != count || results.stream().anyMatch(Objects::isNull)) {
            throw broken(
                    "apply() must return a result for each command",
                    "a batch of " + count + " gives null, or another number of results");
        }
        for (int i = 0; i < count; i++) {
            member.history.expectResult(from + i, results.get(i));
        }
    }

    private Pinned capture(M member) throws Exception {
        String before = duty;
        tests("capture() must return a capture");
        StateMachine.Capture capture = Objects.requireNonNull(insist(member::capture));
        Pinned pinned = new Pinned(member, member.position, capture, own(capture));
        captures.add(pinned);
        tests(before);
        return pinned;
    }

    private void finish(Pinned pinned) throws Exception {
        if (random.nextInt(4) > 0) {
            encode(pinned, "a capture must keep the whole state as it was in capture(), whatever happens later");
            return;
        }
        tests("a capture that fails or is not used must change no state");
        if (random.nextBoolean()) {
            try {
                pinned.capture().writeTo(CheckStreams.output(random.nextInt(32)));
            } catch (IOException | RuntimeException expected) {
                // The host gives this capture up.
            }
        }
        close(pinned);
    }

    private void encode(Pinned pinned, String tested) throws Exception {
        tests(tested);
        ByteArrayOutputStream out = new ByteArrayOutputStream();
        try {
            pinned.capture().writeTo(out);
        } catch (IOException | RuntimeException refused) {
            close(pinned);
            if (freePinned()) {
                return;
            }
            throw refused;
        }
        close(pinned);
        CheckHistory history = pinned.member().history;
        CheckHistory.Snapshot snapshot = new CheckHistory.Snapshot(pinned.position(), out.toByteArray());
        history.snapshots.add(snapshot);
        M copy = insist(() -> restore(history, snapshot));
        compare(copy);
        compareAll();
        if (copy.position < CheckHistory.COMMANDS) {
            apply(copy, 1);
        }
        delete(copy);
    }

    final void closeCaptures(M member) throws Exception {
        tests("closing a capture must not throw");
        for (Pinned pinned : List.copyOf(captures)) {
            if (pinned.member().equals(member)) {
                close(pinned);
            }
        }
    }

    private void close(Pinned pinned) throws Exception {
        captures.remove(pinned);
        release(pinned.closer());
    }

    /**
     * Makes a call whose exception costs a host only that call. A correct store may refuse it while captures hold its
     * connections or its memory, so only a refusal without them counts.
     */
    final <T> T insist(Callable<T> call) throws Exception {
        try {
            return call.call();
        } catch (Exception refused) {
            if (freePinned()) {
                return call.call();
            }
            throw refused;
        }
    }

    /** Gives up all that pins resources of the store. Returns whether there was any. */
    boolean freePinned() throws Exception {
        boolean hadAny = !captures.isEmpty();
        while (!captures.isEmpty()) {
            close(captures.get(0));
        }
        return hadAny;
    }

    final void compareAll() throws Exception {
        for (M member : members) {
            compare(member);
        }
    }

    final void compare(M member) throws Exception {
        CheckHistory history = member.history;
        for (int i = 0; i < history.queries.size(); i++) {
            Optional<byte[]> answer = ask(member, history.queries.get(i));
            if (answer.isEmpty() && history.hasAnswer(member.position, i) && freePinned()) {
                answer = ask(member, history.queries.get(i));
            }
            history.expectAnswer(member.position, i, answer);
        }
        String before = duty;
        tests("the invariant must hold");
        if (!workload.invariant().test(query -> askForInvariant(member, query))) {
            throw new AssertionError(
                    "it is false in group " + member.history.group + " after " + member.position + " commands");
        }
        tests(before);
    }

    private Optional<byte[]> ask(M member, byte[] query) {
        byte[] answer;
        try {
            answer = member.query(query.clone());
        } catch (Exception refused) {
            return Optional.empty();
        }
        if (answer == null) {
            throw broken("query() must return an answer, or throw", "it returns null");
        }
        return Optional.of(answer);
    }

    private byte[] askForInvariant(M member, byte[] query) {
        try {
            return insist(() -> member.query(query));
        } catch (Exception refused) {
            throw new IllegalStateException("the state refuses a query: " + refused, refused);
        }
    }

    /** Names the duty that a failure breaks from now on. */
    final void tests(String tested) {
        duty = tested;
    }

    final AssertionError broken(String tested, String finding) {
        tests(tested);
        return new AssertionError(finding);
    }

    /** Closes a resource at the end of the run, newest first. Returns a handle that does not use the user's {@code equals}. */
    @SuppressWarnings("UnnecessaryMethodReference")
    final AutoCloseable own(AutoCloseable resource) {
        AutoCloseable handle = resource::close;
        owned.push(handle);
        return handle;
    }

    final void disown(AutoCloseable handle) {
        owned.remove(handle);
    }

    final void release(AutoCloseable handle) throws Exception {
        disown(handle);
        handle.close();
    }

    final <T> T pick(List<T> choices) {
        return choices.get(random.nextInt(choices.size()));
    }
}
