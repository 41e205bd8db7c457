package dev.keelraft.host.internal.client;

import dev.keelraft.host.CommandName;
import dev.keelraft.host.RaftGroup;
import dev.keelraft.host.RequestFailedException;
import dev.keelraft.host.RequestFailure;
import dev.keelraft.host.StateMachine;
import java.nio.ByteBuffer;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.BiFunction;
import java.util.function.Consumer;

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
                // The array may be a part of the state, and the answer leaves later.
                case READ ->
                    reads.run(
                            group,
                            request,
                            (state, query) -> Objects.requireNonNullElse(queries.apply(state, query), new byte[0])
                                    .clone());
                case CLOSE -> group.closeSession(request.session()).thenApply(nothing -> new byte[0]);
                case PROBE -> throw new IllegalArgumentException("a probe is not for the group");
            };
        }
    }

    private final long member;
    private final Map<Long, Served<?>> groups = new ConcurrentHashMap<>();

    public Service(long member) {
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
        var unused = CompletableFuture.anyOf(group.ended(), served.withdrawn)
                .thenRun(() -> groups.remove(group.id(), served));
    }

    /** Stops serving, so that no group refers to this service any more. */
    public void close() {
        groups.values().forEach(served -> served.withdrawn.complete(true));
    }

    /** Gives a request its answer, now or later, and exactly once. */
    public void answer(Request request, ServedReads reads, Consumer<Answer> client) {
        if (request.kind() == Request.Kind.PROBE) {
            client.accept(Answer.notice(request.id(), Answer.RECEIPT));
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
            result = served.run(request, reads);
        } catch (IllegalArgumentException e) {
            result = CompletableFuture.failedFuture(e);
        }
        var unused = result.whenComplete((data, thrown) -> client.accept(
                thrown == null
                        ? new Answer(
                                request.id(), Answer.DONE, served.group.status().leader(), data)
                        : answerOf(
                                request,
                                thrown instanceof CompletionException && thrown.getCause() != null
                                        ? thrown.getCause()
                                        : thrown)));
    }

    private Answer answerOf(Request request, Throwable thrown) {
        if (thrown instanceof RequestFailedException failed) {
            String detail = String.valueOf(failed.getMessage())
                    .substring(failed.failure().text().length());
            return Answer.failed(request.id(), failed.failure(), "at member " + member + detail);
        }
        return Answer.rejected(request.id(), "member " + member + " has no answer: " + thrown);
    }
}
