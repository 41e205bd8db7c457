package dev.keelraft.loop.testkit;

import dev.keelraft.loop.Database;
import dev.keelraft.loop.Machine;
import dev.keelraft.testkit.Host;
import dev.keelraft.testkit.SimulationOptions;
import dev.keelraft.testkit.Site;
import dev.keelraft.wal.WalOptions;
import dev.keelraft.wal.testkit.WalDisk;
import java.nio.file.Path;
import java.util.function.BiFunction;
import java.util.function.Function;
import java.util.function.Predicate;
import java.util.function.Supplier;
import java.util.random.RandomGenerator;

/**
 * The options of a simulation in which each member is an {@link dev.keelraft.loop.AsyncLoop} on the real log. Besides the
 * simulator's faults, some transports take only small packets, some snapshots take several chunks, some captures and
 * restores are slow, some machines have an executor, and some founders also start with an empty directory.
 */
public final class SimulatedLoop {
    /** Runs the simulator's own state machine. */
    static final SimulationOptions OPTIONS = SimulationOptions.defaults()
            .withHosts(LoopHost::new)
            .withNewIds()
            .withConfig(config -> config.asyncStorageWrites(true).applyBeforeSync(true))
            .withDisks((id, dice) -> new WalDisk(id, dice, WalOptions.defaults().onItsOwnThread()));

    private SimulatedLoop() {}

    /**
     * Tests your machine, as {@link SimulationOptions#withService(Supplier, Function, Function, Predicate)} describes. A run
     * also fails if {@link Machine#clear} leaves a part of the state, or if a command changes an earlier capture.
     */
    public static <M extends Machine> SimulationOptions withService(
            Supplier<M> machines,
            Function<RandomGenerator, byte[]> commands,
            Function<RandomGenerator, byte[]> queries,
            Predicate<? super M> invariant) {
        return withStatefulService(
                machines,
                (state, random) -> commands.apply(random),
                (state, random) -> queries.apply(random),
                invariant);
    }

    /**
     * Opens a database, or creates it, with all its files in a folder.
     *
     * @param <D> its class
     */
    @FunctionalInterface
    public interface Opener<D> {
        /** Returns the open database. */
        D open(Path folder) throws Exception;
    }

    /**
     * Tests your database on real files, under a loop that crashes about ten times. Each start gets the files of an earlier
     * moment: between two batches, at the last command of one, or inside of what that batch has appended to one file. The
     * database must answer as one that gets each command alone, and never crashes.
     *
     * @param queries should show each part of the state
     * @throws AssertionError with the seed and the cause, such as a position that is not stored atomically
     */
    @SuppressWarnings("try") // The close of a database may throw anything.
    public static <D extends Database & AutoCloseable> void checkDatabase(
            long seed,
            Opener<D> opener,
            Function<RandomGenerator, byte[]> commands,
            Function<RandomGenerator, byte[]> queries) {
        try {
            new DatabaseRun<>(seed, opener).run(commands, queries);
        } catch (Throwable e) {
            throw new AssertionError("seed " + seed + ": " + (e instanceof AssertionError ? e.getMessage() : e), e);
        }
    }

    /**
     * Returns hosts that each run a loop and a program of yours, for {@link SimulationOptions#withHostsOfRun}. The function is
     * called at each start of a process.
     */
    public static Host.Factory hosts(Function<Site, Program> programs) {
        return site -> new LoopHost(site, programs.apply(site));
    }

    /** Does the same as {@link #withService}, with the generators of {@link SimulationOptions#withStatefulService}. */
    public static <M extends Machine> SimulationOptions withStatefulService(
            Supplier<M> machines,
            BiFunction<? super M, RandomGenerator, byte[]> commands,
            BiFunction<? super M, RandomGenerator, byte[]> queries,
            Predicate<? super M> invariant) {
        Service<M> service = new Service<>(machines, commands, queries);
        return OPTIONS.withStatefulService(
                service::newInstance,
                (instance, random) -> commands.apply(instance.machine, random),
                (instance, random) -> queries.apply(instance.machine, random),
                instance -> invariant.test(instance.machine));
    }
}
