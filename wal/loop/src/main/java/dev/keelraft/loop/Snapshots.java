package dev.keelraft.loop;

import dev.keelraft.RawNode;
import dev.keelraft.Ready;
import dev.keelraft.loop.internal.Observer;
import dev.keelraft.model.Entry;
import dev.keelraft.model.Snapshot;
import dev.keelraft.wal.PreparedSnapshot;
import dev.keelraft.wal.SnapshotFile;
import dev.keelraft.wal.SnapshotInUse;
import dev.keelraft.wal.Wal;
import dev.keelraft.wal.files.CaptureOutput;
import java.io.BufferedInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.ArrayDeque;
import java.util.List;
import java.util.Optional;
import java.util.Queue;
import java.util.function.Consumer;
import java.util.zip.CRC32C;
import java.util.zip.CheckedOutputStream;

/** Captures the machine, compacts the log, and restores the machine. It knows the index of the machine's state. */
final class Snapshots {
    /** For members that lag or are away, the log keeps entries of this many bytes, plus twice the size of a snapshot. */
    static final long KEPT_BYTES = 16 << 20;

    /** About what an entry costs in the log and on the network, besides its payload. */
    private static final int ENTRY_OVERHEAD_BYTES = 32;

    private static final int BUFFER_BYTES = 64 << 10;

    /** A complete and durable file, which the log does not name yet. */
    record NewFile(SnapshotInUse inUse, PreparedSnapshot prepared) {}

    /** An index, and how many bytes of entries were applied up to there. */
    private record Position(long index, long bytes) {}

    /** The captures before which the log still has entries, oldest first. */
    private final Queue<Position> kept = new ArrayDeque<>();

    private final Retained retained;
    private final Wal wal;
    private final Machine machine;
    private final Compaction compaction;
    private final Jobs jobs;
    private final Writes writes;
    private final Observer observer;
    private long appliedIndex;
    private long appliedBytes;
    private long releasedIndex;
    private Position lastCapture = new Position(0, 0);

    /* Of the newest snapshot that is in the log, or in the queue of the writes. */
    private long snapshotIndex;
    private long snapshotBytes;

    private boolean isCapturing;

    Snapshots(Wal wal, Machine machine, Compaction compaction, Jobs jobs, Writes writes, Observer observer) {
        this.wal = wal;
        retained = new Retained(wal);
        this.machine = machine;
        this.compaction = compaction;
        this.jobs = jobs;
        this.writes = writes;
        this.observer = observer;
    }

    /** Gives the machine the state of the log's snapshot, or the empty one, and returns that snapshot. */
    Snapshot start() throws IOException {
        Snapshot snapshot = wal.recovered().snapshot();
        SnapshotFile file = wal.recovered().snapshotFile();
        snapshotIndex = snapshot.index();
        retained.load(snapshot, file, jobs);
        countKeptEntries();
        if (snapshot.isNone()) {
            machine.clear();
        } else {
            verify(file);
            restore(file);
            restored(snapshot, file);
        }
        deleteUnused();
        return snapshot;
    }

    /** Counts the entries that the snapshots cover. Otherwise frequent restarts would let the log grow. */
    private void countKeptEntries() {
        long end = retained.oldest().map(Retained.Kept::index).orElse(0L);
        for (long index = wal.storage().firstIndex() - 1; index < end; ) {
            List<Entry> entries = wal.storage().entries(index + 1, end + 1, KEPT_BYTES / 16);
            index += entries.size();
            appliedBytes += bytesOf(entries);
            kept.add(new Position(index, appliedBytes));
        }
        retained.countFrom(appliedBytes);
        for (Retained.Kept each : retained.all()) {
            appliedBytes = each.entryBytes();
            kept.add(new Position(each.index(), appliedBytes));
        }
    }

    static long bytesOf(List<Entry> entries) {
        return Entry.payloadBytes(entries) + (long) ENTRY_OVERHEAD_BYTES * entries.size();
    }

    void count(Entry applied) {
        appliedIndex = applied.index();
        appliedBytes += ENTRY_OVERHEAD_BYTES + applied.payloadBytes();
    }

    long appliedIndex() {
        return appliedIndex;
    }

    long releasedIndex() {
        return releasedIndex;
    }

    /** Returns the snapshot that lets a member get the retained entries, if that is older than the given one. */
    Optional<Retained.Kept> insteadOf(Snapshot newest) {
        return retained.oldest().filter(oldest -> oldest.index() < newest.index());
    }

    /** The member does not need this file itself, so the next snapshot takes its place. */
    void lose(Retained.Kept older) {
        if (retained.remove(older)) {
            jobs.warn("cannot read " + older.use().path() + ", and sends a later snapshot");
            discard(older.use());
        }
    }

    /** A new or a longer retention has no snapshot before its first entry yet. */
    void warnIfAfterRetained(Snapshot sent, long member) {
        long firstRetained = chooseRetained();
        if (firstRetained <= sent.index()) {
            jobs.warn("has no snapshot before the retained entries from " + Math.max(1, firstRetained)
                    + " on, so member " + Long.toUnsignedString(member) + " gets only those after " + sent.index());
        }
    }

    // Capturing

    void maybeCapture(RawNode node) {
        if (isCapturing || appliedIndex <= Math.max(snapshotIndex, lastCapture.index())) {
            return;
        }
        Position now = new Position(appliedIndex, appliedBytes);
        try {
            if (compaction.isDue(now.index() - lastCapture.index(), now.bytes() - lastCapture.bytes(), snapshotBytes)) {
                node.snapshotOfApplied(new byte[0]).ifPresent(snapshot -> {
                    lastCapture = now;
                    Machine.Capture capture = machine.capture();
                    isCapturing = true;
                    jobs.onDisk(() -> write(capture, file -> save(node, snapshot, file, now)));
                });
            }
        } catch (Throwable e) {
            jobs.warn("cannot take a snapshot, so its log grows", e);
        }
    }

    private void write(Machine.Capture capture, Consumer<NewFile> then) {
        SnapshotInUse file = wal.newSnapshotFile();
        try {
            CRC32C crc = new CRC32C();
            try (capture;
                    OutputStream out = new CaptureOutput(create(file.path(), crc))) {
                capture.writeTo(out);
            }
            NewFile written = prepare(file, Files.size(file.path()), (int) crc.getValue());
            jobs.onLoop(() -> then.accept(written));
        } catch (Throwable e) {
            jobs.onLoop(() -> {
                jobs.warn("cannot take a snapshot, so its log grows", e);
                endCapture(file);
            });
        }
    }

    /** The stream fails after the stop, which otherwise would wait for a large state. */
    private OutputStream create(Path file, CRC32C crc) throws IOException {
        return new CheckedOutputStream(Files.newOutputStream(file, StandardOpenOption.CREATE_NEW), crc) {
            @Override
            public void write(byte[] bytes, int offset, int length) throws IOException {
                if (jobs.isStopping()) {
                    throw new IOException("the member has stopped");
                }
                super.write(bytes, offset, length);
            }
        };
    }

    private void save(RawNode node, Snapshot snapshot, NewFile file, Position position) {
        if (snapshot.index() <= snapshotIndex) { // A leader's snapshot has overtaken this one.
            endCapture(file.inUse());
            return;
        }
        snapshotIndex = snapshot.index();
        snapshotBytes = file.prepared().file().bytes();
        kept.add(position);
        var _ = retained.add(snapshot, file.prepared().file(), position.bytes());
        long firstRetained = chooseRetained();
        List<SnapshotInUse> ended = retained.keepFor(firstRetained);
        retained.oldest()
                .filter(oldest -> oldest.index() < firstRetained)
                .ifPresent(oldest -> releasedIndex = chooseRelease(node, oldest));
        long releaseIndex = releasedIndex;
        Jobs.Job list = retained.storing();
        Jobs.Job store = () -> {
            observer.saves(snapshot, releaseIndex);
            list.run(); // First: after a crash, nothing else names the snapshot that this one replaces.
            wal.saveSnapshot(snapshot, file.prepared());
            wal.release(releaseIndex);
        };
        writes.add(0, store, true, () -> {
            ended.forEach(SnapshotInUse::close);
            endCapture(file.inUse());
        });
    }

    private long chooseRetained() {
        try {
            return compaction.retainFrom(snapshotIndex);
        } catch (Throwable e) {
            jobs.warn("cannot release entries, so its log grows", e);
            return 0;
        }
    }

    /**
     * By default, the entries before the snapshot that is sent stay on each member for a while: a silent member may return, a
     * follower may be the next leader, and an earlier snapshot may be on its way.
     */
    private long chooseRelease(RawNode node, Retained.Kept sent) {
        long index = releasedIndex;
        long oldestBytes = sent.entryBytes() - 2 * snapshotBytes - KEPT_BYTES;
        while (!kept.isEmpty()
                && (kept.element().index() <= index || kept.element().bytes() < oldestBytes)) {
            index = Math.max(index, kept.remove().index());
        }
        try {
            long chosen = compaction.releaseUpTo(sent.index(), node.safeCompactIndex(), index);
            return Math.max(releasedIndex, Math.min(chosen, sent.index()));
        } catch (Throwable e) {
            jobs.warn("cannot release entries, so its log grows", e);
            return releasedIndex;
        }
    }

    private void endCapture(SnapshotInUse file) {
        isCapturing = false;
        discard(file);
    }

    // Restoring

    /** Stores a Ready with a leader's snapshot, and then restores the machine. The node hands out no entry meanwhile. */
    void install(Ready ready, NewFile file, Jobs.Job then) {
        SnapshotFile stored = file.prepared().file();
        snapshotIndex = ready.snapshot().index();
        var _ = retained.add(ready.snapshot(), stored, appliedBytes);
        List<SnapshotInUse> ended = retained.keepFor(Long.MAX_VALUE); // The log loses the entries after the others.
        Jobs.Job append = () -> {
            observer.appends(ready);
            wal.append(ready, file.prepared());
            wal.sync();
            observer.synced();
            restore(stored);
        };
        writes.add(bytesOf(ready.entries()), append, false, () -> {
            restored(ready.snapshot(), stored);
            ended.forEach(SnapshotInUse::close);
            discard(file.inUse());
            then.run();
        });
    }

    /** Returns whether a disk thread may be calling the machine, or is about to. */
    boolean isInstalling() {
        return snapshotIndex > appliedIndex;
    }

    private void restore(SnapshotFile file) throws IOException {
        machine.clear();
        try (InputStream in = new BufferedInputStream(Files.newInputStream(pathOf(file)), BUFFER_BYTES)) {
            machine.restore(in);
        }
    }

    private void restored(Snapshot snapshot, SnapshotFile file) {
        appliedIndex = snapshot.index();
        lastCapture = new Position(appliedIndex, appliedBytes);
        snapshotBytes = file.bytes();
        observer.restored(snapshot);
    }

    // Files

    private Path pathOf(SnapshotFile file) {
        return wal.snapshotDirectory().resolve(file.name());
    }

    /** Checks and syncs a file, so call this on a thread that may block. */
    NewFile prepare(SnapshotInUse file, long bytes, int crc32c) throws IOException {
        return new NewFile(
                file, wal.prepare(new SnapshotFile(String.valueOf(file.path().getFileName()), bytes, crc32c)));
    }

    /** Reads a whole file, so call this on a thread that may block. */
    void verify(SnapshotFile file) throws IOException {
        if (!SnapshotFile.of(pathOf(file)).equals(file)) {
            throw new IOException(
                    "the snapshot file " + pathOf(file) + " is damaged: replace this member by a new one");
        }
    }

    /** Ends the use of a file, and deletes the files that the log does not name. */
    void discard(SnapshotInUse file) {
        file.close();
        jobs.onDisk(this::deleteUnused);
    }

    private void deleteUnused() {
        try {
            wal.deleteUnusedSnapshots();
        } catch (IOException e) {
            jobs.warn("cannot delete an unused file, which only takes disk space: " + e);
        }
    }
}
