package dev.keelraft.host.internal.state;

import dev.keelraft.host.DiskStateMachine;
import dev.keelraft.host.SnapshotWriter;
import dev.keelraft.host.internal.disk.SnapshotFiles;
import dev.keelraft.host.internal.disk.StoreDirectories;
import dev.keelraft.host.internal.threads.Worker;
import java.io.FilterInputStream;
import java.io.FilterOutputStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.InterruptedIOException;
import java.io.OutputStream;
import java.lang.System.Logger;
import java.lang.System.Logger.Level;
import java.nio.file.FileSystemException;
import java.nio.file.Path;
import java.util.Collections;
import java.util.IdentityHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/** Keeps a {@link DiskStateMachine} open while threads use it, and closes it after the last one. Any thread. */
final class OpenStore {
    private static final Logger LOG = System.getLogger(OpenStore.class.getName());

    /** The causes of an exception can form a cycle. */
    private static final int MAX_CAUSES = 16;

    /** Work on the store. */
    interface Use {
        void run() throws IOException;
    }

    /** Work on the store that has a result. */
    interface Call<T> {
        T run() throws IOException;
    }

    final DiskStateMachine machine;
    final Path directory;
    private final List<StoreHooks> made;

    /** What a sync has thrown: see {@link FailedSync}. */
    private volatile @Nullable Throwable syncFailure;

    private volatile boolean isClosing;
    private final CompletableFuture<Boolean> closed = new CompletableFuture<>();

    // These two belong to the monitor of this object.
    private int users;
    private final Set<SnapshotWriter> unreleased = Collections.newSetFromMap(new IdentityHashMap<>());

    /** Takes a machine, and the list of the hooks that were made while it was opened. */
    OpenStore(DiskStateMachine machine, List<StoreHooks> made, Path directory) {
        this.machine = machine;
        this.made = made;
        this.directory = directory;
    }

    /* This is the first call, so a wrapper may open its store only now. */
    Map<Integer, byte[]> hostRows() throws IOException {
        return StoreHooks.collect(made, machine::hostRows);
    }

    /* A wrapper may replace its store here. */
    void restore(InputStream snapshot) throws IOException {
        StoreHooks.collect(made, () -> {
            machine.restore(untilClosing(snapshot));
            return true;
        });
    }

    /** Returns the stores of keel-sqlite that the machine hides from the host. The list can grow in a restore. */
    List<StoreHooks> wrapped() {
        return StoreHooks.of(machine).isPresent() ? List.of() : made;
    }

    /** Returns whether the store may get commands. */
    boolean isSound() {
        return syncFailure == null && !isClosing;
    }

    /** Returns why a store gets no commands. */
    IllegalStateException unsound() {
        Throwable failure = syncFailure;
        return failure == null
                ? new IllegalStateException("the store in " + directory + " has failed, or is closed")
                : new IllegalStateException("the store in " + directory + " cannot sync: " + failure, failure);
    }

    /** Makes all commits durable, and the names of the files. Only within {@link #use}. */
    void sync() throws IOException {
        try {
            Worker.clearInterrupt();
            machine.sync();
        } catch (Throwable thrown) {
            syncFailure = thrown;
            if (!(isClosing && isInterrupt(thrown))) {
                FailedSync.mark(directory, thrown);
            }
            throw thrown;
        }
        try {
            Worker.clearInterrupt();
            StoreDirectories.sync(directory);
        } catch (Throwable thrown) {
            syncFailure = thrown;
            // A directory that could not be opened has lost nothing.
            if (!(thrown instanceof FileSystemException || isInterrupt(thrown))) {
                FailedSync.mark(directory, thrown);
            }
            throw thrown;
        }
    }

    /* A host that closes interrupts a sync that is under way. That says nothing about the disk. */
    private static boolean isInterrupt(Throwable thrown) {
        return Thread.currentThread().isInterrupted()
                || Stream.iterate(thrown, Objects::nonNull, Throwable::getCause)
                        .limit(MAX_CAUSES)
                        .anyMatch(cause ->
                                cause instanceof InterruptedException || cause instanceof InterruptedIOException);
    }

    /**
     * Returns a writer that keeps the store open while it writes, stops if the store is to be closed, and is released
     * before that.
     */
    synchronized SnapshotWriter guard(SnapshotWriter writer) {
        unreleased.add(writer);
        return new SnapshotWriter() {
            @Override
            public void writeTo(OutputStream out) throws IOException {
                use(() -> writer.writeTo(untilClosing(out)));
            }

            @Override
            public void release() {
                if (enter()) {
                    releaseOnce(writer);
                    leave();
                }
            }
        };
    }

    private void releaseOnce(SnapshotWriter writer) {
        boolean isFirst;
        synchronized (this) {
            isFirst = unreleased.remove(writer);
        }
        if (isFirst) {
            SnapshotFiles.release(writer);
        }
    }

    private OutputStream untilClosing(OutputStream stream) {
        return new FilterOutputStream(stream) {
            @Override
            public void write(byte[] from, int offset, int length) throws IOException {
                checkOpen();
                out.write(from, offset, length);
            }
        };
    }

    /** Returns a stream that fails when the store is to be closed. */
    InputStream untilClosing(InputStream stream) {
        return new FilterInputStream(stream) {
            @Override
            public int read(byte[] into, int offset, int length) throws IOException {
                checkOpen();
                return in.read(into, offset, length);
            }
        };
    }

    private void checkOpen() throws IOException {
        if (isClosing) {
            throw new IOException("the store in " + directory + " is being closed");
        }
    }

    /** Runs something while the store stays open. */
    void use(Use use) throws IOException {
        call(() -> {
            use.run();
            return true;
        });
    }

    <T> T call(Call<T> call) throws IOException {
        if (!enter()) {
            throw new IOException("the store in " + directory + " is closed");
        }
        try {
            return call.run();
        } finally {
            leave();
        }
    }

    private synchronized boolean enter() {
        users += isClosing ? 0 : 1;
        return !isClosing;
    }

    private void leave() {
        List<SnapshotWriter> writers;
        synchronized (this) {
            if (--users > 0 || !isClosing) {
                return;
            }
            writers = List.copyOf(unreleased);
        }
        writers.forEach(this::releaseOnce);
        close(machine);
        closed.complete(true);
    }

    /** Closes the store now, or when the last thread has left it. Any thread. */
    void close() {
        synchronized (this) {
            if (isClosing) {
                return;
            }
            isClosing = true;
            users++;
        }
        leave();
    }

    CompletableFuture<Boolean> closed() {
        return closed;
    }

    /** Closes a state machine, and logs what that throws. */
    static void close(DiskStateMachine machine) {
        try {
            Worker.clearInterrupt();
            machine.close();
        } catch (Throwable thrown) {
            LOG.log(Level.ERROR, "DiskStateMachine.close has failed", thrown);
        }
    }
}
