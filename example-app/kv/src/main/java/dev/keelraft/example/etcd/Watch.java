package dev.keelraft.example.etcd;

import dev.keelraft.example.etcd.wire.Event;
import dev.keelraft.example.etcd.wire.Event.EventType;
import dev.keelraft.example.etcd.wire.WatchCreateRequest;
import dev.keelraft.example.etcd.wire.WatchCreateRequest.FilterType;
import dev.keelraft.example.kv.Change;
import dev.keelraft.example.kv.KeyRange;

/** A watch of some keys, which a client has created in its stream. */
final class Watch {
    /** The value of {@link #pending} if the client has all events. */
    static final long NOTHING = Long.MAX_VALUE;

    final long id;
    final WatchStream stream;
    final KeyRange keys;
    final boolean isFragmented;
    final boolean wantsProgress;
    private final WatchCreateRequest request;

    /** The first revision that the client wants to hear of. */
    final long start;

    /** The first revision whose events the stream has not sent; guarded by the stream. */
    long next;

    /** The first revision that may have an event for the client; guarded by {@link Watchers}. */
    long pending = NOTHING;

    /** For how many ticks the client has heard nothing; guarded by the stream. */
    int quietTicks;

    Watch(long id, WatchStream stream, KeyRange keys, long start, WatchCreateRequest request) {
        this.id = id;
        this.stream = stream;
        this.keys = keys;
        this.start = start;
        this.next = start;
        this.request = request;
        this.isFragmented = request.getFragment();
        this.wantsProgress = request.getProgressNotify();
    }

    /** Returns whether the client wants to hear of a change. */
    boolean matches(Change change) {
        return keys.contains(change.now().getKey())
                && !request.getFiltersList().contains(change.isDeletion() ? FilterType.NODELETE : FilterType.NOPUT);
    }

    /** Returns the lowest revision that a notice of progress may name. A client that connects again goes on after that revision. */
    long earliestNotice() {
        return Math.max(next - 1, request.getStartRevision());
    }

    /** Returns the approximate memory of a watch. */
    static long bytesOf(WatchCreateRequest request) {
        return 400L + request.getSerializedSize();
    }

    long bytes() {
        return bytesOf(request);
    }

    /**
     * Returns a change as the client wants it.
     *
     * @param compacted the oldest revision that can be read. What was there before its changes is gone
     */
    Event event(Change change, long compacted) {
        Event.Builder event = Event.newBuilder()
                .setType(change.isDeletion() ? EventType.DELETE : EventType.PUT)
                .setKv(change.now());
        if (request.getPrevKv() && change.before() != null && change.now().getModRevision() > compacted) {
            event.setPrevKv(change.before());
        }
        return event.build();
    }
}
