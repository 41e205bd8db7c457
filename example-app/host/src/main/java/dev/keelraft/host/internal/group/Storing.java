package dev.keelraft.host.internal.group;

import dev.keelraft.RawNode;
import dev.keelraft.Ready;
import dev.keelraft.host.internal.disk.DiskSpace;
import dev.keelraft.host.internal.disk.GroupLog;
import dev.keelraft.host.internal.disk.ReceivedSnapshot.Arrived;
import dev.keelraft.host.internal.member.GroupContext;
import dev.keelraft.host.internal.state.ReplicatedState;
import dev.keelraft.model.Body;
import dev.keelraft.model.Message;
import dev.keelraft.model.MessageType;
import dev.keelraft.wal.PreparedSnapshot;
import dev.keelraft.wal.WalStorage;
import java.util.ArrayDeque;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/**
 * The Readys of a group on their way to the disk, and what a disk in trouble means for the group. Belongs to the loop
 * thread.
 */
final class Storing {
    private final GroupContext context;
    private final DiskSpace disk;
    private final GroupLog log;

    /** How many Readys the log has, that have not been reported to the kernel as durable. */
    private int storing;

    /** Those of them that are durable. */
    private final ArrayDeque<Ready> durable = new ArrayDeque<>(1);

    /** A leader's snapshot that the kernel has been given, until it comes out in a Ready. */
    private @Nullable Arrived<ReplicatedState> arrived;

    /**
     * The leaders' snapshots that are with the log, in their order. Null until the first: most groups never get one.
     */
    private @Nullable ArrayDeque<Arrived<ReplicatedState>> installing;

    /** Whether the disk has completed nothing for so long that the kernel gives up its leadership. */
    private boolean diskStalled;

    /** Whether the full disk has kept this member from taking a leader's entries. */
    private boolean refusesEntries;

    Storing(GroupContext context, GroupLog log) {
        this.context = context;
        this.disk = context.disk();
        this.log = log;
    }

    /**
     * Gives the log a Ready. Returns true if nothing has to wait for that; otherwise {@link #nextDurable} returns the
     * Ready later.
     */
    /*
     * A Ready that needs no sync has at most a new commit index, which the leader sends again after a crash. Its
     * messages promise what was written before. If all of that is durable, nothing has to wait for the log. With few
     * clients, this is every second Ready.
     */
    boolean store(Ready ready) {
        if (storing == 0 && !ready.mustSync() && ready.snapshot().isNone()) {
            log.note(ready);
            syncCommitOfOldTerm(ready);
            return true;
        }
        storing++;
        disk.handedOut(ready);
        log.persist(ready, preparedOf(ready));
        syncCommitOfOldTerm(ready);
        return false;
    }

    /*
     * Usually the last term of a log tells a rescue that no other log can have later commands. While the log has no
     * entry of the leader's term, only the commit index tells that (figure 8 of the Raft paper).
     */
    private void syncCommitOfOldTerm(Ready ready) {
        WalStorage storage = context.storage();
        if (!ready.mustSync()
                && storage.term(storage.lastIndex()) < ready.hardState().term()) {
            log.syncSoon();
        }
    }

    private Optional<PreparedSnapshot> preparedOf(Ready ready) {
        if (ready.snapshot().isNone()) {
            return Optional.empty();
        }
        Arrived<ReplicatedState> wanted = arrived;
        if (wanted == null || !wanted.snapshot().equals(ready.snapshot())) {
            throw new IllegalStateException("the kernel hands out " + ready.snapshot() + ", which it was not given");
        }
        arrived = null;
        if (installing == null) {
            installing = new ArrayDeque<>(1);
        }
        installing.add(wanted);
        return Optional.of(wanted.prepared());
    }

    /** Notes that Readys are durable. */
    void persisted(List<Ready> readys) {
        // The log must answer for the entries before the kernel forgets them.
        context.storage().catchUp();
        diskStalled = false;
        durable.addAll(readys);
    }

    /**
     * Removes and returns the next Ready that may be reported to the kernel as durable; null if there is none.
     *
     * @param hasAppliedAll whether no committed entry waits. A snapshot replaces the state, and so it waits for all
     *     entries before it
     */
    @Nullable
    Ready nextDurable(boolean hasAppliedAll) {
        if (durable.isEmpty() || !(durable.element().snapshot().isNone() || hasAppliedAll)) {
            return null;
        }
        storing--;
        return durable.remove();
    }

    /** Removes and returns the snapshot of the Ready that {@link #nextDurable} has returned. */
    Arrived<ReplicatedState> nextSnapshot() {
        return Objects.requireNonNull(installing).remove();
    }

    /** Returns whether all Readys have been reported to the kernel as durable. */
    boolean isEmpty() {
        return storing == 0;
    }

    /**
     * Offers the kernel a leader's snapshot whose file is complete. If the kernel wants it, it comes out again in a
     * Ready at once. The kernel does not want it if the member has got further meanwhile.
     *
     * @param work stores the Readys of the kernel
     * @return whether the kernel wants it
     */
    boolean offer(Arrived<ReplicatedState> snapshot, Runnable work) {
        // On a full disk the snapshot would have to wait for space, together with everything after it.
        if (disk.isFull()) {
            return false;
        }
        arrived = snapshot;
        context.node().step(snapshot.message());
        work.run();
        boolean isWanted = arrived == null;
        arrived = null;
        return isWanted;
    }

    /** Deletes the file of a leader's snapshot that is not needed, and its state. */
    void dismiss(Arrived<ReplicatedState> snapshot) {
        log.dismiss(snapshot.stored().file());
        snapshot.state().discard();
    }

    // A disk in trouble

    /** Returns whether the kernel may have a message: not if the disk has no space for the entries in it. */
    boolean admits(Message message) {
        if (disk.standsStill()) {
            return false;
        }
        if (disk.isFull() && message.type() == MessageType.APPEND) {
            refusesEntries = !disk.hasSpaceFor(((Body.Append) message.body()).entries());
            return !refusesEntries;
        }
        return true;
    }

    /** Lets a tick pass. */
    void tick() {
        RawNode node = context.node();
        // Only what the disk has can make it stall. The question is expensive for thousands of groups.
        diskStalled = node.readysOut() > 0
                && node.status().diskStallTicks() > context.timing().diskStallTicks();
        refusesEntries &= disk.isFull();
    }

    /** Returns whether this member will not store the entries after the end of its log soon. */
    boolean isStuck() {
        return refusesEntries || disk.isBlocked() || diskStalled;
    }

    /** Returns the trouble of the disk that keeps this member from writing, if there is any that lasts. */
    Optional<Writes.Obstacle> obstacle() {
        if (disk.isFull()) {
            return Optional.of(diskStalled ? Writes.Obstacle.DISK_REMAINS_FULL : Writes.Obstacle.DISK_FULL);
        }
        return diskStalled ? Optional.of(Writes.Obstacle.DISK_STALLED) : Optional.empty();
    }
}
