package dev.keelraft.loop;

import dev.keelraft.wal.WalStorage;
import java.util.Comparator;
import java.util.PriorityQueue;
import java.util.Queue;
import java.util.concurrent.CompletableFuture;

/** The consumers that wait for an entry of the log. The log's view gets a commit only after the write of its entries. */
final class Consumers {
    static final int MAX_WAITING = 100_000;

    private record Waiting(long index, CompletableFuture<Long> future) {}

    private final Queue<Waiting> waiting = new PriorityQueue<>(Comparator.comparingLong(Waiting::index));
    private final WalStorage log;
    private final Jobs jobs;

    Consumers(WalStorage log, Jobs jobs) {
        this.log = log;
        this.jobs = jobs;
    }

    /** Any thread may call this. */
    CompletableFuture<Long> whenCommitted(long index) {
        return jobs.call(future -> add(new Waiting(index, future)));
    }

    private void add(Waiting consumer) {
        if (waiting.size() < MAX_WAITING || consumer.index() <= log.hardState().commit()) {
            waiting.add(consumer);
        } else {
            consumer.future()
                    .completeExceptionally(new IllegalStateException(
                            MAX_WAITING + " calls of whenCommitted wait: cancel a future that you no longer need"));
        }
    }

    boolean areWaiting() {
        return !waiting.isEmpty();
    }

    void wake() {
        while (!waiting.isEmpty()
                && waiting.element().index() <= log.hardState().commit()) {
            waiting.remove().future().complete(log.hardState().commit());
        }
    }

    /** Forgets the futures that were cancelled, or have timed out. */
    void tick() {
        waiting.removeIf(each -> each.future().isDone());
    }

    void endAll() {
        waiting.forEach(each -> each.future().completeExceptionally(new IllegalStateException(Requests.STOPPED)));
        waiting.clear();
    }
}
