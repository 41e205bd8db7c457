package dev.keelraft.multiraft;

import java.io.IOException;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.function.LongFunction;

/** The steps of a {@link StateCheck} for a {@link StateMachine}: snapshots that are staged, and later installed or discarded. */
final class MachineCheck extends CheckRun<MachineCheck.OnHeap> {
    private record Pending(int position, StateMachine.Staged staged, AutoCloseable discarder) {}

    private final LongFunction<? extends StateMachine> machines;
    private final Map<OnHeap, Pending> pending = new LinkedHashMap<>();

    MachineCheck(Workload workload, LongFunction<? extends StateMachine> machines, long seed) {
        super(workload, seed);
        this.machines = Objects.requireNonNull(machines, "machines");
    }

    @Override
    void newProcess() {}

    @Override
    OnHeap newMember(CheckHistory history) {
        StateMachine machine = machines.apply(history.group);
        return new OnHeap(history, machine, own(machine::delete));
    }

    @Override
    OnHeap restore(CheckHistory history, CheckHistory.Snapshot snapshot) throws IOException {
        OnHeap member = newMember(history);
        install(member, stage(member, snapshot, CheckStreams.NEVER_FAILS));
        return member;
    }

    @Override
    void delete(OnHeap member) throws Exception {
        tests("delete() must free only its own state");
        release(member.deleter);
        Pending staged = pending.remove(member);
        if (staged != null) {
            release(staged.discarder());
        }
    }

    @Override
    boolean freePinned() throws Exception {
        List<Pending> all = List.copyOf(pending.values());
        pending.clear();
        for (Pending staged : all) {
            release(staged.discarder());
        }
        return super.freePinned() || !all.isEmpty();
    }

    @Override
    void disturb(OnHeap member) throws Exception {
        Pending staged = pending.remove(member);
        if (staged == null) {
            receive(member, pick(member.history.snapshots));
        } else if (staged.position() >= member.position && random.nextInt(4) > 0) {
            tests("install() must replace the whole state with that of a completely read snapshot");
            install(member, staged);
        } else {
            tests("discard() must not touch the present state");
            release(staged.discarder());
        }
    }

    private void receive(OnHeap member, CheckHistory.Snapshot snapshot) throws Exception {
        tests("stage() must decode a snapshot, and not touch the present state");
        if (random.nextInt(4) > 0) {
            pending.put(member, insist(() -> stage(member, snapshot, CheckStreams.NEVER_FAILS)));
            return;
        }
        try {
            pending.put(member, stage(member, snapshot, random.nextInt(snapshot.bytes().length + 1)));
        } catch (IOException | RuntimeException expected) {
            // The member continues with its present state.
        }
    }

    private Pending stage(OnHeap member, CheckHistory.Snapshot snapshot, int failsAt) throws IOException {
        StateMachine.Staged staged = member.machine.stage(CheckStreams.input(snapshot.bytes(), failsAt));
        return new Pending(snapshot.position(), staged, own(staged::discard));
    }

    private void install(OnHeap member, Pending staged) {
        disown(staged.discarder());
        staged.staged().install();
        member.position = staged.position();
    }

    static final class OnHeap extends CheckRun.Member {
        private final StateMachine machine;
        private final AutoCloseable deleter;

        OnHeap(CheckHistory history, StateMachine machine, AutoCloseable deleter) {
            super(history);
            this.machine = machine;
            this.deleter = deleter;
        }

        @Override
        List<byte[]> apply(List<Database.Command> commands) {
            return commands.stream()
                    .map(command -> machine.apply(command.index(), command.bytes()))
                    .map(result -> result == null ? null : result.clone())
                    .toList();
        }

        @Override
        byte[] query(byte[] query) {
            return machine.query(query);
        }

        @Override
        StateMachine.Capture capture() {
            return machine.capture();
        }
    }
}
