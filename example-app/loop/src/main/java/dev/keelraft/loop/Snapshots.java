package dev.keelraft.loop;

import dev.keelraft.RawNode;
import dev.keelraft.Ready;
import dev.keelraft.loop.Releases.Position;
import dev.keelraft.loop.internal.Observer;
import dev.keelraft.model.Entry;
import dev.keelraft.model.Snapshot;
import dev.keelraft.wal.PreparedSnapshot;
import dev.keelraft.wal.SnapshotFile;
import dev.keelraft.wal.SnapshotInUse;
import dev.keelraft.wal.Wal;
import dev.keelraft.wal.files.CaptureOutput;
import java.io.BufferedInputStream;
import java.io.FilterInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.List;
import java.util.Optional;
import java.util.function.Consumer;
import java.util.zip.CRC32C;
import java.util.zip.CheckedInputStream;
import java.util.zip.CheckedOutputStream;
import org.jspecify.annotations.Nullable;

/** Captures the machine, compacts the log, and restores the machine. */
final class Snapshots {
    /** About what an entry costs in the log and on the network, besides its payload. */
    private static final int ENTRY_OVERHEAD_BYTES = 32;

    private static final int BUFFER_BYTES = 64 << 10;

    /* The default rule's thresholds. */
    static final int DUE_ENTRIES = 10_000;
    static final int DUE_BYTES = 64 << 20;

    /** Small commands can reach {@link #DUE_ENTRIES} 50 times a second, and each snapshot costs several syncs. */
    private static final int MIN_TICKS_UNDER_LOAD = 10;

    /** A complete and durable file, which the log does not name yet. */
    record NewFile(SnapshotInUse inUse, PreparedSnapshot prepared) {}

    final Releases releases;
    private final Retained retained;
    private final Wal wal;
    private final Machine machine;
    private final @Nullable Positions positions;
    private final Worker worker;
    private final Compaction compaction;
    private final Progress progress;
    private final Jobs jobs;
    private final Writes writes;
    private final Observer observer;
    private Position lastCapture = new Position(0, 0);

    /* Of the newest snapshot and hard state that are in the log, or in the queue of the writes. */
    private Snapshot newest = Snapshot.NONE;
    private long snapshotBytes;
    private long commitIndex;

    private boolean isCapturing;
    private int ticksToPause;
    private @Nullable SnapshotScrub scrub;

    /** Whether a member needs a snapshot and no file is left, or a start would need an unreadable entry. */
    private boolean isLost;

    Snapshots(
            AsyncLoop.Builder settings,
            Wal wal,
            @Nullable Positions positions,
            Worker worker,
            Progress progress,
            Jobs jobs,
            Writes writes) {
        this.positions = positions;
        this.worker = worker;
        this.wal = wal;
        this.progress = progress;
        this.jobs = jobs;
        this.writes = writes;
        observer = settings.observer;
        machine = settings.machine;
        compaction = settings.compaction;
        retained = new Retained(wal);
        releases = new Releases(compaction, jobs);
    }

    /** Keeps the state of a database, or gives the machine that of the log's snapshot. Returns where the state is. */
    Snapshot start() throws IOException {
        newest = wal.recovered().snapshot();
        commitIndex = wal.storage().hardState().commit();
        SnapshotFile file = wal.recovered().snapshotFile();
        retained.load(newest, file, jobs);
        progress.bytes = releases.start(wal.storage(), retained);
        Optional<Snapshot> kept = positions == null ? Optional.empty() : positions.resume();
        if (kept.isEmpty()) {
            checkAtStart(file);
            restore(newest, file);
        } else if (!wal.checksSnapshots() && !retained.all().isEmpty()) {
            Retained.Kept unread = retained.all().getLast();
            scrub = new SnapshotScrub(unread, jobs, cause -> isLost = lose(unread, cause) || isLost);
        }
        if (!newest.isNone()) {
            restored(newest, file);
        }
        if (kept.isPresent() && kept.get().index() > newest.index()) {
            progress.restored(kept.get());
            progress.bytes += wal.storage().storedBytes(newest.index() + 1, progress.index + 1);
        }
        deleteUnused();
        return kept.orElse(newest);
    }

    private void checkAtStart(SnapshotFile file) throws IOException {
        try {
            if (!file.isNone() && !wal.checksSnapshots()) {
                verify(file);
            }
        } catch (IOException e) {
            throw new IOException(
                    "cannot restore " + wal.snapshotDirectory().resolve(file.name()) + ": " + e.getMessage()
                            + ". Move it away, and start again: the log then takes its previous snapshot, or says what to do",
                    e);
        }
    }

    static long bytesOf(List<Entry> entries) {
        return Entry.payloadBytes(entries) + (long) ENTRY_OVERHEAD_BYTES * entries.size();
    }

    static long bytesOf(Entry entry) {
        return ENTRY_OVERHEAD_BYTES + (long) entry.payloadBytes();
    }

    /** Notes a Ready that is in the queue of the writes. The log takes no snapshot after its commit index. */
    void note(Ready ready) {
        commitIndex = Math.max(commitIndex, ready.hardState().commit());
    }

    long newestIndex() {
        return newest.index();
    }

    /** Returns the snapshot that lets a member get the retained entries. */
    Optional<Retained.Kept> toSend() {
        isLost = retained.oldest().isEmpty();
        return retained.oldest();
    }

    /**
     * The running member does not need this file itself, so the next snapshot takes its place, or a new one. Returns false if it has
     * already given the file up.
     */
    boolean lose(Retained.Kept lost, String cause) {
        boolean wasKept = retained.remove(lost);
        if (wasKept) {
            jobs.warn("cannot read " + lost.use().uncheckedPath() + ", and sends a later snapshot: " + cause);
            discard(lost.use());
            isLost = retained.oldest().isEmpty();
        }
        return wasKept;
    }

    void scrub() {
        if (scrub != null) {
            scrub.step();
        }
    }

    /** Releases entries that no member can read, as far as they are applied and not retained. That may take a snapshot. */
    void giveUpEntries(long lastIndex) {
        if (lastIndex <= progress.index) {
            // The log releases entries only up to a snapshot before the retained ones. A further snapshot can end the
            // retention.
            boolean needsSnapshot = lastIndex > newest.index()
                    || (chooseRetained(newest.index()) <= newest.index()
                            && chooseRetained(progress.index) > newest.index());
            isLost |= needsSnapshot && !isCapturing;
            releases.giveUp(lastIndex);
        }
    }

    /** A new or a longer retention has no snapshot before its first entry yet. */
    void warnIfAfterRetained(long sentIndex, long member) {
        long firstRetained = progress.isRestoring ? Long.MAX_VALUE : chooseRetained(newest.index());
        if (firstRetained <= sentIndex) {
            jobs.warn("has no snapshot before the retained entries from " + Math.max(1, firstRetained)
                    + " on, so member " + Long.toUnsignedString(member) + " gets only those after " + sentIndex);
        }
    }

    // Capturing

    /** This does not ask the node, which describes a snapshot only while no committed entry waits for the machine. */
    void maybeCapture(RawNode node) {
        if (isCapturing
                || progress.isChanging()
                || progress.index > commitIndex
                || (progress.index == lastCapture.index() && !isLost)) {
            return;
        }
        Position now = new Position(progress.index, progress.bytes);
        try {
            if (isLost || isDue(now.index() - lastCapture.index(), now.bytes() - lastCapture.bytes())) {
                Snapshot snapshot = new Snapshot(progress.index, progress.term, progress.members, new byte[0]);
                lastCapture = now;
                ticksToPause = MIN_TICKS_UNDER_LOAD;
                isLost = false;
                isCapturing = true;
                worker.capture(capture -> write(capture, file -> save(node, snapshot, file, now)), e -> {
                    isCapturing = false;
                    warnOfCapture(e);
                });
            }
        } catch (Throwable e) {
            warnOfCapture(e);
        }
    }

    private boolean isDue(long entries, long bytes) {
        boolean pauses = ticksToPause > 0 && entries >= DUE_ENTRIES && bytes < DUE_BYTES;
        return !pauses && compaction.isDue(entries, bytes, snapshotBytes);
    }

    void tick() {
        ticksToPause = Math.max(0, ticksToPause - 1);
    }

    private void warnOfCapture(Throwable cause) {
        jobs.warn("cannot take a snapshot, so its log grows", cause);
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
                warnOfCapture(e);
                endCapture(file);
            });
        }
    }

    private OutputStream create(Path file, CRC32C crc) throws IOException {
        return new CheckedOutputStream(Files.newOutputStream(file, StandardOpenOption.CREATE_NEW), crc) {
            @Override
            public void write(byte[] bytes, int offset, int length) throws IOException {
                jobs.checkRunning();
                super.write(bytes, offset, length);
            }
        };
    }

    private void save(RawNode node, Snapshot snapshot, NewFile file, Position position) {
        if (snapshot.index() < newest.index()) { // A leader's snapshot has overtaken this one.
            endCapture(file.inUse());
            return;
        }
        newest = snapshot;
        snapshotBytes = file.prepared().file().bytes();
        isLost = false;
        releases.captured(position);
        var _ = retained.add(snapshot, file.prepared().file(), position.bytes());
        List<SnapshotInUse> ended = chooseRelease(node);
        Jobs.Job save = () -> {
            observer.savesCapture(snapshot.index());
            wal.saveSnapshot(snapshot, file.prepared());
        };
        store(ended, save, () -> {
            jobs.log("has saved a snapshot of " + file.prepared().file().bytes() + " bytes at index "
                    + snapshot.index());
            endCapture(file.inUse());
        });
    }

    /** Releases what is no longer needed, although there is no new snapshot: a retention can expire, and a member catch up. */
    void maybeRelease(RawNode node) {
        if (!progress.isRestoring && !newest.isNone()) {
            long before = releases.index();
            List<SnapshotInUse> ended = chooseRelease(node);
            if (!ended.isEmpty() || releases.index() > before) {
                store(ended, () -> {}, () -> jobs.onDisk(this::deleteUnused));
            }
        }
    }

    /** Returns the uses of the snapshots that it gives up. */
    private List<SnapshotInUse> chooseRelease(RawNode node) {
        long firstRetained = chooseRetained(newest.index());
        List<SnapshotInUse> ended = retained.keepFor(firstRetained);
        retained.oldest()
                .filter(oldest -> oldest.index() < firstRetained)
                .ifPresent(oldest -> releases.choose(node, oldest, snapshotBytes));
        return ended;
    }

    private void store(List<SnapshotInUse> ended, Jobs.Job save, Runnable then) {
        Snapshot snapshot = newest;
        long releaseIndex = releases.index();
        Jobs.Job list = retained.storing();
        Jobs.Job store = () -> {
            observer.saves(snapshot, releaseIndex);
            list.run(); // First: after a crash, nothing else names the snapshot that this one replaces.
            save.run();
            wal.release(releaseIndex);
        };
        writes.add(0, store, true, () -> {
            ended.forEach(SnapshotInUse::close);
            then.run();
        });
    }

    private long chooseRetained(long snapshotIndex) {
        try {
            return compaction.retainFrom(snapshotIndex);
        } catch (Throwable e) {
            jobs.warn("cannot release entries, so its log grows", e);
            return 0;
        }
    }

    private void endCapture(SnapshotInUse file) {
        isCapturing = false;
        discard(file);
    }

    // Restoring

    /**
     * Stores a Ready with a leader's snapshot, and then restores the machine beside the further writes. So the member votes, and
     * stores the next entries, however long its restore takes. Those entries wait for the machine.
     */
    void install(Ready ready, NewFile file, Jobs.Job persisted) {
        SnapshotFile stored = file.prepared().file();
        newest = ready.snapshot();
        progress.isRestoring = true;
        releases.installed(newest.index());
        var _ = retained.add(newest, stored, progress.bytes);
        List<SnapshotInUse> ended = retained.keepFor(Long.MAX_VALUE); // The log loses the entries after the others.
        Jobs.Job append = () -> {
            observer.appends(ready);
            wal.append(ready, file.prepared());
        };
        writes.add(bytesOf(ready.entries()), append, true, () -> {
            persisted.run();
            ended.forEach(SnapshotInUse::close);
            observer.restores();
            worker.runBlocking(() -> restore(ready.snapshot(), stored), () -> {
                restored(ready.snapshot(), stored);
                jobs.log("has restored a leader's snapshot of " + stored.bytes() + " bytes at index " + progress.index);
                discard(file.inUse());
            });
        });
    }

    private void restore(Snapshot snapshot, SnapshotFile file) throws IOException {
        if (positions != null) {
            positions.forget();
        }
        machine.clear();
        if (snapshot.isNone()) {
            return;
        }
        try (InputStream in = new BufferedInputStream(open(file), BUFFER_BYTES)) {
            machine.restore(in);
        }
        if (positions != null) {
            var _ = positions.apply(List.of(), positions.of(snapshot));
        }
    }

    private void restored(Snapshot snapshot, SnapshotFile file) {
        progress.restored(snapshot);
        lastCapture = new Position(progress.index, progress.bytes);
        snapshotBytes = file.bytes();
        observer.restored(snapshot);
    }

    // Files

    private InputStream open(SnapshotFile file) throws IOException {
        return new FilterInputStream(
                Files.newInputStream(wal.snapshotDirectory().resolve(file.name()))) {
            @Override
            public int read(byte[] bytes, int offset, int length) throws IOException {
                jobs.checkRunning();
                return super.read(bytes, offset, length);
            }
        };
    }

    /** Checks and syncs a file, so call this on a thread that may block. */
    NewFile prepare(SnapshotInUse file, long bytes, int crc32c) throws IOException {
        return new NewFile(
                file, wal.prepare(new SnapshotFile(String.valueOf(file.path().getFileName()), bytes, crc32c)));
    }

    /** Reads a whole file, so call this on a thread that may block. */
    void verify(SnapshotFile file) throws IOException {
        CRC32C crc = new CRC32C();
        try (InputStream in = new CheckedInputStream(open(file), crc)) {
            if (in.transferTo(OutputStream.nullOutputStream()) != file.bytes()
                    || (int) crc.getValue() != file.crc32c()) {
                throw new IOException("the file is damaged");
            }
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
