package dev.keelraft.host.internal.state;

import dev.keelraft.host.StateMachine;
import dev.keelraft.host.TimedStateMachine;
import dev.keelraft.host.internal.threads.Worker;
import java.io.IOException;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.BooleanSupplier;
import java.util.function.Function;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * What keel-sqlite offers the host beyond the public interfaces: migrations that can fail, and views for queries and
 * digests on other threads. This is no API, so both modules must be of one release.
 */
public abstract class StoreHooks {
    private static final Map<Class<?>, Function<StateMachine, @Nullable StoreHooks>> KINDS = new ConcurrentHashMap<>();

    /** See {@link #collect}. */
    private static final ThreadLocal<@Nullable List<StoreHooks>> MADE = new ThreadLocal<>();

    /** Code of the user that may open stores. */
    public interface Opening<T> {
        T run() throws IOException;
    }

    /** The state at one commit. For one thread at a time, concurrently with commands. */
    public interface View extends AutoCloseable {
        /** Runs code of the user whose queries see this view, and fail when their time is over. */
        <T> T run(Supplier<T> reading, BooleanSupplier isOver);

        /** Hashes a part of bounded size. It begins at the {@link Digest#next} of an earlier part, or at no bytes. */
        Digest digest(byte[] from) throws IOException;

        /** Hashes a part of another size. The states of simulations are too small for the usual parts. */
        Digest digest(byte[] from, long partBytes) throws IOException;

        @Override
        void close();
    }

    /**
     * The hash of a part of the state.
     *
     * @param next where the next part begins; no bytes after the last part
     */
    public record Digest(long value, byte[] next) {}

    /**
     * Where a plan has led.
     *
     * @param failure why it has failed, and has changed nothing; otherwise empty
     */
    public record Reached(int version, String failure) {}

    @SuppressWarnings("this-escape") // The list is read when the object is complete.
    protected StoreHooks() {
        List<StoreHooks> made = MADE.get();
        if (made != null) {
            made.add(this);
        }
    }

    /** Runs code, and adds the hooks that it makes to a list. That finds a store inside of a wrapper. */
    public static <T> T collect(List<StoreHooks> made, Opening<T> code) throws IOException {
        List<StoreHooks> outer = MADE.get();
        MADE.set(made);
        try {
            return code.run();
        } finally {
            MADE.set(outer);
        }
    }

    /** Declares that the state machines of a class have hooks, unless the function returns null. */
    public static <M extends StateMachine> void register(Class<M> kind, Function<M, @Nullable StoreHooks> hooks) {
        KINDS.put(kind, machine -> hooks.apply(kind.cast(machine)));
    }

    /** See {@link TimedStateMachine#useTime}. */
    public abstract void useTime(Optional<Instant> time);

    /** Tells the watchdog that a restore gets further, although it has read all of its snapshot. */
    public static void noteProgress() {
        Worker.current().works();
    }

    public static Optional<StoreHooks> of(StateMachine machine) {
        return KINDS.entrySet().stream()
                .filter(kind -> kind.getKey().isInstance(machine))
                .findAny()
                .map(kind -> kind.getValue().apply(machine));
    }

    /**
     * Promises that the caller syncs the store when it needs that. Comes before {@code useVersion}.
     *
     * @param hasGate whether a new store must follow the rules from before format 5 until its gate
     */
    public abstract void attach(boolean hasGate);

    /**
     * Sets the format of the group, which decides the rules for SQL. Comes before the first {@code useVersion}, and
     * between two commits when the format rises.
     */
    public abstract void useFormat(int format);

    /** Throws an {@link IllegalArgumentException} if the schema passes only under the rules of an earlier format. */
    public abstract void checkNewGroup();

    /** Returns whether the store has followed its first plan, with which its present rules and its digests begin. */
    public abstract boolean hasPassedGate();

    /** Returns a hash of the migrations of this code up to a version. Any thread. */
    public abstract long fingerprint(int version);

    /** Returns whether the rules from before format 5 cannot migrate to a version. */
    public abstract boolean needsPlan(int version);

    /** Returns what all members need to migrate to a version. */
    public abstract byte[] plan(int version);

    /** Returns the plan that opens the gate, and stops the members with another fingerprint. */
    public abstract byte[] gate(long fingerprint);

    /**
     * Follows the plan of any member, between two commits. It may end before that version.
     *
     * @throws IllegalStateException if this code has other migrations than those that have run
     */
    public abstract Reached follow(int version, byte[] plan);

    /** Opens a view of the last commit. Any thread, but not during a commit. */
    public abstract View view() throws IOException;

    /**
     * Says what the group has made of the command or plan that has thrown an {@link Overrun}, and that comes again next.
     *
     * @param isRefused false if another member has executed it, so that it now runs without the limits of this member
     */
    public abstract void settle(boolean isRefused);

    /** Returns a number, not 0, that differs between members that can compute different rows. Any thread. */
    public abstract long engine();

    /** Describes the {@link #engine} of any member. Any thread. */
    public abstract String describe(long engine);
}
