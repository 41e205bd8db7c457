package dev.keelraft.host.internal.member;

import dev.keelraft.host.internal.state.TimedEntry;
import dev.keelraft.model.Entry;
import java.lang.System.Logger.Level;
import java.time.Instant;
import java.util.List;
import java.util.concurrent.TimeUnit;

/**
 * Warns if the time of a new entry is far from the clock of this member. It refuses nothing, because either clock can
 * be the wrong one. Belongs to a loop thread, whose groups share one limit on the warnings.
 */
public final class ClockSkew {
    private static final long MAX_AHEAD_MILLIS = TimeUnit.SECONDS.toMillis(10);

    /** An entry can wait that long in a transport. */
    private static final long MAX_BEHIND_MILLIS = TimeUnit.MINUTES.toMillis(1);

    private static final long PAUSE_NANOS = TimeUnit.MINUTES.toNanos(1);

    private boolean hasWarned;
    private long warnedNanos;

    /** Checks the entries that this member is about to store. */
    public void check(List<Entry> entries, GroupContext context, GroupView view) {
        if (entries.isEmpty() || (hasWarned && context.host().clock().nanos() - warnedNanos < PAUSE_NANOS)) {
            return;
        }
        long own = context.host().clock().epochMillis();
        for (Entry entry : entries) {
            // A member that catches up receives entries of any age.
            if (entry.index() <= view.knownCommit()
                    || entry.term() != view.term()
                    || entry.type().isConfChange()) {
                continue;
            }
            long millis =
                    TimedEntry.timeOf(entry.data()).map(Instant::toEpochMilli).orElse(own);
            if (millis - own > MAX_AHEAD_MILLIS || own - millis > MAX_BEHIND_MILLIS) {
                hasWarned = true;
                warnedNanos = context.host().clock().nanos();
                context.log(
                        Level.WARNING,
                        "another member has given entry " + entry.index() + " the time " + Instant.ofEpochMilli(millis)
                                + ", and the clock of this member shows " + Instant.ofEpochMilli(own)
                                + ". All members execute the entry with its time: check their clocks");
                return;
            }
        }
    }
}
