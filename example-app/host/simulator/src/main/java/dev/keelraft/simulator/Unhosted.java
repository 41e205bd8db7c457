package dev.keelraft.simulator;

import dev.keelraft.host.StateMachine;
import dev.keelraft.host.TimedStateMachine;
import dev.keelraft.host.VersionedStateMachine;
import dev.keelraft.host.internal.state.ReplicatedState;
import dev.keelraft.host.internal.state.StoreHooks;
import java.io.ByteArrayInputStream;
import java.nio.file.Path;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;

/**
 * A state machine outside of the group, which gets its version and its time as from a host.
 *
 * @param <M> the state machine
 */
final class Unhosted<M extends StateMachine> {
    final M machine;
    private final Service<M> service;

    /** The machine itself, or what it wraps. */
    private final List<StoreHooks> stores = new ArrayList<>();

    /**
     * Opens the state machine.
     *
     * @param followsGroup whether a store is going to get the plans of a group
     */
    Unhosted(Service<M> service, Path directory, int version, boolean followsGroup) {
        this.service = service;
        this.machine =
                Problem.unless("opening a store", () -> StoreHooks.collect(stores, () -> service.open(directory)));
        StoreHooks.of(machine).ifPresent(hooks -> {
            hooks.attach(followsGroup);
            hooks.useTime(followsGroup ? Optional.empty() : Optional.of(Service.START));
        });
        // A group creates its stores before it has a format.
        if (followsGroup) {
            useFormat(ReplicatedState.UNGATED_FORMAT);
        }
        if (machine instanceof VersionedStateMachine versioned) {
            Service.run("useVersion", () -> versioned.useVersion(version));
        }
        useFormat(ReplicatedState.SQL_FORMAT);
    }

    private void useFormat(int format) {
        stores.forEach(store -> store.useFormat(format));
    }

    boolean wrapsStore() {
        return !stores.isEmpty() && StoreHooks.of(machine).isEmpty();
    }

    boolean needsTime() {
        return machine instanceof TimedStateMachine || !stores.isEmpty();
    }

    void useTime(Optional<Instant> time) {
        stores.forEach(store -> store.useTime(time));
        if (machine instanceof TimedStateMachine timed) {
            Service.run("useTime", () -> timed.useTime(time));
        }
    }

    /** Restores a snapshot. A state on the heap first gets the last time: see {@link TimedStateMachine#useTime}. */
    void restore(byte[] snapshot, Optional<Instant> time) {
        if (time.isPresent() && !service.isOnDisk()) {
            useTime(time);
        }
        Service.run("restore", () -> machine.restore(new ByteArrayInputStream(snapshot)));
    }
}
