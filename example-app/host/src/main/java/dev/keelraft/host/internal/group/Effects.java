package dev.keelraft.host.internal.group;

import dev.keelraft.ConfChangeResult;
import dev.keelraft.Ready;
import dev.keelraft.host.Outcome;
import dev.keelraft.host.SnapshotWriter;
import dev.keelraft.host.SplitOff;
import dev.keelraft.host.internal.disk.NewGroups;
import dev.keelraft.host.internal.disk.ReceivedSnapshot.Arrived;
import dev.keelraft.host.internal.member.GroupContext;
import dev.keelraft.host.internal.member.GroupView;
import dev.keelraft.host.internal.protocol.DigestProbe;
import dev.keelraft.host.internal.state.AppliedState;
import dev.keelraft.host.internal.state.Applier;
import dev.keelraft.host.internal.state.Execution;
import dev.keelraft.host.internal.state.ReplicatedState;
import dev.keelraft.host.internal.state.Snapshots;
import dev.keelraft.host.internal.state.Splits;
import dev.keelraft.model.ConfChange;
import dev.keelraft.model.ConfState;
import dev.keelraft.model.Entry;
import dev.keelraft.model.Snapshot;
import java.lang.System.Logger.Level;
import java.util.List;
import java.util.Optional;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * What a committed entry or a leader's snapshot does to a group: to its state, its members, its waiting clients and its
 * own snapshots. {@link Applier} decides when. Belongs to the loop thread.
 */
final class Effects implements Applier.Group {
    private final GroupContext context;
    private final GroupView view;
    private final AppliedState applied;
    private final Members members;
    private final Writes writes;
    private final Snapshots snapshots;
    private final Storing storing;
    private final Forwarding forwarding;

    /** Null unless the state machine has a digest or versions. */
    private final @Nullable DigestProbes probes;

    /** Null unless the state is missing. */
    private @Nullable MissingState missing;

    /** Null until the first split: most groups never have one. */
    private @Nullable Splits splits;

    private volatile long installedSnapshots;

    /** Whether a process has registered in this member's term as leader. An earlier process has then probably ended. */
    private boolean hasNewProcess;

    private boolean hasWarnedOfAcknowledgements;

    Effects(
            GroupContext context,
            GroupView view,
            AppliedState applied,
            Members members,
            Writes writes,
            Snapshots snapshots,
            Storing storing,
            Forwarding forwarding,
            @Nullable DigestProbes probes) {
        this.context = context;
        this.view = view;
        this.applied = applied;
        this.members = members;
        this.writes = writes;
        this.snapshots = snapshots;
        this.storing = storing;
        this.forwarding = forwarding;
        this.probes = probes;
        this.missing = applied.state().isPresent() ? null : new MissingState(context, view, storing);
    }

    @Override
    public void apply(Entry entry, @Nullable Execution outcome) {
        if (entry.type().isConfChange()) {
            reconfigure(entry);
        } else {
            applied.moveTo(entry);
        }
        if (outcome != null) {
            // A later member replays the split too, but does not belong to the new group.
            if (outcome.splitOff() != null && applied.hasMember(context.member())) {
                split(entry, outcome.splitOff());
            }
            writes.applied(outcome);
            hasNewProcess |= outcome.kind() == Outcome.Kind.REGISTERED && forwarding.leadsIn(entry.term());
            if (probes != null && probes.applied(entry, outcome)) {
                // The commands that are out fail now, or the next entries would answer them.
                writes.tick(context.host().clock().nanos());
            }
            context.scheduler().served();
        }
        snapshots.applied(entry);
        takeMissingStateIfDue();
    }

    @Override
    public void executed(Execution outcome) {
        writes.applied(outcome);
    }

    private void reconfigure(Entry entry) {
        ConfChangeResult changed = context.node().applyConfChange(entry);
        Optional<ConfChange> change = changed.isApplied() ? ConfChange.decode(entry) : Optional.empty();
        applied.reconfigure(entry, changed.confState(), change);
        if (!view.isHistory(entry.index())) {
            change.ifPresent(members::note);
        }
        members.changed();
    }

    private void split(Entry entry, SplitOff<ReplicatedState> splitOff) {
        ConfState now = applied.confState();
        ConfState same =
                new ConfState(now.voters(), now.votersOutgoing(), now.learners(), now.learnersNext(), now.autoLeave());
        Snapshot point = new Snapshot(entry.index(), entry.term(), same, new byte[0]);
        if (splits == null) {
            splits = new Splits(context.host().newGroups(), this::runLater);
        }
        boolean differs = context.differs();
        Supplier<SnapshotWriter> writer = () -> {
            // No earlier: a replay must not mark a group that this member has already.
            context.host().known().noteDiffers(splitOff.group(), differs);
            return applied.snapshot(splitOff, point);
        };
        splits.add(new NewGroups.Beginning(splitOff.group(), point, writer, view.leads()));
    }

    @Override
    public void applied(Ready ready, int commands) {
        context.host().listener().applied(context.group(), commands);
        context.loop().applied(commands);
        context.node().applied(ready);
        context.storage().trim(context.node().safeCompactIndex());
        members.applied();
        callIfDue();
        dropAbandonedResults();
        takeSnapshotIfDue();
    }

    /* If a proposal is lost, the next registration makes up for it. */
    private void dropAbandonedResults() {
        if (hasNewProcess) {
            hasNewProcess = false;
            encodeAcknowledgements().forEach(data -> forwarding.propose(data, attempt -> {}));
        }
    }

    private List<byte[]> encodeAcknowledgements() {
        try {
            return applied.state().encodeAcknowledgements(2 * view.members().size());
        } catch (Throwable thrown) {
            context.log(
                    hasWarnedOfAcknowledgements ? Level.DEBUG : Level.WARNING,
                    "Application.encodeAcknowledgements has failed, so the results of ended processes stay in the state: "
                            + thrown);
            hasWarnedOfAcknowledgements = true;
            return List.of();
        }
    }

    /**
     * Lets {@link Snapshots} decide, unless a group that was split off still needs the log. Only while no command is
     * away.
     */
    void takeSnapshotIfDue() {
        if (snapshots.mustRelease()
                && !applied.state().allowsCheckpoint()
                && applied.state().isPresent()
                && forwarding.canPropose()) {
            // After a start, a store may need one more entry before its next checkpoint. A group without commands would
            // keep its log permanently.
            forwarding.propose(DigestProbe.NOTHING.encode(), attempt -> {});
        }
        if (hasStoredSplits()) {
            snapshots.takeIfDue(applied);
        }
    }

    /** Lets {@link DigestProbes} decide. Only while no command is away. */
    void callIfDue() {
        if (probes != null) {
            probes.callIfDue();
        }
    }

    /** Notes that the log has a new snapshot or checkpoint of the present state. */
    void saved() {
        applied.state().checkpointed();
    }

    /** Notes a leader's snapshot, before the kernel sees it. */
    void arrives(Arrived<ReplicatedState> snapshot) {
        if (missing != null) {
            missing.arrives(snapshot);
        }
    }

    /** Takes a leader's snapshot that the kernel does not want, if the state is missing. Returns whether it has. */
    boolean keeps(Arrived<ReplicatedState> snapshot) {
        if (missing == null) {
            return false;
        }
        missing.keep(snapshot);
        takeMissingStateIfDue();
        return true;
    }

    @Override
    public boolean covers(Entry entry) {
        return missing != null && missing.covers(entry);
    }

    @Override
    public void giveUp(String reason) {
        context.log(Level.ERROR, "this member serves no clients until it gets the state from the leader: " + reason);
        applied.giveUp(reason);
        missing = new MissingState(context, view, storing);
    }

    private void takeMissingStateIfDue() {
        if (missing != null) {
            missing.due().ifPresent(snapshot -> {
                snapshots.adopt(snapshot.stored(), snapshot.prepared());
                replaceState(snapshot);
            });
        }
    }

    /** Replaces the state by a leader's snapshot that is durable. */
    void install(Arrived<ReplicatedState> installed) {
        if (missing != null) {
            missing.end();
        }
        snapshots.installed(installed.stored());
        replaceState(installed);
        saved();
    }

    @SuppressWarnings("NonAtomicVolatileUpdate") // No other thread writes the count.
    private void replaceState(Arrived<ReplicatedState> installed) {
        missing = null;
        applied.install(installed.state(), installed.snapshot());
        context.host().known().noteDiffers(context.group(), false);
        if (probes != null) {
            probes.forgetDigest();
        }
        members.changed();
        installedSnapshots++;
        context.host().listener().snapshotInstalled(context.group(), installed.bytes());
        context.log(
                Level.INFO,
                "snapshot of the leader installed: index "
                        + installed.snapshot().index());
        writes.installed();
    }

    /** Returns how many snapshots of leaders this process has installed. Any thread. */
    long installedSnapshots() {
        return installedSnapshots;
    }

    /** Lets a tick pass. */
    void tick() {
        if (missing != null) {
            missing.tick();
        }
        if (splits != null) {
            splits.tick();
        }
    }

    /** Returns whether no snapshot and no new group is being stored, and the state is committed. */
    boolean isIdle() {
        return snapshots.isIdle() && hasStoredSplits() && applied.state().isCommitted();
    }

    private boolean hasStoredSplits() {
        return splits == null || splits.isEmpty();
    }

    @Override
    public boolean sharesLog() {
        return context.loop().hasOtherGroups();
    }

    @Override
    public void runLater(Runnable task) {
        context.scheduler().runLater(task);
    }

    @Override
    public void fail(Throwable thrown) {
        context.scheduler().fail(thrown);
    }

    @Override
    public void moved(boolean toOwnThread) {
        context.log(
                Level.INFO,
                toOwnThread
                        ? "the commands are slow, and get a thread of their own"
                        : "the commands are no longer slow, and need no thread of their own");
        context.host().listener().commandsSlow(context.group(), toOwnThread);
    }
}
