package dev.keelraft.example.server;

import dev.keelraft.example.etcd.History;
import dev.keelraft.example.etcd.LeaseClock;
import dev.keelraft.example.kv.KeyValueState;
import dev.keelraft.example.kv.SnapshotFormat;
import dev.keelraft.example.kv.SnapshotFormat.Loaded;
import dev.keelraft.example.kv.SnapshotFormat.Position;
import dev.keelraft.example.kv.wire.Command;
import dev.keelraft.host.HostListener;
import dev.keelraft.host.SnapshotWriter;
import java.io.IOException;
import java.io.InputStream;
import java.nio.file.Path;
import java.util.function.Consumer;
import java.util.function.Supplier;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * What a member keeps beside the replicated state: the past of the keys, and the times of the leases. The past stays until it is compacted.
 * Only when the heap or the disk has no room for it, its oldest revisions go first.
 */
final class MemberMemory implements HostListener {
    private static final Logger LOG = LoggerFactory.getLogger(MemberMemory.class);

    /** The past may have this part of the free disk space: up to three snapshots with it exist at a time. */
    private static final int PART_OF_DISK = 4;

    private static final long SECONDS_BETWEEN_WARNINGS = 600;

    private final History history = new History();
    private final LeaseClock leaseClock = new LeaseClock(System::nanoTime);
    private final HeapBudget heap;
    private final Consumer<Throwable> onFailure;
    private volatile Supplier<KeyValueState> states = () -> KeyValueState.EMPTY;
    private volatile long roomOnDisk = Long.MAX_VALUE;
    private volatile long quietSeconds;

    /**
     * Creates an empty memory.
     *
     * @param onFailure ends the member, whose watches would miss events from then on
     */
    MemberMemory(HeapBudget heap, Consumer<Throwable> onFailure) {
        this.heap = heap;
        this.onFailure = onFailure;
    }

    History history() {
        return history;
    }

    LeaseClock leaseClock() {
        return leaseClock;
    }

    /** Begins to publish the changes, when the group has been opened. */
    void begin(Supplier<KeyValueState> newestState) {
        states = newestState;
        publish();
    }

    /** Hears of a command, before anybody can read the state after it. */
    void executed(Command command, KeyValueState before, KeyValueState.Applied applied) {
        history.add(before.revision(), applied.changes());
        leaseClock.applied(command, before, applied.state());
    }

    @Override
    public void applied(long group, int entries) {
        publish();
    }

    @Override
    public void snapshotInstalled(long group, long bytes) {
        leaseClock.replace(states.get());
        publish();
    }

    private void publish() {
        try {
            KeyValueState state = states.get();
            history.publish(state.revision());
            history.forgetBefore(state.compacted());
            shrinkTo(roomBeside(state.approximateBytes()));
        } catch (RuntimeException | Error e) {
            onFailure.accept(e);
        }
    }

    private long roomBeside(long stateBytes) {
        return Math.min(heap.pastBytes(stateBytes), Math.max(roomOnDisk, heap.leastPastBytes()));
    }

    private void shrinkTo(long bytes) {
        if (history.shrinkTo(bytes) && quietSeconds <= 0) {
            quietSeconds = SECONDS_BETWEEN_WARNINGS;
            LOG.warn(
                    "the history is limited to {} bytes: revisions before {} count as compacted, and more will follow. To decide"
                            + " what is kept, compact or set --auto-compaction-retention. To keep more, raise --quota-backend-bytes,"
                            + " the heap, or the free space of the disk",
                    bytes,
                    history.oldest());
        }
    }

    /** Lets a second pass. */
    void tick(Path dataDirectory) {
        quietSeconds = Math.max(0, quietSeconds - 1);
        roomOnDisk = dataDirectory.toFile().getUsableSpace() / PART_OF_DISK;
    }

    /** Returns a writer of a state with its past. */
    SnapshotWriter snapshot(Position position, KeyValueState state) {
        long pastBytes = history.bytes();
        return out -> SnapshotFormat.write(out, position, state, history.backwardsFrom(state.revision()), pastBytes);
    }

    /** Reads a snapshot. Until it is installed, its state and its past share the room with those of this member. */
    Loaded read(InputStream in) throws IOException {
        long own = states.get().approximateBytes();
        shrinkTo(roomBeside(own) / 2);
        Loaded loaded = SnapshotFormat.read(
                in, bytes -> Math.max(heap.leastPastBytes(), roomBeside(own + bytes) - history.bytes()));
        history.restore(loaded.past());
        return loaded;
    }
}
