package dev.keelraft.host.internal.group;

import static java.util.Objects.requireNonNull;

import dev.keelraft.Status;
import dev.keelraft.host.SnapshotWriter;
import dev.keelraft.host.internal.disk.SnapshotFiles;
import dev.keelraft.host.internal.disk.SnapshotFiles.Stored;
import dev.keelraft.host.internal.member.GroupContext;
import dev.keelraft.host.internal.member.GroupView;
import dev.keelraft.host.internal.protocol.SnapshotRequest;
import dev.keelraft.host.internal.state.Snapshots;
import dev.keelraft.host.internal.threads.Ids;
import dev.keelraft.model.Body;
import dev.keelraft.model.Message;
import dev.keelraft.model.MessageType;
import dev.keelraft.model.Snapshot;
import java.io.IOException;
import java.lang.System.Logger;
import java.lang.System.Logger.Level;
import java.nio.channels.FileChannel;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/**
 * Sends snapshots, and keeps the log that their receivers need afterwards. Belongs to the loop thread.
 *
 * <p>A group on the heap sends its last stored snapshot. A group on disk has only checkpoints, so its leader writes the
 * whole state on demand. That snapshot is newer than the checkpoint that the kernel has named. Members share its file,
 * a second attempt uses it again, and it is deleted soon after.
 *
 * <p>Writing, sending and restoring can take minutes. The entries after the snapshot stay in the log until the member
 * has caught up, or it would need the next snapshot at once. It catches up in rounds: in each one it must reach the
 * index that the leader had at the beginning. The entries are given up if the log grows by more than the snapshot and
 * the usual limit in one round, which never happens if the line is faster than the writes.
 */
final class SnapshotTransfers {
    private static final Logger LOG = System.getLogger(SnapshotTransfers.class.getName());

    /** For how many election timeouts a file stays that no member uses. */
    private static final int KEPT_TIMEOUTS = 3;

    /** The pause after a snapshot could not be written, in election timeouts. */
    private static final int PAUSE_TIMEOUTS = 10;

    /** 1 kB a second, the lowest limit of a transport. */
    private static final long NANOS_PER_BYTE = 1_000_000;

    private enum Phase {
        AWAITS_FILE,
        IS_SENT,
        HAS_FAILED,
        CATCHES_UP
    }

    private static final class Receiver {
        Phase phase = Phase.AWAITS_FILE;

        /** The lowest index of a snapshot that is of use. */
        long least;

        /** The index of its snapshot, from when that is begun. */
        long index = Long.MAX_VALUE;

        /** How many bytes the group may have applied before the entries after the snapshot are given up. */
        long lastLogBytes = Long.MAX_VALUE;

        /** The index that ends the present round, and by how many bytes the log may grow in a round. */
        long target;

        long roundBytes;

        /** When even the thinnest line would have carried its snapshot. The transport may have lost its report. */
        long overdueNanos;
    }

    private final GroupContext context;
    private final GroupView view;
    private final Snapshots snapshots;

    /** Runs if a snapshot cannot be written. The log may still have space, so nothing else would replace this leader. */
    private final Runnable whenUnwritable;

    private final Map<Long, Receiver> receivers = new TreeMap<>();

    /** The files that the transport may still be reading. */
    private final List<FileChannel> sending = new ArrayList<>();

    private @Nullable Stored file;

    private int unusedTicks;
    private int pauseTicks;
    private boolean isWriting;

    /** Read by the thread that writes the file. */
    private volatile boolean hasEnded;

    SnapshotTransfers(GroupContext context, GroupView view, Snapshots snapshots, Runnable whenUnwritable) {
        this.context = context;
        this.view = view;
        this.snapshots = snapshots;
        this.whenUnwritable = whenUnwritable;
    }

    /**
     * Notes that the kernel wants to send a member a snapshot. It asks again after a minute, even if the first one is
     * still on its way.
     */
    void need(long member) {
        Receiver receiver = receivers.computeIfAbsent(member, any -> new Receiver());
        if (receiver.phase != Phase.IS_SENT) {
            receiver.phase = Phase.AWAITS_FILE;
        }
    }

    /** Sends a stored snapshot that the kernel has named, unless an earlier one is still on its way. */
    void sendStored(long member, Snapshot snapshot) {
        Receiver receiver = receivers.computeIfAbsent(member, any -> new Receiver());
        if (!context.isTrusted()) {
            giveUp(member, receiver);
        } else if (receiver.phase != Phase.IS_SENT || context.host().clock().nanos() - receiver.overdueNanos >= 0) {
            snapshots
                    .find(snapshot)
                    .ifPresentOrElse(stored -> send(stored, member, receiver), () -> giveUp(member, receiver));
        }
    }

    /** Notes that a member has lost its state. It asks again and again, also while the snapshot arrives. */
    void request(SnapshotRequest request) {
        Receiver known = receivers.get(request.member());
        if (view.leads()
                && request.member() != context.member()
                && (known == null || known.phase == Phase.HAS_FAILED)) {
            need(request.member());
            requireNonNull(receivers.get(request.member())).least = request.least();
        }
    }

    /** Notes the end of a transfer. */
    void sent(long member, boolean arrived) {
        Receiver receiver = receivers.get(member);
        if (receiver != null && receiver.phase == Phase.IS_SENT) {
            receiver.phase = arrived ? Phase.CATCHES_UP : Phase.HAS_FAILED;
            unusedTicks = 0;
        }
    }

    /** Sends the file to those that wait, or begins a new one. Only while no command is away. */
    void proceed() {
        if (!context.isTrusted()) {
            abort();
        }
        if (receivers.isEmpty()) {
            return;
        }
        // A voter that is leaving counts too: the joint configuration may need it for its majority.
        receivers
                .entrySet()
                .removeIf(each -> each.getValue().phase != Phase.IS_SENT
                        && !(view.leads() && context.applied().hasMember(each.getKey())));
        for (Map.Entry<Long, Receiver> each : receivers.entrySet()) {
            Receiver receiver = each.getValue();
            if (receiver.phase != Phase.AWAITS_FILE) {
                continue;
            }
            if (!context.transport().isReachable(each.getKey())) {
                giveUp(each.getKey(), receiver);
            } else if (file != null && isOfUse(file.snapshot(), receiver)) {
                send(file, each.getKey(), receiver);
            } else if (!isWriting && pauseTicks == 0 && canMake(receiver)) {
                receiver.index = context.applied().index();
                receiver.lastLogBytes = Long.MAX_VALUE;
                snapshots.keepAfter(Math.min(snapshots.keptAfter(), receiver.index));
                begin();
            }
        }
    }

    /* The transport fails at its next read, and reports the end of the transfer. */
    private void abort() {
        for (FileChannel channel : sending) {
            try {
                channel.close();
            } catch (IOException e) {
                context.log(Level.WARNING, "cannot close the file of a snapshot: " + e);
            }
        }
        sending.clear();
        dropFile();
    }

    private boolean canMake(Receiver receiver) {
        return context.isTrusted() && context.applied().index() >= receiver.least;
    }

    private boolean isOfUse(Snapshot snapshot, Receiver receiver) {
        return snapshot.index() >= Math.max(receiver.least, context.storage().firstIndex() - 1);
    }

    private void begin() {
        dropFile();
        Snapshot point = context.applied().place();
        SnapshotWriter writer = context.applied().snapshot();
        isWriting = true;

        try {
            context.host().stores().execute(() -> write(point, writer));
        } catch (RejectedExecutionException e) {
            // The host is about to stop.
            SnapshotFiles.release(writer);
        }
    }

    /* On another thread. */
    private void write(Snapshot point, SnapshotWriter writer) {
        long begin = context.host().clock().nanos();
        try {
            Stored stored = context.host().files().write(context.group(), point, writer);
            long nanos = context.host().clock().nanos() - begin;
            context.log(
                    Level.INFO,
                    "snapshot at index " + point.index() + " written for another member: "
                            + stored.file().bytes() + " bytes in " + TimeUnit.NANOSECONDS.toMillis(nanos) + " ms");
            context.host()
                    .listener()
                    .snapshotWritten(context.group(), stored.file().bytes(), nanos);
            context.loop().inbox().add(() -> written(stored));
        } catch (Throwable thrown) {
            LOG.log(
                    hasEnded ? Level.DEBUG : Level.ERROR,
                    "group " + context.group() + ": no snapshot could be written for another member",
                    thrown);
            context.scheduler().runLater(this::failed);
        }
    }

    private void failed() {
        isWriting = false;
        whenUnwritable.run();
        pauseTicks = PAUSE_TIMEOUTS * context.timing().electionTicks();
        receivers.values().stream()
                .filter(receiver -> receiver.phase == Phase.AWAITS_FILE)
                .forEach(receiver -> receiver.index = Long.MAX_VALUE);
    }

    /* The kernel or the member asks again, if that is alive. */
    private void giveUp(long member, Receiver receiver) {
        receiver.phase = Phase.HAS_FAILED;
        context.node().reportSnapshot(member, false);
    }

    private void written(Stored stored) {
        isWriting = false;
        file = stored;
        unusedTicks = 0;
        if (hasEnded) {
            dropFile();
        }
        // The group is awake, because this object is not idle.
        context.scheduler().requestTurn();
    }

    private void send(Stored stored, long member, Receiver receiver) {
        receiver.index = stored.snapshot().index();
        receiver.roundBytes = stored.file().bytes() + Math.min(context.host().snapshotLogBytes(), Long.MAX_VALUE / 4);
        beginRound(receiver);
        snapshots.keepAfter(Math.min(snapshots.keptAfter(), receiver.index));
        Message message = new Message(
                MessageType.INSTALL_SNAPSHOT,
                context.member(),
                member,
                view.leaderTerm(),
                new Body.InstallSnapshot(stored.snapshot()),
                context.incarnation());
        try {
            FileChannel channel = context.host().files().open(stored.file());
            sending.removeIf(earlier -> !earlier.isOpen());
            sending.add(channel);
            receiver.phase = Phase.IS_SENT;
            receiver.overdueNanos =
                    context.host().clock().nanos() + stored.file().bytes() * NANOS_PER_BYTE;
            context.transport().sendSnapshot(context.group(), message, channel);
        } catch (IOException e) {
            context.log(Level.INFO, "a snapshot for member " + Ids.text(member) + " is not sent: " + e);
            dropFile();
            giveUp(member, receiver);
        }
    }

    private void beginRound(Receiver receiver) {
        receiver.target = context.applied().index();
        receiver.lastLogBytes = snapshots.logBytesSoFar() + receiver.roundBytes;
    }

    /** Lets a tick pass. */
    void tick() {
        if (isIdle()) {
            return;
        }
        pauseTicks = Math.max(0, pauseTicks - 1);
        boolean isUsed = receivers.values().stream().anyMatch(receiver -> receiver.phase == Phase.IS_SENT);
        unusedTicks = isUsed ? 0 : unusedTicks + 1;
        boolean isOver = unusedTicks > KEPT_TIMEOUTS * context.timing().electionTicks();
        if (isOver) {
            dropFile();
        }
        long keptAfter = Long.MAX_VALUE;
        for (Status.Peer peer : context.node().status().peers()) {
            Receiver receiver = receivers.get(peer.id());
            if (receiver == null) {
                continue;
            }
            if (receiver.phase == Phase.CATCHES_UP && peer.match() >= receiver.target) {
                beginRound(receiver);
            }
            boolean isTooFar = snapshots.logBytesSoFar() > receiver.lastLogBytes;
            boolean needsNoMore = isTooFar
                    || peer.match() >= snapshots.newestIndex()
                    || !context.transport().isReachable(peer.id());
            boolean isDone = receiver.phase == Phase.HAS_FAILED || (receiver.phase == Phase.CATCHES_UP && needsNoMore);
            if (isDone && isOver) {
                receivers.remove(peer.id());
            } else if (!isTooFar) {
                keptAfter = Math.min(keptAfter, Math.max(receiver.index, peer.match()));
            }
        }
        snapshots.keepAfter(keptAfter);
    }

    /* Not on the thread of the log: deleting gigabytes takes seconds. */
    private void dropFile() {
        Stored dropped = file;
        file = null;
        if (dropped != null) {
            try {
                context.host().stores().execute(() -> context.host().files().delete(context.group(), dropped.file()));
            } catch (RejectedExecutionException e) {
                // The host is about to stop, and its next start deletes the file.
            }
        }
    }

    /** Returns whether there is nothing to send, to delete or to keep. */
    boolean isIdle() {
        return receivers.isEmpty()
                && file == null
                && !isWriting
                && pauseTicks == 0
                && snapshots.keptAfter() == Long.MAX_VALUE;
    }

    /** Deletes the file, because the group has ended. */
    void end() {
        hasEnded = true;
        dropFile();
    }
}
