package dev.keelraft.host.internal.loop;

import dev.keelraft.host.RequestFailedException;
import dev.keelraft.host.RequestFailure;
import dev.keelraft.host.internal.group.GroupDriver;
import dev.keelraft.host.internal.group.Reads;
import dev.keelraft.host.internal.member.GroupContext;
import dev.keelraft.host.internal.state.ReplicatedState;
import java.util.Collections;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.function.BooleanSupplier;

/**
 * Runs the queries of a store that has views on other threads. A query sees the last commit before its start. That is
 * at or after its read index, and before its answer, so the read is linearizable.
 */
final class ConcurrentQueries {
    private final GroupContext context;

    @SuppressWarnings("UndefinedEquals")
    private final Set<CompletableFuture<?>> open = Collections.synchronizedSet(new LinkedHashSet<>());

    ConcurrentQueries(GroupDriver driver) {
        this.context = driver.context();
        var _ = driver.ended()
                .thenRun(() -> List.copyOf(open).forEach(answer -> answer.completeExceptionally(driver.stopped())));
    }

    /** Starts a query whose read index is applied and committed. On the loop thread. */
    @SuppressWarnings("CollectionUndefinedEquality") // Futures are equal only to themselves.
    <T> void start(ReplicatedState.Query<T> query, long deadline, CompletableFuture<T> answer) {
        if (open.size() >= Reads.MAX_WAITING) {
            answer.completeExceptionally(new RequestFailedException(RequestFailure.TOO_MANY_REQUESTS));
            return;
        }
        open.add(answer);
        context.host().queries().execute(() -> {
            run(query, deadline, answer);
            open.remove(answer);
        });
    }

    private <T> void run(ReplicatedState.Query<T> query, long deadline, CompletableFuture<T> answer) {
        BooleanSupplier isOver = () -> answer.isDone() || context.host().clock().nanos() - deadline >= 0;
        try {
            if (isOver.getAsBoolean()) {
                answer.completeExceptionally(
                        new RequestFailedException(RequestFailure.TIMEOUT, "other queries have used all threads"));
            } else {
                answer.complete(context.applied().state().query(query, isOver));
            }
        } catch (Throwable thrown) {
            answer.completeExceptionally(
                    isOver.getAsBoolean()
                            ? new RequestFailedException(RequestFailure.TIMEOUT, "the query has run for too long")
                            : thrown);
        }
    }
}
