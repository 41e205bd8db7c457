package dev.keelraft.wal;

import dev.keelraft.model.Entry;
import dev.keelraft.wal.internal.index.Group;
import dev.keelraft.wal.internal.index.Segments;
import dev.keelraft.wal.internal.read.EntryRequest;
import dev.keelraft.wal.internal.read.FileReads;
import dev.keelraft.wal.internal.read.FrameCursor;
import dev.keelraft.wal.internal.read.FramePlace;
import dev.keelraft.wal.internal.write.Damage;
import java.util.List;

/**
 * Reads the committed entries of one group from the files, for a consumer such as a change feed. It uses no lock, cache or
 * executor of the node, and delays no {@link Wal#release}. It needs no close.
 *
 * <p>An entry is visible when the group's {@link WalStorage} has its commit, and the log has written it: at the latest after the
 * next {@link Wal#sync} and {@link WalStorage#catchUp}. So each member shows the same entry at an index, also after a crash.
 *
 * <p>Any thread may call each method. Give each consumer its own reader: it serves one read at a time, and keeps its last frame
 * on the heap, so that a scan reads each frame once. After a node has read from the files, all readers of its log take turns
 * for a while.
 */
public final class WalReader {
    /** Bounds the time in which a change of the view repeats a search. */
    private static final int MAX_FRAMES_PER_SEARCH = 256;

    private final Group group;
    private final WalStorage view;
    private final Segments segments;
    private final Damage damage;
    private final FileReads fileReads;
    private final FrameCursor cursor;

    /** The visible entries at one moment, and the next frames of a request. */
    private record Search(long firstIndex, long lastIndex, List<FramePlace> frames) {}

    WalReader(Group group, WalStorage view, Segments segments, Damage damage, FileReads fileReads) {
        this.group = group;
        this.view = view;
        this.segments = segments;
        this.damage = damage;
        this.fileReads = fileReads;
        this.cursor = new FrameCursor(fileReads);
    }

    /**
     * Returns the index of the first entry that is not released.
     *
     * @throws IllegalStateException if the log is closed, or the group was removed
     */
    public long firstIndex() {
        view.checkOpen();
        return view.frames().withoutMonitor(view::firstIndex);
    }

    /**
     * Returns the index of the last visible entry, or {@code firstIndex() - 1}. After a restart it can be lower for a while.
     *
     * @throws IllegalStateException if the log is closed, or the group was removed
     */
    public long lastIndex() {
        view.checkOpen();
        return view.frames().withoutMonitor(this::lastVisible);
    }

    private long lastVisible() {
        return Math.min(view.commitIndex(), view.frames().endIndexBefore(segments.writtenLsn()) - 1);
    }

    /**
     * Returns visible entries in {@code [low, high)}, from {@code low} on and without gaps. This waits for the disk, and not for
     * new entries. Besides commands, a log has changes of the members, and an empty entry of each leader.
     *
     * @param low at least 1
     * @param high at least {@code low}; {@link Long#MAX_VALUE} for no limit
     * @param maxBytes limits the sum of {@link Entry#wireBytes()}; the first entry is returned however large it is
     * @return empty if {@code low} is not visible yet. The payloads belong to the caller
     * @throws WalReleased if {@code low} is released, or a release overtakes this read
     * @throws WalCorrupt if the frame of {@code low} is damaged; {@link Wal#damage} then reports it
     * @throws WalFailed if that frame cannot be read
     * @throws IllegalStateException if the log is closed, or the group was removed
     */
    public synchronized List<Entry> read(long low, long high, long maxBytes) {
        if (low < 1 || high < low) {
            throw new IllegalArgumentException(
                    "invalid range [" + low + ", " + high + "): the first index is 1, and high is no count");
        }
        return read(new EntryRequest(low, high, maxBytes));
    }

    List<Entry> read(EntryRequest request) {
        return fileReads.asConsumer(() -> collect(request));
    }

    private List<Entry> collect(EntryRequest request) {
        for (Search found = search(request); !found.frames().isEmpty(); found = search(request)) {
            try {
                cursor.read(found.frames(), found.lastIndex(), request);
            } catch (FrameCursor.Unreadable failed) {
                // The writer may have moved or released the entry meanwhile, and deleted or reused its segment. Or the
                // entry's own frame is intact.
                FramePlace place = failed.place();
                if (search(request).frames().stream()
                        .limit(1)
                        .anyMatch(now -> now.lsn() == place.lsn() && now.bytes() == place.bytes())) {
                    return beforeDamage(request, place, failed.reason());
                }
            }
            if (request.isComplete()) {
                break;
            }
        }
        return request.entries();
    }

    private Search search(EntryRequest request) {
        view.checkOpen();
        Search found = view.frames().withoutMonitor(() -> {
            long first = view.firstIndex();
            long last = lastVisible();
            long end = Math.min(request.high(), last + 1);
            boolean isVisible = request.next() >= first && request.next() < end;
            return new Search(first, last, isVisible ? framesOf(request, end) : List.of());
        });
        if (request.next() < found.firstIndex()) {
            throw new WalReleased(group.id(), request.next(), found.firstIndex());
        }
        return found;
    }

    private List<FramePlace> framesOf(EntryRequest request, long end) {
        return view.places().from(request.next(), end, request.leftBytes(), MAX_FRAMES_PER_SEARCH);
    }

    /** Returns the intact entries. Only the read that begins at the damage fails. */
    private List<Entry> beforeDamage(EntryRequest request, FramePlace place, Exception reason) {
        if (request.hasBegun()) {
            return request.entries();
        }
        damage.add(group, place, reason);
        throw place.unreadable(request.next(), reason);
    }
}
