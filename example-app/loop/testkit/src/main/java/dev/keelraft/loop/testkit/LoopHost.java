package dev.keelraft.loop.testkit;

import dev.keelraft.RawNode;
import dev.keelraft.ReadPolicy;
import dev.keelraft.Ready;
import dev.keelraft.loop.AsyncLoop;
import dev.keelraft.loop.Compaction;
import dev.keelraft.loop.Leadership;
import dev.keelraft.loop.Outcome;
import dev.keelraft.loop.Transport;
import dev.keelraft.loop.internal.Observer;
import dev.keelraft.model.ConfState;
import dev.keelraft.model.Entry;
import dev.keelraft.model.Message;
import dev.keelraft.model.Snapshot;
import dev.keelraft.testkit.Dice;
import dev.keelraft.testkit.Host;
import dev.keelraft.testkit.Site;
import dev.keelraft.wal.Wal;
import dev.keelraft.wal.testkit.WalDisk;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.function.Consumer;

/** Connects one loop to the simulator. */
final class LoopHost implements Host, Transport, Observer, Compaction {
    private static final int MAX_PADDING_BYTES = 300 << 10;
    private static final int MAX_SLOW_MILLIS = 2_000;
    private static final List<Integer> PACKET_LIMITS = List.of(512, 1400, 64 << 10, 1 << 20, 1 << 20);

    private final Site site;
    private final Program program;
    private final Wal wal;
    private final Dice dice;
    private final SiteMachine machine;
    private final AsyncLoop loop;
    private Optional<RawNode> node = Optional.empty();
    private Optional<WipedFounder> wiped = Optional.empty();
    private Optional<Leadership> leadership = Optional.empty();
    private List<Message> inNextPacket = List.of();
    private final int maxPacketBytes;
    private boolean isAboutToRestore;
    private long clockTicks;

    LoopHost(Site site) {
        this(
                site,
                new Program() {
                    @Override
                    public boolean forwards() {
                        return WalDisk.walOf(site.log()).incarnation().hashCode() % 2 == 0;
                    }
                },
                WalDisk.walOf(site.log()).incarnation().hashCode() % 3 == 0);
    }

    /** A program may read its machine on the loop's thread. */
    LoopHost(Site site, Program program) {
        this(site, program, false);
    }

    private LoopHost(Site site, Program program, boolean machineBlocks) {
        this.site = site;
        this.program = program;
        wal = WalDisk.walOf(site.log());
        dice = new Dice(wal.incarnation().hashCode() + wal.recovered().bootCount());
        maxPacketBytes = PACKET_LIMITS.get(dice.nextInt(PACKET_LIMITS.size()));
        int paddingBytes = dice.chance(200) ? dice.nextInt(Math.min(MAX_PADDING_BYTES, 3 * maxPacketBytes)) : 0;
        machine = new SiteMachine(site.machine(), paddingBytes);
        AsyncLoop.Builder builder = AsyncLoop.builder(site.config(), site.founders(), machine, this);
        try {
            (program.forwards() ? builder.forwarding() : builder)
                    .onLeadership(this::lead)
                    .compaction(this)
                    .clock(() -> clockTicks)
                    .warnings(line -> {});
            Executor thread = job -> site.later(0, job);
            loop = machineBlocks
                    ? builder.start(wal, thread, this::runOnDisk, job -> site.later(site.applyMillis(), job))
                    : builder.start(wal, thread, this::runOnDisk);
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
        program.start(loop, wal);
    }

    private void lead(Leadership next) {
        if (leadership
                .filter(last -> !last.ended().isDone() || last.term() >= next.term())
                .isPresent()) {
            site.violated("LEADERSHIP", "that of term " + next.term() + " begins before the last one has ended");
        }
        leadership = Optional.of(next);
        try {
            program.lead(next);
        } catch (RuntimeException | Error e) { // The loop would only warn.
            site.later(0, () -> failed(e));
        }
    }

    /** Some captures take so long to write that a leader's snapshot overtakes them. Some restores take as long. */
    private void runOnDisk(Runnable job) {
        Runnable run = () -> machine.runOnDisk(job);
        boolean isSlow = (machine.takeHasCaptured() || isAboutToRestore) && dice.chance(300);
        isAboutToRestore = false;
        site.disk(isSlow ? () -> site.later(dice.nextInt(MAX_SLOW_MILLIS), run) : run);
    }

    // Calls of the simulator

    @Override
    public void tick() {
        clockTicks++;
        site.later(0, loop::tick); // As a real timer does: after the inputs that already wait.
        wiped = wiped.filter(WipedFounder::tick);
        // One founder is spared. If all are empty, they rightly begin a new group.
        if (wiped.isEmpty()
                && site.founders().indexOf(site.config().id()) > 0
                && !wal.storage().isNew()
                && dice.chance(5)) {
            wiped = Optional.of(new WipedFounder(site, dice));
        }
    }

    @Override
    public void receivePacket(long from, byte[] packet) {
        loop.receive(packet);
        wiped.ifPresent(founder -> founder.receive(packet));
    }

    @Override
    public void step(Message message) {
        throw new UnsupportedOperationException("all messages travel in packets");
    }

    /** Calls the node at once, between two turns of the loop: the simulator aims its faults by the node's status. */
    @Override
    public void tell(Consumer<RawNode> call) {
        node.ifPresent(running -> {
            call.accept(running);
            if (running.hasReady()) {
                var _ = loop.call(any -> true);
            }
        });
    }

    @Override
    public void submit(byte[] command, Reply reply) {
        Optional<Leadership> own = leadership.filter(last -> !last.ended().isDone() && dice.chance(200));
        answer(own.isPresent() ? own.get().propose(command) : loop.propose(command), reply);
    }

    /** A local read at the index of a linearizable one is linearizable too. */
    @Override
    public void query(byte[] question, boolean lease, Reply reply) {
        CompletableFuture<Outcome<byte[]>> read =
                loop.read(question, lease ? ReadPolicy.LEASE : ReadPolicy.LINEARIZABLE);
        answer(
                dice.chance(200)
                        ? read.thenCompose(
                                first -> first.kind() == Outcome.Kind.OK ? loop.query(question, first.index()) : read)
                        : read,
                reply);
    }

    /** Answers in a job of its own, because a future would swallow what the simulator throws. */
    private void answer(CompletableFuture<Outcome<byte[]>> request, Reply reply) {
        var _ = request.thenAccept(outcome -> site.later(0, () -> {
            if (outcome.kind() == Outcome.Kind.OK) {
                reply.done(outcome.result());
            } else {
                reply.refused(outcome.leader());
            }
        }));
    }

    @Override
    public void checkAtEnd() {
        program.checkAtEnd();
    }

    // Short runs must send snapshots, so they are frequent, and the log keeps entries only for live followers.

    @Override
    public boolean isDue(long entries, long entryBytes, long snapshotBytes) {
        return entries >= site.snapshotEntries();
    }

    @Override
    public long releaseUpTo(long snapshotIndex, long safeIndex, long defaultIndex) {
        return safeIndex;
    }

    @Override
    public long retainFrom(long snapshotIndex) {
        return program.retainFrom(snapshotIndex);
    }

    // Calls of the loop

    @Override
    public void started(RawNode running) {
        node = Optional.of(running);
    }

    @Override
    public void sends(Message message) {
        inNextPacket = List.of(message);
    }

    @Override
    public int maxPacketBytes() {
        return maxPacketBytes;
    }

    @Override
    public void send(long member, byte[] packet) {
        if (packet.length > maxPacketBytes) {
            site.violated(
                    "PACKET_LIMIT", "a packet has " + packet.length + " bytes, and the limit is " + maxPacketBytes);
        }
        List<Message> messages = inNextPacket;
        inNextPacket = List.of();
        try {
            site.sendPacket(member, packet, messages, arrived -> {});
        } catch (RuntimeException verdict) { // The loop would take it for a lost packet.
            site.later(0, () -> failed(verdict));
        }
    }

    @Override
    public void appends(Ready ready) {
        site.appends(ready);
    }

    @Override
    public void saves(Snapshot snapshot, long releaseIndex) {
        site.saves(snapshot, releaseIndex);
    }

    @Override
    public void savesCapture(long index) {
        machine.checkCapturedAt(index);
    }

    @Override
    public void synced() {
        site.synced();
    }

    @Override
    public void applied(Entry entry) {
        machine.isAt(entry.index());
        site.applied(entry);
    }

    @Override
    public void configured(long index, ConfState members) {
        site.configured(index, members);
    }

    @Override
    public void restores() {
        isAboutToRestore = true;
    }

    @Override
    public void restored(Snapshot snapshot) {
        machine.isAt(snapshot.index());
        site.restored(snapshot);
    }

    @Override
    public void logs(String line) {}

    @Override
    public void stopped() {
        node = Optional.empty();
    }

    /** The simulator ends the process, or the run. */
    @Override
    public void failed(Throwable cause) {
        if (cause instanceof Error error) {
            throw error;
        }
        throw cause instanceof IOException io ? new UncheckedIOException(io) : (RuntimeException) cause;
    }
}
