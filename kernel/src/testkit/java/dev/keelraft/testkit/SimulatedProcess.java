package dev.keelraft.testkit;

import dev.keelraft.RaftConfig;
import dev.keelraft.RawNode;
import dev.keelraft.ReadPolicy;
import dev.keelraft.Ready;
import dev.keelraft.Status;
import dev.keelraft.model.ConfState;
import dev.keelraft.model.Entry;
import dev.keelraft.model.Message;
import dev.keelraft.model.Snapshot;
import dev.keelraft.testkit.Violation.Rule;
import java.util.ArrayDeque;
import java.util.Collections;
import java.util.IdentityHashMap;
import java.util.List;
import java.util.Set;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * The site of one process of a member. Callbacks are delayed while the process is paused, and dropped when it has
 * ended.
 */
final class SimulatedProcess implements Site {
    private final SimulatedCluster cluster;
    private final SimulatedMember member;
    private final Dice dice;
    private final HostLog log;
    private final ArrayDeque<Writing> writing = new ArrayDeque<>();
    private final RaftConfig config;
    private final FlowChecker flowChecker;
    private final Omissions omissions;

    /** The messages that have left in packets. A repetition says nothing about the present state of the node. */
    private final Set<Message> packed = Collections.newSetFromMap(new IdentityHashMap<>());

    private @Nullable Host host;
    private @Nullable RawNode lastNode;
    private boolean hasMachine;

    /** What {@link #snapshotEntries} has returned last. */
    private int toldSnapshotEntries;

    /** The number of writes whose completion the process has not been told yet. */
    private int unfinished;

    private int installing;
    private long readys;

    SimulatedProcess(SimulatedCluster cluster, SimulatedMember member, Dice dice, HostLog log, RaftConfig config) {
        this.cluster = cluster;
        this.member = member;
        this.dice = dice;
        this.log = log;
        this.config = config;
        this.flowChecker = new FlowChecker(cluster, member, config.maxInflightBytes());
        this.omissions = new Omissions(cluster.queue().now());
        this.toldSnapshotEntries = cluster.setup().snapshotEntries();
    }

    /** Starts the host, which may throw. */
    void run() {
        boolean isEmpty = member.expectedLog().written().lastIndex() == 0;
        host = cluster.hosts().start(this);
        if (hasMachine && !(host instanceof HostLoop)) {
            member.status().ifPresent(status -> checkStart(status, isEmpty));
        }
    }

    private void checkStart(Status status, boolean wasEmpty) {
        Snapshot stored = member.expectedLog().written().snapshot();
        long applied = cluster.safetyChecker().progress(member).applied();
        String starts = "node " + member.id() + " starts with ";
        if (status.applied() > applied) {
            throw new Violation(
                    Rule.STATE_MACHINE_SAFETY,
                    starts + "the applied index " + status.applied() + ", but its state is that of index " + applied,
                    Duty.APPLY_ONCE);
        }
        if (wasEmpty && founders().isEmpty() && status.lastIndex() > 0) {
            throw new Violation(Rule.MEMBERSHIP, starts + "a group of its own", Duty.JOIN);
        }
        if (applied == stored.index()
                && status.applied() == applied
                && applied > cluster.setup().members()
                && !ConfigurationHistory.sameMembers(status.confState(), stored.confState())) {
            throw new Violation(
                    Rule.MEMBERSHIP,
                    starts + status.confState() + ", but its snapshot has " + stored.confState(),
                    Duty.RESTART_WITH_STORED_MEMBERS);
        }
    }

    Status statusOf(RawNode node) {
        lastNode = node;
        omissions.observe(node, cluster.queue().now());
        return node.status();
    }

    @Nullable
    Status statusOfLastNode() {
        return lastNode == null ? null : statusOf(lastNode);
    }

    Omissions omissions() {
        return omissions;
    }

    int toldSnapshotEntries() {
        return toldSnapshotEntries;
    }

    /** Returns the host, or null before it has started. */
    @Nullable
    Host host() {
        return host;
    }

    /** Returns whether the process is storing a leader's snapshot. */
    boolean isInstalling() {
        return installing > 0;
    }

    FlowChecker flowChecker() {
        return flowChecker;
    }

    /** Takes the next Ready of a node, and checks it. The call must change neither the term nor the role. */
    Ready takeReady(RawNode node) {
        // A status is costly. It is enough to ask members that have joined, and a sample of the others.
        Status before = founders().isEmpty() || readys++ % 16 == 0 ? node.status() : null;
        Ready ready = node.ready();
        if (before != null) {
            Status after = node.status();
            if (after.hardState().term() != before.hardState().term()
                    || after.softState().role() != before.softState().role()) {
                throw new Violation(
                        Rule.ELECTION_SAFETY,
                        "ready() has changed the term or the role of node " + member.id() + ", from " + before + " to "
                                + after);
            }
        }
        flowChecker.taken(ready);
        return ready;
    }

    /** Returns the questions with which a loop of this package confirms reads, or null if this run has none. */
    @Nullable
    PeerQuestions peerQuestions(RawNode node, PeerQuestions.Reads reads) {
        return cluster.setup().asksQuestions() ? new PeerQuestions(cluster, this, node, reads) : null;
    }

    /** Returns the members that a loop of this package passes to a restart at index 0. */
    ConfState membersAtStart() {
        return member.knowsFirstVoters() ? cluster.unloggedFounders().membersAtStart() : ConfState.EMPTY;
    }

    /** Handles a node that has refused a committed change because it knows no voter. */
    void lacksFirstVoters() {
        if (!isOver()) {
            cluster.unloggedFounders().refused(member, this, dice);
        }
    }

    private boolean isOver() {
        return !member.runs(this);
    }

    @Override
    public RaftConfig config() {
        return config;
    }

    @Override
    public HostLog log() {
        return log;
    }

    @Override
    public StateMachine machine() {
        hasMachine = true;
        return cluster.serviceChecker().newMachine(member.id(), () -> !isOver());
    }

    @Override
    public List<Long> founders() {
        return member.foundersToStartWith();
    }

    @Override
    public int snapshotEntries() {
        toldSnapshotEntries = cluster.snapshotEntries();
        return toldSnapshotEntries;
    }

    @Override
    public HostChoices choices() {
        return cluster.setup().choices();
    }

    @Override
    public long millis() {
        return cluster.queue().now();
    }

    @Override
    public long applyMillis() {
        return dice.nextInt(cluster.setup().applyMillis() + 1)
                + cluster.aimedFaults().applyDelayMillis(member);
    }

    @Override
    public void send(Message message) {
        if (!isOver()) {
            leaves(message);
            cluster.network().send(message);
        }
    }

    @Override
    public void sendPacket(long to, byte[] packet, List<Message> messages, Consumer<Boolean> arrived) {
        if (!isOver()) {
            cluster.packets().note(to, messages);
            for (Message message : messages) {
                if (packed.add(message)) {
                    leaves(message);
                }
            }
            cluster.packets()
                    .send(
                            member.id(),
                            to,
                            packet,
                            messages,
                            outcome -> member.resume(this, () -> arrived.accept(outcome)));
        }
    }

    private void leaves(Message message) {
        omissions.sent(message);
        member.sends(message);
        cluster.safetyChecker().leaves(member, message);
        cluster.situations().leaves(member, message);
        cluster.aimedFaults().leaves(member, message);
    }

    @Override
    public void sendSnapshot(Message message, byte[] state, Consumer<Boolean> arrived) {
        cluster.network().attach(message, new SnapshotTransfer(member, this, message, state, arrived));
        send(message);
    }

    @Override
    public void heardWhileResting(long other) {
        cluster.leaderChecker().heardWhileResting(member, other);
    }

    @Override
    public void sendOther(Message message) {
        if (!isOver()) {
            cluster.network().send(message);
        }
    }

    @Override
    public void write(Ready ready, Runnable then) {
        if (isOver()) {
            return;
        }
        omissions.taken(ready);
        boolean empty = ready.hardState().isEmpty()
                && ready.entries().isEmpty()
                && ready.snapshot().isNone();
        if (empty && unfinished == 0) {
            then.run();
        } else if (ready.snapshot().isNone()) {
            enqueue(new Writing(ready, Snapshot.NONE, 0, empty, then));
        } else {
            installing++;
            enqueue(new Writing(ready, Snapshot.NONE, 0, empty, () -> {
                installing--;
                then.run();
            }));
        }
    }

    @Override
    public void saveSnapshot(Snapshot snapshot, long compactTo, Runnable then) {
        if (isOver()) {
            return;
        }
        enqueue(new Writing(null, snapshot, compactTo, false, then));
    }

    private void enqueue(Writing next) {
        unfinished++;
        writing.add(next);
        if (writing.size() == 1) {
            begin();
        }
    }

    private void begin() {
        if (isOver()) {
            return;
        }
        Writing next = writing.element();
        if (next.empty()) {
            cluster.queue().in(0, this::end);
            return;
        }
        if (member.crashesHere()) {
            return;
        }
        Ready ready = next.ready();
        if (ready != null) {
            noteAppend(ready);
            try {
                log.append(ready);
                member.durabilityChecker().appended(ready, log.storage());
            } catch (NoRoomException full) {
                undone();
                cluster.queue().in(SimulatedMember.RETRY_MILLIS, this::begin);
                return;
            } catch (Exception thrown) {
                member.logFailed(thrown);
                return;
            }
        }
        cluster.queue().in(member.diskDelay(), this::end);
    }

    private void noteAppend(Ready ready) {
        member.durabilityChecker().written(ready);
        cluster.safetyChecker().appends(member, ready);
        member.expectedLog().append(ready);
        cluster.safetyChecker().stored(member, ready);
        if (!ready.hardState().isEmpty()) {
            cluster.aimedFaults().stored(member);
            cluster.rescues().stored(member);
        }
    }

    private void noteSave(Snapshot snapshot, long compactTo) {
        cluster.safetyChecker().snapshot(snapshot);
        cluster.safetyChecker().configurations().checkSaved(member, snapshot);
        member.durabilityChecker().compacts(snapshot, compactTo);
        member.expectedLog().saveSnapshot(snapshot, compactTo);
    }

    @Override
    public void appends(Ready ready) {
        passPoint();
        omissions.taken(ready);
        noteAppend(ready);
    }

    @Override
    public void saves(Snapshot snapshot, long compactTo) {
        passPoint();
        noteSave(snapshot, compactTo);
    }

    @Override
    public void synced() {
        checkAlive();
        member.expectedLog().sync();
        member.durabilityChecker().checkSuffix(log.storage());
        cluster.safetyChecker().synced(member);
        passPoint();
    }

    private void passPoint() {
        if (!isOver()) {
            member.crashesHere();
        }
        checkAlive();
    }

    /* Stops a host that writes its log itself: the exception interrupts its write. */
    private void checkAlive() {
        if (isOver()) {
            throw new IllegalStateException("the simulated process has stopped");
        }
    }

    @Override
    public void disk(Runnable then) {
        cluster.queue().in(member.diskDelay(), () -> finishOnDisk(then));
    }

    private void finishOnDisk(Runnable then) {
        if (isOver() || !waitsForDisk(() -> finishOnDisk(then))) {
            member.resume(this, then);
        }
    }

    /** Returns whether the disk is stalled; then the action is tried again later. */
    private boolean waitsForDisk(Runnable again) {
        long now = cluster.queue().now();
        boolean isStalled = now < member.stalledUntil();
        if (isStalled) {
            cluster.queue().at(Math.min(member.stalledUntil(), now + 100), again);
        }
        return isStalled;
    }

    @Override
    public void undone() {
        if (!isOver()) {
            cluster.coverage().count(Coverage.Seen.NO_ROOM);
            member.expectedLog().undo();
        }
    }

    private void end() {
        if (isOver() || waitsForDisk(this::end)) {
            return;
        }
        Writing next = writing.element();
        if (!next.empty()) {
            if (member.crashesHere()) {
                cluster.coverage().count(Coverage.Seen.CRASH_BETWEEN_APPEND_AND_SYNC);
                return;
            }
            try {
                force(next);
            } catch (NoRoomException full) {
                undone();
            } catch (Exception thrown) {
                member.logFailed(thrown);
                return;
            }
            if (member.crashesHere()) {
                return;
            }
        }
        writing.remove();
        if (!writing.isEmpty()) {
            begin();
        }
        member.resume(this, () -> {
            unfinished--;
            next.then().run();
        });
    }

    private void force(Writing next) throws Exception {
        Ready ready = next.ready();
        if (ready == null) {
            cluster.coverage().count(Coverage.Seen.SNAPSHOT_SAVED);
            noteSave(next.snapshot(), next.compactTo());
            boolean isNewer = next.snapshot().index() > log.storage().snapshot().index();
            boolean compacts = next.compactTo() >= log.storage().firstIndex();
            if (isNewer) {
                log.saveSnapshot(next.snapshot());
            }
            if (compacts) {
                log.compact(next.compactTo());
            }
            if (isNewer || compacts) {
                member.expectedLog().sync();
            }
        } else if (ready.mustSync()) {
            log.sync();
            member.expectedLog().sync();
            cluster.safetyChecker().synced(member);
        }
    }

    @Override
    public void later(long millis, Runnable then) {
        cluster.queue().in(millis, () -> member.resume(this, then));
    }

    @Override
    public void applied(Entry entry) {
        if (!isOver()) {
            cluster.diagnosis().entryReported();
            cluster.safetyChecker().applied(member, entry);
        }
    }

    @Override
    public void configured(long index, ConfState members) {
        if (!isOver()) {
            cluster.diagnosis().membersReported();
            cluster.situations().configured(member, members);
            cluster.safetyChecker().configured(member, index, members);
        }
    }

    @Override
    public void asks(long number, ReadPolicy policy, long ledTerm) {
        if (!isOver()) {
            cluster.situations().asks(member, ledTerm);
            cluster.safetyChecker().readChecker().asks(member, number, ledTerm, policy);
        }
    }

    @Override
    public void confirms(long number, long index) {
        if (!isOver()) {
            List<ConfState> known = cluster.safetyChecker().progress(member).known();
            cluster.safetyChecker().readChecker().confirms(member, number, index, known);
        }
    }

    @Override
    public void confirmsTerm(long term) {
        if (!isOver()) {
            cluster.safetyChecker().readChecker().confirmsTerm(member, term);
        }
    }

    @Override
    public void restored(Snapshot snapshot) {
        if (!isOver()) {
            checkStateIsOnHeap(snapshot);
            cluster.safetyChecker().restored(member, snapshot);
        }
    }

    @Override
    public void deletes() {
        if (!isOver()) {
            cluster.removals().deletes(member);
        }
    }

    @Override
    public void violated(String rule, String what) {
        if (!isOver()) {
            Violation violation = Violation.ofPromise(String.valueOf(rule), "node " + member.id() + ": " + what);
            cluster.queue().in(0, () -> {
                throw violation;
            });
        }
    }

    /* This need not wait for the rare crash that leaves such a state ahead of its log. */
    private void checkStateIsOnHeap(Snapshot restored) {
        long stored = member.expectedLog().written().snapshot().index();
        if (host == null && config.applyBeforeSync() && restored.index() > stored) {
            throw new Violation(
                    Rule.LOG_RECOVERY,
                    "node " + member.id() + " starts with the state of index " + restored.index()
                            + ", but the snapshot in its log has index " + stored,
                    Duty.STATE_ON_HEAP);
        }
    }

    /* A write of a Ready, or of a snapshot of the application. */
    private record Writing(@Nullable Ready ready, Snapshot snapshot, long compactTo, boolean empty, Runnable then) {}
}
