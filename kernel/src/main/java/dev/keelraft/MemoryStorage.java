package dev.keelraft;

import dev.keelraft.model.Entry;
import dev.keelraft.model.HardState;
import dev.keelraft.model.Snapshot;
import java.util.List;

/**
 * A {@link Storage} on the heap: its contents are lost when the process stops. It is the reference for what a log must
 * do with a {@link Ready}. Use it for tests, for simulations, and for groups whose members never restart with their old
 * data.
 *
 * <pre>
 *   storage.append(ready.snapshot(), ready.hardState(), ready.entries());
 * </pre>
 *
 * <p>A call that contradicts the contents throws {@link IllegalArgumentException}, and changes nothing.
 *
 * <p>This class is not thread-safe, like the node that reads it. Each method takes constant time, plus time for the
 * entries that it adds, returns or removes, or that a snapshot with new members covers.
 */
public final class MemoryStorage implements Storage {
    private HardState hardState = HardState.EMPTY;
    private Snapshot snapshot = Snapshot.NONE;

    /** The term of the entry just before {@code entries}. The entry itself is gone. */
    private long compactedTerm;

    private final EntryDeque entries = new EntryDeque(1);

    /**
     * The entries up to this index are known to be committed. The commit index of the hard state can be higher: a host
     * may store it before the entries that it refers to, and those may replace entries of the log.
     */
    private long committed;

    private Order order = Order.UNKNOWN;

    /** Which of two things the host has done first: see {@link #compact}. */
    private enum Order {
        UNKNOWN,
        SAVES_FIRST,
        COMPACTS_FIRST
    }

    /** Creates an empty log, for {@link RawNode#bootstrap} and {@link RawNode#join}. */
    public MemoryStorage() {}

    /** Creates a log that begins after a snapshot, for {@link RawNode#restart}. */
    public MemoryStorage(Snapshot snapshot) {
        if (!snapshot.isNone()) {
            installSnapshot(snapshot);
        }
    }

    /**
     * Stores the contents of a {@link Ready}: first the snapshot, if there is one, then the hard state, if it has
     * changed, then the entries. Prefer this method to three calls, because it also compares the parts with each other.
     *
     * @throws IllegalArgumentException if the method for one of the parts would refuse that part, or if the new hard
     *     state has a commit index after the last entry, or a lower term than a new entry
     */
    public void append(Snapshot newSnapshot, HardState newHardState, List<Entry> newEntries) {
        boolean installs = !newSnapshot.isNone();
        List<Entry> added = from(installs ? newSnapshot.index() + 1 : firstIndex(), newEntries);
        if (installs) {
            StorageChecks.checkReceived(this, committed, newSnapshot);
        }
        Storage continued = installs ? new MemoryStorage(newSnapshot) : this;
        StorageChecks.checkEntries(continued, committed, added);
        if (!newHardState.isEmpty()) {
            StorageChecks.checkHardState(hardState, newHardState);
            StorageChecks.checkEnd(continued, added, newHardState);
            hardState = newHardState;
            committed = Math.max(committed, newHardState.commit());
        }
        if (installs) {
            install(newSnapshot);
        }
        add(added);
    }

    /**
     * Stores the hard state, unless it is {@link HardState#EMPTY}. The entries that it commits may follow in a later call.
     *
     * @throws IllegalArgumentException if the term or the commit index goes back, or the vote of a term changes
     */
    public void setHardState(HardState newHardState) {
        if (!newHardState.isEmpty()) {
            StorageChecks.checkHardState(hardState, newHardState);
            hardState = newHardState;
            noteCommitted();
        }
    }

    /**
     * Appends entries. If the log already has an entry at the index of a new entry, the new entry replaces that entry
     * <em>and all entries after it</em>: truncate, then append. Entries that were already compacted are skipped.
     *
     * @throws IllegalArgumentException if the entries would leave a gap, if their terms fall, or if they would change or
     *     remove an entry that is known to be committed
     */
    public void append(List<Entry> newEntries) {
        List<Entry> added = from(firstIndex(), newEntries);
        StorageChecks.checkEntries(this, committed, added);
        add(added);
        noteCommitted();
    }

    private static List<Entry> from(long index, List<Entry> all) {
        if (all.isEmpty()) {
            return all;
        }
        int skipped = 0;
        while (skipped < all.size() && all.get(skipped).index() < index) {
            skipped++;
        }
        return List.copyOf(skipped == 0 ? all : all.subList(skipped, all.size()));
    }

    private void add(List<Entry> added) {
        if (!added.isEmpty()) {
            entries.truncateFrom(added.get(0).index());
            entries.addAll(added);
        }
    }

    /* A log that ends in the current term is a prefix of the leader's log (paper, figure 3, log matching). */
    private void noteCommitted() {
        if (term(lastIndex()) == hardState.term()) {
            committed = Math.max(committed, Math.min(hardState.commit(), lastIndex()));
        }
    }

    /**
     * Replaces the whole log with a snapshot that was received from the leader.
     *
     * @throws IllegalArgumentException if this snapshot is older than the previous one, if it lacks or contradicts an
     *     entry that is known to be committed, or if it would replace a log and has no valid members
     */
    public void installSnapshot(Snapshot received) {
        StorageChecks.checkReceived(this, committed, received);
        install(received);
    }

    private void install(Snapshot received) {
        snapshot = received;
        compactedTerm = received.term();
        committed = Math.max(committed, received.index());
        entries.reset(received.index() + 1);
    }

    /**
     * Stores a snapshot that the application has made of its own state, so that it can be sent to followers. The log
     * does not change; see {@link #compact}.
     *
     * @param created a snapshot at an applied index, so at most at {@link #lastIndex()}, with the term and the members at
     *     that index
     * @throws IllegalArgumentException if the snapshot is outside the log, is older than the previous snapshot, has
     *     another term than its entry, has no valid members, or has new members without an entry that changes them
     */
    public void saveSnapshot(Snapshot created) {
        if (created.isNone() && snapshot.isNone()) {
            return;
        }
        StorageChecks.checkCreated(this, created);
        snapshot = created;
        committed = Math.max(committed, created.index());
        if (order == Order.UNKNOWN) {
            order = Order.SAVES_FIRST;
        }
    }

    /**
     * Removes all entries up to and including an index. The host must make sure that the index is applied, and that
     * there is a snapshot at the index or after it: a follower that needs removed entries gets this snapshot.
     *
     * <p>After {@link #saveSnapshot}, this method refuses an index after the newest snapshot. A host that compacts before
     * it has ever saved a snapshot here is exempt, also later: such a host keeps its snapshots elsewhere, or makes them
     * afterwards.
     *
     * @throws IllegalArgumentException if the entries up to the index are already gone, or the index is after the last
     *     entry or after the snapshot
     */
    public void compact(long index) {
        if (index < firstIndex() || index > lastIndex()) {
            throw new IllegalArgumentException(
                    "cannot compact to " + index + ": the log has [" + firstIndex() + ", " + lastIndex() + "]");
        }
        if (order != Order.SAVES_FIRST) {
            order = Order.COMPACTS_FIRST;
        } else if (index > snapshot.index()) {
            throw new IllegalArgumentException("cannot compact to " + index + ": the newest snapshot is at "
                    + snapshot.index() + ", so a follower could not catch up; save a newer snapshot first");
        }
        compactedTerm = entries.get(index).term();
        committed = Math.max(committed, index);
        entries.removeThrough(index);
    }

    @Override
    public HardState hardState() {
        return hardState;
    }

    @Override
    public long firstIndex() {
        return entries.firstIndex();
    }

    @Override
    public long lastIndex() {
        return entries.lastIndex();
    }

    @Override
    public long term(long index) {
        return index == firstIndex() - 1 ? compactedTerm : entries.get(index).term();
    }

    @Override
    public List<Entry> entries(long low, long high, long maxBytes) {
        return entries.within(low, high, maxBytes);
    }

    @Override
    public Snapshot snapshot() {
        return snapshot;
    }
}
