package dev.keelraft.groups.host;

import dev.keelraft.wal.SnapshotInUse;
import dev.keelraft.wal.Wal;
import java.nio.file.Path;
import java.util.HashSet;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.Executor;
import java.util.function.Consumer;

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
                if (isComplete && !group.isRemoved) {
                    group.state.receive(offer, use, received -> done.accept(install(received)));
                } else {
                    files.close(use);
                    done.accept(install(Optional.empty()));
                }
            });
        }

        private Offer.Result install(Optional<State.Received> decoded) {
            Runnable done = () -> {
                receiving.remove(group);
                decoded.ifPresent(received -> received.saved().done().run());
            };
            if (decoded.isEmpty() || group.isRemoved) {
                decoded.ifPresent(received -> received.state().discard());
                done.run();
                return Offer.Result.FAILED;
            }
            State.Saved saved = decoded.get().saved();
            group.install(
                    Offer.withSnapshot(offer.message(), saved.snapshot()),
                    new Group.Received(saved.file(), decoded.get().state(), done));
            return Offer.Result.ARRIVED;
        }
    }
}
