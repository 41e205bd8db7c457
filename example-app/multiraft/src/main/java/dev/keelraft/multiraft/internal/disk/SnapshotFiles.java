package dev.keelraft.multiraft.internal.disk;

import dev.keelraft.model.Snapshot;
import dev.keelraft.multiraft.StateMachine;
import dev.keelraft.multiraft.internal.disk.CopyStreams.StateFailure;
import dev.keelraft.multiraft.internal.model.Events;
import dev.keelraft.multiraft.internal.model.Ids;
import dev.keelraft.wal.PreparedSnapshot;
import dev.keelraft.wal.SnapshotFile;
import dev.keelraft.wal.SnapshotInUse;
import dev.keelraft.wal.Wal;
import dev.keelraft.wal.WalAppendRefused;
import java.io.IOException;
import java.nio.channels.FileChannel;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.Queue;
import java.util.concurrent.Callable;
import java.util.concurrent.Executor;
import java.util.function.Consumer;

/** Writes and decodes the files of snapshots on their own thread, in rounds. The files of a round share the sync of their names. */
public final class SnapshotFiles {
    private static final int MAX_LOADS = 4;
    private static final String STORE = "store a snapshot";
    private static final String DELETE =
            "delete an unused file in the snapshot directory (it only takes space: move it away)";

    /** Completes a file on that thread, and describes it. */
    public interface Content {
        SnapshotFile complete(Path file) throws IOException;
    }

    private record Job(SnapshotInUse use, Content content, Consumer<Optional<PreparedSnapshot>> then) {}

    public final CopyStreams streams;
    public final OpenSnapshots open;

    private final Wal wal;
    private final Executor onStates;
    private final Executor onCopy;
    private final Executor onLoop;
    private final Watchdog watchdog;
    private final List<Job> waiting = new ArrayList<>();
    private final Queue<Runnable> waitingLoads = new ArrayDeque<>();
    private int loads;
    private boolean isWriting;
    private boolean hasGarbage = true;

    public SnapshotFiles(
            Wal wal, Executor onStates, Executor onCopy, Executor onLoop, Watchdog watchdog, Events events) {
        this.wal = wal;
        this.onStates = onStates;
        this.onCopy = onCopy;
        this.onLoop = onLoop;
        this.watchdog = watchdog;
        streams = new CopyStreams(watchdog);
        open = new OpenSnapshots(events);
    }

    /** Runs another job on the thread of the files. A failure is reported once, and {@code then} gets nothing. */
    public <T> void run(String purpose, Callable<T> job, Consumer<Optional<T>> then) {
        runOn(onStates, purpose, job, then);
    }

    /** The same for the load of a state on disk, for which no flush may wait. A few run at once, and the caller bounds the others. */
    public <T> void load(Callable<T> job, Consumer<Optional<T>> then) {
        waitingLoads.add(() -> runOn(onCopy, "load a state", job, result -> {
            loads--;
            then.accept(result);
            beginLoad();
        }));
        beginLoad();
    }

    private void beginLoad() {
        if (loads < MAX_LOADS && !waitingLoads.isEmpty()) {
            loads++;
            waitingLoads.remove().run();
        }
    }

    private <T> void runOn(Executor thread, String purpose, Callable<T> job, Consumer<Optional<T>> then) {
        thread.execute(() -> {
            Optional<T> result = attempt(purpose, job);
            onLoop.execute(() -> then.accept(result));
        });
    }

    private <T> Optional<T> attempt(String purpose, Callable<T> job) {
        try {
            return Optional.of(job.call());
        } catch (Exception e) {
            report(purpose, e);
            return Optional.empty();
        }
    }

    /** Names a failure of the user's code for each group, and another failure once for all groups. */
    public void report(String purpose, Exception cause) {
        if (!streams.hasEnded()) {
            watchdog.failed(
                    cause instanceof StateFailure own ? purpose + " of " + Ids.nameOf(own.group) : purpose, cause);
        }
    }

    /** Writes the capture of a state on disk for another member, and closes the capture. The caller bounds the jobs. */
    public void export(long group, StateMachine.Capture capture, Snapshot snapshot, Consumer<Export> then) {
        SnapshotInUse use = wal.newSnapshotFile();
        onCopy.execute(() -> {
            try {
                Export.Outgoing copy = new Export.Outgoing(snapshot, streams.write(group, capture, use.path()), use);
                onLoop.execute(() -> then.accept(Export.of(Optional.of(copy))));
            } catch (IOException e) {
                report("copy a state", e);
                onLoop.execute(() -> {
                    close(use);
                    then.accept(new Export(
                            Optional.empty(), e instanceof StateFailure ? Optional.of(e) : Optional.empty()));
                });
            }
        });
    }

    /** Makes a file durable. The caller bounds the jobs. {@code then} gets nothing after a failure, such as a full disk. */
    public void add(SnapshotInUse use, Content content, Consumer<Optional<PreparedSnapshot>> then) {
        waiting.add(new Job(use, content, then));
    }

    /** Reads a stored file, and tells {@code then} what is wrong with it. The caller bounds the jobs. */
    public void verify(SnapshotInUse use, Consumer<Optional<String>> then) {
        onStates.execute(() -> {
            Optional<String> problem = problemOf(use);
            onLoop.execute(() -> then.accept(problem));
        });
    }

    private Optional<String> problemOf(SnapshotInUse use) {
        try {
            SnapshotFile found = streams.describe(Watchdog.NO_GROUP, use.uncheckedPath());
            return found.equals(use.file()) ? Optional.empty() : Optional.of("is " + found + ", not " + use.file());
        } catch (IOException e) {
            return Optional.of("cannot be read: " + e);
        }
    }

    /** Ends the use of a file, when the log has it or does not need it. */
    public void close(SnapshotInUse use) {
        use.close();
        deleteUnused();
    }

    /**
     * Ends the use of a copy that the log never gets. A large one shrinks piece by piece, because freeing gigabytes at once
     * delays the syncs of the log for seconds.
     */
    public void discard(SnapshotInUse use, long bytes) {
        if (bytes <= SteadyOutput.PIECE_BYTES) {
            close(use);
            return;
        }
        onCopy.execute(() -> {
            try (FileChannel file = FileChannel.open(use.path(), StandardOpenOption.WRITE)) {
                for (long left = file.size(); left > 0 && !streams.hasEnded(); left -= SteadyOutput.PIECE_BYTES) {
                    file.truncate(left).force(false);
                }
            } catch (IOException e) {
                // Its deletion names the problem.
            }
            onLoop.execute(() -> close(use));
        });
    }

    /** Ends the use of a snapshot that was sent, or is not needed. */
    public void close(Export.Outgoing outgoing) {
        boolean isInLog = outgoing.use().file().equals(outgoing.file());
        discard(outgoing.use(), isInLog ? 0 : outgoing.file().bytes());
    }

    public void deleteUnused() {
        hasGarbage = true;
    }

    public void flush() {
        if (isWriting || (waiting.isEmpty() && !hasGarbage)) {
            return;
        }
        List<Job> round = List.copyOf(waiting);
        waiting.clear();
        isWriting = true;
        hasGarbage = false;
        onStates.execute(() -> {
            List<PreparedSnapshot> prepared = store(round);
            onLoop.execute(() -> finish(round, prepared));
        });
    }

    private List<PreparedSnapshot> store(List<Job> round) {
        List<SnapshotFile> files = new ArrayList<>();
        for (Job job : round) {
            try {
                files.add(job.content().complete(job.use().path()));
            } catch (Exception e) {
                report(STORE, e);
            }
        }
        Watchdog.Watch watch = watchdog.watch("the sync of the snapshot directory", Watchdog.NO_GROUP);
        try (watch) {
            deleteGarbage();
            return files.isEmpty() || streams.hasEnded() ? List.of() : wal.prepareAll(files);
        } catch (IOException | WalAppendRefused e) {
            report(STORE, e);
            return List.of();
        }
    }

    private void deleteGarbage() {
        try {
            wal.deleteUnusedSnapshots();
        } catch (IOException e) {
            report(DELETE, e);
        }
    }

    private void finish(List<Job> round, List<PreparedSnapshot> prepared) {
        isWriting = false;
        for (Job job : round) {
            String name = String.valueOf(job.use().path().getFileName());
            job.then()
                    .accept(prepared.stream()
                            .filter(each -> each.file().name().equals(name))
                            .findAny());
        }
    }
}
