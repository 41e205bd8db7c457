package dev.keelraft.multiraft.internal.disk;

import dev.keelraft.multiraft.internal.model.Events;
import dev.keelraft.multiraft.internal.model.Ids;
import java.util.Arrays;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicReference;

/**
 * Names in the log the work off the loop that hangs or fails: each problem once, and after a few of them one in each
 * election timeout. Only the loop calls {@link #tick}; any thread may call the other methods.
 */
public final class Watchdog {
    /** The group of work that belongs to the whole process. */
    public static final long NO_GROUP = -1;

    static final int HANG_TIMEOUTS = 5;
    static final int MAX_LINES_AT_ONCE = 8;

    /** A failure is named again after it was absent for so long. */
    private static final int QUIET_TIMEOUTS = 60;

    private static final int PLACE_CALLS = 3;
    private static final String NO_WORK = "";

    private final int timeoutTicks;
    private final Events events;
    private final Set<Watch> running = ConcurrentHashMap.newKeySet();

    /** The work that was named, and has not continued since. Only the loop uses this. */
    private final Map<Watch, String> hanging = new LinkedHashMap<>();

    /* The lock guards these. Each action that was named has the tick of its last failure. */
    private final Map<String, Long> failedTicks = new HashMap<>();
    private final Set<List<StackTraceElement>> failedPlaces = new HashSet<>();
    private long now;
    private int freeLines = MAX_LINES_AT_ONCE;

    public Watchdog(int timeoutTicks, Events events) {
        this.timeoutTicks = timeoutTicks;
        this.events = events;
    }

    /** Watches work from now until the close of the result. */
    public Watch watch(String work, long group) {
        Watch watch = watchCalls(group);
        watch.begin(work);
        return watch;
    }

    /** Watches calls that never overlap, each from {@link Watch#begin} to {@link Watch#end}. */
    public Watch watchCalls(long group) {
        Watch watch = new Watch(group);
        running.add(watch);
        return watch;
    }

    /** Reports that an action has failed. If the log takes no line now, the next failure of that action is named. */
    public void failed(String action, Exception cause) {
        if (isNews(action)) {
            events.warn("cannot " + action, cause);
        }
    }

    private synchronized boolean isNews(String action) {
        if (failedTicks.replace(action, now) != null || !takeLine()) {
            return false;
        }
        failedTicks.put(action, now);
        return true;
    }

    /** Returns whether the log takes a further line about one group now. */
    synchronized boolean takeLine() {
        if (freeLines == 0) {
            return false;
        }
        freeLines--;
        return true;
    }

    /** Does the same for a failure. The first one from each place in the code gets a line in any case, for its stack trace. */
    public synchronized boolean takeLine(Exception failure) {
        return failedPlaces.add(Arrays.stream(failure.getStackTrace())
                        .limit(PLACE_CALLS)
                        .toList())
                || takeLine();
    }

    public void tick() {
        if (!advance()) {
            return;
        }
        running.forEach(Watch::check);
        for (Watch watch : List.copyOf(hanging.keySet())) {
            if (watch.isClosed || watch.idleTimeouts == 0) {
                events.inform(hanging.remove(watch) + " no longer hangs");
            }
        }
    }

    /** Returns whether another election timeout has passed. */
    private synchronized boolean advance() {
        if (++now % timeoutTicks != 0) {
            return false;
        }
        freeLines = Math.min(MAX_LINES_AT_ONCE, freeLines + 1);
        failedTicks.values().removeIf(tick -> now - tick > (long) QUIET_TIMEOUTS * timeoutTicks);
        return true;
    }

    /** One stream, or the calls of one state. It costs a call or a byte no lock and no volatile write. */
    public final class Watch implements AutoCloseable {
        private final long group;
        private final AtomicReference<String> work = new AtomicReference<>(NO_WORK);
        private volatile boolean hasProgress;
        private volatile boolean isClosed;

        /** Only the loop uses this. */
        private int idleTimeouts;

        private Watch(long group) {
            this.group = group;
        }

        /** Names what runs from now on. */
        public void begin(String next) {
            progress();
            work.lazySet(next);
        }

        public void end() {
            work.lazySet(NO_WORK);
        }

        void progress() {
            if (!hasProgress) {
                hasProgress = true;
            }
        }

        /** Returns whether the work has made no progress for so long. Only the loop may call this. */
        public boolean isIdleFor(int timeouts) {
            return !isClosed && idleTimeouts >= timeouts;
        }

        private void check() {
            String present = Objects.requireNonNull(work.get());
            if (hasProgress || present.equals(NO_WORK)) {
                hasProgress = false;
                idleTimeouts = 0;
            } else if (++idleTimeouts >= HANG_TIMEOUTS && !hanging.containsKey(this) && takeLine()) {
                String name = group == NO_GROUP ? present : present + " of " + Ids.nameOf(group);
                hanging.put(this, name);
                events.warn(name + " hangs: it has made no progress for " + HANG_TIMEOUTS + " election timeouts");
            }
        }

        boolean isClosed() {
            return isClosed;
        }

        @Override
        public void close() {
            isClosed = true;
            running.remove(this);
        }

        /** The hash of an identity would make the order of the lines random. */
        @Override
        public int hashCode() {
            return Long.hashCode(group);
        }

        @Override
        public boolean equals(Object other) {
            return this == other;
        }
    }
}
