package dev.keelraft;

import dev.keelraft.model.Entry;
import dev.keelraft.model.Snapshot;
import java.util.List;

/**
 * The end of the log that is not durable yet: the entries from {@code offset} on, and perhaps a snapshot just before
 * them.
 *
 * <pre>
 *      Storage      |  handed out, being written  |  not handed out yet
 *    ... offset-1   |  offset    ... handedOut    |  handedOut+1 ... lastIndex
 * </pre>
 *
 * <p>The host may be writing the part in the middle. When the host confirms that this part is durable, the entries are
 * removed here, but only if they have not been overwritten in the meantime: an entry that was overwritten has another
 * term (the ABA problem). When entries are overwritten, {@code handedOut} moves back, so that the host gets the new
 * entries too.
 *
 * <p>This class never decides whether entries may be overwritten; {@link RaftLog} does.
 */
final class Unstable extends EntryDeque {
    /** The last index that the host was given to store; at least {@code offset - 1}. */
    private long handedOut;

    /** The term of the entry just before {@link #offset}, for which storage need not be asked; otherwise unknown. */
    private long termBefore = RaftLog.UNKNOWN_TERM;

    private Snapshot snapshot = Snapshot.NONE;
    private boolean snapshotHandedOut;

    Unstable(long offset) {
        super(offset);
        handedOut = offset - 1;
    }

    /** Returns the index of the first entry here. */
    long offset() {
        return firstIndex();
    }

    /** Returns the term at {@code offset - 1}, or {@link RaftLog#UNKNOWN_TERM} if storage or the snapshot has it. */
    long termBefore() {
        return termBefore;
    }

    /** Returns the snapshot that replaces everything before {@link #offset}, until the host has installed it. */
    Snapshot snapshot() {
        return snapshot;
    }

    boolean hasSnapshot() {
        return !snapshot.isNone();
    }

    /** Returns the snapshot, unless the host already has it. */
    Snapshot nextSnapshot() {
        return snapshotHandedOut ? Snapshot.NONE : snapshot;
    }

    /** Returns the index of the last entry that the host was given to store. */
    long handedOut() {
        return handedOut;
    }

    boolean hasNextEntries() {
        return handedOut < lastIndex();
    }

    /**
     * Returns the entries that the host does not have yet: at least one, if there is any, and then as many as
     * {@code bytesMax} allows.
     */
    List<Entry> nextEntries(long bytesMax) {
        long low = handedOut + 1;
        long high = lastIndex() + 1;
        return low == high ? List.of() : within(low, high, bytesMax);
    }

    /** Records that the host has the snapshot, and the entries up to an index. */
    void handOut(long lastIndex) {
        handedOut = Math.max(handedOut, lastIndex);
        snapshotHandedOut = hasSnapshot();
    }

    /** Appends entries, and replaces all existing entries from the index of the first new entry on. */
    void append(List<Entry> added) {
        long from = added.get(0).index();
        if (from < offset()) {
            reset(from);
            termBefore = RaftLog.UNKNOWN_TERM;
        } else {
            truncateFrom(from);
        }
        handedOut = Math.min(handedOut, from - 1);
        addAll(added);
    }

    /** Returns whether this very object is still here, and not a later entry with the same contents. */
    @SuppressWarnings("ReferenceEquality") // That is the question.
    boolean holds(Entry entry) {
        long index = entry.index();
        return index >= offset() && index <= lastIndex() && get(index) == entry;
    }

    /** Records that the entries up to an index are durable, if the entry at that index still has this term. */
    void stableTo(long index, long term) {
        if (index < offset() || index > lastIndex() || get(index).term() != term) {
            return;
        }
        removeThrough(index);
        termBefore = term;
        handedOut = Math.max(handedOut, index);
    }

    /** Records that the snapshot is durable and installed, unless another snapshot has replaced it. */
    void snapshotStable(long index) {
        if (hasSnapshot() && snapshot.index() == index) {
            snapshot = Snapshot.NONE;
            snapshotHandedOut = false;
        }
    }

    /** Replaces the whole log with a snapshot. */
    void restore(Snapshot received) {
        reset(received.index() + 1);
        termBefore = RaftLog.UNKNOWN_TERM;
        handedOut = received.index();
        snapshot = received;
        snapshotHandedOut = false;
    }

    void checkInvariants() {
        long offset = offset();
        Invariant.check(handedOut >= offset - 1, "handedOut %d >= offset %d - 1", handedOut, offset);
        Invariant.check(handedOut <= lastIndex(), "handedOut %d <= last %d", handedOut, lastIndex());
        Invariant.check(
                !hasSnapshot() || snapshot.index() < offset, "snapshot %d < offset %d", snapshot.index(), offset);
    }
}
