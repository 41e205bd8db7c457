package dev.keelraft.wal;

import dev.keelraft.model.ConfState;
import dev.keelraft.model.Snapshot;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.util.ArrayDeque;
import java.util.List;
import java.util.Queue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;

/** Compacts the groups of {@link SteadyWorker}, with or without a file for each snapshot. */
final class SteadySnapshots {
    /** The writer waits for the second thread if more files are pending. */
    static final int MAX_PENDING = 64;

    private static final int FILE_BYTES = 64;
    private static final ConfState MEMBERS = ConfState.of(List.of(1L, 2L, 3L));

    private record DurableFile(SnapshotInUse use, PreparedSnapshot prepared) {}

    private record Pending(SteadyLoad.Release release, CompletableFuture<DurableFile> file) {}

    private final Wal wal;
    private final Executor background;
    private final Queue<Pending> pending = new ArrayDeque<>();

    /** All snapshots without their own file share this one, so it stays in use. */
    private final DurableFile empty;

    SteadySnapshots(Wal wal, Executor background) {
        this.wal = wal;
        this.background = background;
        this.empty = writeFile(0);
    }

    void compactWithoutFile(SteadyLoad.Release release) {
        compact(release, empty);
    }

    /** Lets the second thread write a file, and then delete the unused files. */
    void beginFile(SteadyLoad.Release release) {
        pending.add(new Pending(release, CompletableFuture.supplyAsync(() -> writeFile(FILE_BYTES), background)));
        background.execute(this::deleteUnused);
    }

    /** Compacts the groups whose files are durable. Waits until at most {@code maxPending} files are pending. */
    void compactFinished(int maxPending) {
        while (pending.size() > maxPending
                || (!pending.isEmpty() && pending.element().file().isDone())) {
            Pending next = pending.remove();
            DurableFile file = next.file().join();
            compact(next.release(), file);
            file.use().close();
        }
    }

    private void compact(SteadyLoad.Release release, DurableFile file) {
        Snapshot snapshot = new Snapshot(release.index(), 1, MEMBERS, new byte[0]);
        wal.compact(release.group(), snapshot, file.prepared(), release.index());
    }

    private DurableFile writeFile(int bytes) {
        try {
            SnapshotInUse use = wal.newSnapshotFile();
            return new DurableFile(use, wal.prepare(SnapshotFile.of(Files.write(use.path(), new byte[bytes]))));
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    private void deleteUnused() {
        try {
            wal.deleteUnusedSnapshots();
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }
}
