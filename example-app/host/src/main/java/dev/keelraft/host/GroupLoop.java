package dev.keelraft.host;

import static java.util.Objects.requireNonNull;

import dev.keelraft.ConfChangeResult;
import dev.keelraft.ProposalResult;
import dev.keelraft.RawNode;
import dev.keelraft.ReadResult;
import dev.keelraft.Ready;
import dev.keelraft.Status;
import dev.keelraft.host.ReceivedSnapshot.Arrived;
import dev.keelraft.host.SnapshotFiles.Stored;
import dev.keelraft.model.Body;
import dev.keelraft.model.ConfChange;
import dev.keelraft.model.ConfState;
import dev.keelraft.model.Entry;
import dev.keelraft.model.EntryType;
import dev.keelraft.model.HardState;
import dev.keelraft.model.Message;
import dev.keelraft.model.MessageType;
import dev.keelraft.model.NodeId;
import dev.keelraft.model.RaftRole;
import dev.keelraft.model.Snapshot;
import dev.keelraft.model.SoftState;
import dev.keelraft.wal.PreparedSnapshot;
import dev.keelraft.wal.WalStorage;
import java.io.IOException;
import java.lang.System.Logger;
import java.lang.System.Logger.Level;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.util.ArrayDeque;
import java.util.Arrays;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Consumer;
import java.util.function.LongSupplier;
import java.util.random.RandomGenerator;
import org.jspecify.annotations.Nullable;

/**
 * One group on this member: the loop of {@link RawNode}'s documentation, with asynchronous storage writes. Belongs to one thread of the
 * host, except for the methods that say otherwise; {@link HostLoop} calls it.
 *
 * <p>The kernel hands out Readys. What must be durable goes to the log, and {@link #persisted} continues when it is. Meanwhile this
 * class goes on with the next Ready.
 *
 * @param <S> the state
 * @param <C> a command
 * @param <R> the result of a command
 */
final class GroupLoop<S, C, R>
        implements Writes.Proposer, Reads.Question, GroupLog.Listener, MemberChanges.Group, Applier.Group<S, R> {
    private static final Logger LOG = System.getLogger(GroupLoop.class.getName());

    /** How many proposals this member sends a leader without an answer. */
    static final int MAX_FORWARDED = 1024;

    /** The first byte of a forwarded change of the members, which no command begins with. */
    private static final byte CONF_CHANGE = (byte) 0xff;

    /** After how many ticks without work a group may rest. */
    private static final int CALM_TICKS = 3;

    /** How many entries a learner may lack when it becomes a voter. */
    private static final long MAX_BEHIND = 1000;

    /**
     * The parts that a group shares with others, or gets from outside.
     *
     * @param cluster the id of the cluster
     * @param group the id of the group
     * @param member the id of this member
     * @param incarnation identifies the data of this member, see {@link MemberInfo}; 0 if the group does not use it
     * @param random draws numbers that no other process may draw
     * @param nanoTime as {@link System#nanoTime}
     * @param ownThreads executes slow commands, each group on another thread
     * @param newGroups stores the groups that are split off
     */
    record Parts(
            long cluster,
            long group,
            long member,
            long incarnation,
            Transport transport,
            HostLoop host,
            Timing timing,
            RandomGenerator random,
            LongSupplier nanoTime,
            Executor ownThreads,
            NewGroups newGroups) {}

    private final Parts parts;
    private final long id;
    private final Timing timing;

    /** Changes only when this member {@linkplain #follow(Founding.Decision) founds the group}, before it has handed anything out. */
    private RawNode node;

    private @Nullable Founding founding;

    /** The end of the log at the start. */
    private final long startIndex;

    private final WalStorage storage;
    private final AppliedState<S, R> applied;
    private final Applier<S, R> applier;
    private final DiskRoom disk;
    private final GroupLog log;
    private final Snapshots snapshots;
    private final Splits splits;
    private final Writes<C, R> writes;
    private final Reads<S> reads;
    private final HandOvers handOvers;
    private final MemberChanges memberChanges;

    /** The addresses of the first members, which count as long as the group does not know better. */
    private final Map<Long, String> founders;

    private List<GroupMember> members = List.of();

    /** A leader's snapshot that the kernel has been given, until it comes out in a Ready. */
    private @Nullable Arrived<S> arrived;

    /** How many Readys the log has, and the kernel has not heard of as durable. */
    private int storing;

    /** Those of them that are durable. */
    private final ArrayDeque<Ready> durable = new ArrayDeque<>(1);

    /** The leaders' snapshots that are with the log, in their order. */
    private final ArrayDeque<Arrived<S>> installing = new ArrayDeque<>(1);

    /** Whether the disk has completed nothing for so long that the kernel gives up its leadership. */
    private boolean diskStalled;

    /** Whether the full disk has kept this member from taking a leader's entries. */
    private boolean refusesEntries;

    /** For how many ticks this member still tries to lead before the others do. */
    private int firstCampaigns;

    /** Whether the group has begun or lost its leader, and this member knows of no election since then. */
    private boolean awaitsCandidate = true;

    /** For how many ticks the group has had no leader. */
    private long leaderlessTicks;

    private RaftRole role = RaftRole.FOLLOWER;
    private long leader;

    /** The term in which {@link #leader} leads, or in which no leader is known. */
    private long leaderTerm;

    /** Whether the process of {@link #leader} is lost, and the kernel has not heard of that. */
    private boolean hasLostLeader;

    private HardState hardState;

    /** The proposals that the leader has not answered yet. */
    private final AtomicInteger forwarding = new AtomicInteger();

    /** Whether this group takes part, and whether it waits for its turn; see {@link HostLoop}. */
    boolean hasBegun;

    boolean isDue;

    final Rest rest = new Rest();

    /** For how many ticks the group has had nothing to do, and the end of its log then. */
    private int calmTicks;

    private long calmIndex;

    private boolean ended;
    private @Nullable Throwable failure;
    private @Nullable CompletableFuture<Stored> settled;
    private volatile GroupStatus status;
    private final AtomicLong installedSnapshots = new AtomicLong();
    private final CompletableFuture<Optional<Throwable>> end = new CompletableFuture<>();

    /** Makes the part of the log that belongs to a group, which needs the group as its listener. */
    interface LogOf {
        GroupLog open(GroupLog.Listener listener);
    }

    /** Makes the class that takes snapshots, which needs the log of the group. */
    interface SnapshotsOf {
        Snapshots open(GroupLog log, LongSupplier safeCompactIndex);
    }

    /** Connects the parts. Nothing happens before {@link HostLoop} calls. */
    GroupLoop(
            Parts parts,
            Application<S, C, R> application,
            RawNode node,
            WalStorage storage,
            AppliedState<S, R> applied,
            Map<Long, String> founders,
            LogOf log,
            SnapshotsOf snapshots) {
        this.parts = parts;
        this.id = parts.member;
        this.timing = parts.timing;
        this.node = node;
        this.storage = storage;
        this.startIndex = storage.lastIndex();
        this.applied = applied;
        this.applier = new Applier<>(this, applied, timing.tickNanos(), parts.nanoTime, parts.ownThreads);
        this.founders = Map.copyOf(founders);
        this.disk = parts.host.disk();
        this.log = log.open(this);
        this.snapshots = snapshots.open(this.log, () -> node().safeCompactIndex());
        this.splits = new Splits(parts.newGroups, this::runLater);
        this.handOvers = new HandOvers(
                this::node,
                parts.transport,
                task -> parts.host.offer(this, task, 0),
                parts.group,
                id,
                timing.electionTicks(),
                timing.election());
        this.memberChanges = new MemberChanges(this, timing.electionTicks());
        this.members = memberChanges.members();
        this.hardState = storage.hardState();
        this.status = statusNow();
        this.writes = new Writes<>(application, this, parts.random, timing.electionTicks());
        this.reads = new Reads<>(this, parts.random.nextLong());
    }

    long group() {
        return parts.group;
    }

    /** Returns the thread of the host that this group belongs to. */
    HostLoop host() {
        return parts.host;
    }

    /** Returns the id of this member. */
    long member() {
        return id;
    }

    /** Returns the leader, or 0. */
    long leader() {
        return leader;
    }

    /** Returns whether the group rests without a leader: see {@link Orphans}. */
    boolean isOrphan() {
        return rest.isResting && !hasLeader();
    }

    boolean hasLeader() {
        return leader != NodeId.NONE && !hasLostLeader;
    }

    /** Notes that the group rests without a leader since a tick. */
    void loseLeader(long tick) {
        rest.orphan(tick);
        awaitsCandidate = true;
        hasLostLeader = true;
        status = statusNow();
    }

    /** Notes that the process of the leader is there again. */
    void regainLeader() {
        hasLostLeader = false;
        status = statusNow();
    }

    /** Returns the index of the last entry of the log. */
    long lastIndex() {
        return storage.lastIndex();
    }

    /** Returns the term of the last entry of the log; 0 if this member has not applied all entries. */
    long lastTerm() {
        return applied.index() == storage.lastIndex() ? applied.term() : 0;
    }

    // Founding

    /** Lets this founder take no part before it has asked the others. Only before {@link HostLoop} calls. */
    void askFirst(Founding asking) {
        founding = asking;
    }

    /** Returns what this founder waits for; empty if it takes part. */
    Optional<Founding> founding() {
        return Optional.ofNullable(founding);
    }

    /** Does what the answers of the other founders demand. */
    void follow(Founding.Decision decision) {
        Founding asked = requireNonNull(founding);
        if (decision == Founding.Decision.FOUND) {
            node = asked.found(storage);
            // No member leads a new group, so one founder need not wait for that long.
            if (Orphans.chosen(parts.group, asked.founders()) == id) {
                leadFirst();
            }
        }
        founding = decision == Founding.Decision.WAIT ? asked : null;
    }

    /** Answers the question of a founder without data, also if the group has ended. */
    void answerFounder(Message question) {
        List<Long> voters = founding != null
                ? founding.founders()
                : ended ? List.of() : node.status().confState().voters();
        parts.transport.send(parts.group, Founding.answer(question, knowledgeOf(question, voters), voters));
    }

    private Founding.Answer knowledgeOf(Message question, List<Long> voters) {
        long last = storage.lastIndex();
        // The first leader has term 2.
        if (leader == NodeId.NONE && storage.snapshot().isNone() && (last == 0 || storage.term(last) <= 1)) {
            boolean founds = founding != null || (!voters.isEmpty() && (last == 0 || !isReplaying()));
            return founds ? Founding.Answer.FOUNDS : Founding.Answer.NO_DATA;
        }
        if (applier.isAway() || applied.index() == 0) {
            return Founding.Answer.HAS_DATA;
        }
        long asker = question.from();
        long known = applied.confState().incarnation(asker);
        known = known != 0
                ? known
                : applied.members().getOrDefault(asker, new MemberInfo("", 0)).incarnation();
        if ((known != 0 && known != Founding.incarnationOf(question)) || applied.hasTakenPart(asker)) {
            return Founding.Answer.KNOWS_YOU;
        }
        if (isReplaying()) {
            return Founding.Answer.HAS_DATA;
        }
        return members.stream().anyMatch(member -> member.id() == asker)
                ? Founding.Answer.AWAITS_YOU
                : Founding.Answer.WITHOUT_YOU;
    }

    // For the host's loop

    /** Begins: the transport hears of the members. */
    void begin() {
        membersChanged();
    }

    /** Does what there is to do, until there is nothing. */
    void turn() {
        do {
            work();
            // The answer to a question makes room for the reads that have arrived meanwhile.
        } while (reads.ask());
        if (!applier.isEmpty()) {
            if (!applier.isAway()) {
                parts.host.touch(this);
            }
        } else if (node.isRemoved() && !node.hasReady() && node.readysOut() == 0) {
            info("this member was removed");
            end(Optional.of(new MemberRemovedException(id, parts.group)));
        }
    }

    /** Lets a tick pass. */
    void tick(long nowNanos) {
        if (!disk.standsStill()) {
            node.tick();
            campaignIfAlone();
            campaignFirst();
        }
        handOvers.tick(disk.isFull() && leader == id, nowNanos);
        lookAtTroubles();
        writes.tick(nowNanos);
        reads.tick(nowNanos, status.leader() == NodeId.NONE ? RequestFailure.NO_LEADER : RequestFailure.TIMEOUT);
        memberChanges.tick(nowNanos);
        storeMovedAddress(nowNanos);
        snapshots.tick();
        splits.tick();
        applier.tick();
        calmTicks = isIdle() && storage.lastIndex() == calmIndex ? calmTicks + 1 : 0;
        calmIndex = storage.lastIndex();
    }

    /* The leader stores the new addresses of the others, and the others that of the leader. */
    private void storeMovedAddress(long nowNanos) {
        if (parts.host.moved().isEmpty() || !hasLeader() || !memberChanges.hasNoRequests()) {
            return;
        }
        for (GroupMember member : members) {
            Optional<String> address = parts.host.moved().addressOf(member.id());
            if ((leader == id || leader == member.id())
                    && address.isPresent()
                    && !address.get().equals(member.address())) {
                MemberChanges.Wish wish = new MemberChanges.Wish(member.id(), MemberChanges.Goal.MOVED, address.get());
                memberChanges.add(wish, true, nowNanos + timing.election().toNanos(), new CompletableFuture<>());
                return;
            }
        }
    }

    // Rest

    /** Returns whether a client of this member waits for the group. */
    boolean isAwaited() {
        return !writes.isIdle() || !reads.isIdle() || (founding != null && !memberChanges.hasNoRequests());
    }

    /** Returns about how many requests wait for the group. This member knows the commands of other members only from its log. */
    long waitingRequests() {
        // The first entry of a new leader is no request.
        long inLog = applied.term() == leaderTerm ? storage.lastIndex() - applied.index() : 0;
        return Math.max(inLog, writes.isIdle() ? 0 : writes.size()) + reads.size();
    }

    private boolean isIdle() {
        return !isAwaited()
                && handOvers.isIdle()
                && memberChanges.isIdle()
                && snapshots.isIdle()
                && splits.isEmpty()
                && applier.isEmpty()
                && forwarding.get() == 0
                && !disk.isFull();
    }

    /** Returns whether the group has had nothing to do for some ticks. */
    boolean isCalm() {
        return calmTicks >= CALM_TICKS;
    }

    /** Returns whether this member follows a leader, and has its log up to an index as its last. */
    boolean follows(long member, long term, long index) {
        return leader == member && hardState.term() == term && storage.lastIndex() == index;
    }

    /** Takes a member for the leader, which rests, and so does this one. Its process has said that it leads. */
    void follow(long member, long term) {
        Body.Heartbeat heartbeat = new Body.Heartbeat(0, new byte[0]);
        parts.host.proceed(this, () -> step(new Message(MessageType.HEARTBEAT, member, id, term, heartbeat)));
    }

    /** Tells the kernel that a member cannot be reached, so that the group can rest without it. */
    void reportUnreachable(long member) {
        parts.host.guard(this, () -> node.reportUnreachable(member));
    }

    /** Prepares the group for a rest; see {@link RawNode#rest}. Returns false if it has something to do. */
    boolean beginRest() {
        boolean[] rests = new boolean[1];
        parts.host.guard(this, () -> rests[0] = isIdle() && node.rest());
        calmTicks = rests[0] ? 0 : calmTicks;
        return rests[0];
    }

    /** Gives back memory that is not needed during a rest. */
    void saveMemory() {
        storage.trim();
    }

    /** Gives a group that has woken a turn. If this member is to lead, it campaigns before its next tick. */
    void resume() {
        parts.host.proceed(this, disk.standsStill() ? () -> {} : this::campaignFirst);
    }

    /** Lets this member vote for others, because the process of its leader has been silent for an election time-out. */
    void forgetLeader() {
        parts.host.guard(this, node::forgetLeader);
    }

    /** Returns whether committed entries are still to be applied, as after a start. They may change the members. */
    boolean isReplaying() {
        return applied.index() < hardState.commit();
    }

    /** Returns whether this leader has applied its whole log, and these members have acknowledged it. */
    boolean isReplicatedTo(List<Long> others) {
        if (storing > 0 || lastTerm() != leaderTerm) {
            return false;
        }
        for (Status.Peer peer : node.status().peers()) {
            if (peer.match() < applied.index() && others.contains(peer.id())) {
                return false;
            }
        }
        return true;
    }

    /** Makes up for ticks that the group would have had without its rest. */
    void passTicks(int count) {
        parts.host.guard(this, () -> node.passTicks(count));
    }

    /*
     * No other member could lead, so there is no reason to wait for the election time-out. A candidate is left alone: its vote for
     * itself counts when the disk has it, which can take longer than a tick.
     */
    private void campaignIfAlone() {
        ConfState confState = applied.confState();
        if (role == RaftRole.FOLLOWER
                && confState.voters().equals(List.of(id))
                && confState.votersOutgoing().isEmpty()) {
            node.campaign();
        }
    }

    /** Lets this member try to lead at once, because the group is new, or has lost its leader. */
    void leadFirst() {
        firstCampaigns = timing.electionTicks();
    }

    /* An election has begun or ended. If this member campaigned now, it could depose the winner. */
    private void endFirstCampaigns() {
        firstCampaigns = 0;
        awaitsCandidate = false;
    }

    /** Returns whether the group has no leader, and no other member is about to become it. */
    boolean awaitsCandidate() {
        return awaitsCandidate && !hasLeader();
    }

    /** Returns whether this member tries to lead before the others do. */
    boolean leadsFirst() {
        return firstCampaigns > 0;
    }

    /*
     * Again and again, because the other members create the group a little later. A pre-vote changes nothing there. If the
     * answers to the last pre-vote have arrived just before this tick, this member is a candidate by now, and a Ready waits that says so.
     */
    private void campaignFirst() {
        if (firstCampaigns > 0) {
            firstCampaigns--;
            boolean isWaiting = role == RaftRole.FOLLOWER || role == RaftRole.PRE_CANDIDATE;
            if (!hasLeader() && isWaiting && !node.hasReady()) {
                node.campaign();
            }
        }
    }

    /**
     * Ends this group on this member: all of its clients get an answer.
     *
     * @param failure what the group has failed with; empty if the host stops
     */
    void end(Optional<Throwable> failure) {
        if (ended) {
            return;
        }
        ended = true;
        this.failure = failure.orElse(null);
        snapshots.stop();
        if (failure.isPresent()) {
            settled = log.settle().thenCombine(applier.executed(), (newest, executed) -> newest);
        }
        RequestFailedException why = stopped();
        writes.stop(why);
        reads.stop(why);
        handOvers.stop(why);
        memberChanges.stop(why);
        end.complete(failure);
    }

    @Override
    public void fail(Throwable thrown) {
        parts.host.fail(this, thrown);
    }

    /** Returns the answer to requests after the end. */
    RequestFailedException stopped() {
        return failure == null
                ? new RequestFailedException(RequestFailure.STOPPED)
                : new RequestFailedException(
                        RequestFailure.STOPPED, "group " + parts.group + " has ended here: " + failure);
    }

    /** Returns what completes with the newest snapshot, when a group that has failed touches neither its log nor its state any more. */
    CompletableFuture<Stored> settled() {
        return settled == null ? new CompletableFuture<>() : settled;
    }

    /** Returns whether the group has ended. */
    boolean hasEnded() {
        return ended;
    }

    /** Returns what completes when the state machine of this group, which has ended, executes no command any more. */
    CompletableFuture<Boolean> lastCommand() {
        return applier.executed();
    }

    /* Clients that wait hear of a trouble that lasts with this tick, and those that arrive hear of it at once. */
    private void lookAtTroubles() {
        leaderlessTicks = status.leader() == NodeId.NONE ? leaderlessTicks + 1 : 0;
        // Only what the disk has can make it stall. The question is expensive for thousands of groups.
        diskStalled = node.readysOut() > 0 && node.status().diskStallTicks() > timing.diskStallTicks();
        refusesEntries &= disk.isFull();
        if (refusesEntries || disk.isBlocked() || diskStalled) {
            // The rest was never stored.
            reads.giveUpAfter(storage.lastIndex());
        }
    }

    // What the kernel hands out

    private void work() {
        applier.begin();
        applyMore();
        while (!disk.standsStill() && node.hasReady()) {
            handle(node.ready());
        }
        if (applier.isEmpty()) {
            takeSnapshotIfDue();
        }
        status = statusNow();
    }

    private void applyMore() {
        serveReads();
        applier.run();
        serveReads();
        confirmDurable();
    }

    private void serveReads() {
        if (!applier.isAway()) {
            reads.applied(applied.index(), applied.state());
        }
    }

    /*
     * Messages that may leave at once leave first. The log gets the rest, and persisted() continues when that is durable. What is committed
     * is durable on this member already, so it can be applied now.
     */
    private void handle(Ready ready) {
        ready.messages().forEach(this::send);
        if (!ready.hardState().isEmpty()) {
            hardState = ready.hardState();
        }
        store(ready);
        ready.readStates().forEach(reads::confirmed);
        applier.add(ready);
        applyMore();
        follow(ready.softState());
        ready.failedReads().forEach(failure -> reads.failed(failure, leader != NodeId.NONE));
    }

    /*
     * A Ready that needs no sync has at most a new commit index, which the leader sends again after a crash. Its messages promise what was
     * written before. If all of that is durable, nothing has to wait for the log. With few clients, this is every second Ready.
     */
    private void store(Ready ready) {
        if (storing == 0 && !ready.mustSync() && ready.snapshot().isNone()) {
            log.note(ready);
            confirm(ready);
            return;
        }
        storing++;
        disk.handedOut(ready);
        log.persist(ready, preparedOf(ready));
    }

    private void confirm(Ready ready) {
        node.persisted(ready);
        ready.messagesAfterPersist().forEach(this::send);
    }

    @Override
    public void persisted(List<Ready> readys) {
        readys.forEach(disk::stored);
        parts.host.proceed(this, () -> {
            // The log must answer for the entries before the kernel forgets them.
            storage.catchUp();
            diskStalled = false;
            durable.addAll(readys);
            confirmDurable();
        });
    }

    /* A snapshot replaces the state, and so it waits until all entries before it are applied. */
    private void confirmDurable() {
        while (!durable.isEmpty() && (durable.element().snapshot().isNone() || applier.isEmpty())) {
            Ready ready = durable.remove();
            install(ready);
            storing--;
            confirm(ready);
        }
    }

    @Override
    public void saved(Stored stored, boolean saved) {
        parts.host.run(this, () -> {
            // A group without new entries would never let go of the old ones.
            storage.catchUp();
            snapshots.saved(stored, saved);
        });
    }

    private void send(Message message) {
        if (message.type() != MessageType.INSTALL_SNAPSHOT) {
            parts.transport.send(parts.group, message);
            return;
        }
        try {
            parts.transport.sendSnapshot(
                    parts.group, message, snapshots.open(((Body.InstallSnapshot) message.body()).snapshot()));
        } catch (IOException e) {
            info("a snapshot for " + Long.toHexString(message.to()) + " is not sent: " + e.getMessage());
            // The kernel accepts reports at any time, also while a Ready is out.
            node.reportSnapshot(message.to(), false);
        }
    }

    private Optional<PreparedSnapshot> preparedOf(Ready ready) {
        if (ready.snapshot().isNone()) {
            return Optional.empty();
        }
        Arrived<S> wanted = arrived;
        if (wanted == null || !wanted.snapshot().equals(ready.snapshot())) {
            throw new IllegalStateException("the kernel hands out " + ready.snapshot() + ", which it was not given");
        }
        arrived = null;
        installing.add(wanted);
        return Optional.of(wanted.prepared());
    }

    private void install(Ready ready) {
        Snapshot snapshot = ready.snapshot();
        if (snapshot.isNone()) {
            return;
        }
        Arrived<S> installed = installing.remove();
        applied.install(installed.state(), snapshot);
        snapshots.installed(installed.stored());
        membersChanged();
        installedSnapshots.incrementAndGet();
        parts.host
                .listener()
                .snapshotInstalled(parts.group, installed.stored().file().bytes());
        info("snapshot of the leader installed: index " + snapshot.index());
        // The snapshot may hold results of this member's commands, which were not applied here one by one. Another copy
        // of each command fetches its result from the session.
        writes.leaderChanged();
        reads.applied(applied.index(), applied.state());
    }

    @Override
    public void apply(Entry entry, Optional<Outcome<S, R>> outcome) {
        if (entry.type().isConfChange()) {
            ConfChangeResult changed = node.applyConfChange(entry);
            Optional<ConfChange> change = changed.isApplied() ? ConfChange.decode(entry) : Optional.empty();
            applied.reconfigure(entry, changed.confState(), change);
            if (entry.index() > startIndex) {
                change.ifPresent(this::noteAddress);
            }
            membersChanged();
        } else if (outcome.isEmpty()) {
            applied.moveTo(entry);
        } else {
            applied.moveTo(entry, outcome.get().state());
            outcome.get().splitOff().ifPresent(splitOff -> split(entry, splitOff));
            writes.applied(outcome.get());
            parts.host.served(this);
        }
        snapshots.applied(entry);
    }

    private void noteAddress(ConfChange change) {
        if (change.context().length > 0) {
            String address = new String(change.context(), StandardCharsets.UTF_8);
            change.changes().forEach(each -> parts.host.moved().changed(each.nodeId(), address));
        }
    }

    private void split(Entry entry, SplitOff<S> splitOff) {
        ConfState members = applied.confState();
        ConfState same = new ConfState(
                members.voters(),
                members.votersOutgoing(),
                members.learners(),
                members.learnersNext(),
                members.autoLeave());
        Snapshot point = new Snapshot(entry.index(), entry.term(), same, new byte[0]);
        splits.add(new NewGroups.Beginning(
                splitOff.group(), point, () -> applied.snapshot(splitOff, point), leader == id));
    }

    @Override
    public void applied(Ready ready) {
        parts.host.listener().applied(parts.group, ready.committedEntries().size());
        node.applied(ready);
        memberChanges.applied();
        takeSnapshotIfDue();
    }

    private void takeSnapshotIfDue() {
        if (splits.isEmpty()) {
            snapshots.takeIfDue(applied);
        }
    }

    @Override
    public void runLater(Runnable task) {
        parts.host.inbox().addSurely(() -> parts.host.run(this, task));
    }

    @Override
    public void moved(boolean toOwnThread) {
        info(
                toOwnThread
                        ? "the commands are slow, and get a thread of their own"
                        : "the commands are no longer slow, and need no thread of their own");
        parts.host.listener().commandsSlow(parts.group, toOwnThread);
    }

    private void membersChanged() {
        members = parts.host.shared(memberChanges.members());
        // A member that joins knows no members before the leader has sent it some of the log.
        Map<Long, String> addresses = new HashMap<>(members.isEmpty() ? founders : Map.of());
        members.forEach(member -> addresses.put(member.id(), member.address()));
        parts.host.addresses().update(parts.group, addresses);
        // Before the callers hear of it, who may look at the status at once.
        status = statusNow();
        memberChanges.changed();
    }

    private void follow(SoftState soft) {
        role = soft.role();
        long term = hardState.term();
        if (soft.lead() == leader && term == leaderTerm) {
            return;
        }
        if (leader == id) {
            parts.host.groups().noLongerLeads(this);
        }
        leader = soft.lead();
        leaderTerm = term;
        hasLostLeader = false;
        parts.host.listener().leaderChanged(parts.group, term, leader);
        status = statusNow();
        // A start with many groups would log thousands of lines, while clients wait.
        Level level = parts.host.groups().areMany() ? Level.DEBUG : Level.INFO;
        if (leader == NodeId.NONE) {
            log(level, "term " + term + ": no leader");
            return;
        }
        log(level, "term " + term + ": " + (leader == id ? "this member" : Long.toHexString(leader)) + " leads");
        leaderlessTicks = 0;
        endFirstCampaigns();
        writes.leaderChanged();
        if (leader != id) {
            handOvers.anotherLeads(leader);
        }
    }

    private void info(String text) {
        log(Level.INFO, text);
    }

    private void log(Level level, String text) {
        LOG.log(level, () -> "group " + parts.group + ": " + text);
    }

    private GroupStatus statusNow() {
        // A member that stands still does not know who leads.
        long known = disk.standsStill() || !hasLeader() ? NodeId.NONE : leader;
        return new GroupStatus(hardState.term(), known, hardState.commit(), applied.index(), members, disk.isFull());
    }

    // What others ask for, as tasks

    /** Gives the kernel a message, unless the disk has no room for the entries in it. */
    void step(Message message) {
        if (disk.standsStill()) {
            return;
        }
        if (disk.isFull() && message.type() == MessageType.APPEND) {
            refusesEntries = !disk.hasRoomFor(((Body.Append) message.body()).entries());
            if (refusesEntries) {
                return;
            }
        }
        node.step(message);
        if (message.type() == MessageType.VOTE) {
            endFirstCampaigns();
        }
        // Only leaders send these.
        hasLostLeader &= message.type() != MessageType.HEARTBEAT && message.type() != MessageType.APPEND;
        if (leader == id && message.type() == MessageType.APPEND_RESPONSE && parts.incarnation != 0) {
            memberChanges.heard(id, parts.incarnation);
            memberChanges.heard(message.from(), message.incarnation());
        }
        if (disk.isFull()) {
            // The log gets the entries at once, so that they are counted when the next ones arrive.
            work();
        }
    }

    /**
     * Gives the kernel a leader's snapshot whose file is complete. If the kernel wants it, it comes out again in a Ready at once. The kernel
     * does not want it if the member has got further meanwhile.
     */
    void step(Arrived<S> snapshot) {
        // On a full disk the snapshot would have to wait for room, together with everything after it.
        boolean isRefused = disk.isFull() || founding != null;
        if (!isRefused) {
            arrived = snapshot;
            node.step(snapshot.message());
            work();
        }
        if (isRefused || arrived != null) {
            arrived = null;
            log.dismiss(snapshot.stored().file());
        }
    }

    /** Returns the commands of this member's clients. */
    Writes<C, R> writes() {
        return writes;
    }

    /** Returns the linearizable reads of this member's clients. */
    Reads<S> reads() {
        return reads;
    }

    /** Returns the class that takes snapshots. */
    Snapshots snapshots() {
        return snapshots;
    }

    /** Lets the group release its whole log: see {@link Snapshots#releaseLog}. */
    void releaseLog() {
        parts.host.run(this, snapshots::releaseLog);
    }

    /** Returns the changes of the members that this member's clients want. */
    MemberChanges memberChanges() {
        return memberChanges;
    }

    /** Returns whether forwarded data is a change of the members, and no command. */
    static boolean isConfChange(byte[] data) {
        return data.length > 0 && data[0] == CONF_CHANGE;
    }

    /** Proposes for a member that takes this one for the leader. */
    ProposalResult propose(byte[] data) {
        if (isConfChange(data)) {
            Entry entry = new Entry(0, 0, EntryType.CONF_CHANGE_V2, Arrays.copyOfRange(data, 1, data.length));
            return ConfChange.decode(entry)
                    .filter(this::hasUsableAddress)
                    .map(this::proposeHere)
                    .orElseGet(() -> new ProposalResult(ProposalResult.Outcome.CONF_CHANGE_INVALID, 0, 0, leader));
        }
        // A leader without room refuses the commands of its own clients too.
        return disk.isFull()
                ? new ProposalResult(ProposalResult.Outcome.NO_LEADER, 0, 0, NodeId.NONE)
                : node.propose(data);
    }

    /* A member of an earlier release forwards any address. */
    private boolean hasUsableAddress(ConfChange change) {
        try {
            Reception.checkAddress(parts.transport, new String(change.context(), StandardCharsets.UTF_8));
            return true;
        } catch (RuntimeException e) {
            return false;
        }
    }

    /** Hands the leadership over, because this member is about to stop: see {@link HandOvers#leave}. */
    void handOver(CompletableFuture<Boolean> done) {
        handOvers.leave(leader == id, done);
    }

    /** Lets another member lead: see {@link HandOvers#give}. */
    void transferLeadership(long member, long deadlineNanos, CompletableFuture<Void> done) {
        handOvers.give(leader == id, member, deadlineNanos, done);
    }

    /** Returns the node, for reports and changes of the members. */
    RawNode node() {
        return node;
    }

    // What changes of the members need

    @Override
    public void propose(ConfChange change, Consumer<ProposalResult> answer) {
        if (leader == id) {
            answer.accept(proposeHere(change));
        } else if (leader != NodeId.NONE) {
            byte[] encoded = change.encode();
            byte[] data = ByteBuffer.allocate(1 + encoded.length)
                    .put(CONF_CHANGE)
                    .put(encoded)
                    .array();
            var unused = parts.transport
                    .propose(parts.group, leader, data, timing.election())
                    .thenAccept(result -> parts.host.offer(this, () -> answer.accept(result), 0));
        }
    }

    /*
     * The kernel accepts every legal change. This member also wants a majority of the next voters to be running, and a new voter to have
     * caught up. Otherwise the group would stop.
     */
    private ProposalResult proposeHere(ConfChange change) {
        return leader == id && !isSafe(change)
                ? new ProposalResult(ProposalResult.Outcome.CONF_CHANGE_PENDING, 0, 0, id)
                : node.proposeConfChange(change);
    }

    private boolean isSafe(ConfChange change) {
        Status now = node.status();
        Set<Long> voters = new HashSet<>(now.confState().voters());
        for (ConfChange.Change each : change.changes()) {
            switch (each.type()) {
                case ADD_VOTER -> {
                    if (voters.add(each.nodeId()) && !hasCaughtUp(now, each.nodeId())) {
                        return false;
                    }
                }
                case REMOVE, ADD_LEARNER -> voters.remove(each.nodeId());
                case UPDATE -> {}
            }
        }
        if (voters.equals(Set.copyOf(now.confState().voters()))) {
            return true;
        }
        long running = now.peers().stream()
                .filter(peer -> voters.contains(peer.id()) && isRunning(peer))
                .count();
        return 2 * running > voters.size();
    }

    /* The kernel notices after an election time-out that a member is silent. A broken connection shows it at once. */
    private boolean isRunning(Status.Peer peer) {
        return peer.id() == id || (peer.recentlyActive() && parts.transport.isReachable(peer.id()));
    }

    private boolean hasCaughtUp(Status now, long member) {
        return now.peers().stream()
                .anyMatch(peer -> peer.id() == member
                        && isRunning(peer)
                        && peer.match() + MAX_BEHIND >= now.hardState().commit());
    }

    @Override
    public ConfState confState() {
        return applied.confState();
    }

    @Override
    public Map<Long, MemberInfo> members() {
        Map<Long, MemberInfo> known = new TreeMap<>();
        founders.forEach((member, address) -> known.put(member, new MemberInfo(address, 0)));
        known.putAll(applied.members());
        return known;
    }

    @Override
    public boolean isUsed() {
        for (MemberInfo member : applied.members().values()) {
            if (member.incarnation() != 0) {
                return true;
            }
        }
        return false;
    }

    @Override
    public boolean leads() {
        return leader == id;
    }

    // What the commands and reads of this member's clients need

    @Override
    public void propose(byte[] data, Writes.Answer answer) {
        if (leader == NodeId.NONE) {
            answer.attempted(Writes.Attempt.NOT_ACCEPTED);
        } else if (leader == id) {
            answer.attempted(attemptOf(node.propose(data)));
        } else {
            CompletableFuture<ProposalResult> forwarded =
                    parts.transport.propose(parts.group, leader, data, timing.election());
            forwarding.incrementAndGet();
            var unused = forwarded.whenComplete((result, failure) -> {
                forwarding.decrementAndGet();
                Writes.Attempt attempt = failure == null ? attemptOf(result) : Writes.Attempt.UNKNOWN;
                // If there is no room for this, the attempt counts as lost after some ticks.
                parts.host.offer(this, () -> answer.attempted(attempt), 0);
            });
        }
    }

    private static Writes.Attempt attemptOf(ProposalResult result) {
        return switch (result.outcome()) {
            case ACCEPTED -> Writes.Attempt.IN_LOG;
            case FORWARDED -> Writes.Attempt.UNKNOWN;
            case NO_LEADER, NOT_LEADER, NOT_MEMBER, EMPTY, CONF_CHANGE_PENDING, CONF_CHANGE_INVALID ->
                Writes.Attempt.NOT_ACCEPTED;
            case LEADER_TRANSFER -> Writes.Attempt.HANDING_OVER;
            case LOG_FULL -> Writes.Attempt.LEADER_FULL;
            case TOO_LARGE -> Writes.Attempt.TOO_LARGE;
        };
    }

    @Override
    public boolean canPropose() {
        if (leader == NodeId.NONE || disk.isFull()) {
            return false;
        }
        return leader == id || (parts.transport.isReachable(leader) && forwarding.get() < MAX_FORWARDED);
    }

    @Override
    public Optional<Writes.Obstacle> obstacle() {
        if (disk.isFull()) {
            return Optional.of(diskStalled ? Writes.Obstacle.DISK_REMAINS_FULL : Writes.Obstacle.DISK_FULL);
        }
        if (diskStalled) {
            return Optional.of(Writes.Obstacle.DISK_STALLED);
        }
        return isHopeless() ? Optional.of(Writes.Obstacle.NO_LEADER) : Optional.empty();
    }

    @Override
    public boolean sharesLog() {
        return parts.host.groups().count() > 1;
    }

    /* A process that starts again with 100,000 groups would write to each of them. */
    @Override
    public boolean mayRegisterLater() {
        return parts.host.groups().areMany();
    }

    @Override
    public long appliedIndex() {
        return applied.index();
    }

    @Override
    public ReadResult ask(byte[] context) {
        return disk.standsStill() ? ReadResult.NO_LEADER : node.readIndex(context);
    }

    @Override
    public boolean isHopeless() {
        return leaderlessTicks > timing.leaderlessTicks();
    }

    // For any thread

    /** Returns the status at the end of the last turn. */
    GroupStatus status() {
        return status;
    }

    /** Returns the state after the last applied entry: see {@link AppliedState#state}. */
    S state() {
        return applied.state();
    }

    /** Returns how many snapshots of leaders this process has installed. */
    long installedSnapshots() {
        return installedSnapshots.get();
    }

    /** Completes when the group has ended on this member: see {@link #end}. */
    CompletableFuture<Optional<Throwable>> ended() {
        return end;
    }
}
