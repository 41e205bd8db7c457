package dev.keelraft.multiraft.internal.snapshots;

import dev.keelraft.multiraft.internal.disk.CopyStreams;
import dev.keelraft.multiraft.internal.disk.SnapshotFiles;
import dev.keelraft.multiraft.internal.group.Group;
import dev.keelraft.multiraft.internal.group.State;
import dev.keelraft.multiraft.internal.wire.Offer;
import dev.keelraft.wal.SnapshotInUse;
import dev.keelraft.wal.Wal;
import java.io.IOException;
import java.io.OutputStream;
import java.nio.file.Path;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.LongSummaryStatistics;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.Executor;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/** Admits a few large snapshots at a time, and many small ones, and declines the others before their first byte. It drops none that makes progress. */
public final class SnapshotReceiver {
    static final int MAX_STREAMS = 4;

    /** A copy up to this size costs mostly round trips and a sync, so many of them run beside the large ones. */
    public static final long SMALL_BYTES = 256 << 10;

    static final int MAX_SMALL_STREAMS = 128;
    private static final long MAX_SMALL_BYTES = 8 << 20;

    /** After so long without a byte, a stream gives its place to another offer. The user's network may never end it. */
    public static final int SILENT_TIMEOUTS = 30;

    private final Wal wal;
    private final SnapshotFiles files;
    private final Executor onLoop;
    private final Consumer<Offer> arrived;
    private final Map<Group, Stream> receiving = new LinkedHashMap<>();

    public SnapshotReceiver(Wal wal, SnapshotFiles files, Executor onLoop, Consumer<Offer> arrived) {
        this.arrived = arrived;
        this.wal = wal;
        this.files = files;
        this.onLoop = onLoop;
    }

    public Optional<Offer.Intake> admit(Group group, Offer offer) {
        if (!hasPlaceFor(group, offer)) {
            List.copyOf(receiving.values()).forEach(Stream::dropIfSilent);
        }
        return hasPlaceFor(group, offer)
                ? Optional.of(receiving.computeIfAbsent(group, same -> new Stream(group, offer)))
                : Optional.empty();
    }

    private boolean hasPlaceFor(Group group, Offer offer) {
        boolean isSmall = offer.bytes() <= SMALL_BYTES;
        LongSummaryStatistics alike = receiving.values().stream()
                .mapToLong(stream -> stream.offer.bytes())
                .filter(bytes -> (bytes <= SMALL_BYTES) == isSmall)
                .summaryStatistics();
        return !receiving.containsKey(group)
                && (isSmall
                        ? alike.getCount() < MAX_SMALL_STREAMS && alike.getSum() < MAX_SMALL_BYTES
                        : alike.getCount() < MAX_STREAMS);
    }

    private final class Stream implements Offer.Intake {
        private final Group group;
        private final Offer offer;
        private final SnapshotInUse use = wal.newSnapshotFile();
        private volatile CopyStreams.@Nullable Guard guard;
        private boolean isDropped;

        Stream(Group group, Offer offer) {
            this.group = group;
            this.offer = offer;
        }

        @Override
        public Path path() {
            return use.path();
        }

        @Override
        public OutputStream create() throws IOException {
            CopyStreams.Guard arrival = files.streams.arrival(group.id);
            guard = arrival;
            return arrival.create(path());
        }

        private void dropIfSilent() {
            CopyStreams.Guard arrival = guard;
            if (arrival != null && arrival.watch.isIdleFor(SILENT_TIMEOUTS)) {
                arrival.watch.close();
                isDropped = true;
                receiving.remove(group);
                files.close(use);
            }
        }

        @Override
        public void finish(boolean isComplete, Consumer<Offer.Result> done) {
            Optional<CopyStreams.Guard> arrival = Optional.ofNullable(guard);
            arrival.ifPresent(each -> each.watch.close());
            onLoop.execute(() -> {
                if (isDropped) {
                    done.accept(Offer.Result.FAILED);
                    return;
                }
                arrival.flatMap(CopyStreams.Guard::failure)
                        .ifPresent(cause -> files.report("write a received snapshot to " + path().getParent(), cause));
                if (isComplete && !group.hasEnded()) {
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
            if (decoded.isEmpty() || group.hasEnded()) {
                decoded.ifPresent(received -> received.state().discard());
                done.run();
                return Offer.Result.FAILED;
            }
            State.Saved saved = decoded.get().saved();
            group.install(
                    Offer.withSnapshot(offer.message(), saved.snapshot()),
                    new Group.Received(saved.file(), decoded.get().state(), done));
            arrived.accept(offer);
            return Offer.Result.ARRIVED;
        }
    }
}
