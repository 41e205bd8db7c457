package dev.keelraft.multiraft.internal.state;

import dev.keelraft.model.Entry;
import dev.keelraft.model.Snapshot;
import dev.keelraft.multiraft.StateMachine;
import dev.keelraft.multiraft.internal.disk.Export;
import dev.keelraft.multiraft.internal.disk.SnapshotFiles;
import dev.keelraft.multiraft.internal.group.Group;
import dev.keelraft.multiraft.internal.group.Requests;
import dev.keelraft.multiraft.internal.group.State;
import dev.keelraft.multiraft.internal.model.Checkpoint;
import dev.keelraft.multiraft.internal.model.Clock;
import dev.keelraft.multiraft.internal.model.Delay;
import dev.keelraft.multiraft.internal.model.Members;
import dev.keelraft.multiraft.internal.wire.Offer;
import dev.keelraft.wal.SnapshotInUse;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.UUID;
import java.util.function.Consumer;
import java.util.function.LongConsumer;

/**
 * The snapshots of a state in the user's database. The log stores a {@link Checkpoint}, and only a member that needs a
 * copy gets one. These two rules make a power loss safe at each step:
 *
 * <ul>
 *   <li>A state is flushed before the log names it, or releases its entries.
 *   <li>A state is deleted only when the log durably names another one, or has removed the member.
 * </ul>
 */
public final class DiskState implements State {
    /** What all such states of a process share. */
    public record Shared(SharedDatabase database, StateJobs jobs, SnapshotFiles files, Clock clock, Delay commands) {}

    private static final String LOAD = "State.load";

    private final Group group;
    private final Shared shared;
    private final Applier applier;

    /** The states that were loaded for a member whose removal is not durable yet. The log may name one of them. */
    private final List<NamedState> discarded = new ArrayList<>(0);

    private boolean isDeleted;
    private long bytes;

    public DiskState(Group group, Shared shared) {
        this.group = group;
        this.shared = shared;
        applier = new Applier(
                group, named(shared.database().firstName(group.key)), shared.jobs(), shared.clock(), shared.commands());
    }

    private NamedState named(UUID name) {
        return new NamedState(shared.database(), group.id, name);
    }

    @Override
    public boolean isOnDisk() {
        return true;
    }

    @Override
    public Optional<UUID> name() {
        return Optional.of(applier.state().name);
    }

    @Override
    public void restart(Snapshot snapshot, Path file) {
        Optional<Checkpoint> checkpoint = Checkpoint.in(snapshot);
        boolean wasOnHeap = checkpoint.isEmpty() && !snapshot.isNone();
        NamedState state = named(
                wasOnHeap
                        ? shared.database().newName()
                        : checkpoint.map(Checkpoint::name).orElse(applier.state().name));
        long flushed = checkpoint.map(Checkpoint::lastIndex).orElse(0L);
        boolean isMissing = !shared.database().claim(state.name);
        applier.continueWith(state, snapshot.index());
        try {
            if (wasOnHeap) {
                shared.files().streams.read(LOAD, group.id, file, in -> state.load(in, snapshot.index()));
            }
            state.lastIndex = state.get().lastIndex();
        } catch (Exception e) {
            group.fail(new IllegalStateException("cannot open the state " + state.name + ": " + e, e));
            return;
        }
        // An empty database or an old copy of it is wrong for all groups. A state that alone is missing is not.
        if (isMissing && state.lastIndex < flushed && !shared.database().wasEmpty()) {
            group.fail(new IllegalStateException("the database lacks the state " + state.name));
            return;
        }
        if (state.lastIndex < flushed || state.lastIndex > group.storage.lastIndex()) {
            IllegalStateException misfit = new IllegalStateException(
                    "the database is " + (state.lastIndex < flushed ? "older" : "newer")
                            + " than its log allows: group " + group.id + " has the index " + state.lastIndex
                            + ", and not one from "
                            + flushed + " to " + group.storage.lastIndex()
                            + ". Check the path of the database, and that its flush is durable."
                            + " If it has lost data, delete both the database and the directory, and replace them as a lost disk");
            if (state.lastIndex >= flushed || shared.database().wasEmpty()) {
                throw misfit; // A log that is too old has forgotten votes, also those of the other groups.
            }
            shared.database().noteOlder(misfit);
            group.fail(new IllegalStateException("the state " + state.name + " has the index " + state.lastIndex
                    + ", but " + flushed + " was flushed"));
            return;
        }
        if (flushed > 0) {
            shared.database().noteIntact();
        }
        applier.continueWith(state, Math.max(snapshot.index(), state.lastIndex));
    }

    @Override
    public void add(Entry entry) {
        applier.add(entry);
    }

    @Override
    public void resume() {
        applier.resume();
    }

    @Override
    public long index() {
        return applier.index();
    }

    @Override
    public long waitingBytes() {
        return applier.waitingBytes();
    }

    @Override
    public long lagTicks() {
        return applier.lagTicks();
    }

    @Override
    public boolean isStalled() {
        return applier.isStalled();
    }

    @Override
    public boolean hangs() {
        return applier.hangs();
    }

    @Override
    public boolean isStuck() {
        return applier.isStuck();
    }

    @Override
    public boolean admitsWrite() {
        return applier.admitsWrite();
    }

    @Override
    public boolean takesWriteNow(int proposedWrites) {
        return applier.takesWriteNow(proposedWrites);
    }

    @Override
    public boolean admitsRead() {
        return applier.admitsRead();
    }

    @Override
    public long bytes() {
        return bytes;
    }

    @Override
    public void serve(Requests.Read read) {
        applier.query(read);
    }

    @Override
    public void save(Snapshot snapshot, Consumer<Optional<Saved>> then) {
        NamedState state = applier.state();
        LongConsumer measured = size -> {
            bytes = Math.max(0, Math.min(size, Long.MAX_VALUE / 4));
            checkpoint(state, snapshot, then);
        };
        applier.callAt(
                snapshot.index(),
                () -> state.get().estimatedBytes(),
                measured::accept,
                failure -> then.accept(Optional.empty()));
    }

    private void checkpoint(NamedState state, Snapshot snapshot, Consumer<Optional<Saved>> then) {
        Snapshot stored = new Checkpoint(state.name, state.lastIndex).addTo(snapshot);
        // The file of an earlier start may now be unused.
        shared.database()
                .afterFlush(
                        file -> then.accept(file.map(empty -> new Saved(stored, empty, shared.files()::deleteUnused))));
    }

    @Override
    public void export(Snapshot wanted, Consumer<Export> then) {
        NamedState state = applier.state();
        Optional<Snapshot> present = group.node
                .snapshotOfApplied(group.members().snapshotData())
                .flatMap(applied ->
                        applied.index() < state.lastIndex ? advanced(applied, state.lastIndex) : Optional.of(applied));
        if (present.isEmpty()) {
            then.accept(Export.NONE);
            return;
        }
        group.tail.noteCopied(present.get().index());
        applier.callAt(
                present.get().index(),
                () -> shared.database().capture(state.get()),
                pinned -> write(state, pinned, present.get(), then),
                failure -> then.accept(new Export(Optional.empty(), failure)));
    }

    /**
     * Describes the log up to a later index, or returns nothing while its entries are being read. After a restart, the state
     * can have commands that the node does not know as committed. They are, and the next commit may need this copy.
     */
    private Optional<Snapshot> advanced(Snapshot applied, long index) {
        List<Entry> entries = group.guarded.entries(applied.index() + 1, index + 1, Long.MAX_VALUE);
        if (entries.size() < index - applied.index()) {
            return Optional.empty();
        }
        Members members = group.members().after(applied, entries);
        return Optional.of(
                new Snapshot(index, entries.get(entries.size() - 1).term(), members.state(), members.snapshotData()));
    }

    private void write(NamedState state, StateMachine.Capture capture, Snapshot snapshot, Consumer<Export> then) {
        state.retain();
        shared.files().export(group.id, capture, snapshot, export -> {
            state.release();
            then.accept(export);
        });
    }

    @Override
    public void receive(Offer offer, SnapshotInUse file, Consumer<Optional<Received>> then) {
        Snapshot snapshot = Members.normalized(offer.snapshot());
        NamedState state = named(shared.database().newName());
        state.lastIndex = snapshot.index();
        Consumer<Optional<Saved>> finish = saved -> {
            if (saved.isEmpty()) {
                state.release();
            }
            then.accept(saved.map(durable -> new Received(durable, staged(state))));
        };
        shared.files()
                .load(
                        () -> shared.files()
                                .streams
                                .decode(LOAD, offer, file.path(), in -> state.load(in, snapshot.index())),
                        loaded -> {
                            shared.files().discard(file, offer.bytes());
                            if (loaded.isPresent()) {
                                checkpoint(state, snapshot, finish);
                                shared.database().noteLoaded();
                            } else {
                                finish.accept(Optional.empty());
                            }
                        });
    }

    private StateMachine.Staged staged(NamedState state) {
        return new StateMachine.Staged() {
            @Override
            public void install() {
                applier.state().release();
                applier.continueWith(state, state.lastIndex);
            }

            @Override
            public void discard() {
                if (group.hasEnded() && !isDeleted) {
                    discarded.add(state);
                } else {
                    state.release();
                }
            }
        };
    }

    @Override
    public void delete() {
        isDeleted = true;
        discarded.forEach(NamedState::release);
        applier.state().release();
    }
}
