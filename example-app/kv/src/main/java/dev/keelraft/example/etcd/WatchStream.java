package dev.keelraft.example.etcd;

import com.google.protobuf.ByteString;
import dev.keelraft.example.etcd.wire.Event;
import dev.keelraft.example.etcd.wire.WatchCreateRequest;
import dev.keelraft.example.etcd.wire.WatchRequest;
import dev.keelraft.example.etcd.wire.WatchResponse;
import dev.keelraft.example.kv.Change;
import dev.keelraft.example.kv.EtcdError;
import dev.keelraft.example.kv.KeyRange;
import dev.keelraft.example.kv.Revision;
import io.grpc.stub.ServerCallStreamObserver;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Queue;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.Executor;
import java.util.concurrent.atomic.AtomicBoolean;

/**
 * A client's stream of watches. It sends as fast as the client reads, and takes no further request while the client does not read.
 *
 * <p>Any thread may call {@link #wake} and {@link #tick}. All other work is on the executor of the stream, under its monitor.
 */
final class WatchStream implements ClientStream<WatchRequest, WatchResponse> {
    /** The id of a watch that could not be created, and of a response for all watches. */
    private static final long NO_WATCH = -1;

    private static final int MAX_WATCHES = 100_000;

    /** The revision of the first write. An empty store has revision 1, and no events. */
    private static final long FIRST_WRITE = 2;

    /** How many changes a response covers, wanted or not. The events of one revision stay together. */
    private static final int MAX_CHANGES = 1000;

    /** After how many bytes of events a response ends, with a whole revision. */
    private static final int ENOUGH_BYTES = 512 << 10;

    /** After how many responses, sent or empty, the stream lets others use its thread. */
    private static final int MAX_STEPS = 64;

    /** The value of {@link #progressWanted} if the client has not asked. */
    private static final long NOT_WANTED = -1;

    /** A response with more bytes is sent in parts, if the client allows that. */
    private static final int MAX_FRAGMENT_BYTES = EtcdServices.MAX_INBOUND_MESSAGE_BYTES;

    private static final ByteString FIRST_KEY = ByteString.copyFrom(new byte[1]);

    private final EtcdServices services;
    private final History history;
    private final Watchers watchers;
    private final Executor executor;
    private final ServerCallStreamObserver<WatchResponse> client;

    /** The watches that may have events. */
    private final Queue<Watch> due = new ConcurrentLinkedQueue<>();

    private final AtomicBoolean isScheduled = new AtomicBoolean();

    private final Map<Long, Watch> watches = new HashMap<>();
    private long nextId;

    /** Whether the next request waits until the client reads. */
    private boolean isPaused;

    /** The revision of this member when the client asked for the progress. */
    private long progressWanted = NOT_WANTED;

    private boolean ended;

    WatchStream(
            EtcdServices services,
            Watchers watchers,
            Executor executor,
            ServerCallStreamObserver<WatchResponse> client) {
        this.services = services;
        this.history = services.backend().history();
        this.watchers = watchers;
        this.executor = executor;
        this.client = client;
    }

    // What the client does

    @Override
    public synchronized void onNext(WatchRequest request) {
        if (ended) {
            return;
        }
        switch (request.getRequestUnionCase()) {
            case CREATE_REQUEST -> create(request.getCreateRequest());
            case CANCEL_REQUEST -> cancel(request.getCancelRequest().getWatchId());
            case PROGRESS_REQUEST -> {
                progressWanted = services.backend().currentState().revision();
                schedule();
            }
            case REQUESTUNION_NOT_SET -> {
                // As in etcd, which ignores what it does not know.
            }
        }
        isPaused = !client.isReady();
        if (!isPaused) {
            client.request(1);
        }
    }

    /* As in etcd, the watches go on: the client has only said that it sends no more requests. */
    @Override
    public void onCompleted() {}

    private void create(WatchCreateRequest request) {
        KeyRange keys = new KeyRange(request.getKey().isEmpty() ? FIRST_KEY : request.getKey(), request.getRangeEnd());
        long id = request.getWatchId();
        if (id == 0) {
            while (watches.containsKey(nextId)) {
                nextId++;
            }
            id = nextId++;
        }
        if (request.getStartRevision() < 0) {
            refuse(EtcdError.COMPACTED.text());
        } else if (keys.isEmpty()) {
            refuse("mvcc: watcher range is empty");
        } else if (watches.containsKey(id)) {
            refuse("mvcc: duplicate watch ID provided on the WatchStream");
        } else if (watches.size() == MAX_WATCHES) {
            refuse("keel: a stream can have " + MAX_WATCHES + " watches");
        } else if (!services.room().take(Watch.bytesOf(request))) {
            refuse("keel: the member has no memory for another watch");
        } else {
            long revision = services.backend().currentState().revision();
            long start = request.getStartRevision() == 0 ? revision + 1 : request.getStartRevision();
            Watch watch = new Watch(id, this, keys, start, request);
            watches.put(id, watch);
            client.onNext(response(id, revision).setCreated(true).build());
            watchers.add(watch);
        }
    }

    private void refuse(String reason) {
        client.onNext(response(NO_WATCH, services.backend().currentState().revision())
                .setCreated(true)
                .setCanceled(true)
                .setCancelReason(reason)
                .build());
    }

    private WatchResponse.Builder response(long id, long revision) {
        return WatchResponse.newBuilder().setHeader(services.header(revision)).setWatchId(id);
    }

    private void cancel(long id) {
        Watch watch = watches.remove(id);
        if (watch != null) {
            release(watch);
            client.onNext(response(id, services.backend().currentState().revision())
                    .setCanceled(true)
                    .build());
        }
    }

    private void release(Watch watch) {
        watchers.remove(watch);
        services.room().give(watch.bytes());
    }

    @Override
    public ServerCallStreamObserver<WatchResponse> client() {
        return client;
    }

    @Override
    public synchronized boolean end() {
        boolean wasOpen = !ended;
        ended = true;
        watches.values().forEach(this::release);
        watchers.forget(this);
        watches.clear();
        return wasOpen;
    }

    /** The client reads again. */
    synchronized void ready() {
        if (isPaused && !ended) {
            isPaused = false;
            client.request(1);
        }
        schedule();
    }

    // What the server does

    /** Hears that a watch may have events. Any thread. */
    void wake(Watch watch) {
        due.add(watch);
        schedule();
    }

    /** Lets the stream send what is due. Any thread. */
    void schedule() {
        if (isScheduled.compareAndSet(false, true)) {
            executor.execute(this::send);
        }
    }

    private synchronized void send() {
        isScheduled.set(false);
        for (int step = 0; !ended && client.isReady(); step++) {
            if (step == MAX_STEPS) {
                schedule();
                return;
            }
            Watch watch = due.poll();
            if (watch == null) {
                sendProgress();
                return;
            }
            send(watch);
        }
    }

    /* A notice promises that the client has all events up to its revision, and none after it. */
    private void sendProgress() {
        if (progressWanted == NOT_WANTED) {
            return;
        }
        long revision = watchers.told();
        if (!due.isEmpty()) {
            // The watch that has been woken meanwhile has scheduled the stream.
            return;
        }
        if (revision < progressWanted
                || watches.values().stream().anyMatch(watch -> revision < watch.earliestNotice())) {
            watchers.scheduleAfter(revision, this);
            return;
        }
        progressWanted = NOT_WANTED;
        client.onNext(response(NO_WATCH, revision).build());
    }

    private void send(Watch watch) {
        // The watchers hear of a revision after it can be read. So the stream may have sent it already.
        long from = Math.max(watchers.take(watch), watch.next);
        if (Math.max(from, FIRST_WRITE) > history.newest() || watches.get(watch.id) != watch) {
            return;
        }
        long compacted = services.backend().currentState().compacted();
        List<Revision> revisions =
                from < compacted ? List.of() : history.from(Math.max(from, FIRST_WRITE), MAX_CHANGES);
        if (revisions.isEmpty()) {
            watches.remove(watch.id);
            release(watch);
            client.onNext(response(watch.id, history.newest())
                    .setCanceled(true)
                    .setCompactRevision(Math.max(compacted, history.oldest()))
                    .build());
            return;
        }
        List<Event> events = takeEvents(watch, revisions, compacted);
        if (!events.isEmpty()) {
            watch.quietTicks = 0;
            send(watch, watch.next - 1, events);
        }
        if (watch.next <= history.newest()) {
            watchers.later(watch, watch.next);
        }
    }

    /** Returns the events for one response, and moves the watch behind them. */
    private static List<Event> takeEvents(Watch watch, List<Revision> revisions, long compacted) {
        List<Event> events = new ArrayList<>();
        long bytes = 0;
        for (Revision revision : revisions) {
            for (Change change : revision.changes()) {
                if (watch.matches(change)) {
                    Event event = watch.event(change, compacted);
                    events.add(event);
                    bytes += event.getSerializedSize();
                }
            }
            watch.next = revision.number() + 1;
            if (bytes >= ENOUGH_BYTES) {
                break;
            }
        }
        return events;
    }

    private void send(Watch watch, long revision, List<Event> events) {
        WatchResponse whole = response(watch.id, revision).addAllEvents(events).build();
        if (!watch.isFragmented || whole.getSerializedSize() <= MAX_FRAGMENT_BYTES) {
            client.onNext(whole);
            return;
        }
        ArrayDeque<Event> left = new ArrayDeque<>(events);
        while (!left.isEmpty()) {
            WatchResponse.Builder part = response(watch.id, revision);
            long bytes = 0;
            do {
                bytes += left.element().getSerializedSize();
                part.addEvents(left.remove());
            } while (!left.isEmpty() && bytes + left.element().getSerializedSize() <= MAX_FRAGMENT_BYTES);
            client.onNext(part.setFragment(!left.isEmpty()).build());
        }
    }

    /**
     * Lets a second pass. Any thread.
     *
     * @param progressTicks after how many ticks without events a client that wants notices of the progress gets one
     */
    void tick(int progressTicks) {
        executor.execute(() -> tickNow(progressTicks));
    }

    private synchronized void tickNow(int progressTicks) {
        if (ended) {
            return;
        }
        long revision = watchers.told();
        for (Watch watch : watches.values()) {
            if (watch.wantsProgress
                    && ++watch.quietTicks >= progressTicks
                    && revision >= watch.earliestNotice()
                    && client.isReady()
                    && !watchers.isPending(watch)) {
                watch.quietTicks = 0;
                client.onNext(response(watch.id, revision).build());
            }
        }
    }
}
