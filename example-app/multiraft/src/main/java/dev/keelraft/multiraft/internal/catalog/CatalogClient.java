package dev.keelraft.multiraft.internal.catalog;

import dev.keelraft.multiraft.Outcome.Kind;
import dev.keelraft.multiraft.internal.group.Groups;
import dev.keelraft.multiraft.internal.model.Catalog;
import dev.keelraft.multiraft.internal.model.Ids;
import dev.keelraft.multiraft.internal.model.Listing;
import dev.keelraft.multiraft.internal.model.Numbers;
import dev.keelraft.multiraft.internal.peers.Messenger.Operation;
import dev.keelraft.multiraft.internal.requests.Router;
import dev.keelraft.multiraft.internal.wire.Response;
import dev.keelraft.multiraft.internal.wire.Response.Reason;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.Queue;
import java.util.concurrent.Executor;
import java.util.function.Consumer;

/** Sends the requests of one turn to the catalog as one. They wait for an election, and are refused after a longer outage. */
public final class CatalogClient {
    /** A request gets its result, or else its failure. */
    private record Request(List<Long> numbers, Consumer<Response> failure, Consumer<List<Long>> result) {}

    private final CatalogView view;
    private final Groups groups;
    private final Router router;
    private final Executor onLoop;
    private final Queue<Request> commands = new ArrayDeque<>();
    private final Queue<Request> queries = new ArrayDeque<>();

    /** Creates a client. {@code onLoop} runs each reply as a job, and plans a turn. */
    public CatalogClient(CatalogView view, Groups groups, Router router, Executor onLoop) {
        this.view = view;
        this.groups = groups;
        this.router = router;
        this.onLoop = onLoop;
    }

    /** Sends a command to the open catalog. A failure is {@link Kind#UNAVAILABLE} or {@link Kind#UNKNOWN}. */
    public void write(List<Long> command, Consumer<Response> failure, Consumer<List<Long>> result) {
        add(commands, new Request(command, failure, result));
    }

    /** Sends a command at once, also to a catalog that is not open. */
    void writeNow(List<Long> command, Consumer<Boolean> isDone) {
        send(
                Operation.WRITE,
                List.of(new Request(command, failure -> isDone.accept(false), result -> isDone.accept(true))));
    }

    public void find(long id, Consumer<Response> failure, Consumer<Listing> listing) {
        add(queries, new Request(Catalog.find(id), failure, result -> listing.accept(Listing.decode(result))));
    }

    /** Passes on the groups that exist, in ascending order. */
    public void list(Consumer<Response> failure, Consumer<List<Long>> ids) {
        list(new ArrayList<>(), failure, ids);
    }

    private void list(List<Long> found, Consumer<Response> failure, Consumer<List<Long>> ids) {
        add(
                queries,
                new Request(Catalog.listAfter(found.isEmpty() ? -1 : found.get(found.size() - 1)), failure, page -> {
                    found.addAll(page);
                    if (page.size() < Catalog.PAGE_IDS) {
                        ids.accept(found);
                    } else {
                        list(found, failure, ids);
                    }
                }));
    }

    /** Refuses a request for a group that no running process has. */
    public void explainAbsence(long id, Consumer<Response> refusal) {
        Consumer<Response> failure = cause -> refusal.accept(
                groups.isRemovedEverywhere(id)
                        ? groups.missing(id)
                        : Response.unavailable(
                                Reason.NO_MAJORITY,
                                "no running process has " + Ids.nameOf(id) + ", and " + cause.text()));
        if (id == Ids.CATALOG) {
            failure.accept(Response.unavailable("its leader has just failed"));
            return;
        }
        find(
                id,
                failure,
                listing -> refusal.accept(
                        listing.exists()
                                ? absent(id)
                                : Response.noMember("group " + id
                                        + (listing.equals(Listing.UNUSED) ? " was never created" : " was removed"))));
    }

    /** Returns the refusal for a listed group that no majority runs. */
    public Response absent(long id) {
        return Response.unavailable(
                Reason.NO_MAJORITY,
                "group " + id + " exists, but no majority of it runs: "
                        + (view.isRestarting()
                                ? "its processes have stopped as planned. Ask again when they have started"
                                : "start its processes, or rescue it. If all its members are lost, call removeEverywhere, and restore its data under a new id"));
    }

    private void add(Queue<Request> queue, Request request) {
        if (queue.isEmpty()) {
            onLoop.execute(() -> {});
        }
        queue.add(request);
    }

    /** Continues in each turn. */
    public void flush() {
        if (!commands.isEmpty() || !queries.isEmpty()) {
            flush(Operation.WRITE, commands);
            flush(Operation.READ, queries);
        }
    }

    private void flush(Operation operation, Queue<Request> queue) {
        Optional<String> problem = view.problem();
        while (!queue.isEmpty() && (problem.isPresent() || view.serves())) {
            List<Request> batch = new ArrayList<>();
            for (long size = 0; !queue.isEmpty() && size < Catalog.PAGE_IDS; ) {
                batch.add(queue.element());
                size += Catalog.weightOf(queue.remove().numbers());
            }
            problem.ifPresentOrElse(
                    cause -> end(batch, Response.unavailable(Reason.NO_MAJORITY, cause)), () -> send(operation, batch));
        }
    }

    private void send(Operation operation, List<Request> batch) {
        byte[] content = Numbers.encodeAll(batch.stream().map(Request::numbers).toList());
        router.submit(operation, Ids.CATALOG, content, response -> end(batch, response));
    }

    private void end(List<Request> batch, Response response) {
        onLoop.execute(() -> {
            if (response.kind() != Kind.OK) {
                Response failure = response.kind() == Kind.UNKNOWN
                        ? Response.unknown("the catalog has not answered: " + response.text())
                        : Response.unavailable(
                                response.reason() == Reason.NO_MAJORITY ? Reason.NO_MAJORITY : Reason.OTHER,
                                view.problem().orElse("the catalog cannot answer: " + response.text()));
                batch.forEach(request -> request.failure().accept(failure));
                return;
            }
            List<List<Long>> results = Numbers.decodeAll(response.content());
            for (int i = 0; i < batch.size(); i++) {
                batch.get(i).result().accept(results.get(i));
            }
        });
    }
}
