package dev.keelraft.host.internal.state;

import static java.util.Objects.requireNonNull;
import static java.util.Objects.requireNonNullElse;

import dev.keelraft.host.DiskStateMachine;
import dev.keelraft.host.MemberInfo;
import dev.keelraft.host.SnapshotPoint;
import dev.keelraft.host.SplittableStateMachine;
import dev.keelraft.host.StateMachine;
import java.io.DataInputStream;
import java.io.EOFException;
import java.io.IOException;
import java.io.InputStream;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/** A {@link StateMachine} on the heap. The log has whole snapshots of it. */
public final class HeapState extends MachineState {
    /** Makes the states of one group. */
    private static final class Maker {
        final Supplier<? extends StateMachine> machines;
        final Self self;

        /** The last state machine that the supplier has made. */
        volatile @Nullable Object last;

        Maker(Supplier<? extends StateMachine> machines, Self self, @Nullable Object last) {
            this.machines = machines;
            this.self = self;
            this.last = last;
        }

        /* An object that has executed commands would execute them again, or be restored while it executes others. */
        @SuppressWarnings("ReferenceEquality")
        HeapState make(HostData data) {
            StateMachine machine = requireNonNull(machines.get(), "the supplier of state machines has returned null");
            if (machine == last) {
                throw new IllegalStateException(
                        "the supplier of state machines has returned the same object again: it must make a new one at each call");
            }
            if (machine instanceof DiskStateMachine onDisk) {
                OpenStore.close(onDisk);
                throw new IllegalArgumentException(
                        "a DiskStateMachine would execute its commands twice in this group: start it with groupOnDisk or joinOnDisk");
            }
            last = machine;
            return new HeapState(machine, data, this);
        }

        HeapState read(InputStream snapshot, SnapshotPoint point) throws IOException {
            try {
                DataInputStream in = new DataInputStream(snapshot);
                HeapState state = make(SnapshotFormat.readHostData(in, point));
                state.machine.restore(in);
                return state;
            } catch (EOFException e) {
                throw SnapshotFormat.endsEarly(e);
            }
        }
    }

    private final Maker maker;

    private HeapState(StateMachine machine, HostData data, Maker maker) {
        super(machine, List.of(), data, maker.self);
        this.maker = maker;
        // Before a restore, so that the snapshot replaces what this call does to the state.
        time.remind();
    }

    /**
     * Returns the first states of a group.
     *
     * @param used the state machine of an earlier run of the group, if there was one
     */
    public static StateSource sourceOf(Supplier<? extends StateMachine> machines, Self self, @Nullable Object used) {
        Maker maker = new Maker(machines, self, used);
        return StateSource.ofSnapshots(() -> maker.make(HostData.empty()), maker::read);
    }

    /*
     * The sessions of clients go along: a client may repeat a command at the new group that the old one has executed.
     * The processes open new sessions, and tell the new group their incarnations, which differ from group to group.
     */
    @Override
    @SuppressWarnings("ReferenceEquality")
    Split split(long group, byte[] what) {
        if (!(machine instanceof SplittableStateMachine<?> splittable)) {
            return Split.UNSUPPORTED;
        }
        StateMachine part = requireNonNullElse(splittable.split(what), Optional.<StateMachine>empty())
                .orElse(null);
        if (part == null || part == machine) {
            return part == null ? Split.REFUSED : Split.MISUSED;
        }
        Map<Long, MemberInfo> addresses = new TreeMap<>();
        members().forEach((id, known) -> addresses.put(id, new MemberInfo(known.address(), 0)));
        HostData data = new HostData(
                HostData.empty().sessions(),
                data().clients().copy(),
                addresses,
                version(),
                format(),
                extraIndexes(),
                MemberHistory.NONE,
                data().time(),
                SqlFacts.NONE);
        return Split.of(group, new HeapState(part, data, maker));
    }

    @Override
    public ReplicatedState read(InputStream snapshot, SnapshotPoint point) throws IOException {
        return maker.read(snapshot, point);
    }

    @Override
    public StateSource source() {
        return sourceOf(maker.machines, self, machine);
    }
}
