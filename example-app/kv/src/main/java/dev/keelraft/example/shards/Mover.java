package dev.keelraft.example.shards;

import com.google.protobuf.ByteString;
import dev.keelraft.example.shards.wire.Configuration;
import dev.keelraft.example.shards.wire.Page;
import dev.keelraft.example.shards.wire.Parcel;
import dev.keelraft.example.shards.wire.StoreCommand;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;

/**
 * Finds the next steps of a group whose shards come and go. The leader of the group takes them; if it fails, the next one begins with what is
 * in the log. Nothing goes wrong if two members take the same step.
 */
final class Mover {
    /** The other groups. An answer may get lost, or come late. */
    interface Others {
        /** Asks the controller for a configuration; empty if there is none with this number yet. */
        CompletableFuture<Optional<Configuration>> configuration(long number);

        /** Asks the former owner of a shard for the part after a position; empty if it still serves the shard. */
        CompletableFuture<Optional<Page>> page(Parcel parcel, ByteString after);

        /** Lets the former owner delete what has arrived. The future completes when it has. */
        CompletableFuture<?> delete(Parcel parcel);

        /** Tells the controller that a group has nothing any more that others need. */
        CompletableFuture<?> end(long group);
    }

    /** Something to do: ask another group, and then propose the command that comes of it, if any. */
    interface Step {
        CompletableFuture<Optional<StoreCommand>> take(Others others);
    }

    private Mover() {}

    /** Returns the steps that a group can take now, in any order. */
    static List<Step> steps(ShardStore store) {
        List<Step> steps = new ArrayList<>();
        for (Page next : store.arriving()) {
            steps.add(others -> others.page(next.getParcel(), next.getAfter())
                    .thenApply(found -> found.map(
                            page -> StoreCommand.newBuilder().setArrive(page).build())));
        }
        for (Parcel parcel : store.undeleted()) {
            steps.add(others -> others.delete(parcel)
                    .thenApply(done -> Optional.of(
                            StoreCommand.newBuilder().setDeleted(parcel).build())));
        }
        if (store.isDone()) {
            steps.add(others -> others.end(store.group()).thenApply(done -> Optional.empty()));
        }
        if (store.arriving().isEmpty()) {
            long next = store.configuration() + 1;
            steps.add(others -> others.configuration(next)
                    .thenApply(found -> found.map(configuration -> StoreCommand.newBuilder()
                            .setConfigure(configuration)
                            .build())));
        }
        return steps;
    }
}
