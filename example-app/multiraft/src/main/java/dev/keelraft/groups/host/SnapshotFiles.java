package dev.keelraft.groups.host;

import dev.keelraft.multiraft.StateMachine;
import dev.keelraft.wal.PreparedSnapshot;
import dev.keelraft.wal.SnapshotFile;
import dev.keelraft.wal.SnapshotInUse;
import dev.keelraft.wal.Wal;
import dev.keelraft.wal.WalAppendRefused;
import java.io.BufferedInputStream;
import java.io.BufferedOutputStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.Callable;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.Executor;
import java.util.function.Consumer;
import java.util.zip.CRC32C;
import java.util.zip.CheckedOutputStream;

/** Writes and decodes the files of snapshots on their own thread, in rounds. The files of a round share the sync of their names. */
final class SnapshotFiles {
    private static final int BUFFER_BYTES = 16 << 10;
    private static final String STORE = "store a snapshot";
    private static final String DELETE = "delete an unused file in the snapshot directory";

    /** Completes a file on that thread, and describes it. */
    interface Content {
        SnapshotFile complete(Path file) throws IOException;
    }

    interface Decoder<T> {
        T decode(InputStream in) throws IOException;
    }

    private record Job(SnapshotInUse use, Content content, Consumer<Optional<PreparedSnapshot>> then) {}

    private final Wal wal;
    private final Executor onStates;
    private final Executor onCopy;
    private final Executor onLoop;
    private final Events events;
    private final List<Job> waiting = new ArrayList<>();
    private boolean isWriting;
    private boolean hasGarbage = true;

    /** The purposes whose last attempt has failed, and was reported. */
    private final Set<String> failing = ConcurrentHashMap.newKeySet();

    SnapshotFiles(Wal wal, Executor onStates, Executor onCopy, Executor onLoop, Events events) {
        this.wal = wal;
        this.onStates = onStates;
        this.onCopy = onCopy;
        this.onLoop = onLoop;
        this.events = events;
    }

    static SnapshotFile write(StateMachine.Capture state, Path file) throws IOException {
        CRC32C checksum = new CRC32C();
        try (state;
                OutputStream out = new BufferedOutputStream(
                        new CheckedOutputStream(Files.newOutputStream(file), checksum), BUFFER_BYTES)) {
            state.writeTo(out);
        }
        return new SnapshotFile(String.valueOf(file.getFileName()), Files.size(file), (int) checksum.getValue());
    }

    static <T> T read(Path file, Decoder<T> decoder) throws IOException {
        try (InputStream in = new BufferedInputStream(Files.newInputStream(file), BUFFER_BYTES)) {
            return decoder.decode(in);
        }
    }

    /** Checks and decodes a file that has arrived. */
    static SnapshotFile decode(Offer offer, Path path, Decoder<?> decoder) throws IOException {
        SnapshotFile file = SnapshotFile.of(path);
        if (file.bytes() != offer.bytes() || file.crc32c() != offer.checksum()) {
            throw new IOException(
                    "the snapshot of group " + offer.group() + " was damaged on its way, or at its sender");
        }
        try {
            read(path, decoder);
        } catch (Exception e) {
            throw new IOException("unreadable snapshot of group " + offer.group() + ": " + e, e);
        }
        return file;
    }

    /** Runs another job on the thread of the files. A failure is reported once, and {@code then} gets nothing. */
    <T> void run(String purpose, Callable<T> job, Consumer<Optional<T>> then) {
        runOn(onStates, purpose, job, then);
    }

    /** The same for the copy of a state on disk, for which no flush may wait. The caller bounds the jobs. */
    <T> void copy(String purpose, Callable<T> job, Consumer<Optional<T>> then) {
        runOn(onCopy, purpose, job, then);
    }

    private <T> void runOn(Executor thread, String purpose, Callable<T> job, Consumer<Optional<T>> then) {
        thread.execute(() -> {
            Optional<T> result = attempt(purpose, job);
            onLoop.execute(() -> then.accept(result));
        });
    }

    private <T> Optional<T> attempt(String purpose, Callable<T> job) {
        try {
            T result = job.call();
            failing.remove(purpose);
            return Optional.of(result);
        } catch (Exception e) {
            if (failing.add(purpose)) {
                events.warn("cannot " + purpose, e);
            }
            return Optional.empty();
        }
    }

    /** Makes a file durable. The caller bounds the jobs. {@code then} gets nothing after a failure, such as a full disk. */
    void add(SnapshotInUse use, Content content, Consumer<Optional<PreparedSnapshot>> then) {
        waiting.add(new Job(use, content, then));
    }

    /** Reads a stored file, and tells {@code then} what is wrong with it. The caller bounds the jobs. */
    void verify(SnapshotInUse use, Consumer<Optional<String>> then) {
        onStates.execute(() -> {
            Optional<String> problem = problemOf(use);
            onLoop.execute(() -> then.accept(problem));
        });
    }

    private static Optional<String> problemOf(SnapshotInUse use) {
        try {
            SnapshotFile found = SnapshotFile.of(use.path());
            return found.equals(use.file()) ? Optional.empty() : Optional.of("is " + found + ", not " + use.file());
        } catch (IOException e) {
            return Optional.of("cannot be read: " + e);
        }
    }

    /** Ends the use of a file, when the log has it or does not need it. */
    void close(SnapshotInUse use) {
        use.close();
        deleteUnused();
    }

    void deleteUnused() {
        hasGarbage = true;
    }

    void flush() {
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
                warn(STORE, e.toString());
            }
        }
        deleteGarbage();
        try {
            List<PreparedSnapshot> prepared = files.isEmpty() ? List.of() : wal.prepareAll(files);
            if (!prepared.isEmpty()) {
                failing.remove(STORE);
            }
            return prepared;
        } catch (IOException | WalAppendRefused e) {
            warn(STORE, e.toString());
            return List.of();
        }
    }

    private void deleteGarbage() {
        try {
            wal.deleteUnusedSnapshots();
            failing.remove(DELETE);
        } catch (IOException e) {
            warn(DELETE, e + ". It only takes space: move it away");
        }
    }

    private void warn(String purpose, String cause) {
        if (failing.add(purpose)) {
            events.warn("cannot " + purpose + ": " + cause);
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
