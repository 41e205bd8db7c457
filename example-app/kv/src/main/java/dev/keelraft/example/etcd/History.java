package dev.keelraft.example.etcd;

import dev.keelraft.example.kv.Change;
import dev.keelraft.example.kv.EtcdError;
import dev.keelraft.example.kv.Past;
import dev.keelraft.example.kv.RefusedException;
import dev.keelraft.example.kv.Revision;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.function.Consumer;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * The changes of the keys since the last compaction, for clients that watch keys or read old revisions. It is in the memory of this member,
 * and in its snapshots.
 *
 * <p>The thread that applies commands adds the changes. They are published when the new state can be read, so a client that hears of a
 * change also finds it. Any thread may read what is published.
 */
public final class History implements Past {
    /** Hears of new revisions, on a thread of the host. */
    public interface Listener {
        /** All revisions from one to another, inclusive, are published. The history may have forgotten the first of them. */
        void published(long from, long to);
    }

    private static final int FIRST_CAPACITY = 1 << 10;

    /** After how many changes a reader lets other threads use the history. */
    private static final int BATCH = 1000;

    private final List<Listener> listeners = new CopyOnWriteArrayList<>();

    /** Lets the listeners hear of the revisions in their order. */
    private final Object publishing = new Object();

    // Guarded by the monitor of this object. Revision r is at r modulo the length.
    private @Nullable Revision[] revisions = new Revision[FIRST_CAPACITY];
    private long first = 1;
    private long next = 1;
    private long bytes;
    private long published;

    /** The past that a snapshot has, from when it was read until its state counts. */
    private List<Revision> restored = List.of();

    /** Adds a listener. */
    public void listen(Listener listener) {
        listeners.add(listener);
    }

    /**
     * Adds the changes of a command.
     *
     * @param before the revision before the command
     * @param changes may be empty
     */
    public synchronized void add(long before, List<Change> changes) {
        reach(before);
        if (!changes.isEmpty()) {
            add(new Revision(next, changes));
        }
    }

    private void add(Revision revision) {
        if (next - first == revisions.length) {
            @Nullable Revision[] larger = new Revision[2 * revisions.length];
            for (long number = first; number < next; number++) {
                larger[(int) (number % larger.length)] = revisions[slot(number)];
            }
            revisions = larger;
        }
        revisions[slot(next++)] = revision;
        bytes += revision.bytes();
    }

    /** Notes the past of a snapshot, in ascending order. It counts from when the snapshot's state does. */
    public synchronized void restore(List<Revision> past) {
        restored = past;
    }

    /** Notes that the member has a state with this revision. If the history ends before it, the state is that of a snapshot. */
    private void reach(long revision) {
        long endOfRestored =
                restored.isEmpty() ? 0 : restored.get(restored.size() - 1).number();
        if (revision >= next) {
            revisions = new Revision[FIRST_CAPACITY];
            bytes = 0;
            first = endOfRestored == revision ? restored.get(0).number() : revision + 1;
            next = first;
            if (endOfRestored == revision) {
                restored.forEach(this::add);
            }
        }
        if (endOfRestored <= revision) {
            restored = List.of();
        }
    }

    /** Forgets what was before a revision, because of a compaction. */
    public synchronized void forgetBefore(long revision) {
        while (first < revision && first < next) {
            forgetFirst();
        }
    }

    /** Forgets the oldest revisions until the others have at most so many bytes. Returns whether it has forgotten any. */
    public synchronized boolean shrinkTo(long maxBytes) {
        long oldest = first;
        while (bytes > maxBytes && first < next) {
            forgetFirst();
        }
        return first != oldest;
    }

    private void forgetFirst() {
        bytes -= at(first).bytes();
        revisions[slot(first++)] = null;
    }

    private int slot(long revision) {
        return (int) (revision % revisions.length);
    }

    private Revision at(long revision) {
        return Objects.requireNonNull(revisions[slot(revision)]);
    }

    /**
     * Makes changes visible, because a state can be read that contains them.
     *
     * @param revision the revision of that state
     */
    public void publish(long revision) {
        synchronized (publishing) {
            long from;
            synchronized (this) {
                reach(revision);
                if (revision <= published) {
                    return;
                }
                from = published + 1;
                published = revision;
            }
            for (Listener listener : listeners) {
                listener.published(from, revision);
            }
        }
    }

    /** Returns the newest revision that is published. */
    public synchronized long newest() {
        return published;
    }

    /** Returns the oldest revision that is not forgotten, or the next one if there is none. */
    public synchronized long oldest() {
        return first;
    }

    /** Returns the approximate memory of the revisions. */
    public synchronized long bytes() {
        return bytes;
    }

    /**
     * Returns the revisions from that of a state backwards. They end where the history has forgotten them by then, so a slow reader keeps no
     * memory from being freed.
     */
    public Iterable<Revision> backwardsFrom(long revision) {
        return () -> Stream.iterate(find(revision), Objects::nonNull, later -> find(later.number() - 1))
                .iterator();
    }

    private synchronized @Nullable Revision find(long revision) {
        reach(revision);
        return revision < first ? null : at(revision);
    }

    @Override
    public void forEachChange(long from, long to, Consumer<Change> consumer) throws RefusedException {
        if (!forEach(from, to, revision -> revision.changes().forEach(consumer))) {
            throw new RefusedException(EtcdError.COMPACTED);
        }
    }

    /**
     * Passes revisions to a consumer, in ascending order, without keeping other threads from this history for long.
     *
     * @param to at most the revision of the member's state
     * @return whether all of them are remembered
     */
    boolean forEach(long from, long to, Consumer<Revision> consumer) {
        synchronized (this) {
            reach(to);
        }
        for (long number = from; number <= to; ) {
            List<Revision> batch = between(number, to, BATCH);
            if (batch.isEmpty()) {
                return false;
            }
            batch.forEach(consumer);
            number += batch.size();
        }
        return true;
    }

    /**
     * Returns published revisions.
     *
     * @param from the first one; not older than {@link #oldest}, or the result is empty
     * @param maxChanges after how many changes the result ends, with a whole revision
     */
    public synchronized List<Revision> from(long from, int maxChanges) {
        return between(from, published, maxChanges);
    }

    private synchronized List<Revision> between(long from, long to, int maxChanges) {
        List<Revision> found = new ArrayList<>();
        int changes = 0;
        for (long number = from; number >= first && number <= to && changes < maxChanges; number++) {
            Revision revision = at(number);
            found.add(revision);
            changes += revision.changes().size();
        }
        return found;
    }
}
