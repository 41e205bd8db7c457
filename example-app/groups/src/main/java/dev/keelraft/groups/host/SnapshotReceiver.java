package dev.keelraft.groups.host;

import dev.keelraft.wal.PreparedSnapshot;
import dev.keelraft.wal.SnapshotFile;
import dev.keelraft.wal.SnapshotInUse;
import dev.keelraft.wal.Wal;
import java.io.IOException;
import java.nio.file.Path;
import java.util.HashSet;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.Executor;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/** Admits a few snapshots at a time, and declines the others before their first byte. It never drops an admitted one. */
final class SnapshotReceiver {
    static final int MAX_STREAMS = 4;

    private final Wal wal;
    private final SnapshotFiles files;
    private final Executor onLoop;
    private final Set<Group> receiving = new HashSet<>();

    SnapshotReceiver(Wal wal, SnapshotFiles files, Executor onLoop) {
        this.wal = wal;
        this.files = files;
        this.onLoop = onLoop;
    }

    Optional<Offer.Intake> admit(Group group, Offer offer) {
        return receiving.size() < MAX_STREAMS && receiving.add(group)
                ? Optional.of(new Stream(group, offer))
                : Optional.empty();
    }

    private final class Stream implements Offer.Intake {
        private final Group group;
        private final Offer offer;
        private final SnapshotInUse use = wal.newSnapshotFile();
        private Machine.@Nullable Staged state;

        Stream(Group group, Offer offer) {
            this.group = group;
            this.offer = offer;
        }

        @Override
        public Path path() {
            return use.path();
        }

        @Override
        public void finish(boolean isComplete, Consumer<Offer.Result> done) {
            onLoop.execute(() -> {
                if (isComplete) {
                    files.add(use, this::stage, file -> done.accept(install(file)));
                } else {
                    done.accept(install(Optional.empty()));
                }
            });
        }

        /** Decodes the state before the log refers to it. An unreadable one would also prevent each restart. */
        private SnapshotFile stage(Path path) throws IOException {
            SnapshotFile file = SnapshotFile.of(path);
            if (file.bytes() != offer.bytes() || file.crc32c() != offer.checksum()) {
                throw new IOException(
                        "the snapshot of group " + group.id + " was damaged on its way, or at its sender");
            }
            try {
                state = SnapshotFiles.stage(group.machine, path);
            } catch (IOException | RuntimeException e) {
                throw new IOException("unreadable snapshot of group " + group.id + ": " + e, e);
            }
            return file;
        }

        private Offer.Result install(Optional<PreparedSnapshot> file) {
            if (state != null && file.isPresent() && !group.isRemoved) {
                group.install(offer.message(), new Group.Received(file.get(), state, this::close));
                return Offer.Result.ARRIVED;
            }
            if (state != null) {
                state.discard();
            }
            close();
            return Offer.Result.FAILED;
        }

        private void close() {
            receiving.remove(group);
            files.close(use);
        }
    }
}
