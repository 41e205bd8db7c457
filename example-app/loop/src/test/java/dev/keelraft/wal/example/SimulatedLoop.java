package dev.keelraft.wal.example;

import dev.keelraft.RawNode;
import dev.keelraft.ReadPolicy;
import dev.keelraft.Ready;
import dev.keelraft.model.ConfState;
import dev.keelraft.model.Entry;
import dev.keelraft.model.Message;
import dev.keelraft.model.Snapshot;
import dev.keelraft.testkit.Host;
import dev.keelraft.testkit.SimulationOptions;
import dev.keelraft.testkit.Site;
import dev.keelraft.testkit.StateMachine;
import dev.keelraft.wal.WalOptions;
import dev.keelraft.wal.testkit.WalDisk;
import java.util.function.Consumer;

/** Connects the loop to the simulator. */
public final class SimulatedLoop extends MachineApplication implements Host {
    public static final SimulationOptions OPTIONS = SimulationOptions.defaults()
            .withHosts(SimulatedLoop::new)
            .withConfig(config -> config.asyncStorageWrites(true).applyBeforeSync(true))
            .withDisks((id, dice) -> new WalDisk(id, dice, WalOptions.defaults().onItsOwnThread()));

    private final Site site;
    private final Watched machine;
    private final AsyncLoop loop;
    private long clockTicks;

    SimulatedLoop(Site site) {
        this(site, new Watched(site.machine()));
    }

    private SimulatedLoop(Site site, Watched machine) {
        super(machine);
        this.site = site;
        this.machine = machine;
        loop = new AsyncLoop(
                site.config(),
                site.founders(),
                WalDisk.walOf(site.log()),
                this,
                job -> site.later(0, job),
                job -> site.disk(() -> machine.excludeFrom(job)),
                site.snapshotEntries());
    }

    @Override
    public void tick() {
        machine.checkThreads();
        clockTicks++;
        site.later(0, loop::tick); // as a real timer does: after the inputs that already wait
    }

    @Override
    public long clockTicks() {
        return clockTicks;
    }

    @Override
    public void tell(Consumer<RawNode> call) {
        loop.call(call);
    }

    @Override
    public void step(Message message) {
        loop.step(message);
    }

    @Override
    public void stepSnapshot(Message message, byte[] state) {
        loop.stepSnapshot(message, state);
    }

    @Override
    public void submit(byte[] command, Reply reply) {
        loop.propose(command, reply::done, reply::refused);
    }

    @Override
    public void query(byte[] question, boolean lease, Reply reply) {
        ReadPolicy policy = lease ? ReadPolicy.LEASE : ReadPolicy.LINEARIZABLE;
        read(loop, policy, question, reply::done, thrown -> reply.refused(0), reply::refused);
    }

    @Override
    protected void applied(Entry entry) {
        machine.stateIndex = entry.index();
        site.applied(entry);
    }

    @Override
    protected void captured(byte[] state, Consumer<byte[]> encoded) {
        site.later(site.choices().snapshotMillis(), () -> encoded.accept(state));
    }

    @Override
    protected void restored(Snapshot snapshot) {
        machine.stateIndex = snapshot.index();
        site.restored(snapshot);
    }

    @Override
    public void membersChanged(long index, ConfState members) {
        site.configured(index, members);
    }

    @Override
    public void send(Message message) {
        site.send(message);
    }

    @Override
    public void sendSnapshot(Message message, byte[] state, Consumer<Boolean> arrived) {
        site.sendSnapshot(message, state, arrived);
    }

    @Override
    public boolean compactsEarly() {
        return true;
    }

    @Override
    public void appends(Ready ready) {
        site.appends(ready);
    }

    @Override
    public void saves(Snapshot snapshot, long compactTo) {
        machine.checkEncodedAt(snapshot.index());
        site.saves(snapshot, compactTo);
    }

    @Override
    public void synced() {
        site.synced();
    }

    /** The simulator's state machine. A state that is encoded late does harm in few runs, so this class fails the attempt. */
    private static final class Watched implements Machine {
        private static final String DUTY =
                "A host must capture the state at the index of its snapshot, before the loop applies the next entry";

        private final StateMachine machine;
        private final Thread simulator = Thread.currentThread();
        private long stateIndex;
        private long encodedIndex;
        private boolean isOnDisk;
        private volatile boolean wasCalledElsewhere;

        Watched(StateMachine machine) {
            this.machine = machine;
        }

        /** Runs a job of the disk's threads. */
        void excludeFrom(Runnable job) {
            isOnDisk = true;
            try {
                job.run();
            } finally {
                isOnDisk = false;
            }
        }

        /** Also reports a call whose exception another thread has swallowed. */
        void checkThreads() {
            if (wasCalledElsewhere) {
                throw new IllegalStateException("the state machine was called outside the loop's thread. " + DUTY);
            }
        }

        void checkEncodedAt(long index) {
            if (encodedIndex != index) {
                throw new IllegalStateException(
                        "the snapshot of index " + index + " has the state of index " + encodedIndex + ". " + DUTY);
            }
        }

        private StateMachine onLoop() {
            if (!Thread.currentThread().equals(simulator) || isOnDisk) {
                wasCalledElsewhere = true;
            }
            checkThreads();
            return machine;
        }

        @Override
        public byte[] apply(long index, byte[] command) {
            return onLoop().apply(index, command);
        }

        @Override
        public byte[] query(byte[] question) {
            return onLoop().query(question);
        }

        @Override
        public byte[] snapshot() {
            encodedIndex = stateIndex;
            return onLoop().snapshot();
        }

        @Override
        public void restore(byte[] snapshot) {
            onLoop().restore(snapshot);
        }
    }
}
