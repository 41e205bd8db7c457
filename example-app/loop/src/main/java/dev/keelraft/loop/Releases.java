package dev.keelraft.loop;

import dev.keelraft.RawNode;
import dev.keelraft.wal.WalStorage;
import java.util.ArrayDeque;
import java.util.HashMap;
import java.util.Map;
import java.util.Queue;
import java.util.function.Predicate;

/**
 * Chooses the last entry that the log releases. By default, the entries before the snapshot that is sent stay on each member for
 * a while: a silent member may return, a follower may be the next leader, and an earlier snapshot may be on its way.
 */
final class Releases {
    /** For members that lag or are away, the log keeps entries of this many bytes, plus twice the size of a snapshot. */
    static final long KEPT_BYTES = 16 << 20;

    /** It keeps this many more for a member that has got a snapshot. Otherwise a slow one could need one after the other. */
    static final long CATCH_UP_BYTES = 1 << 30;

    /** The entries that a start finds before the oldest snapshot are released in so many steps. */
    private static final int STEPS_AT_START = 16;

    /** An index, and how many bytes of entries were applied up to there. */
    record Position(long index, long bytes) {}

    /** The captures before which the log still has entries, oldest first. */
    private final Queue<Position> kept = new ArrayDeque<>();

    /** The index of the last snapshot of each member that has not caught up since. */
    private final Map<Long, Long> catchingUp = new HashMap<>();

    private final Compaction compaction;
    private final Jobs jobs;
    private long index;
    private long byDefault;

    Releases(Compaction compaction, Jobs jobs) {
        this.compaction = compaction;
        this.jobs = jobs;
    }

    /** Counts the entries that the snapshots cover, and returns their bytes. Otherwise frequent restarts would let the log grow. */
    long start(WalStorage log, Retained retained) {
        long end = retained.oldest().map(Retained.Kept::index).orElse(0L);
        long bytes = 0;
        index = log.firstIndex() - 1;
        long step = Math.ceilDiv(end - index, STEPS_AT_START);
        for (long counted = index; counted < end; counted += step) {
            long last = Math.min(end, counted + step);
            bytes += log.storedBytes(counted + 1, last + 1);
            kept.add(new Position(last, bytes));
        }
        retained.countFrom(bytes);
        for (Retained.Kept each : retained.all()) {
            bytes = each.entryBytes();
            kept.add(new Position(each.index(), bytes));
        }
        return bytes;
    }

    long index() {
        return index;
    }

    void captured(Position position) {
        kept.add(position);
    }

    void installed(long snapshotIndex) {
        index = snapshotIndex;
    }

    /** Keeps the entries up to an index for no member, because they cannot be read. */
    void giveUp(long lastIndex) {
        byDefault = Math.max(byDefault, lastIndex);
    }

    void keepFor(long member, long snapshotIndex) {
        catchingUp.put(member, snapshotIndex);
    }

    void forgetIf(Predicate<Long> hasCaughtUpOrLeft) {
        catchingUp.keySet().removeIf(hasCaughtUpOrLeft);
    }

    /** Raises {@link #index} as far as the rules allow. */
    void choose(RawNode node, Retained.Kept sent, long snapshotBytes) {
        long needed = Long.MAX_VALUE;
        for (Map.Entry<Long, Long> each : catchingUp.entrySet()) {
            needed = Math.min(
                    needed,
                    Math.max(each.getValue(), node.matchIndex(each.getKey()).orElse(0)));
        }
        long oldestBytes = sent.entryBytes() - 2 * snapshotBytes - KEPT_BYTES;
        for (Position next = kept.peek(); next != null; next = kept.peek()) {
            if (next.index() > index && next.bytes() >= oldestBytes - (next.index() > needed ? CATCH_UP_BYTES : 0)) {
                break;
            }
            byDefault = Math.max(byDefault, kept.remove().index());
        }
        try {
            long chosen = compaction.releaseUpTo(
                    sent.index(), node.safeCompactIndex(), Math.max(index, Math.min(byDefault, sent.index())));
            index = Math.max(index, Math.min(chosen, sent.index()));
        } catch (Throwable e) {
            jobs.warn("cannot release entries, so its log grows", e);
        }
    }
}
