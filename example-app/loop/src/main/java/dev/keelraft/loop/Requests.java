package dev.keelraft.loop;

import static dev.keelraft.loop.Outcome.Kind.UNAVAILABLE;

import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/** Takes requests on any thread, bounds the open ones, and begins them on the loop's thread. */
final class Requests {
    /** The open requests may have this many bytes. Each counts {@link #OVERHEAD_BYTES} more, so 131,072 small ones fit. */
    static final long MAX_OPEN_BYTES = 64 << 20;

    static final String STOPPED = "the member has stopped";
    private static final int OVERHEAD_BYTES = 512;

    final class Request<T> implements Jobs.Job {
        final CompletableFuture<Outcome<T>> outcome = new LoopFuture<>(jobs);
        final byte[] bytes;
        private final Consumer<Request<T>> begin;
        long term;
        long index;

        private Request(byte[] bytes, Consumer<Request<T>> begin) {
            this.bytes = bytes;
            this.begin = begin;
        }

        @Override
        public void run() {
            if (!peers.hasBegun()) {
                fail(UNAVAILABLE, "the member " + peers.founding.describeWait());
            } else if (needsLog && writes.isFull()) {
                fail(UNAVAILABLE, "the member is overloaded: too many writes wait for the disk");
            } else {
                begin.accept(this);
            }
        }

        @Override
        public void refuse() {
            fail(UNAVAILABLE, STOPPED);
        }

        void end(Outcome<T> value) {
            openBytes.addAndGet(-OVERHEAD_BYTES - (long) bytes.length);
            outcome.complete(value);
        }

        void fail(Outcome.Kind kind, String reason) {
            end(Outcome.failed(kind, 0, reason));
        }
    }

    private final AtomicLong openBytes = new AtomicLong();
    private final Jobs jobs;
    private final Writes writes;
    private final Peers peers;
    private final boolean needsLog;

    Requests(Jobs jobs, Writes writes, Peers peers, boolean needsLog) {
        this.needsLog = needsLog;
        this.jobs = jobs;
        this.writes = writes;
        this.peers = peers;
    }

    <T> CompletableFuture<Outcome<T>> submit(byte[] bytes, Consumer<Request<T>> begin) {
        Request<T> request = new Request<>(bytes, begin);
        if (admits(request)) {
            jobs.request(request);
        }
        return request.outcome;
    }

    /** Does the same at once. Call this on the loop's thread. */
    <T> CompletableFuture<Outcome<T>> begin(byte[] bytes, Consumer<Request<T>> begin) {
        Request<T> request = new Request<>(bytes, begin);
        if (admits(request)) {
            request.run();
        }
        return request.outcome;
    }

    private boolean admits(Request<?> request) {
        boolean fits = openBytes.getAndAdd(OVERHEAD_BYTES + (long) request.bytes.length) < MAX_OPEN_BYTES;
        if (!fits) {
            request.fail(UNAVAILABLE, "the member is overloaded: too many requests are open");
        }
        return fits;
    }

    /** The machine may keep the array of a result, and the caller may change its own. */
    static Outcome<byte[]> copyOf(byte @Nullable [] result, long index) {
        return Outcome.ok(result == null ? new byte[0] : result.clone(), index);
    }
}
