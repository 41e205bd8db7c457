package dev.keelraft.host.internal.state;

import dev.keelraft.host.DiskStateMachine;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;

/**
 * The stores of one group that are not closed yet: the present one, those that it has replaced, and one that arrives.
 * Any thread.
 */
final class OpenStores {
    private final List<OpenStore> stores = new ArrayList<>();

    /** What must complete before another run of the group may use the directories. */
    private final List<CompletableFuture<?>> awaited = new ArrayList<>();

    private boolean isClosed;

    /** Returns a future that the caller completes when it has stopped working on the directories. */
    synchronized CompletableFuture<Boolean> reserve() throws IOException {
        if (isClosed) {
            throw new IOException("the group has stopped on this member");
        }
        awaited.removeIf(CompletableFuture::isDone);
        CompletableFuture<Boolean> done = new CompletableFuture<>();
        awaited.add(done);
        return done;
    }

    synchronized void add(OpenStore store) throws IOException {
        CompletableFuture<Boolean> done = reserve();
        var _ = store.closed().thenRun(() -> done.complete(true));
        stores.removeIf(other -> other.closed().isDone());
        stores.add(store);
    }

    /** Returns whether a store that is open has this very state machine. */
    @SuppressWarnings("ReferenceEquality")
    synchronized boolean has(DiskStateMachine machine) {
        return stores.stream()
                .anyMatch(store -> store.machine == machine && !store.closed().isDone());
    }

    /** Closes all stores, and refuses later ones. Returns what completes when no thread uses any of them. */
    CompletableFuture<Void> close() {
        List<OpenStore> all;
        CompletableFuture<Void> closed;
        synchronized (this) {
            isClosed = true;
            all = List.copyOf(stores);
            closed = CompletableFuture.allOf(awaited.toArray(new CompletableFuture<?>[0]));
        }
        all.forEach(OpenStore::close);
        return closed;
    }
}
