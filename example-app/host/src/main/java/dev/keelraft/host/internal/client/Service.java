package dev.keelraft.host.internal.client;

import dev.keelraft.host.CommandName;
import dev.keelraft.host.RaftGroup;
import dev.keelraft.host.RequestFailedException;
import dev.keelraft.host.RequestFailure;
import dev.keelraft.host.StateMachine;
import dev.keelraft.host.internal.loop.GroupAccess;
import dev.keelraft.host.internal.loop.GroupHandle;
import java.nio.ByteBuffer;
import java.time.Duration;
import java.util.Arrays;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.BiFunction;
import java.util.function.Consumer;
import java.util.function.Function;

/**
 * Answers the requests of clients at one member. It remembers no client: the sessions are in the groups. Any thread.
 */
public final class Service {
    private record Served<M extends StateMachine>(
            RaftGroup<M> group, BiFunction<M, byte[], byte[]> queries, CompletableFuture<Boolean> withdrawn) {
        CompletableFuture<byte[]> run(Request request, ServedReads reads) {
            return switch (request.kind()) {
                case OPEN ->
                    group.openSession()
                            .thenApply(session -> ByteBuffer.allocate(Long.BYTES)
                                    .putLong(session)
                                    .array());
                case COMMAND ->
                    group.propose(
                            new CommandName(request.session(), request.id(), request.acknowledgedBelow()),
                            request.data());
                case READ -> reads.run(group, request, this::query);
                case CLOSE -> group.closeSession(request.session()).thenApply(nothing -> new byte[0]);
                case PROBE, AWAIT, CANCEL ->
                    throw new IllegalArgumentException("unexpected request: " + request.kind());
            };
        }

        /* The array may be a part of the state, and the answer leaves later. */
        private byte[] query(M state, byte[] query) {
            return Objects.requireNonNullElse(queries.apply(state, query), new byte[0])
                    .clone();
        }

        /* A wait beyond the limits becomes a plain read, which the client repeats. */
        CompletableFuture<byte[]> await(Request request, ServedReads reads, ServedWaits waits, Runnable begun) {
            Request read = request.asRead();
            byte[] known = request.session() == Request.NOTHING_KNOWN
                    ? null
                    : Arrays.copyOfRange(request.data(), read.data().length, request.data().length);
            Function<M, byte[]> query = state -> query(state, read.data().clone());
            GroupHandle handle = GroupAccess.parts().handleOf(group);
            Duration timeout = known == null ? Duration.ZERO : ServedWaits.MAX_WAIT;
            return waits.add(reads, request, () -> handle.awaitChange(query, known, timeout, begun))
                    .exceptionallyCompose(thrown ->
                            ServedWaits.isOverload(thrown) ? run(read, reads) : CompletableFuture.failedFuture(thrown));
        }
    }

    private final long member;
    private final Map<Long, Served<?>> groups = new ConcurrentHashMap<>();

    private final ServedWaits waits;

    /**
     * Serves no group yet.
     *
     * @param maxWaitBytes how many bytes the requests that wait for a change may have
     */
    public Service(long member, long maxWaitBytes) {
        this.waits = new ServedWaits(maxWaitBytes);
        this.member = member;
    }

    /** Serves a group until it ends, in place of an earlier one with its id. */
    public <M extends StateMachine> void serve(RaftGroup<M> group, BiFunction<M, byte[], byte[]> queries) {
        Served<M> served = new Served<>(group, queries, new CompletableFuture<>());
        Served<?> earlier = groups.put(group.id(), served);
        if (earlier != null) {
            earlier.withdrawn.complete(true);
        }
        // Otherwise the state of a deleted group would stay on the heap.
        var _ = CompletableFuture.anyOf(group.ended(), served.withdrawn)
                .thenRun(() -> groups.remove(group.id(), served));
    }

    /** Stops serving, so that no group refers to this service any more. */
    public void close() {
        groups.values().forEach(served -> served.withdrawn.complete(true));
        waits.close();
    }

    /** Ends the waits of a connection that has ended. */
    public void forget(ServedReads connection) {
        waits.cancelAll(connection);
    }

    /** Gives a request its answer, now or later, and exactly once. {@link Answer#WAITING} can come before that. */
    public void answer(Request request, ServedReads reads, Consumer<Answer> client) {
        long id = request.id();
        if (request.kind() == Request.Kind.CANCEL) {
            waits.cancel(reads, id);
        }
        if (request.kind() == Request.Kind.PROBE || request.kind() == Request.Kind.CANCEL) {
            client.accept(Answer.notice(id, Answer.RECEIPT));
            return;
        }
        Served<?> served = groups.get(request.group());
        if (served == null) {
            client.accept(Answer.failed(
                    request.id(),
                    RequestFailure.NOT_READY,
                    "member " + member + " does not serve group " + request.group()));
            return;
        }
        CompletableFuture<byte[]> result;
        try {
            result = request.kind() == Request.Kind.AWAIT
                    ? served.await(
                            request,
                            reads,
                            waits,
                            () -> client.accept(new Answer(
                                    id, Answer.WAITING, served.group.status().leader(), new byte[0])))
                    : served.run(request, reads);
        } catch (IllegalArgumentException e) {
            result = CompletableFuture.failedFuture(e);
        }
        var _ = result.whenComplete((data, thrown) -> client.accept(
                thrown == null
                        ? new Answer(id, Answer.DONE, served.group.status().leader(), data)
                        : answerOf(
                                id,
                                thrown instanceof CompletionException && thrown.getCause() != null
                                        ? thrown.getCause()
                                        : thrown)));
    }

    private Answer answerOf(long id, Throwable thrown) {
        if (thrown instanceof RequestFailedException failed) {
            String detail = String.valueOf(failed.getMessage())
                    .substring(failed.failure().text().length());
            return Answer.failed(id, failed.failure(), "at member " + member + detail);
        }
        return Answer.rejected(id, "member " + member + " has no answer: " + thrown);
    }
}
