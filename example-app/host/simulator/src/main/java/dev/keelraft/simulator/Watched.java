package dev.keelraft.simulator;

import dev.keelraft.host.SnapshotWriter;
import dev.keelraft.host.StateMachine;
import dev.keelraft.host.TimedStateMachine;
import dev.keelraft.host.VersionedStateMachine;
import dev.keelraft.testkit.internal.UserBytes;
import java.io.ByteArrayInputStream;
import java.io.ByteArrayOutputStream;
import java.io.DataInputStream;
import java.io.DataOutputStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.nio.file.Path;
import java.time.Instant;
import java.util.Optional;
import java.util.function.Function;

/**
 * The state machine of the user, as a simulated member runs it: each answer and each state is compared with the
 * {@link Reference}. For that it counts the commands, and keeps the count in its snapshots.
 *
 * @param <M> the state machine
 */
class Watched<M extends StateMachine> implements VersionedStateMachine {
    /** What a member throws on purpose. */
    static final class PlannedFailure extends RuntimeException {
        private static final long serialVersionUID = 1L;
    }

    /** The host writes the time into entries only for a state machine that asks. */
    static final class Timed<M extends StateMachine> extends Watched<M> implements TimedStateMachine {
        Timed(Run<M> run, Member<M> member, Path directory) {
            super(run, member, directory);
        }
    }

    final Run<M> run;
    final Member<M> member;
    final StateMachine machine;

    /** The same object, unless that is of the old class. Only the answers of the old class can be compared. */
    private final Optional<M> current;

    int count;
    private int version;
    private Optional<Instant> time = Optional.empty();

    Watched(Run<M> run, Member<M> member, Path directory) {
        this.run = run;
        this.member = member;
        Optional<Service<StateMachine>> old = run.service.old().filter(any -> !member.hasNewCode());
        this.current = old.isPresent() ? Optional.empty() : Optional.of(run.service.open(directory));
        this.machine = current.isPresent() ? current.get() : old.orElseThrow().open(directory);
    }

    final void checkState(String rule, String who) {
        current.ifPresent(state -> run.reference.checkState(count, state, rule, who));
    }

    final void checkInvariants(String where) {
        current.ifPresent(state -> run.service.checkInvariants(state, where));
    }

    /** Runs something for the host, which would only log what it throws. */
    final <T> T watch(String what, Problem.Code<T> code) {
        try {
            return Problem.unless(what, code);
        } catch (Problem problem) {
            run.found(problem, member.id);
            throw problem;
        }
    }

    final void watchAction(String what, Service.Action action) {
        watch(what, () -> {
            action.run();
            return true;
        });
    }

    @Override
    public byte[] apply(long index, byte[] numbered) {
        byte[] answer = watch("apply", () -> {
            byte[] command = Clients.commandOf(numbered);
            step(index, UserBytes.textOf(command), version, other -> run.service.apply(other, index, command));
            byte[] own = run.service.apply(machine, index, command);
            run.reference.checkAnswer(count, own, member.toString());
            run.clients.executed(numbered, count, own);
            changed();
            return own;
        });
        if (member.failsNow()) {
            throw new PlannedFailure();
        }
        return answer;
    }

    /** Counts a command or a migration, and shows it to the reference. */
    final void step(long index, String text, int versionAfter, Function<StateMachine, byte[]> effect) {
        run.reference.execute(++count, new Reference.Step(index, text, time, versionAfter, effect), member.toString());
    }

    final int version() {
        return version;
    }

    /** Returns whether this object has been told a time. */
    final boolean hasTime() {
        return time.isPresent();
    }

    /** Returns how many commands a query sees. */
    int query() {
        return count;
    }

    /** See {@link TimedStateMachine#useTime}. */
    public void useTime(Optional<Instant> next) {
        time = next;
        // A command can wait for its commit, but the time of none is in the future, or a day old.
        long ahead = next.map(Instant::toEpochMilli).orElse(run.trueMillis()) - run.trueMillis();
        if (ahead > 2 * Member.SKEW_MILLIS
                || next.filter(Service.START.minusSeconds(3_600)::isAfter).isPresent()) {
            run.found(
                    new Problem("a command has the time of a wrong clock", next.orElseThrow() + " at " + member),
                    member.id);
        }
        if (machine instanceof TimedStateMachine timed) {
            watchAction("useTime", () -> timed.useTime(next));
        }
    }

    /** The state has changed. */
    void changed() {
        checkState("states differ", member.toString());
    }

    @Override
    public SnapshotWriter snapshot() {
        int taken = count;
        SnapshotWriter writer = watch("snapshot", () -> run.service.snapshot(machine));
        return new SnapshotWriter() {
            @Override
            public void writeTo(OutputStream out) throws IOException {
                ByteArrayOutputStream state = new ByteArrayOutputStream();
                watchAction("writing a snapshot", () -> writer.writeTo(state));
                new DataOutputStream(out).writeInt(taken);
                state.writeTo(out);
            }

            @Override
            public void release() {
                watchAction("release", writer::release);
            }
        };
    }

    @Override
    public void restore(InputStream in) throws IOException {
        count = new DataInputStream(in).readInt();
        InputStream state = new ByteArrayInputStream(in.readAllBytes());
        run.snapshots++;
        watchAction("restore", () -> {
            machine.restore(state);
            changed();
        });
    }

    @Override
    public int highestVersion() {
        return machine instanceof VersionedStateMachine versioned && (member.hasNewCode() || current.isEmpty())
                ? watch("highestVersion", versioned::highestVersion)
                : 1;
    }

    @Override
    public void useVersion(int next) {
        version = next;
        if (machine instanceof VersionedStateMachine versioned) {
            watchAction("useVersion", () -> versioned.useVersion(next));
        }
    }

    @Override
    public void migrateTo(int next) {
        watchAction("migrateTo", () -> {
            step(0, "the step to version " + next, next, other -> {
                ((VersionedStateMachine) other).migrateTo(next);
                ((VersionedStateMachine) other).useVersion(next);
                return new byte[0];
            });
            ((VersionedStateMachine) machine).migrateTo(next);
        });
    }
}
