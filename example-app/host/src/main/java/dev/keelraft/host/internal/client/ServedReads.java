package dev.keelraft.host.internal.client;

import dev.keelraft.host.RaftGroup;
import dev.keelraft.host.RequestFailedException;
import dev.keelraft.host.RequestFailure;
import dev.keelraft.host.StateMachine;
import dev.keelraft.host.internal.guard.RequestValidator;
import dev.keelraft.host.internal.threads.Clock;
import java.time.Duration;
import java.util.Iterator;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.BiFunction;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * The reads of one connection at a member. A query that has begun may run for the client's whole timeout, and the
 * client is told, so that it sends no copy to another member. A read that cannot begin fails after the member's own
 * timeout, so that the client does try another member. Any thread.
 */
public final class ServedReads {
    private static final class Read {
        final long id;
        final long arrivalNanos;
        final CompletableFuture<byte[]> result = new CompletableFuture<>();

        /** Null when the query has begun, or will never begin. */
        final AtomicReference<byte @Nullable []> query;

        Read(Request request, long now) {
            id = request.id();
            arrivalNanos = now;
            query = new AtomicReference<>(request.data());
        }

        void giveUp() {
            if (query.getAndSet(null) != null) {
                result.completeExceptionally(
                        new RequestFailedException(RequestFailure.TIMEOUT, "the query has not begun in time"));
            }
        }
    }

    private final Clock clock;
    private final long waitNanos;
    private final Consumer<Answer> notices;

    /** A read leaves when it has a result, or when the client knows that it runs. */
    private final Set<Read> watched = ConcurrentHashMap.newKeySet();

    /**
     * Begins without reads.
     *
     * @param wait how long a read may wait until its query begins
     */
    public ServedReads(Clock clock, Duration wait, Consumer<Answer> notices) {
        this.clock = clock;
        this.waitNanos = RequestValidator.nanosOf(wait);
        this.notices = notices;
    }

    <M extends StateMachine> CompletableFuture<byte[]> run(
            RaftGroup<M> group, Request request, BiFunction<M, byte[], byte[]> queries) {
        Read read = new Read(request, clock.nanos());
        watched.add(read);
        var _ = group.withTimeout(Duration.ofMillis(request.timeoutMillis()))
                .read(state -> {
                    byte[] query = read.query.getAndSet(null);
                    return query == null ? Optional.<byte[]>empty() : Optional.of(queries.apply(state, query));
                })
                .whenComplete((data, thrown) -> {
                    watched.remove(read);
                    if (thrown == null) {
                        data.ifPresent(read.result::complete);
                    } else {
                        read.result.completeExceptionally(thrown);
                    }
                });
        return read.result;
    }

    /** Reports the queries that run, and fails the reads that are late. Call it about ten times a second. */
    public void tick() {
        long now = clock.nanos();
        for (Iterator<Read> all = watched.iterator(); all.hasNext(); ) {
            Read read = all.next();
            if (now - read.arrivalNanos >= waitNanos) {
                read.giveUp();
            }
            if (read.query.get() == null) {
                all.remove();
                if (!read.result.isDone()) {
                    notices.accept(Answer.notice(read.id, Answer.RUNNING));
                }
            }
        }
    }

    /** Begins no more queries, because the connection has ended. */
    public void close() {
        watched.forEach(Read::giveUp);
    }
}
