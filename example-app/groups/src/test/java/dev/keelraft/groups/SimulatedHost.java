package dev.keelraft.groups;

import static java.nio.charset.StandardCharsets.UTF_8;

import dev.keelraft.RaftConfig;
import dev.keelraft.RawNode;
import dev.keelraft.Ready;
import dev.keelraft.model.ConfState;
import dev.keelraft.model.Entry;
import dev.keelraft.model.Message;
import dev.keelraft.model.Snapshot;
import dev.keelraft.testkit.Dice;
import dev.keelraft.testkit.Fault;
import dev.keelraft.testkit.SimulationOptions;
import dev.keelraft.testkit.Site;
import dev.keelraft.testkit.StateMachine;
import dev.keelraft.wal.Wal;
import dev.keelraft.wal.WalOptions;
import dev.keelraft.wal.testkit.WalDisk;
import java.util.EnumSet;
import java.util.List;
import java.util.Set;
import java.util.function.Consumer;
import java.util.stream.LongStream;

/** Connects a {@link Host} to the simulator, which checks one of its groups. The other groups get a load of their own. */
public final class SimulatedHost implements dev.keelraft.testkit.Host, Environment {
    private static final int GROUPS = 5;
    private static final Set<Fault.Kind> WITH_FIXED_MEMBERS = EnumSet.complementOf(EnumSet.of(
            Fault.Kind.WIPE,
            Fault.Kind.BACKUP,
            Fault.Kind.ADD_MEMBER,
            Fault.Kind.PROMOTE,
            Fault.Kind.DEMOTE,
            Fault.Kind.REMOVE,
            Fault.Kind.REMOVE_LEADER,
            Fault.Kind.JOINT_CHANGE));

    private final Site site;
    private final long checked;
    private final Dice dice;
    private final Host host;

    /** Returns the options of one run. Its seed chooses the group that is checked. */
    public static SimulationOptions options(long seed) {
        long checked = new Dice(~seed).nextInt(GROUPS);
        return SimulationOptions.defaults()
                .withHosts(site -> new SimulatedHost(site, checked, seed))
                .withDisks((id, dice) ->
                        new WalDisk(id, dice, WalOptions.defaults().onItsOwnThread(), checked))
                .withKinds(WITH_FIXED_MEMBERS)
                .withConfig(config -> config.asyncStorageWrites(true)
                        .leaseReads(false)
                        .electionTicks(10)
                        .heartbeatTicks(1)
                        .preVote(true)
                        .checkQuorum(true));
    }

    private SimulatedHost(Site site, long checked, long seed) {
        this.site = site;
        this.checked = checked;
        Wal wal = WalDisk.walOf(site.log());
        dice = new Dice(seed + 1000 * site.config().id() + wal.recovered().bootCount());
        host = new Host(
                site.founders(), new Host.Limits(dice.nextBoolean() ? 1 : 4096, 2, site.snapshotEntries()), wal, this);
        LongStream.range(0, GROUPS).forEach(group -> host.create(group, outcome -> {}));
    }

    // Calls of the simulator

    @Override
    public void tick() {
        host.tick();
        long group = dice.nextInt(3 * GROUPS);
        if (group < GROUPS && group != checked) {
            host.write(group, Numbers.add(dice.nextInt(100), ""), outcome -> {});
        }
    }

    @Override
    public void receivePacket(long from, byte[] packet) {
        host.receive(Packet.decode(packet));
    }

    @Override
    public void step(Message message) {
        throw new UnsupportedOperationException("all messages travel in packets");
    }

    @Override
    public void submit(byte[] command, Reply reply) {
        host.write(checked, command, outcome -> answer(outcome, reply));
    }

    @Override
    public void query(byte[] question, boolean lease, Reply reply) {
        host.read(checked, question, outcome -> answer(outcome, reply));
    }

    private static void answer(Outcome outcome, Reply reply) {
        switch (outcome.kind()) {
            case OK -> reply.done(outcome.content());
            case LEADER -> reply.refused(Long.parseLong(new String(outcome.content(), UTF_8)));
            case REFUSED, UNKNOWN -> reply.refused(0);
        }
    }

    @Override
    public void tell(Consumer<RawNode> call) {
        host.groups.call(checked, call);
    }

    // Calls of the host

    @Override
    public RaftConfig config(long group) {
        return site.config();
    }

    @Override
    public Machine newMachine(long group) {
        return group == checked ? new Watched(site.machine()) : new Numbers();
    }

    @Override
    public void onLoop(Runnable job) {
        site.later(0, job);
    }

    @Override
    public void onLog(Runnable job) {
        site.disk(job);
    }

    @Override
    public void onFiles(Runnable job) {
        site.disk(job);
    }

    @Override
    public void send(Packet packet, Consumer<Boolean> arrived) {
        List<Message> messages = packet.items().stream()
                .filter(item -> item.group() == checked && item instanceof Packet.Raft)
                .map(item -> ((Packet.Raft) item).message())
                .toList();
        site.sendPacket(packet.to(), packet.encode(), messages, arrived);
    }

    @Override
    public void warn(String problem) {}

    @Override
    public void appends(long group, Ready ready) {
        ifChecked(group, () -> site.appends(ready));
    }

    @Override
    public void saves(long group, Snapshot snapshot, long compactTo) {
        ifChecked(group, () -> site.saves(snapshot, compactTo));
    }

    @Override
    public void synced() {
        site.synced();
    }

    @Override
    public void applied(long group, Entry entry) {
        ifChecked(group, () -> site.applied(entry));
    }

    @Override
    public void configured(long group, long index, ConfState members) {
        ifChecked(group, () -> site.configured(index, members));
    }

    @Override
    public void restored(long group, Snapshot snapshot) {
        ifChecked(group, () -> site.restored(snapshot));
    }

    private void ifChecked(long group, Runnable report) {
        if (group == checked) {
            report.run();
        }
    }

    private record Watched(StateMachine machine) implements Machine {
        @Override
        public byte[] apply(long index, byte[] command) {
            return machine.apply(index, command);
        }

        @Override
        public byte[] query(byte[] question) {
            return machine.query(question);
        }

        @Override
        public byte[] snapshot() {
            return machine.snapshot();
        }

        @Override
        public void restore(byte[] snapshot) {
            machine.restore(snapshot);
        }
    }
}
