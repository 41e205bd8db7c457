package dev.keelraft.simulator.internal;

import dev.keelraft.host.internal.state.StoreHooks;
import java.io.IOException;
import java.time.Instant;
import java.util.Optional;
import java.util.Set;
import java.util.function.BooleanSupplier;
import java.util.function.Supplier;

/**
 * Passes the hooks of a store through the wrapper of a simulation, so that the host treats it like an unwrapped one.
 * Notes what the host uses, so that the simulation can assert it.
 */
public class ObservedHooks extends StoreHooks {
    /** A few rows. */
    private static final long PART_BYTES = 512;

    /** What a host has done with a store. */
    public enum Use {
        TIME,
        PLAN,
        FAILED_MIGRATION,
        QUERY,
        DIGEST,
        LATER_PART_OF_DIGEST
    }

    private final StoreHooks store;
    private final Set<Use> uses;

    public ObservedHooks(StoreHooks store, Set<Use> uses) {
        this.store = store;
        this.uses = uses;
    }

    @Override
    public void useTime(Optional<Instant> time) {
        time.ifPresent(any -> uses.add(Use.TIME));
        store.useTime(time);
    }

    @Override
    public Reached follow(int version, byte[] plan) {
        Reached reached = store.follow(version, plan);
        uses.add(reached.failure().isEmpty() ? Use.PLAN : Use.FAILED_MIGRATION);
        return reached;
    }

    @Override
    public View view() throws IOException {
        View view = store.view();
        return new View() {
            @Override
            public <T> T run(Supplier<T> reading, BooleanSupplier isOver) {
                uses.add(Use.QUERY);
                return view.run(reading, isOver);
            }

            @Override
            public Digest digest(byte[] from) throws IOException {
                return digest(from, PART_BYTES);
            }

            @Override
            public Digest digest(byte[] from, long partBytes) throws IOException {
                uses.add(from.length == 0 ? Use.DIGEST : Use.LATER_PART_OF_DIGEST);
                return view.digest(from, partBytes);
            }

            @Override
            public void close() {
                view.close();
            }
        };
    }

    @Override
    public void attach(boolean hasGate) {
        store.attach(hasGate);
    }

    @Override
    public boolean hasPassedGate() {
        return store.hasPassedGate();
    }

    @Override
    public long fingerprint(int version) {
        return store.fingerprint(version);
    }

    @Override
    public boolean needsPlan(int version) {
        return store.needsPlan(version);
    }

    @Override
    public byte[] plan(int version) {
        return store.plan(version);
    }

    @Override
    public byte[] gate(long fingerprint) {
        return store.gate(fingerprint);
    }

    @Override
    public void settle(boolean isRefused) {
        store.settle(isRefused);
    }

    @Override
    public long engine() {
        return store.engine();
    }

    @Override
    public String describe(long engine) {
        return store.describe(engine);
    }

    @Override
    public void useFormat(int format) {
        store.useFormat(format);
    }

    @Override
    public void checkNewGroup() {
        store.checkNewGroup();
    }
}
