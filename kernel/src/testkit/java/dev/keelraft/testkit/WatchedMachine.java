package dev.keelraft.testkit;

import dev.keelraft.model.ConfChange;
import dev.keelraft.model.ConfState;
import dev.keelraft.testkit.Violation.Rule;
import java.nio.ByteBuffer;
import java.util.List;
import java.util.NavigableSet;
import java.util.TreeSet;
import java.util.function.BooleanSupplier;

/** The state machine that a host gets. Checks each call against the {@link Replay}. */
final class WatchedMachine implements StateMachine {
    private final ServiceChecker checker;
    private final Replay replay;
    private final Instance instance;
    private final long member;
    private final String name;
    private final BooleanSupplier isRunning;
    private int position;
    private boolean wasRestored;

    /** From a restore until the next command: the positions that the snapshot may have. Otherwise empty. */
    private NavigableSet<Integer> candidates = new TreeSet<>();

    WatchedMachine(ServiceChecker checker, Instance instance, long member, BooleanSupplier isRunning) {
        this.checker = checker;
        this.replay = checker.replay();
        this.instance = instance;
        this.member = member;
        this.name = "node " + member;
        this.isRunning = isRunning;
    }

    @Override
    public byte[] apply(long index, byte[] command) {
        if (!isRunning.getAsBoolean() || !checker.follows(index)) {
            return instance.apply(index, command);
        }
        return checker.reported(() -> {
            Replay.Step step = nextStep(index, command);
            byte[] answer = instance.apply(index, command);
            Replay.check(instance, step, answer, name, wasRestored ? Duty.WHOLE_SNAPSHOT : Duty.DETERMINISM);
            return answer;
        });
    }

    @Override
    public void applyChange(long index, ConfChange change, ConfState members) {
        checker.reported(() -> {
            if (isRunning.getAsBoolean()) {
                checker.execute(index, new Instance.Change(change, members));
            }
            instance.applyChange(index, new Instance.Change(change, members));
            return true;
        });
    }

    private Replay.Step nextStep(long index, byte[] command) {
        if (!candidates.isEmpty()) {
            position = replay.positionBefore(index);
            if (!candidates.contains(position)) {
                throw new Violation(
                        Rule.STATE_MACHINE_SAFETY,
                        name + " continues with entry " + index
                                + " after a snapshot whose last command is that of entry "
                                + replay.indexAt(candidates.last()),
                        candidates.last() > position ? Duty.CAPTURE_AT_INDEX : Duty.APPLY_ONCE);
            }
            candidates = new TreeSet<>();
        }
        if (position == replay.position() && index >= replay.indexAt(position)) {
            checker.execute(index, command);
        }
        Replay.Step step = position < replay.position() ? replay.step(position) : null;
        if (step == null || step.index() != index || !step.command().equals(ByteBuffer.wrap(command))) {
            throw new Violation(
                    Rule.STATE_MACHINE_SAFETY,
                    name + " applies the command " + instance.names().request(command) + " of entry " + index
                            + " to a state whose last command is that of entry " + replay.indexAt(position)
                            + (step == null ? "" : "; another state machine has continued with " + step),
                    Duty.APPLY_ONCE);
        }
        position++;
        return step;
    }

    /** Returns whether the state comes from a snapshot that includes this index or a later one, and has had no command since. */
    boolean restoredAfter(long index) {
        return !candidates.isEmpty() && replay.indexAt(candidates.first()) >= index;
    }

    @Override
    public byte[] query(byte[] question) {
        return checker.reported(() -> instance.query(question));
    }

    @Override
    public byte[] snapshot() {
        byte[] snapshot = checker.reported(instance::snapshot);
        checker.captured(member);
        for (int each : candidates.isEmpty() ? List.of(position) : List.copyOf(candidates)) {
            replay.snapshotTaken(snapshot, each);
        }
        return snapshot;
    }

    @Override
    public void restore(byte[] snapshot) {
        wasRestored = true;
        candidates = checker.reported(() -> {
            NavigableSet<Integer> positions = replay.positionsOf(snapshot);
            if (positions.isEmpty()) {
                throw new Violation(
                        Rule.STATE_MACHINE_SAFETY,
                        name + " restores " + snapshot.length + " bytes that no call of snapshot has returned",
                        Duty.CAPTURE_AT_INDEX);
            }
            instance.restore(snapshot);
            return positions;
        });
    }
}
