package dev.keelraft.host.internal.state;

import dev.keelraft.host.MemberInfo;
import dev.keelraft.host.SnapshotPoint;
import dev.keelraft.host.SnapshotWriter;
import dev.keelraft.host.SplitOff;
import dev.keelraft.host.internal.threads.Worker;
import dev.keelraft.model.ConfChange;
import dev.keelraft.model.ConfState;
import dev.keelraft.model.Entry;
import dev.keelraft.model.EntryType;
import dev.keelraft.model.Snapshot;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.util.Map;
import java.util.Optional;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * The {@link ReplicatedState} of a group, and how far the log is applied to it. Belongs to the loop thread, which can
 * {@linkplain #lend lend} the state to another one.
 */
public final class AppliedState {
    private final long cluster;
    private final long group;
    private volatile ReplicatedState state;
    private long index;
    private long term;
    private volatile ConfState confState;
    private boolean hasAlwaysHadOneVoter;

    private volatile MemberHistory history;
    private long extraIndexes;
    private int format;
    private volatile int version;

    /** The index of the command that has thrown something, or 0. */
    private volatile long failedIndex;

    /** Written by the thread that has the state. */
    private long begunIndex;

    private int executedCommands;

    /** Null unless a command has no result yet, and is the next to be executed. */
    private volatile @Nullable Overrun held;

    /** Why this member has given its state up, until it gets another one. */
    private volatile Optional<String> objection = Optional.empty();

    /** What the group knew about its members when the state was lent; null if it is not lent. */
    private @Nullable Map<Long, MemberInfo> membersWhenLent;

    public AppliedState(long cluster, long group, StateSource.First first) {
        this.cluster = cluster;
        this.group = group;
        this.state = first.state();
        this.index = first.place().index();
        this.term = first.place().term();
        this.confState = first.place().confState();
        this.hasAlwaysHadOneVoter = index == 0;
        this.history = state.history();
        follow();
    }

    /* Copies, because the state may be lent when they are needed. */
    private void follow() {
        extraIndexes = state.extraIndexes();
        format = state.format();
        if (version != state.version()) {
            version = state.version();
        }
    }

    /** Returns the state. Any thread may call this, but only some of the state's methods. */
    public ReplicatedState state() {
        return state;
    }

    /** Returns the index of the last applied entry. */
    public long index() {
        return index;
    }

    /** Returns the index that users know for the last applied entry: that of its last command. */
    public long commandIndex() {
        return index + extraIndexes;
    }

    /** See {@link ReplicatedState#format}. */
    public int format() {
        return format;
    }

    /** Returns the version of the state machine. Any thread. */
    public int version() {
        return version;
    }

    /** Returns the term of the last applied entry. */
    public long term() {
        return term;
    }

    /** Returns the members after the last applied entry. Any thread. */
    public ConfState confState() {
        return confState;
    }

    /** Returns whether this run has applied the log from its first entry on, and has never seen a second voter. */
    public boolean hasAlwaysHadOneVoter() {
        return hasAlwaysHadOneVoter;
    }

    /**
     * Returns whether a voter has left, and the leader's empty entry has yet to follow. Until then, the other voters may not have stored
     * that the change is committed: see {@link dev.keelraft.Deviation#LEAVING_VOTER_LEARNS_LAST}.
     */
    public boolean awaitsNotice() {
        return history.awaitsNotice();
    }

    /** Returns the history after the last applied entry. Any thread. */
    public MemberHistory history() {
        return history;
    }

    private void setHistory(MemberHistory next) {
        history = next;
        state.setHistory(next);
    }

    /** Returns the place of the last applied entry. */
    public Snapshot place() {
        return new Snapshot(index, term, confState, new byte[0]);
    }

    /** Returns whether an id is that of a voter or a learner after the last applied entry. */
    public boolean hasMember(long id) {
        return confState.voters().contains(id)
                || confState.learners().contains(id)
                || confState.votersOutgoing().contains(id);
    }

    /** Returns the incarnation of a member; 0 if the group does not know it. */
    public long incarnationOf(long id) {
        long known = confState.incarnation(id);
        return known != 0
                ? known
                : members().getOrDefault(id, new MemberInfo("", 0)).incarnation();
    }

    /** Returns what the group knows about its members. */
    public Map<Long, MemberInfo> members() {
        return membersWhenLent == null ? state.members() : membersWhenLent;
    }

    /**
     * Executes a command, which changes nothing here before {@link #moveTo}. The thread that has the state calls this.
     */
    Execution execute(Entry entry, boolean isFirst) {
        if (held != null) {
            held = null;
        } else if (isFirst) {
            begunIndex = entry.index();
            executedCommands = 0;
            state.prepare(entry);
        }
        Worker.clearInterrupt();
        try {
            Execution outcome = state.execute(entry);
            executedCommands++;
            return outcome;
        } catch (Overrun overrun) {
            held = overrun;
            throw overrun;
        } catch (Throwable thrown) {
            failedIndex = entry.index() + state.extraIndexes();
            throw thrown;
        }
    }

    /** Returns the command that has no result yet; null if there is none. Any thread. */
    public @Nullable Overrun held() {
        return held;
    }

    /** Gives the state up, for a reason from {@link ReplicatedState#objectionTo}. */
    public void giveUp(String reason) {
        state.giveUp();
        objection = Optional.of(reason);
    }

    /** Returns why the state was given up; empty if it was not. Any thread. */
    public Optional<String> objection() {
        return objection;
    }

    /** Returns the index of the last entry whose execution has begun. No other thread may have the state. */
    public long begunIndex() {
        return begunIndex;
    }

    /** Returns how many commands of the entry at {@link #begunIndex} were executed without a failure. */
    public int executedCommands() {
        return executedCommands;
    }

    /** Applies an entry that changes no members, outside of a running group. */
    public void replay(Entry entry) {
        int commands = entry.data().length == 0 ? 0 : state.commandsIn(entry);
        Optional<String> refusal = commands == 0 ? Optional.empty() : state.objectionTo(entry);
        if (refusal.isPresent()) {
            throw new IllegalStateException(refusal.get());
        }
        for (int i = 0; i < commands; i++) {
            if (execute(entry, i == 0).result() instanceof LaterDigest digest) {
                digest.drop();
            }
        }
        moveTo(entry);
    }

    /** Describes what has ended the group, with the index of the command that has thrown it. Any thread. */
    public String describe(Throwable failure) {
        return failedIndex == 0 ? failure.toString() : "the command at index " + failedIndex + " has thrown " + failure;
    }

    /**
     * Lends the state to another thread. Until {@link #takeBack}, no other one may look at it. That thread must commit:
     * stores such as LMDB bind a transaction to the thread that has begun it.
     */
    void lend() {
        if (held == null) {
            state.commit();
        }
        membersWhenLent = Map.copyOf(state.members());
    }

    /** Ends a loan. */
    void takeBack() {
        membersWhenLent = null;
    }

    /**
     * Applies an entry that changes the members.
     *
     * @param change what has changed; empty if the change had no effect
     */
    public void reconfigure(Entry entry, ConfState members, Optional<ConfChange> change) {
        hasAlwaysHadOneVoter &= members.voters().size() == 1 && !members.isJoint();
        setHistory(history.after(confState, members));
        change.ifPresent(this::note);
        confState = members;
        moveTo(entry);
    }

    private void note(ConfChange change) {
        String address = new String(change.context(), StandardCharsets.UTF_8);
        for (ConfChange.Change each : change.changes()) {
            if (!hasMember(each.nodeId())) {
                state.added(each.nodeId());
            }
            if (each.type() == ConfChange.ChangeType.REMOVE) {
                state.setMember(each.nodeId(), Optional.empty());
            } else if (!address.isEmpty()) {
                state.setMember(each.nodeId(), Optional.of(address));
            } else if (each.type() == ConfChange.ChangeType.ADD_LEARNER && hasMember(each.nodeId())) {
                // An addition has an address, also if it is in the log twice.
                setHistory(history.withDemoted(each.nodeId()));
            }
        }
    }

    /** Notes that an entry is applied. */
    public void moveTo(Entry entry) {
        // The first entry of a term is empty too, but can be older than the commit.
        if (awaitsNotice() && entry.term() == term && entry.type() == EntryType.NORMAL && entry.data().length == 0) {
            setHistory(history.afterNotice());
        }
        index = entry.index();
        term = entry.term();
        state.applied(entry, confState);
        follow();
    }

    /** Replaces everything by a leader's snapshot. */
    public void install(ReplicatedState next, Snapshot snapshot) {
        next.replaces(state, snapshot);
        state = next;
        objection = Optional.empty();
        index = snapshot.index();
        term = snapshot.term();
        confState = snapshot.confState();
        hasAlwaysHadOneVoter = false;
        history = next.history();
        follow();
    }

    /** Returns a writer of the whole state as it is now. */
    public SnapshotWriter snapshot() {
        state.commit();
        return writerOf(() -> state.snapshot(point()));
    }

    /** Returns a writer of what a group begins with that was split off from this one. */
    public SnapshotWriter snapshot(SplitOff<ReplicatedState> part, Snapshot place) {
        return writerOf(() -> part.state().snapshot(pointOf(cluster, part.group(), place)));
    }

    /** Returns a writer of what the log needs to release its entries. */
    SnapshotWriter checkpoint() {
        state.commit();
        return writerOf(() -> state.checkpoint(point()));
    }

    /* A failure costs only this snapshot, as one of the writer does: the state has not changed. */
    private static SnapshotWriter writerOf(Supplier<SnapshotWriter> call) {
        Worker.clearInterrupt();
        try {
            return call.get();
        } catch (Throwable thrown) {
            return out -> {
                throw new IOException("the application has returned no snapshot writer: " + thrown, thrown);
            };
        }
    }

    /** Returns the place of the last applied entry, as an application sees it. */
    public SnapshotPoint point() {
        return new SnapshotPoint(cluster, group, index, term, confState);
    }

    /** Returns the place of a snapshot, as an application sees it. */
    public static SnapshotPoint pointOf(long cluster, long group, Snapshot snapshot) {
        return new SnapshotPoint(cluster, group, snapshot.index(), snapshot.term(), snapshot.confState());
    }
}
