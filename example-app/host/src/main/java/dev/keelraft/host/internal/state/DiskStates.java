package dev.keelraft.host.internal.state;

import static java.util.Objects.requireNonNull;

import dev.keelraft.Applied;
import dev.keelraft.RawNode;
import dev.keelraft.Storage;
import dev.keelraft.host.DiskStateMachine;
import dev.keelraft.host.SnapshotPoint;
import dev.keelraft.host.SplittableStateMachine;
import dev.keelraft.host.internal.disk.SnapshotFiles;
import dev.keelraft.host.internal.disk.SnapshotFiles.Stored;
import dev.keelraft.host.internal.disk.StoreDirectories;
import dev.keelraft.model.ConfState;
import dev.keelraft.model.Snapshot;
import java.io.BufferedInputStream;
import java.io.DataInputStream;
import java.io.EOFException;
import java.io.IOException;
import java.io.InputStream;
import java.lang.System.Logger;
import java.lang.System.Logger.Level;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/**
 * Opens the {@link DiskState}s of one group, each in a directory of its own. It decides <b>which store a start
 * continues with</b>.
 *
 * <p>In place of a snapshot, the log has a checkpoint: a small file that names a directory, and an index up to which
 * that store is durable. A leader's snapshot is restored into a new directory. The log then stores a checkpoint that
 * names it, and that write is the switch. A start deletes the other stores. So a crash at any point leaves one
 * whole state.
 */
public final class DiskStates implements StateSource {
    private static final Logger LOG = System.getLogger(DiskStates.class.getName());

    /** Whose a store is. The incarnation tells one log of a member from the next. */
    record Owner(long cluster, long group, long member, long incarnation) {
        @Override
        public String toString() {
            return "member " + Long.toUnsignedString(member) + " of group " + Long.toUnsignedString(group)
                    + " in cluster " + Long.toUnsignedString(cluster) + ", with the log "
                    + Long.toHexString(incarnation);
        }
    }

    private final DiskStateMachine.Opener<?> opener;
    private final Self self;
    private final Owner owner;
    private final StoreDirectories directories;
    private final Executor background;
    private final AtomicBoolean hasWarnedOfWrapper = new AtomicBoolean();
    private final AtomicLong lastNumber = new AtomicLong();
    private final OpenStores open = new OpenStores();
    private volatile boolean bootstraps;

    /**
     * Opens nothing yet.
     *
     * @param background closes and deletes the stores that were replaced
     */
    public DiskStates(
            DiskStateMachine.Opener<?> opener,
            long cluster,
            long group,
            Self self,
            StoreDirectories directories,
            Executor background) {
        this.opener = opener;
        this.self = self;
        this.owner = new Owner(cluster, group, self.member(), self.incarnation());
        this.directories = directories;
        this.background = background;
    }

    @Override
    public void bootstraps() {
        bootstraps = true;
    }

    @Override
    public Stored reconcile(Stored newest, StoreAfterCut cut) throws IOException {
        Stored result = newest;
        for (Path directory : directories.stores()) {
            if (StoreAfterCut.isMarked(directory) && !Files.exists(FailedSync.markIn(directory))) {
                DiskState state = reopen(Long.parseLong(String.valueOf(directory.getFileName())), place -> true);
                try {
                    result = cut.continueFrom(state, state.place(), result);
                } finally {
                    state.store().close();
                }
                StoreAfterCut.unmark(directory);
            }
        }
        return result;
    }

    /* The newest file is a checkpoint; or a whole snapshot, if the state has been on the heap so far; or none. */
    @Override
    public First open(Stored newest, SnapshotPoint point, SnapshotFiles files, Storage log) throws IOException {
        Snapshot snapshot = newest.snapshot();
        Optional<Checkpoint> checkpoint = Optional.empty();
        if (!snapshot.isNone()) {
            try (InputStream in = new BufferedInputStream(files.read(newest.file()))) {
                checkpoint = SnapshotFormat.readCheckpoint(new DataInputStream(in), point);
            }
        }
        long number = checkpoint.map(Checkpoint::directory).orElse(0L);
        lastNumber.set(number);
        if (directories.hasOnlyOthersThan(number)) {
            throw refusal(
                    requireNonNull(directories.of(number).getParent()),
                    "the log names number " + number
                            + ", and there is only another one. The log is new, or an old copy");
        }
        boolean needsStore = checkpoint.isPresent() && log.firstIndex() > 1;
        Path directory = directories.of(number);
        boolean isDamaged = Files.exists(FailedSync.markIn(directory));
        Optional<DiskState> found = isDamaged ? Optional.empty() : reopenOwn(number, checkpoint.isPresent(), log);
        directories.deleteAllBut(number);
        long index = found.map(state -> state.place().index()).orElse(0L);
        if (found.isPresent()) {
            if (index >= log.firstIndex() - 1) {
                LostStore.unmark(directory);
                return continued(found.get(), snapshot, log);
            }
            found.get().store().close();
        }
        if (needsStore) {
            DiskState closed = found.isPresent() ? found.get() : standIn(number);
            if (isDamaged) {
                String problem = "the store in " + directory + " counts as damaged, because its sync has failed";
                String advice = "restore a backup. To use the store in spite of the risk, delete "
                        + FailedSync.markIn(directory);
                return missing(closed, snapshot, checkpoint.get(), log, problem, advice);
            }
            if (found.isPresent()) {
                LostStore.mark(directories.of(number));
            }
            String problem = "the store in " + directory + " is at index " + index + ", although it was synced up to "
                    + snapshot.index() + ", and the log no longer has what it lacks";
            return missing(closed, snapshot, checkpoint.get(), log, problem, "put the store back");
        }
        // The log, or the log and its snapshot, have all that an old store can have had.
        if (snapshot.isNone() || checkpoint.isPresent()) {
            return continued(createFirst(Snapshot.NONE, HostData.empty(), Optional.empty(), log), snapshot, log);
        }
        try (DataInputStream in = new DataInputStream(new BufferedInputStream(files.read(newest.file())))) {
            DiskState restored = createFirst(snapshot, SnapshotFormat.readHostData(in, point), Optional.of(in), log);
            return new First(restored, restored.place());
        }
    }

    /*
     * Only the host's rows prove that the files in a directory are the store of this member. After a checkpoint, files
     * without rows may also be the remains of a lost store, which must not keep the member from getting a new one.
     */
    private Optional<DiskState> reopenOwn(long number, boolean hasCheckpoint, Storage log) throws IOException {
        Path directory = directories.of(number);
        if (StoreDirectories.list(directory).isEmpty()) {
            return Optional.empty();
        }
        DiskState found = reopen(number, log);
        if (found.hasRows()) {
            // A store from before the files N.keel is not claimed yet.
            directories.create(number);
            return Optional.of(found);
        }
        found.store().close();
        if (!hasCheckpoint) {
            throw refusal(
                    directory,
                    "it has files, but no rows of the host. Move the directory away. To import data, propose it as commands");
        }
        directories.setAside(directory);
        return Optional.empty();
    }

    /*
     * The log refuses a checkpoint beyond its commit index, and must not be released for one that the store has lost.
     */
    private First continued(DiskState found, Snapshot newest, Storage log) {
        long index = found.place().index();
        if (index > log.hardState().commit() || index < newest.index()) {
            found.checkpointOnlyAfter(Math.max(index, newest.index()));
        }
        return new First(found, found.place());
    }

    /* The store is opened a second time, so its most common mistakes show when nothing can be lost yet. */
    private DiskState createFirst(Snapshot place, HostData data, Optional<InputStream> state, Storage log)
            throws IOException {
        create(directories.beginFirst(), 0, place, data, state).store().close();
        directories.finishFirst();
        DiskState found = reopen(0, log);
        if (!found.hasRows() || found.place().index() != place.index()) {
            found.store().close();
            delete(directories.of(0));
            throw new IOException(
                    "the new store in " + directories.of(0) + " has lost its first commit: after close and"
                            + " another open, DiskStateMachine.hostRows must return the rows that were passed to commit");
        }
        return found;
    }

    /* A damaged or lost store is not opened. An empty one shows which interfaces and versions the code has. */
    private DiskState standIn(long number) throws IOException {
        Path scratch = directories.createScratch();
        OpenStore store = openStore(scratch, directories.create(number));
        try {
            return new DiskState(this, self, store, new HostRows(owner, HostData.empty()), number);
        } finally {
            store.close();
            delete(scratch);
        }
    }

    private boolean isAlone(ConfState members) {
        return members.voters().equals(List.of(owner.member))
                && members.voters().containsAll(members.votersOutgoing());
    }

    /* The old directory stays until another one is whole: its data may be the last copy. */
    private First missing(
            DiskState closed, Snapshot snapshot, Checkpoint checkpoint, Storage log, String problem, String advice)
            throws IOException {
        ConfState members = snapshot.confState();
        if (isAlone(members)
                && isAlone(RawNode.membersAt(log.lastIndex(), log, new Applied(snapshot.index(), members)))) {
            throw new IOException(problem + ". No other member can lead, and send the state: " + advice);
        }
        LOG.log(
                Level.WARNING,
                "group " + owner.group + ": " + problem + "; this member asks the leader for the state."
                        + " If no member has it, " + advice);
        closed.giveUp(checkpoint.members());
        return new First(closed, snapshot);
    }

    private DiskState reopen(long number, Storage log) throws IOException {
        return reopen(number, place -> StoreAfterCut.fits(place, log));
    }

    /** Opens a store of this member, and refuses it unless its last entry passes a test. */
    private DiskState reopen(long number, Predicate<Snapshot> fits) throws IOException {
        Path directory = directories.of(number);
        OpenStore store = openStore(directory, directory);
        try {
            Map<Integer, byte[]> stored =
                    requireNonNull(store.hostRows(), "DiskStateMachine.hostRows has returned null");
            HostRows rows;
            try {
                rows = stored.isEmpty() ? new HostRows(owner, HostData.empty()) : HostRows.read(stored);
            } catch (IOException e) {
                throw refusal(directory, e.getMessage());
            }
            check(rows, directory, fits);
            return stateOf(store, rows, number);
        } catch (Throwable thrown) {
            store.close();
            throw thrown;
        }
    }

    private void check(HostRows rows, Path directory, Predicate<Snapshot> fits) throws IOException {
        if (!rows.owner().equals(owner)) {
            throw refusal(directory, "it belongs to " + rows.owner() + ", and this is " + owner);
        }
        Snapshot place = rows.place();
        if (!fits.test(place)) {
            throw refusal(
                    directory,
                    "it has executed entry " + place.index() + " of term " + place.term()
                            + ", which the log does not have. If the log is an old copy, replace this member");
        }
    }

    private static IOException refusal(Path directory, @Nullable String why) {
        return new IOException("the store in " + directory + " is refused, and was not changed: " + why);
    }

    /** Restores a snapshot into a new directory, which counts once the log has a checkpoint of it. */
    DiskState read(InputStream snapshot, SnapshotPoint point) throws IOException {
        // The end of the group waits for this, also for the time before the store is open and after it is closed.
        CompletableFuture<Boolean> made = open.reserve();
        try {
            DataInputStream in = new DataInputStream(snapshot);
            HostData data = SnapshotFormat.readHostData(in, point);
            Snapshot place = new Snapshot(point.index(), point.term(), point.confState(), new byte[0]);
            long number = lastNumber.incrementAndGet();
            while (directories.isTaken(number)) {
                number = lastNumber.incrementAndGet();
            }
            return create(directories.create(number), number, place, data, Optional.of(in));
        } catch (EOFException e) {
            throw SnapshotFormat.endsEarly(e);
        } finally {
            made.complete(true);
        }
    }

    /** Makes a store that is durable and open, or leaves nothing. */
    private DiskState create(Path directory, long number, Snapshot place, HostData data, Optional<InputStream> state)
            throws IOException {
        OpenStore store = null;
        try {
            store = openStore(directory, directory);
            if (!store.hostRows().isEmpty()) {
                throw isElsewhere(directory, "is not empty");
            }
            if (bootstraps) {
                StoreHooks.of(store.machine).ifPresent(StoreHooks::checkNewGroup);
            }
            DiskState made = stateOf(store, new HostRows(owner, data), number);
            made.fill(place, state);
            if (StoreDirectories.list(directory).isEmpty()) {
                throw isElsewhere(directory, "has no files");
            }
            return made;
        } catch (Throwable thrown) {
            if (store != null) {
                store.close();
            }
            delete(directory);
            throw thrown;
        }
    }

    private static IOException isElsewhere(Path directory, String sign) {
        return new IOException("the new store in " + directory + " " + sign
                + ": a DiskStateMachine must keep all of its data in the directory that it is given");
    }

    /** Opens the store in a directory. It stands for the store in another one only if that is damaged or lost. */
    private OpenStore openStore(Path directory, Path standsFor) throws IOException {
        List<StoreHooks> made = new ArrayList<>();
        DiskStateMachine machine = requireNonNull(
                StoreHooks.collect(made, () -> opener.open(directory)), "the opener of the store has returned null");
        if (open.has(machine)) {
            throw new IllegalStateException(
                    "the opener of the store has returned the same object again: it must make a new one at each call");
        }
        OpenStore store = new OpenStore(machine, made, standsFor);
        if (machine instanceof SplittableStateMachine) {
            store.close();
            throw new IllegalArgumentException(
                    "a group on disk cannot be split: its state machine must not be splittable");
        }
        return store;
    }

    /* From here on, the end of the group can close the store. */
    private DiskState stateOf(OpenStore store, HostRows rows, long number) throws IOException {
        // A wrapper may have fields and migrations of its own, which views and plans would bypass.
        if (!store.wrapped().isEmpty() && !hasWarnedOfWrapper.getAndSet(true)) {
            LOG.log(
                    Level.WARNING,
                    "group " + owner.group + ": " + store.machine.getClass().getName()
                            + " wraps a SqliteStateMachine. So a migration that fails stops the group on all members,"
                            + " queries hold up commands, and the members compare neither their rows nor their migrations."
                            + " Extend SqliteStateMachine instead, and stop all members before you start that code");
        }
        DiskState state = new DiskState(this, self, store, rows, number);
        open.add(store);
        return state;
    }

    /** Closes and deletes a store, on another thread. If the host stops before, the next start deletes it. */
    void discard(OpenStore store) {
        try {
            background.execute(() -> deleteWhenClosed(store));
        } catch (RejectedExecutionException e) {
            // The host is about to stop.
        }
    }

    private void deleteWhenClosed(OpenStore store) {
        try {
            CompletableFuture<Boolean> deleted = open.reserve();
            var _ = store.closed().thenRun(() -> {
                delete(store.directory);
                deleted.complete(true);
            });
            store.close();
        } catch (IOException e) {
            // The group has ended, and the directories may be those of its next run.
        }
    }

    private void delete(Path directory) {
        try {
            directories.deleteStore(directory);
        } catch (IOException | RuntimeException e) {
            LOG.log(Level.WARNING, "the old store in " + directory + " cannot be deleted before the next start: " + e);
        }
    }

    /** Returns a source of the same stores, for the time after this one is closed. It uses no other thread. */
    StateSource again() {
        return new DiskStates(opener, owner.cluster, owner.group, self, directories, Runnable::run);
    }

    /** Closes all stores. Returns what completes when no thread uses any of them. */
    public CompletableFuture<Void> close() {
        return open.close();
    }
}
