package dev.keelraft.host.internal.disk;

import dev.keelraft.Ready;
import dev.keelraft.host.HostListener;
import dev.keelraft.host.internal.disk.SnapshotFiles.Stored;
import dev.keelraft.host.internal.threads.Clock;
import dev.keelraft.host.internal.threads.Inbox;
import dev.keelraft.wal.PreparedSnapshot;
import dev.keelraft.wal.SnapshotFile;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;

/**
 * The part of the log that belongs to one group. {@link LogThread} does what this class asks for, in the same order.
 */
public final class GroupLog {
    /** Hears on the loop thread what the log has done. */
    public interface Listener {
        /** Readys are durable, in their order. */
        void persisted(List<Ready> readys);

        /**
         * A snapshot is stored.
         *
         * @param saved false if there was no space, or a leader has sent a newer snapshot meanwhile
         */
        void saved(Stored stored, boolean saved);
    }

    private final LogThread thread;
    private final Inbox inbox;
    private final long id;
    private final Listener listener;

    /* The rest belongs to the thread of the log. */

    /** The Readys that were appended since the last sync, in their order. */
    private final List<Ready> appended = new ArrayList<>(1);

    private Stored newestSnapshot;

    /**
     * Opens the part of a group.
     *
     * @param inbox of the loop thread that the group belongs to
     * @param newestSnapshot the newest snapshot that the log refers to
     */
    public GroupLog(LogThread thread, Inbox inbox, long id, Stored newestSnapshot, Listener listener) {
        this.thread = thread;
        this.inbox = inbox;
        this.id = id;
        this.newestSnapshot = newestSnapshot;
        this.listener = listener;
    }

    // For the loop thread

    /**
     * Makes the content of a Ready durable, and then calls {@link Listener#persisted}.
     *
     * @param prepared the file of the Ready's snapshot. Its name is no longer reserved once the log refers to it
     */
    public void persist(Ready ready, Optional<PreparedSnapshot> prepared) {
        thread.append(this, ready, prepared);
    }

    /** Writes a Ready that need not be durable, with the next one or the next tick, and reports nothing. */
    public void note(Ready ready) {
        if (!ready.hardState().isEmpty()) {
            thread.note(this, ready);
        }
    }

    /** Makes all that the group has written durable, with a sync that other groups share, and reports nothing. */
    public void syncSoon() {
        thread.syncSoon();
    }

    /** Stores a snapshot of this member, releases the log up to an index, and calls {@link Listener#saved}. */
    public void saveSnapshot(Stored stored, PreparedSnapshot prepared, long releaseIndex) {
        thread.save(this, stored, prepared, releaseIndex);
    }

    /** Releases the log up to the newest snapshot, and then calls {@link Listener#saved}. */
    public void release(Stored newest) {
        thread.release(this, newest);
    }

    /**
     * Returns what completes with the newest snapshot, when everything that the group has asked for so far is durable.
     */
    public CompletableFuture<Stored> settle() {
        return thread.settle(this);
    }

    /** Deletes a file that the kernel did not want. */
    public void dismiss(SnapshotFile file) {
        thread.dismiss(this, file);
    }

    /**
     * Reads and syncs the file of a snapshot, on the calling thread: see {@link dev.keelraft.wal.Wal#prepare}. Deletes
     * it if that fails.
     */
    public PreparedSnapshot prepare(SnapshotFile file) throws IOException {
        return thread.prepare(id, file);
    }

    /** Returns the listener of this host. */
    public HostListener hostListener() {
        return thread.listener();
    }

    public Clock clock() {
        return thread.clock();
    }

    // For the thread of the log

    long id() {
        return id;
    }

    /** Returns the inbox through which the log notifies {@link #listener}. */
    Inbox inbox() {
        return inbox;
    }

    Listener listener() {
        return listener;
    }

    List<Ready> appended() {
        return appended;
    }

    Stored newestSnapshot() {
        return newestSnapshot;
    }

    void newestSnapshot(Stored stored) {
        newestSnapshot = stored;
    }
}
