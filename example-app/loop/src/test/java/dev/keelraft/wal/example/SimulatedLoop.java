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
public final class SimulatedLoop implements Host, AsyncLoop.Application {
    public static final SimulationOptions OPTIONS = SimulationOptions.defaults()
            .withHosts(SimulatedLoop::new)
            .withConfig(config -> config.asyncStorageWrites(true).applyBeforeSync(true))
            .withDisks((id, dice) -> new WalDisk(id, dice, WalOptions.defaults().onItsOwnThread()));

    private final Site site;
    private final StateMachine machine;
    private final AsyncLoop loop;
    private long clockTicks;

    SimulatedLoop(Site site) {
        this.site = site;
        machine = site.machine();
        loop = new AsyncLoop(
                site.config(),
                site.founders(),
                WalDisk.walOf(site.log()),
                this,
                job -> site.later(0, job),
                site::disk,
                site.snapshotEntries());
    }

    @Override
    public void tick() {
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
        loop.read(policy, () -> reply.done(machine.query(question)), reply::refused);
    }

    @Override
    public byte[] apply(Entry entry) {
        site.applied(entry);
        boolean isCommand = !entry.type().isConfChange() && entry.payloadBytes() > 0;
        return isCommand ? machine.apply(entry.index(), entry.data()) : new byte[0];
    }

    @Override
    public void capture(Consumer<byte[]> encoded) {
        byte[] state = machine.snapshot();
        site.later(site.choices().snapshotMillis(), () -> encoded.accept(state));
    }

    @Override
    public void restore(Snapshot snapshot, byte[] state) {
        machine.restore(state);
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
        site.saves(snapshot, compactTo);
    }

    @Override
    public void synced() {
        site.synced();
    }
}
