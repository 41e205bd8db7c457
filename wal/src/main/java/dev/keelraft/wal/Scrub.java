package dev.keelraft.wal;

import dev.keelraft.wal.internal.format.Summary;
import dev.keelraft.wal.internal.index.FrameIndex;
import dev.keelraft.wal.internal.index.Group;
import dev.keelraft.wal.internal.index.Groups;
import dev.keelraft.wal.internal.index.Segments;
import dev.keelraft.wal.internal.read.EntryRequest;
import java.util.Collections;
import java.util.Iterator;
import java.util.SplittableRandom;
import org.jspecify.annotations.Nullable;

/** Reads the entries that an open skips, group after group and round after round: see {@link Wal#scrub}. Thread-safe. */
final class Scrub {
    /** A look at a group counts as so many bytes. */
    private static final int STEP_BYTES = 64;

    private final Segments segments;
    private final Groups groups;
    private final Views views;

    /** Chooses where the first round begins, so that frequent restarts leave no part unread. Null afterwards. */
    private @Nullable SplittableRandom random;

    private Iterator<Group> unread = Collections.emptyIterator();
    private @Nullable Group group;
    private long nextIndex;

    Scrub(Segments segments, Groups groups, Views views, long seed) {
        this.segments = segments;
        this.groups = groups;
        this.views = views;
        this.random = new SplittableRandom(seed);
    }

    /** Reads about so many bytes, or to the end of the round. */
    synchronized void read(long maxBytes) {
        if (group == null) {
            beginRound();
        }
        for (long leftBytes = maxBytes; leftBytes > 0 && group != null; ) {
            long bytes = readOld(group, leftBytes);
            leftBytes -= STEP_BYTES + bytes;
            if (bytes == 0) {
                nextGroup();
            }
        }
    }

    private void beginRound() {
        unread = groups.unordered().iterator();
        nextGroup();
        if (random != null) {
            for (long skipped = random.nextLong(groups.count()); skipped > 0 && unread.hasNext(); skipped--) {
                nextGroup();
            }
            nextIndex = group == null ? 0 : anyIndex(group.frames(), random);
            random = null;
        }
    }

    private static long anyIndex(FrameIndex frames, SplittableRandom random) {
        synchronized (frames) {
            return frames.firstIndex() + random.nextLong(Math.max(1, frames.endIndex() - frames.firstIndex()));
        }
    }

    private void nextGroup() {
        group = unread.hasNext() ? unread.next() : null;
        nextIndex = 0;
    }

    /* Returns the work that it has done; 0 if the group has no further committed entry before the last segment. */
    private long readOld(Group owner, long maxBytes) {
        long endOfRow;
        FrameIndex frames = owner.frames();
        synchronized (frames) {
            nextIndex = frames.firstIndexBefore(segments.tail().startLsn(), nextIndex);
            if (nextIndex == Long.MAX_VALUE || owner.isRemoved()) {
                return 0;
            }
            endOfRow = frames.endIndex(frames.rowOf(nextIndex));
        }
        try {
            EntryRequest request = EntryRequest.checking(nextIndex, maxBytes);
            var _ = views.readerOf(owner, views.of(owner)).read(request);
            nextIndex = request.next();
            return maxBytes - request.leftBytes();
        } catch (WalReleased e) {
            return STEP_BYTES;
        } catch (WalCorrupt | WalFailed reported) {
            nextIndex = endOfRow;
            return Math.min(maxBytes, Summary.MAX_ROW_BYTES);
        } catch (IllegalStateException closedOrRemoved) {
            return 0;
        }
    }
}
