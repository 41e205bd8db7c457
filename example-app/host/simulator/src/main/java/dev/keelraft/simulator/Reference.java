package dev.keelraft.simulator;

import static java.util.Objects.requireNonNull;

import dev.keelraft.host.DigestingStateMachine;
import dev.keelraft.host.SnapshotWriter;
import dev.keelraft.host.StateMachine;
import dev.keelraft.host.internal.state.StoreHooks;
import dev.keelraft.testkit.internal.UserBytes;
import java.nio.file.Path;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Optional;
import java.util.function.Function;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/**
 * What is right: a state machine outside of the group, which executes each command once and never restarts. The members
 * must have its answers and its states.
 *
 * <p>A second one is restored from a snapshot of the first every few commands, and must do the same too. That snapshot
 * is written only when later commands were executed, as it can be in a host.
 *
 * @param <M> the state machine
 */
final class Reference<M extends StateMachine> implements AutoCloseable {
    private static final int SNAPSHOT_EVERY = 8;

    /**
     * A command or a migration, as a member has met it.
     *
     * @param index 0 for a migration
     * @param version after it
     * @param effect executes it on another state machine, and returns the answer
     */
    record Step(long index, String text, Optional<Instant> time, int version, Function<StateMachine, byte[]> effect) {}

    /** A step, with its answer and the state after it. */
    private record Event(Step step, byte[] answer, Object state) {}

    private final Service<M> service;
    private final Path directory;
    private final Unhosted<M> original;
    private @Nullable Unhosted<M> restored;

    /** The first one stands for the empty state. */
    private final List<Event> events = new ArrayList<>();

    private @Nullable SnapshotWriter writer;

    Reference(Service<M> service, Path directory) {
        this.service = service;
        this.directory = directory;
        this.original = new Unhosted<>(service, directory.resolve("original"), 1, true);
    }

    /** Looks at the empty state. */
    @SuppressWarnings("ReferenceEquality")
    void begin() {
        restored = new Unhosted<>(service, directory.resolve("empty"), 1, true);
        if (restored.machine == original.machine) {
            throw new Problem("the same state machine is made twice", "each call must make a new one");
        }
        closeRestored();
        service.commit(original.machine, 0);
        service.checkInvariants(original.machine, "in the empty state");
        Step none = new Step(0, "", Optional.empty(), 1, machine -> new byte[0]);
        events.add(new Event(none, new byte[0], service.stateOf(original.machine)));
        writer = service.snapshot(original.machine);
    }

    boolean satisfies(Predicate<M> condition) {
        return condition.test(original.machine);
    }

    boolean needsTime() {
        return original.needsTime();
    }

    /** Returns whether the last of so many steps has had a time. */
    boolean hadTime(int count) {
        return events.get(count).step.time.isPresent();
    }

    boolean hasHooks() {
        return StoreHooks.of(original.machine).isPresent();
    }

    boolean hasOwnDigest() {
        return original.machine instanceof DigestingStateMachine;
    }

    /** Returns how many commands and steps of the version the group has executed. */
    int size() {
        return events.size() - 1;
    }

    /**
     * Executes a step, unless another member has got here before.
     *
     * @param count how many the member has executed with this one
     */
    void execute(int count, Step step, String who) {
        if (count == events.size()) {
            add(step);
        } else if (count > events.size() || events.get(count).step.index != step.index) {
            throw new Problem(
                    "a member executes other commands than the rest",
                    who + " has entry " + step.index + " as its command " + count);
        }
    }

    private void add(Step step) {
        byte[] answer = execute(original, step);
        service.commit(original.machine, events.size());
        events.add(new Event(step, answer, service.stateOf(original.machine)));
        service.checkInvariants(original.machine, after(size()));
        if (restored != null) {
            follow(restored, size());
        }
        if (size() % SNAPSHOT_EVERY == 0) {
            restore(size() - SNAPSHOT_EVERY);
            writer = service.snapshot(original.machine);
        }
    }

    private byte[] execute(Unhosted<M> on, Step step) {
        on.useTime(step.time);
        return step.effect.apply(on.machine);
    }

    /** Checks the last snapshot too. */
    void end() {
        restore(size() - size() % SNAPSHOT_EVERY);
    }

    private void restore(int count) {
        SnapshotWriter late = requireNonNull(writer);
        writer = null;
        byte[] snapshot = service.bytesOf(late);
        closeRestored();
        Unhosted<M> copy = new Unhosted<>(
                service, directory.resolve("restored-" + count + "-" + size()), events.get(count).step.version, true);
        restored = copy;
        copy.restore(snapshot, events.get(count).step.time);
        M machine = copy.machine;
        service.commit(machine, count);
        Object state = service.stateOf(machine);
        if (!state.equals(events.get(count).state)) {
            boolean isLater = size() > count && state.equals(events.get(size()).state);
            throw new Problem(
                    isLater ? "a snapshot changes with later commands" : "a restored snapshot has another state",
                    "it was taken " + after(count) + ", and written " + after(size()) + ". " + both(count, state));
        }
        for (int next = count + 1; next <= size(); next++) {
            follow(copy, next);
        }
    }

    private void follow(Unhosted<M> copy, int count) {
        M machine = copy.machine;
        String who = "a state machine that was restored from a snapshot";
        Event event = events.get(count);
        checkAnswer(count, execute(copy, event.step), who);
        service.commit(machine, count);
        checkState(count, machine, "states differ", who);
    }

    void checkAnswer(int count, byte[] answer, String who) {
        Event event = events.get(count);
        if (!Arrays.equals(answer, event.answer)) {
            throw new Problem(
                    "answers differ",
                    who + " answers " + event.step.text + " with " + UserBytes.differenceOf(answer, event.answer)
                            + ", and one that has executed the same commands answers "
                            + UserBytes.differenceOf(event.answer, answer));
        }
    }

    void checkState(int count, M machine, String rule, String who) {
        if (count >= events.size()) {
            throw new Problem(rule, who + " claims " + count + " commands, and there were only " + size());
        }
        Object state = service.stateOf(machine);
        if (!state.equals(events.get(count).state)) {
            throw new Problem(rule, who + ", " + after(count) + ". " + both(count, state));
        }
        service.checkInvariants(machine, who + ", " + after(count));
    }

    private String both(int count, Object state) {
        String advice = original.wrapsStore() && service.view().isEmpty() && !hasOwnDigest()
                ? ". Equal databases have different snapshots: extend SqliteStateMachine and do not wrap it, or call GroupSimulation.comparing"
                : "";
        return "Found: " + state + ". Expected: " + events.get(count).state + advice;
    }

    private String after(int count) {
        Event event = events.get(count);
        return count == 0 ? "before the first command" : "after command " + count + ", " + event.step.text;
    }

    @SuppressWarnings("ReferenceEquality")
    private void closeRestored() {
        Unhosted<M> old = restored;
        restored = null;
        if (old != null && old.machine != original.machine) {
            service.close(old.machine);
        }
    }

    @Override
    public void close() {
        if (writer != null) {
            Service.run("release", writer::release);
        }
        closeRestored();
        service.close(original.machine);
    }
}
