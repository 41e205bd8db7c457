package dev.keelraft.host.internal.loop;

import dev.keelraft.host.Backup;
import dev.keelraft.host.SnapshotWriter;
import dev.keelraft.host.internal.disk.SnapshotFiles;
import dev.keelraft.host.internal.guard.RequestValidator;
import dev.keelraft.host.internal.state.AppliedState;
import dev.keelraft.host.internal.state.BackupFile;
import dev.keelraft.host.internal.state.UnfinishedBackup;
import dev.keelraft.host.internal.threads.HostThreads;
import java.io.IOException;
import java.io.OutputStream;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.concurrent.RejectedExecutionException;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * Takes the backups of a host's groups. Their files are written one after the other, on a thread of their own. Any
 * thread.
 */
public final class Backups {
    /** How many names of files a backup reads on average. Many groups may have their files in one directory. */
    private static final int NAMES_PER_BACKUP = 1000;

    private final Executor background;
    private final RequestValidator validator;
    private final Groups groups;

    /** The directory that was last searched for abandoned files, and how many backups into it need no search. */
    private @Nullable Path searched;

    private int withoutSearch;

    /** Where a backup goes. */
    private interface Target<T> {
        T write(BackupFile.Source source, SnapshotWriter writer) throws IOException;
    }

    public Backups(Executor background, RequestValidator validator, Groups groups) {
        this.background = background;
        this.validator = validator;
        this.groups = groups;
    }

    /**
     * Writes the state that a linearizable read sees. If that read fails, the state that this member has is all that
     * can be saved.
     *
     * @param readTimeout how long each of the two reads may take
     */
    public CompletableFuture<Backup> take(GroupHandle handle, Path file, Duration readTimeout, Duration timeout) {
        CompletableFuture<Backup> done = validator.future(validator.deadline(timeout));
        var _ = take(handle.scheduled(), readTimeout, done, (source, writer) -> {
            deleteAbandoned(file);
            return BackupFile.write(file, source, writer, () -> !done.isDone());
        });
        return done;
    }

    /** Writes the same bytes to a stream. The caller must let the stream fail if its reader stops. */
    public CompletableFuture<?> take(GroupHandle handle, OutputStream out, Duration readTimeout, Duration timeout) {
        CompletableFuture<byte[]> done = validator.future(validator.deadline(timeout));
        CompletableFuture<?> read =
                take(handle.scheduled(), readTimeout, done, (source, writer) -> BackupFile.write(out, source, writer));
        // The timeouts of the reads run on the loop thread, which may be stuck. This one does not.
        CompletableFuture<Boolean> begun =
                validator.future(validator.deadline(readTimeout) + RequestValidator.nanosOf(readTimeout));
        var _ = read.thenRun(() -> begun.complete(true));
        var _ = begun.exceptionally(done::completeExceptionally);
        return done;
    }

    /** Returns a future that completes when the reads have ended, in any way. */
    private <T> CompletableFuture<?> take(
            ScheduledGroup group, Duration readTimeout, CompletableFuture<T> done, Target<T> target) {
        CompletableFuture<Object> local = stateFor(group, false, done, target, failure -> {
            if (group.driver().ended().getNow(Optional.empty()).isEmpty() || group.isRemoved()) {
                done.completeExceptionally(failure);
            } else {
                inBackground(
                        done,
                        () -> groups.withLastState(
                                group, applied -> write(target, sourceOf(applied, false), applied.snapshot())));
            }
        });
        CompletableFuture<Object> current = stateFor(
                group,
                true,
                done,
                target,
                failure -> group.submit(
                        local, 0, () -> group.driver().readLocal(0, validator.deadline(readTimeout), local)));
        CompletableFuture<?> read =
                current.exceptionallyCompose(failure -> local).handle((state, failure) -> true);
        group.submit(current, 0, () -> group.driver().reads().add(validator.deadline(readTimeout), current));
        return read;
    }

    /**
     * Returns the future of a read. The loop thread completes it between two commands, and so begins the backup there.
     */
    private <T> CompletableFuture<Object> stateFor(
            ScheduledGroup group,
            boolean isCurrent,
            CompletableFuture<T> done,
            Target<T> target,
            Consumer<Throwable> otherwise) {
        CompletableFuture<Object> state = new CompletableFuture<>();
        var _ = state.whenComplete((any, failure) -> {
            if (failure != null) {
                otherwise.accept(failure);
            } else if (!done.isDone()) {
                AppliedState applied = group.driver().context().applied();
                BackupFile.Source source =
                        sourceOf(applied, isCurrent && !group.driver().context().differs());
                SnapshotWriter writer = applied.snapshot();
                if (!inBackground(done, () -> write(target, source, writer))) {
                    SnapshotFiles.release(writer);
                }
            }
        });
        return state;
    }

    private static BackupFile.Source sourceOf(AppliedState applied, boolean isCurrent) {
        return new BackupFile.Source(
                applied.point(),
                applied.commandIndex(),
                isCurrent,
                applied.state().lineage());
    }

    /** Returns false if the host is about to stop, which fails the future. */
    private <T> boolean inBackground(CompletableFuture<T> done, HostThreads.Reading<T> work) {
        try {
            background.execute(() -> {
                try {
                    done.complete(work.read());
                } catch (Throwable thrown) {
                    done.completeExceptionally(thrown);
                }
            });
            return true;
        } catch (RejectedExecutionException e) {
            return false;
        }
    }

    private static <T> T write(Target<T> target, BackupFile.Source source, SnapshotWriter writer) throws IOException {
        try {
            return target.write(source, writer);
        } finally {
            SnapshotFiles.release(writer);
        }
    }

    private synchronized void deleteAbandoned(Path file) {
        Path directory = file.toAbsolutePath().getParent();
        if (directory != null && (!directory.equals(searched) || withoutSearch-- == 0)) {
            searched = directory;
            withoutSearch = UnfinishedBackup.deleteAbandoned(file) / NAMES_PER_BACKUP;
        }
    }
}
