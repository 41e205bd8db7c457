package dev.keelraft.example.etcd;

import com.google.protobuf.ByteString;
import dev.keelraft.example.kv.Change;
import java.util.HashMap;
import java.util.LinkedHashSet;
import java.util.Map;
import java.util.Set;

/**
 * All watches of this member's clients. For each new change it finds the watches that want to hear of it, and wakes up their streams. Each
 * stream then takes the events from the {@link History}, as fast as its client does. So no events wait in queues, and a slow client
 * delays nobody; if the history forgets what the client has not had yet, the watch is cancelled.
 */
final class Watchers {
    private final History history;
    private final Map<ByteString, Set<Watch>> ofOneKey = new HashMap<>();
    private final Set<Watch> ofRanges = new LinkedHashSet<>();

    /** The streams that wait for the next revision. */
    private final Set<WatchStream> waiting = new LinkedHashSet<>();

    /** The revision up to which all watches with events have been woken. */
    private long told;

    Watchers(History history) {
        this.history = history;
        synchronized (this) {
            history.listen(this::published);
            told = history.newest();
        }
    }

    synchronized void add(Watch watch) {
        if (watch.keys.isOneKey()) {
            ofOneKey.computeIfAbsent(watch.keys.key(), key -> new LinkedHashSet<>())
                    .add(watch);
        } else {
            ofRanges.add(watch);
        }
        if (watch.start <= history.newest()) {
            wake(watch, watch.start);
        }
    }

    synchronized void remove(Watch watch) {
        watch.pending = Watch.NOTHING;
        ofRanges.remove(watch);
        Set<Watch> others = ofOneKey.get(watch.keys.key());
        if (others != null && others.remove(watch) && others.isEmpty()) {
            ofOneKey.remove(watch.keys.key());
        }
    }

    /** Returns the revision from which on the stream must look for events of a watch, and counts on the stream to do that. */
    synchronized long take(Watch watch) {
        long from = watch.pending;
        watch.pending = Watch.NOTHING;
        return from;
    }

    /** Returns whether the client may lack events up to the revision that {@link #told} has returned before. */
    synchronized boolean isPending(Watch watch) {
        return watch.pending != Watch.NOTHING;
    }

    /** Returns the revision up to which all watches with events have been woken. The history may have newer ones. */
    synchronized long told() {
        return told;
    }

    /** Lets a stream go on when {@link #told} is beyond a revision. */
    synchronized void scheduleAfter(long revision, WatchStream stream) {
        if (told > revision) {
            stream.schedule();
        } else {
            waiting.add(stream);
        }
    }

    /** Forgets a stream that has ended. */
    synchronized void forget(WatchStream stream) {
        waiting.remove(stream);
    }

    /** Lets the stream look for more events of a watch later. */
    synchronized void later(Watch watch, long from) {
        wake(watch, from);
    }

    private void wake(Watch watch, long from) {
        boolean isAsleep = watch.pending == Watch.NOTHING;
        watch.pending = Math.min(watch.pending, from);
        if (isAsleep) {
            watch.stream.wake(watch);
        }
    }

    private synchronized void published(long from, long to) {
        if (!ofOneKey.isEmpty() || !ofRanges.isEmpty()) {
            wakeAll(from, to);
        }
        told = to;
        if (!waiting.isEmpty()) {
            waiting.forEach(WatchStream::schedule);
            waiting.clear();
        }
    }

    private void wakeAll(long from, long to) {
        boolean areKnown = history.forEach(
                from, to, revision -> revision.changes().forEach(change -> changed(revision.number(), change)));
        if (!areKnown) {
            // Nobody knows which events the watches miss.
            ofRanges.forEach(watch -> missed(watch, from, to));
            ofOneKey.values().forEach(watches -> watches.forEach(watch -> missed(watch, from, to)));
        }
    }

    private void missed(Watch watch, long from, long to) {
        if (watch.start <= to) {
            wake(watch, Math.max(watch.start, from));
        }
    }

    private void changed(long revision, Change change) {
        for (Watch watch : ofOneKey.getOrDefault(change.now().getKey(), Set.of())) {
            changed(revision, change, watch);
        }
        for (Watch watch : ofRanges) {
            changed(revision, change, watch);
        }
    }

    private void changed(long revision, Change change, Watch watch) {
        if (revision >= watch.start && watch.pending > revision && watch.matches(change)) {
            wake(watch, revision);
        }
    }
}
