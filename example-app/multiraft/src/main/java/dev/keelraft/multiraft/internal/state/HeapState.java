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
import dev.keelraft.multiraft.internal.model.Events;
import dev.keelraft.multiraft.internal.model.Ids;
import dev.keelraft.multiraft.internal.model.Members;
import dev.keelraft.multiraft.internal.wire.Offer;
import dev.keelraft.multiraft.internal.wire.Response;
import dev.keelraft.wal.SnapshotInUse;
import dev.keelraft.wal.Wal;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.function.Consumer;
import java.util.function.LongFunction;
import org.jspecify.annotations.Nullable;

/**
 * Calls a {@link StateMachine} on the loop. Each snapshot is a file with the whole state. A state in another language can
 * throw checked exceptions from any method.
 */
public final class HeapState implements State {
    private static final String STAGE = "StateMachine.stage";

    private final Group group;
    private final Wal wal;
    private final SnapshotFiles files;
    private final Events events;
    private @Nullable StateMachine machine;
    private boolean isDeleted;

    /** The last entry before a failure. */
    private long intactIndex = Long.MAX_VALUE;

    public HeapState(
            Group group, LongFunction<? extends StateMachine> machines, Wal wal, SnapshotFiles files, Events events) {
        this.group = group;
        this.wal = wal;
        this.files = files;
        this.events = events;
        guard(() -> machine = Objects.requireNonNull(machines.apply(group.id), "the new state machine is null"));
    }

    public StateMachine machine() {
        return Objects.requireNonNull(machine);
    }

    @Override
    public void restart(Snapshot snapshot, Path file) {
        if (Checkpoint.in(snapshot).isPresent()) {
            throw new IllegalStateException(
                    "the state of " + Ids.nameOf(group.id) + " is in a database: open this directory with it");
        }
        try {
            if (!snapshot.isNone() && group.failure() == null) {
                files.streams.read(STAGE, group.id, file, machine()::stage).install();
            }
        } catch (IOException e) {
            fail(new UncheckedIOException("cannot read the snapshot " + file, e));
        } catch (Exception e) {
            fail(e);
        }
    }

    @Override
    public void add(Entry entry) {
        if (group.failure() != null) {
            return;
        }
        byte[] result;
        try {
            result = State.isCommand(entry)
                    ? machine().apply(entry.index(), entry.data().clone())
                    : null;
        } catch (Exception | StackOverflowError e) {
            intactIndex = entry.index() - 1;
            fail(e instanceof Exception cause ? cause : new IllegalStateException(e));
            return;
        }
        group.requests.applied(entry, result != null && group.requests.awaitsResults() ? result.clone() : null);
    }

    @Override
    public void resume() {
        if (group.failure() == null) {
            group.requests.reached(group.appliedIndex());
        }
    }

    @Override
    public long index() {
        return Math.min(intactIndex, group.appliedIndex());
    }

    @Override
    public long bytes() {
        return group.tail.snapshotBytes();
    }

    @Override
    public void serve(Requests.Read read) {
        Response outcome;
        try {
            outcome = group.failure() == null ? Response.ofQuery(machine().query(read.query)) : group.refusal();
        } catch (Exception | StackOverflowError | AssertionError | LinkageError e) {
            group.queryFailed(e);
            outcome = Response.ofFailedQuery(e);
        }
        read.accept(outcome);
    }

    @Override
    public void save(Snapshot snapshot, Consumer<Optional<Saved>> then) {
        if (group.failure() != null) {
            then.accept(Optional.empty());
            return;
        }
        StateMachine.Capture state = capture();
        store(snapshot, wal.newSnapshotFile(), file -> files.streams.write(group.id, state, file), then);
    }

    /** A capture changes nothing, so its failure costs only this snapshot. */
    private StateMachine.Capture capture() {
        try {
            return files.open.track(Objects.requireNonNull(machine().capture(), "the capture is null"));
        } catch (Exception e) {
            return out -> {
                throw e;
            };
        }
    }

    private void store(
            Snapshot snapshot, SnapshotInUse use, SnapshotFiles.Content content, Consumer<Optional<Saved>> then) {
        files.add(use, content, file -> {
            if (file.isEmpty()) {
                files.close(use);
            }
            then.accept(file.map(prepared -> new Saved(snapshot, prepared, () -> files.close(use))));
        });
    }

    @Override
    public void export(Snapshot wanted, Consumer<Export> then) {
        then.accept(Export.of(
                wal.snapshotToSend(group.key, wanted).map(use -> new Export.Outgoing(wanted, use.file(), use))));
    }

    @Override
    public void receive(Offer offer, SnapshotInUse file, Consumer<Optional<Received>> then) {
        List<StateMachine.Staged> decoded = new ArrayList<>();
        SnapshotFiles.Content content = path -> files.streams.decode(
                STAGE,
                offer,
                path,
                in -> decoded.add(files.open.track(guarded(machine().stage(in)))));
        store(Members.normalized(offer.snapshot()), file, content, saved -> {
            if (saved.isEmpty()) {
                decoded.forEach(StateMachine.Staged::discard);
            }
            then.accept(saved.map(durable -> new Received(durable, decoded.get(0))));
        });
    }

    private StateMachine.Staged guarded(StateMachine.Staged state) {
        Objects.requireNonNull(state, "the staged state is null");
        return new StateMachine.Staged() {
            @Override
            public void install() {
                if (group.failure() == null) {
                    guard(state::install);
                } else {
                    discard();
                }
            }

            @Override
            public void discard() {
                free(state::discard);
            }
        };
    }

    @Override
    public void delete() {
        if (machine != null && !isDeleted) {
            isDeleted = true;
            free(machine::delete);
        }
    }

    private void free(Runnable call) {
        try {
            call.run();
        } catch (Exception e) {
            events.warn("cannot free a state of " + Ids.nameOf(group.id) + ": " + e);
        }
    }

    private void guard(Runnable call) {
        try {
            call.run();
        } catch (Exception e) {
            fail(e);
        }
    }

    private void fail(Exception cause) {
        intactIndex = index();
        group.fail(cause);
    }
}
