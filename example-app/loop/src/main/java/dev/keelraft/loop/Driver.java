package dev.keelraft.loop;

import static dev.keelraft.loop.Outcome.Kind.UNAVAILABLE;

import dev.keelraft.Applied;
import dev.keelraft.RaftConfig;
import dev.keelraft.RaftFailedException;
import dev.keelraft.RawNode;
import dev.keelraft.ReadPolicy;
import dev.keelraft.Ready;
import dev.keelraft.Status;
import dev.keelraft.StepResult;
import dev.keelraft.Storage;
import dev.keelraft.loop.Requests.Request;
import dev.keelraft.loop.internal.Observer;
import dev.keelraft.model.Body;
import dev.keelraft.model.ConfChange;
import dev.keelraft.model.ConfState;
import dev.keelraft.model.Message;
import dev.keelraft.model.MessageType;
import dev.keelraft.model.RaftRole;
import dev.keelraft.model.Snapshot;
import dev.keelraft.wal.GuardedStorage;
import dev.keelraft.wal.Wal;
import dev.keelraft.wal.WalException;
import java.io.IOException;
import java.io.OutputStream;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Function;
import java.util.function.LongSupplier;
import org.jspecify.annotations.Nullable;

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
    final Consumers consumers;
    final Vitals vitals;
    private final Wal wal;
    private final Observer observer;
    private final Progress progress = new Progress();
    private final Writes writes;
    private final Worker worker;
    private final Peers peers;
    private final Snapshots snapshots;
    private final RawNode node;
    private final Requests requests;

    /** These have their own limit, so that long polls refuse no write. */
    private final Requests localReads;

    private final Proposals<byte[]> commands;
    private final Changes changes;
    private final Additions additions;
    private final Promotions promotions;
    private final Forwarder forwarder;
    private final Forwarded forwarded;
    private final Leaders leaders;
    private final Reads reads;
    private final Backups backups;
    private final Applier applier;
    private final SnapshotSender sender;
    private final SnapshotReceiver receiver;
    private final HandOver handOver;
    private final Removals removals;
    private final Healer healer;
    private final AtomicLong arrivedBytes = new AtomicLong();

    /** Only with leases. */
    private final Optional<LongSupplier> clock;

    private final boolean forwards;
    private final int maxEntryBytes;
    private final int electionTicks;
    private final int maxOverdueTicks;
    private long tickedUntil;
    private long ticks;
    private volatile boolean isRemoved;

    Driver(AsyncLoop.Builder settings, Wal wal, Executor loop, Executor disk, @Nullable Executor ofMachine)
            throws IOException {
        RaftConfig config = settings.config;
        this.wal = wal;
        electionTicks = config.electionTicks();
        forwards = settings.forwards;
        maxEntryBytes = config.maxEntryBytes();
        observer = settings.observer;
        clock = settings.clock.filter(any -> config.leaseReads());
        maxOverdueTicks = (int) Math.min(Integer.MAX_VALUE, (long) MAX_OVERDUE_TIMEOUTS * config.electionTicks());
        jobs = new Jobs(wal, loop, disk, this, settings.warnings, observer);
        writes = new Writes(wal, jobs, observer);
        worker = new Worker(settings.machine, ofMachine, jobs, electionTicks);
        Positions positions =
                settings.machine instanceof DatabaseMachine database ? new Positions(database, wal, jobs) : null;
        if (settings.founders.contains(config.id())) {
            Origin.begin(wal, settings.backup, settings.founders);
        }
        peers = new Peers(settings, wal, progress, jobs, writes, observer);
        snapshots = new Snapshots(settings, wal, positions, worker, progress, jobs, writes);
        GuardedStorage storage = new GuardedStorage(wal.storage());
        node = startNode(config, storage, settings.founders, snapshots.start());
        healer = new Healer(node, storage, wal, jobs, writes, peers, snapshots, progress);
        requests = new Requests(jobs, writes, peers, true);
        localReads = new Requests(jobs, writes, peers, false);
        commands = new Proposals<>(node, peers.self, electionTicks);
        changes = new Changes(node, peers, progress, electionTicks);
        additions = new Additions(requests, this::stepAnywhere, progress, electionTicks);
        promotions = new Promotions(node, peers, progress, requests, changes, electionTicks);
        forwarder = new Forwarder(node, peers, electionTicks);
        forwarded = new Forwarded(node, peers, requests, this::proposeHere, promotions::step);
        leaders = new Leaders(settings, node, progress, jobs, requests, this::proposeHere);
        reads = new Reads(node, settings.machine, worker, progress, jobs, peers.directory);
        backups = new Backups(requests, reads, worker, progress, jobs);
        applier = new Applier(settings, node, positions, worker, wal, progress, commands, changes.proposals, jobs);
        consumers = new Consumers(wal.storage(), jobs);
        sender = new SnapshotSender(node, wal, jobs, peers.links, snapshots, electionTicks);
        receiver = new SnapshotReceiver(node, wal, jobs, peers.links, snapshots, progress, electionTicks);
        handOver = new HandOver(node, peers, electionTicks);
        removals = new Removals(node, peers, progress, electionTicks);
        vitals = new Vitals(node, peers, progress, snapshots, writes, worker, jobs, electionTicks);
        tickedUntil = clock.map(LongSupplier::getAsLong).orElse(0L);
        wal.storage().readInBackground(job -> jobs.onDisk(job::run), () -> jobs.onLoop(node::entriesFetched));
        observer.started(node);
        jobs.onLoop(peers::greetFounders);
        jobs.start();
    }

    private RawNode startNode(RaftConfig config, Storage storage, List<Long> founders, Snapshot snapshot) {
        if (wal.storage().isNew()) {
            return founders.contains(config.id())
                    ? RawNode.bootstrap(config, storage, founders)
                    : RawNode.join(config, storage);
        }
        try {
            return RawNode.restart(config, storage, Applied.of(snapshot));
        } catch (RaftFailedException e) {
            throw e.getCause() instanceof WalException unreadable
                    ? unreadable
                    : e; // That names the file and the remedy.
        }
    }

    // Inputs

    void tick() {
        if (++ticks % TICKS_PER_WARNING == 0) {
            jobs.forgetWarnings();
        }
        if (ticks % TICKS_PER_SYNC == 0 && !writes.isFull()) {
            writes.add(0, () -> {}, true, () -> {});
            snapshots.maybeRelease(node);
        }
        if (ticks % electionTicks == 0) {
            peers.marks.maybeSave(false);
            if (wal.unreadableEntries().isEmpty()) { // Otherwise this member's own log may hold them up.
                peers.links.warnOfStuckMembers(node.status());
            }
        }
        if (clock.isEmpty() && peers.hasBegun()) {
            node.tick();
        }
        boolean hadBegun = peers.hasBegun();
        peers.tick(node.leader());
        if (!hadBegun
                && peers.hasBegun()) { // The time in which a new group has listened counts for its first election.
            node.passTicks((int) Math.min(ticks, peers.greetingTicks) - 1);
        }
        campaignIfAlone();
        healer.tick();
        worker.tick();
        applier.tick();
        // As a leader, it could answer no request.
        if (progress.isRestoring || healer.isStalled() || (worker.hangs() && isOvertaken())) {
            handOver.begin(new CompletableFuture<>());
        }
        sender.tick();
        receiver.tick();
        commands.tick();
        changes.tick();
        handOver.tick();
        removals.tick();
        consumers.tick();
        reads.tick();
        forwarder.tick();
        promotions.tick();
        additions.tick();
        snapshots.tick();
        writes.tick();
        vitals.tick();
    }

    /** A command that holds up each member is no reason for an election. */
    private boolean isOvertaken() {
        return progress.members.voters().stream()
                .anyMatch(voter -> voter != peers.self && peers.links.applied(voter) > progress.index);
    }

    /** The only voter has no rival. It waits only for members that could tell it that its directory is an older copy. */
    private void campaignIfAlone() {
        if (node.leader() == 0 && peers.hasBegun() && ticks >= peers.greetingTicks) {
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
        Packet packet = arrivedBytes.get() < MAX_ARRIVED_BYTES ? decode(bytes) : null;
        if (packet != null) {
            int length = bytes.length;
            arrivedBytes.addAndGet(length);
            jobs.onLoop(() -> {
                arrivedBytes.addAndGet(-length);
                step(packet);
            });
        }
    }

    private @Nullable Packet decode(byte[] bytes) {
        try {
            return PacketCodec.decode(bytes, wal.identity());
        } catch (IOException invalid) {
            jobs.warn("refuses a packet: " + invalid.getMessage());
            return null;
        }
    }

    private void step(@Nullable Packet packet) {
        if (packet == null || writes.isFull() || !(packet.isBare() || peers.admits(packet, node.term()))) {
            return;
        }
        removals.note(packet);
        for (Packet.Item item : packet.items()) {
            switch (item) {
                case Packet.Raft(Message message) -> {
                    if ((writes.takesEntries() || !(message.body() instanceof Body.Append))
                            && node.step(message) == StepResult.MALFORMED
                            && (message.type() == MessageType.APPEND || message.type() == MessageType.HEARTBEAT)) {
                        peers.noteOtherHistory(message.from());
                    }
                }
                case Packet.Chunk chunk -> receiver.receive(chunk);
                case Packet.Receipt receipt -> sender.receive(packet.from(), receipt);
                case Packet.Piece piece -> peers.links.receive(packet, piece, whole -> step(decode(whole)));
                case Packet.PieceReceipt receipt -> peers.links.receive(packet.from(), receipt);
                case Packet.Ping _ -> peers.links.greet(packet.from());
                case Packet.EntriesRequest request -> healer.receive(packet.from(), request);
                case Packet.Entries entries -> healer.receive(packet.from(), entries);
                case Packet.Calls calls -> forwarded.receive(packet.from(), calls);
                case Packet.Answers answers -> forwarder.receive(answers);
                case Packet.Removal _ -> removals.receive(packet);
                case Packet.Exclusion _, Packet.Addresses _ -> {} // Peers has taken these.
            }
        }
    }

    CompletableFuture<Outcome<byte[]>> propose(byte[] command) {
        return requests.submit(command, request -> {
            if (mustForward() && command.length > 0 && command.length <= maxEntryBytes) {
                forwarder.add(request, false);
            } else {
                proposeHere(request);
            }
        });
    }

    private boolean mustForward() {
        return forwards && node.leader() != 0 && node.leader() != peers.self;
    }

    private void proposeHere(Request<byte[]> request) {
        if (!writes.takesEntries()) {
            request.fail(UNAVAILABLE, "the member is overloaded: too many entries wait for the disk");
        } else if (applier.isOverloaded() && node.leader() == peers.self) {
            request.fail(UNAVAILABLE, "the member is overloaded: commands wait too long for its machine");
        } else if (changes.isLeaving()) {
            request.fail(UNAVAILABLE, "the leader is leaving the group");
        } else {
            commands.track(request, node.propose(request.bytes));
        }
    }

    CompletableFuture<Outcome<ConfState>> addVoter(Addition addition) {
        return requests.submit(addition.encode(), request -> additions.add(request, addition));
    }

    private void stepAnywhere(Request<byte[]> request) {
        if (mustForward()) {
            forwarder.add(request, true);
        } else {
            promotions.step(request);
        }
    }

    CompletableFuture<Outcome<byte[]>> query(byte[] question, long minIndex) {
        return localReads.submit(question, request -> reads.addLocal(request, minIndex));
    }

    CompletableFuture<Outcome<byte[]>> read(byte[] question, ReadPolicy policy) {
        return requests.submit(question, request -> reads.add(request, policy));
    }

    CompletableFuture<Outcome<Long>> backup(OutputStream out) {
        return requests.submit(Reads.NO_QUESTION, request -> backups.add(request, out));
    }

    CompletableFuture<Outcome<ConfState>> changeMembers(ConfChange change) {
        return requests.submit(change.context(), request -> changes.add(request, change));
    }

    <T> CompletableFuture<T> call(Function<RawNode, T> call) {
        return jobs.call(result -> {
            try {
                result.complete(call.apply(node));
            } catch (Throwable e) { // If the node has failed, the turn stops the member.
                result.completeExceptionally(e);
                jobs.stopIfFatal(e);
            }
        });
    }

    /** A member that has stopped no longer leads. */
    CompletableFuture<Boolean> handOver() {
        return jobs.call(handOver::begin).exceptionally(_ -> true);
    }

    // Readys

    @Override
    public boolean afterInputs() {
        peers.links.sendReceipts();
        if (peers.hasBegun()) {
            beforeInput();
            leaders.noteElection();
            forwarder.send();
            reads.askForIndexes();
            changes.proceed();
            handOver.proceed(!commands.isEmpty());
            handleReadys();
            writes.maybeWrite();
            applier.applySome(); // These entries need not wait for that write.
            handleReadys();
            leaders.noteElection();
            leaders.maybeBegin();
            additions.proceed();
            forwarded.answer();
            reads.serve();
            backups.proceed();
            if (applier.isIdle()) { // A snapshot would take the outcomes of the waiting entries.
                receiver.offer(this::handleReadys);
            }
            maybeEnd();
            // Without a snapshot after its removal, a member that is started again applies the removal again.
            if (!isRemoved) {
                snapshots.maybeCapture(node);
                applier.beginBatch(); // Last, so that reads and captures get their turn between two batches.
            }
        }
        consumers.wake();
        if (consumers.areWaiting()) {
            writes.hurry();
        }
        writes.maybeWrite();
        return applier.canApply() || reads.canServe();
    }

    private void handleReadys() {
        while (!jobs.isStopping() && node.hasReady()) {
            Ready ready = node.ready();
            store(ready);
            ready.messages().forEach(this::send);
            applier.add(ready);
            reads.note(ready);
        }
    }

    private void store(Ready ready) {
        Jobs.Job persisted = () -> {
            peers.marks.update();
            node.persisted(ready);
            ready.messagesAfterPersist().forEach(this::send); // Votes and acknowledgements are durable now.
        };
        snapshots.note(ready);
        if (!ready.snapshot().isNone()) {
            snapshots.install(ready, receiver.takeFile(), persisted);
            commands.endAfter(0, node.leader(), "a snapshot has replaced the entry");
            changes.proposals.endAfter(0, node.leader(), "a snapshot has replaced the entry");
        } else if (ready.needsPersist()) {
            writes.add(ready, () -> append(ready), persisted);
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
            peers.links.send(message.to(), new Packet.Raft(message));
        }
    }

    // The end

    /** Stops a removed member after its last writes and messages, with which a leader transfers its leadership. */
    private void maybeEnd() {
        if (!isRemoved && removals.isRemoved()) {
            isRemoved = true;
            writes.add(0, () -> {}, true, jobs::stop);
        }
    }

    boolean isRemoved() {
        return isRemoved;
    }

    @Override
    public boolean beforeStop() {
        writes.hurry();
        writes.maybeWrite();
        boolean isOwed = !commands.isEmpty() && applier.canApply();
        if (isOwed) {
            applier.applySome();
        }
        return isOwed;
    }

    @Override
    public void afterStop() {
        observer.stopped();
        leaders.end();
        additions.endAll();
        forwarder.endAll();
        commands.endAfter(0, 0, Requests.STOPPED);
        changes.endAll();
        reads.endAll();
        backups.end(Outcome.failed(UNAVAILABLE, 0, Requests.STOPPED));
        consumers.endAll();
        handOver.end(true);
        if (!jobs.hasFailed()) { // The node of a failed member throws.
            forwarded.answer();
        }
        peers.marks.maybeSave(true);
    }
}
