package dev.keelraft.simulator;

import static java.util.Objects.requireNonNull;

import dev.keelraft.host.SnapshotWriter;
import dev.keelraft.host.StateMachine;
import dev.keelraft.host.TimedStateMachine;
import dev.keelraft.host.VersionedStateMachine;
import dev.keelraft.host.internal.state.StoreHooks;
import java.io.ByteArrayInputStream;
import java.nio.file.Path;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Optional;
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
     * A command, or the step to the next version.
     *
     * @param version after it
     * @param state after it
     */
    private record Event(
            long index, Optional<byte[]> command, Optional<Instant> time, int version, byte[] answer, Object state) {}

    private final Service<M> service;
    private final Path directory;
    private final M original;
    private @Nullable M restored;

    /** The first one stands for the empty state. */
    private final List<Event> events = new ArrayList<>();

    private @Nullable SnapshotWriter writer;

    Reference(Service<M> service, Path directory) {
        this.service = service;
        this.directory = directory;
        this.original = service.open(directory.resolve("original"), 1);
    }

    /** Looks at the empty state. */
    void begin() {
        restored = service.open(directory.resolve("empty"), 1);
        if (restored == original) {
            throw new Problem("the same state machine is made twice", "each call must make a new one");
        }
        closeRestored();
        service.commit(original, 0);
        service.checkInvariants(original, "in the empty state");
        events.add(new Event(0, Optional.empty(), Optional.empty(), 1, new byte[0], service.stateOf(original)));
        writer = service.snapshot(original);
    }

    boolean satisfies(Predicate<M> condition) {
        return condition.test(original);
    }

    boolean needsTime() {
        return original instanceof TimedStateMachine || StoreHooks.of(original).isPresent();
    }

    /** Returns how many commands and steps of the version the group has executed. */
    int size() {
        return events.size() - 1;
    }

    /**
     * Executes a command, or with none the step to a version, unless another member has got here before.
     *
     * @param count how many the member has executed with this one
     */
    void execute(int count, long index, Optional<byte[]> command, Optional<Instant> time, int version, String who) {
        if (count == events.size()) {
            add(index, command, time, version);
        } else if (count > events.size() || events.get(count).index != index) {
            throw new Problem(
                    "a member executes other commands than the rest",
                    who + " has entry " + index + " as its command " + count);
        }
    }

    private void add(long index, Optional<byte[]> command, Optional<Instant> time, int version) {
        byte[] answer = execute(original, index, command, time, version);
        service.commit(original, events.size());
        events.add(new Event(index, command, time, version, answer, service.stateOf(original)));
        service.checkInvariants(original, after(size()));
        if (restored != null) {
            follow(restored, size());
        }
        if (size() % SNAPSHOT_EVERY == 0) {
            restore(size() - SNAPSHOT_EVERY);
            writer = service.snapshot(original);
        }
    }

    private byte[] execute(M machine, long index, Optional<byte[]> command, Optional<Instant> time, int version) {
        Service.useTime(machine, time);
        if (command.isPresent()) {
            return service.apply(machine, index, command.get());
        }
        Service.run("migrateTo", () -> {
            ((VersionedStateMachine) machine).migrateTo(version);
            ((VersionedStateMachine) machine).useVersion(version);
        });
        return new byte[0];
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
        M machine = service.open(directory.resolve("restored-" + count + "-" + size()), events.get(count).version);
        restored = machine;
        Service.run("restore", () -> machine.restore(new ByteArrayInputStream(snapshot)));
        service.commit(machine, count);
        Object state = service.stateOf(machine);
        if (!state.equals(events.get(count).state)) {
            boolean isLater = size() > count && state.equals(events.get(size()).state);
            throw new Problem(
                    isLater ? "a snapshot changes with later commands" : "a restored snapshot has another state",
                    "it was taken " + after(count) + ", and written " + after(size()) + ". " + both(count, state));
        }
        for (int next = count + 1; next <= size(); next++) {
            follow(machine, next);
        }
    }

    private void follow(M machine, int count) {
        String who = "a state machine that was restored from a snapshot";
        Event event = events.get(count);
        checkAnswer(count, execute(machine, event.index, event.command, event.time, event.version), who);
        service.commit(machine, count);
        checkState(count, machine, "states differ", who);
    }

    void checkAnswer(int count, byte[] answer, String who) {
        Event event = events.get(count);
        if (!Arrays.equals(answer, event.answer)) {
            throw new Problem(
                    "answers differ",
                    who + " answers " + Problem.textOf(event.command.orElseThrow()) + " with " + Problem.textOf(answer)
                            + ", and one that has executed the same commands answers " + Problem.textOf(event.answer));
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
        return "Found: " + state + ". Expected: " + events.get(count).state;
    }

    private String after(int count) {
        Event event = events.get(count);
        return count == 0
                ? "before the first command"
                : "after command " + count + ", "
                        + event.command.map(Problem::textOf).orElse("the step to version " + event.version);
    }

    private void closeRestored() {
        M old = restored;
        restored = null;
        if (old != null && old != original) {
            service.close(old);
        }
    }

    @Override
    public void close() {
        if (writer != null) {
            Service.run("release", writer::release);
        }
        closeRestored();
        service.close(original);
    }
}
