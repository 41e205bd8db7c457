package dev.keelraft.loop;

import dev.keelraft.Applied;
import dev.keelraft.ConfChangeResult;
import dev.keelraft.RaftConfig;
import dev.keelraft.RawNode;
import dev.keelraft.Ready;
import dev.keelraft.Status;
import dev.keelraft.loop.internal.Observer;
import dev.keelraft.model.Body;
import dev.keelraft.model.ConfChange;
import dev.keelraft.model.ConfState;
import dev.keelraft.model.Entry;
import dev.keelraft.model.Message;
import dev.keelraft.model.RaftRole;
import dev.keelraft.model.Snapshot;
import dev.keelraft.wal.Wal;
import java.io.IOException;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Function;
import java.util.function.LongSupplier;

/** Gives the node its inputs, and handles its Readys. {@code kernel/docs/async.md} explains these duties. */
final class Driver implements Jobs.Turn {
    /** The log frees released disk space only in a sync, so an idle log needs syncs too. */
    private static final int TICKS_PER_SYNC = 10;

    private static final int TICKS_PER_WARNING = 600;

    /** After so many election timeouts, each lease and promise has ended. Further ticks would only repeat campaigns. */
    private static final int MAX_OVERDUE_TIMEOUTS = 4;

    /** With packets of this many bytes before the loop's thread, the loop drops further ones. */
    private static final long MAX_ARRIVED_BYTES = 64 << 20;

    final Jobs jobs;
    final Requests requests;
    final Consumers consumers;
    private final Wal wal;
    private final Machine machine;
    private final Observer observer;
    private final Writes writes;
    private final Peers peers;
    private final Snapshots snapshots;
    private final RawNode node;
    private final SnapshotSender sender;
    private final SnapshotReceiver receiver;
    private final HandOver handOver;
    private final AtomicLong arrivedBytes = new AtomicLong();

    /** Only with leases. */
    private final Optional<LongSupplier> clock;

    private final int maxOverdueTicks;
    private long tickedUntil;
    private long ticks;
    private volatile boolean isRemoved;

    Driver(AsyncLoop.Builder settings, Wal wal, Executor loop, Executor disk) throws IOException {
        RaftConfig config = settings.config;
        this.wal = wal;
        machine = settings.machine;
        observer = settings.transport instanceof Observer simulator ? simulator : new Observer() {};
        clock = settings.clock.filter(any -> config.leaseReads());
        maxOverdueTicks = (int) Math.min(Integer.MAX_VALUE, (long) MAX_OVERDUE_TIMEOUTS * config.electionTicks());
        jobs = new Jobs(wal, loop, disk, this, settings.warnings, observer);
        writes = new Writes(wal, jobs, observer);
        peers = new Peers(wal, settings.founders, settings.transport, jobs, writes);
        snapshots = new Snapshots(wal, machine, settings.compaction, jobs, writes, observer);
        node = startNode(config, settings.founders, snapshots.start());
        requests = new Requests(node, machine, jobs, writes, peers, snapshots);
        consumers = new Consumers(wal.storage(), jobs);
        sender = new SnapshotSender(node, wal, jobs, peers, snapshots, observer, config.electionTicks());
        receiver = new SnapshotReceiver(node, wal, jobs, peers, snapshots, config.electionTicks());
        handOver = new HandOver(node, peers, config.electionTicks());
        tickedUntil = clock.map(LongSupplier::getAsLong).orElse(0L);
        wal.storage().readInBackground(job -> jobs.onDisk(job::run), () -> jobs.onLoop(node::entriesFetched));
        observer.started(node);
        jobs.onLoop(peers::greetFounders);
        jobs.start();
    }

    private RawNode startNode(RaftConfig config, List<Long> founders, Snapshot snapshot) {
        if (!wal.storage().isNew()) {
            return RawNode.restart(config, wal.storage(), Applied.of(snapshot));
        }
        return founders.contains(config.id())
                ? RawNode.bootstrap(config, wal.storage(), founders)
                : RawNode.join(config, wal.storage());
    }

    // Inputs

    void tick() {
        if (++ticks % TICKS_PER_WARNING == 0) {
            jobs.forgetWarnings();
        }
        if (ticks % TICKS_PER_SYNC == 0 && !writes.isFull()) {
            writes.add(0, () -> {}, true, () -> {});
        }
        if (clock.isEmpty() && peers.hasBegun()) {
            node.tick();
        }
        campaignIfAlone();
        peers.tick();
        sender.tick();
        receiver.tick();
        handOver.tick();
        consumers.tick();
    }

    /** The only voter has no rival, so it need not wait for an election timeout. */
    private void campaignIfAlone() {
        if (node.leader() == 0 && peers.hasBegun()) {
            Status status = node.status();
            ConfState members = status.confState();
            if (status.softState().role() == RaftRole.FOLLOWER
                    && !members.isJoint()
                    && members.voters().equals(List.of(peers.self))) {
                node.campaign();
            }
        }
    }

    /** After a pause, packets can be in the queue before the timer. Its ticks would then end the promise that these renew. */
    @Override
    public void beforeInput() {
        if (clock.isPresent()) {
            long now = clock.get().getAsLong();
            long overdue = Math.max(0, now - tickedUntil);
            if (overdue > maxOverdueTicks) {
                jobs.warn("sees its clock jump by more than " + maxOverdueTicks + " ticks. Either it was paused, or"
                        + " Builder.clock does not count ticks, as System.nanoTime() / 100_000_000 does");
            }
            node.passTicks(peers.hasBegun() ? (int) Math.min(overdue, maxOverdueTicks) : 0);
            tickedUntil = now;
        }
    }

    /** Decodes a packet on the caller's thread. */
    void receive(byte[] bytes) {
        if (arrivedBytes.get() >= MAX_ARRIVED_BYTES) {
            return;
        }
        try {
            Packet packet = Packet.decode(bytes, wal.identity());
            int length = bytes.length;
            arrivedBytes.addAndGet(length);
            jobs.onLoop(() -> {
                arrivedBytes.addAndGet(-length);
                if (!writes.isFull() && peers.admits(packet)) {
                    step(packet);
                }
            });
        } catch (IOException invalid) {
            jobs.warn("refuses a packet: " + invalid.getMessage());
        }
    }

    private void step(Packet packet) {
        if (packet.content() instanceof Packet.Raft raft) {
            if (writes.takesEntries() || !(raft.message().body() instanceof Body.Append)) {
                node.step(raft.message());
            }
        } else if (packet.content() instanceof Packet.Chunk chunk) {
            receiver.receive(chunk);
        } else if (packet.content() instanceof Packet.Receipt receipt) {
            sender.receive(packet.from(), receipt);
        }
    }

    <T> CompletableFuture<T> call(Function<RawNode, T> call) {
        CompletableFuture<T> result = new CompletableFuture<>();
        jobs.onLoop(
                () -> {
                    try {
                        result.complete(call.apply(node));
                    } catch (Throwable e) { // If the node has failed, the turn stops the member.
                        result.completeExceptionally(e);
                        jobs.stopIfFatal(e);
                    }
                },
                () -> result.completeExceptionally(new IllegalStateException("the member has stopped")));
        return result;
    }

    CompletableFuture<Boolean> handOver() {
        CompletableFuture<Boolean> result = new CompletableFuture<>();
        jobs.onLoop(() -> handOver.begin(result), () -> result.complete(true));
        return result;
    }

    // Readys

    @Override
    public void afterInputs() {
        if (peers.hasBegun()) {
            beforeInput();
            requests.askForReads();
            handOver.proceed();
            handleReadys();
            receiver.discardIgnored();
            maybeEnd();
            // Without a snapshot after its removal, a member that is started again applies the removal again.
            if (!isRemoved) {
                snapshots.maybeCapture(node);
            }
        }
        writes.maybeWrite();
        consumers.wake();
    }

    private void handleReadys() {
        while (!jobs.isStopping() && node.hasReady()) {
            Ready ready = node.ready();
            store(ready);
            ready.messages().forEach(this::send);
            ready.committedEntries().forEach(this::apply); // They need not wait for this write.
            node.applied(ready);
            requests.answer(ready);
        }
    }

    private void store(Ready ready) {
        Jobs.Job persisted = () -> {
            node.persisted(ready);
            ready.messagesAfterPersist().forEach(this::send); // Votes and acknowledgements are durable now.
        };
        if (!ready.snapshot().isNone()) {
            snapshots.install(ready, receiver.takeFile(), () -> {
                persisted.run();
                requests.serveReads();
            });
        } else if (ready.needsPersist()) {
            writes.add(Snapshots.bytesOf(ready.entries()), () -> append(ready), ready.mustSync(), persisted);
        }
    }

    private void append(Ready ready) {
        observer.appends(ready);
        wal.append(ready);
    }

    private void send(Message message) {
        if (message.body() instanceof Body.InstallSnapshot) {
            sender.begin(message);
        } else {
            observer.sends(message);
            peers.send(message.to(), new Packet.Raft(message));
        }
    }

    /** The log's cache has the entry's array, and other members get their copies from there. */
    private void apply(Entry entry) {
        observer.applied(entry);
        snapshots.count(entry);
        if (entry.type().isConfChange()) {
            ConfChangeResult change = node.applyConfChange(entry);
            observer.configured(entry.index(), change.confState());
            if (change.isApplied()) {
                machine.applyChange(ConfChange.decode(entry).orElseThrow(), change.confState());
            }
            requests.changed(entry, change);
        } else {
            boolean isCommand = entry.payloadBytes() > 0; // The first entry of each leader is empty.
            requests.applied(
                    entry, isCommand ? machine.apply(entry.index(), entry.data().clone()) : null);
        }
    }

    // The end

    /** Stops a removed member after its last writes and messages, with which a leader transfers its leadership. */
    private void maybeEnd() {
        if (!isRemoved && node.isRemoved()) {
            isRemoved = true;
            writes.add(0, () -> {}, true, jobs::stop);
        }
    }

    boolean isRemoved() {
        return isRemoved;
    }

    @Override
    public void afterStop() {
        observer.stopped();
        requests.endAll();
        consumers.endAll();
        handOver.end(true);
    }
}
