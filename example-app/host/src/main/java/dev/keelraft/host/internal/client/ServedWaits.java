package dev.keelraft.host.internal.client;

import dev.keelraft.host.RequestFailedException;
import dev.keelraft.host.RequestFailure;
import java.time.Duration;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.function.Supplier;
import java.util.stream.Stream;

/** The reads at one port that wait for a change. Any thread; futures complete outside of the lock. */
final class ServedWaits {
    /** The client cancels a wait at its timeout. An overloaded port may refuse that request, so each wait also ends by itself. */
    static final Duration MAX_WAIT = Duration.ofMinutes(10);

    private static final int MAX_WAITS = 65_536;

    private final long maxBytes;
    private final Map<ServedReads, Map<Long, CompletableFuture<?>>> byConnection = new LinkedHashMap<>();
    private int count;
    private long bytes;

    ServedWaits(long maxBytes) {
        this.maxBytes = maxBytes;
    }

    /** Begins a wait, unless there are too many, or an earlier copy of the request waits. */
    synchronized CompletableFuture<byte[]> add(
            ServedReads connection, Request request, Supplier<CompletableFuture<byte[]>> begin) {
        long id = request.id();
        int size = request.bytes();
        if (count == MAX_WAITS || bytes + size > maxBytes || waitsOf(connection).containsKey(id)) {
            return CompletableFuture.failedFuture(new RequestFailedException(RequestFailure.TOO_MANY_REQUESTS));
        }
        CompletableFuture<byte[]> wait = begin.get();
        count++;
        bytes += size;
        byConnection.computeIfAbsent(connection, any -> new LinkedHashMap<>()).put(id, wait);
        var _ = wait.whenComplete((any, failure) -> remove(connection, id, size));
        return wait;
    }

    private Map<Long, CompletableFuture<?>> waitsOf(ServedReads connection) {
        return byConnection.getOrDefault(connection, Map.of());
    }

    private synchronized void remove(ServedReads connection, long id, int size) {
        count--;
        bytes -= size;
        var _ = waitsOf(connection).remove(id);
        byConnection.remove(connection, Map.of());
    }

    static boolean isOverload(Throwable thrown) {
        return thrown instanceof RequestFailedException failed && failed.failure() == RequestFailure.TOO_MANY_REQUESTS;
    }

    void cancel(ServedReads connection, long id) {
        end(() -> Stream.ofNullable(waitsOf(connection).get(id)));
    }

    void cancelAll(ServedReads connection) {
        end(() -> waitsOf(connection).values().stream());
    }

    void close() {
        end(() -> byConnection.values().stream().flatMap(waits -> waits.values().stream()));
    }

    private void end(Supplier<Stream<CompletableFuture<?>>> waits) {
        copyOf(waits)
                .forEach(wait -> wait.completeExceptionally(
                        new RequestFailedException(RequestFailure.NOT_READY, "the wait was cancelled")));
    }

    private synchronized <T> List<T> copyOf(Supplier<Stream<T>> some) {
        return some.get().toList();
    }
}
