package dev.keelraft.simulator;

import static java.util.Objects.requireNonNull;

import dev.keelraft.host.DigestingStateMachine;
import dev.keelraft.host.DiskStateMachine;
import dev.keelraft.host.LeaderJob;
import dev.keelraft.host.RaftGroup;
import dev.keelraft.host.RaftHost;
import dev.keelraft.host.StateMachine;
import dev.keelraft.testkit.RunPage;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.Function;
import java.util.function.Predicate;
import java.util.function.Supplier;
import java.util.random.RandomGenerator;

/**
 * Tests a state machine by deterministic simulation: it runs three real hosts in virtual time, and injects crashes,
 * network partitions and member replacements. Each <i>run</i> derives its commands and faults from one seed. At the end
 * of each run, one member stays broken, and the other two must still serve requests.
 *
 * <pre>{@code
 * GroupSimulation.onDisk(Bank::new)
 *         .commands(random -> transfer(random))
 *         .invariant("no money is lost", bank -> bank.total() == 0)
 *         .run(20);
 * }</pre>
 *
 * <p>A run that passes prints nothing, and a run that fails throws a {@link SimulationFailure}. Instances are
 * immutable: each configuration method returns a new simulation, and several threads may run the same one concurrently.
 *
 * @param <M> the type of the state machine
 */
public final class GroupSimulation<M extends StateMachine> {
    /** The name of the system property that makes {@link #run} run only the given seed, to reproduce a failure. */
    public static final String SEED = "keel.seed";

    private final Service<M> service;
    private final Optional<Function<RandomGenerator, byte[]>> commands;
    private final boolean checksFiles;
    private final Path pages;

    /**
     * Statistics of the runs of a simulation.
     *
     * @param runs how many seeds were run
     * @param commands how many commands the groups have executed
     * @param restarts how many times a member was restarted
     * @param snapshots how many snapshots members have restored
     * @param isSyncChecked whether the simulator observed that {@link DiskStateMachine#sync} writes to the disk, which
     *     it can observe only on Linux
     */
    public record Summary(int runs, long commands, long restarts, long snapshots, boolean isSyncChecked) {}

    private GroupSimulation(
            Service<M> service, Optional<Function<RandomGenerator, byte[]>> commands, boolean checksFiles, Path pages) {
        this.service = service;
        this.commands = commands;
        this.checksFiles = checksFiles;
        this.pages = pages;
    }

    private GroupSimulation(Service.Maker<M> maker, boolean isOnDisk) {
        this(
                new Service<>(maker, isOnDisk, Map.of(), Optional.empty(), Optional.empty(), Jobs.none()),
                Optional.empty(),
                true,
                Path.of("target", "simulations"));
    }

    /** Returns a simulation of a state machine on the heap, as {@link RaftHost#group(long, Supplier, Map)} runs it. */
    public static <M extends StateMachine> GroupSimulation<M> of(Supplier<M> machines) {
        requireNonNull(machines, "machines");
        return new GroupSimulation<>(directory -> machines.get(), false);
    }

    /**
     * Returns a simulation of a state machine on disk, as {@link RaftHost#groupOnDisk} runs it. The stores use real
     * directories.
     */
    public static <M extends DiskStateMachine> GroupSimulation<M> onDisk(DiskStateMachine.Opener<M> opener) {
        return new GroupSimulation<M>(requireNonNull(opener, "opener")::open, true);
    }

    /**
     * Returns a simulation that uses the given command generator, which every simulation needs. A run has about a
     * hundred commands. Make them conflict with each other: use only a few keys, and include commands that the state
     * machine rejects.
     *
     * @param generator generates one command, and uses no randomness other than its argument
     */
    public GroupSimulation<M> commands(Function<RandomGenerator, byte[]> generator) {
        return new GroupSimulation<>(service, Optional.of(requireNonNull(generator, "generator")), checksFiles, pages);
    }

    /**
     * Returns a simulation that also checks the given invariant. An invariant must hold for the empty state, and after
     * any commands in any order.
     *
     * @param name the name of the invariant in the failure message
     * @param holds checks the invariant, without changing the state. It may also throw, like an assertion
     */
    public GroupSimulation<M> invariant(String name, Predicate<M> holds) {
        return new GroupSimulation<>(
                service.with(requireNonNull(name, "name"), requireNonNull(holds, "holds")),
                commands,
                checksFiles,
                pages);
    }

    /**
     * Returns a simulation in which each member {@linkplain RaftGroup#whileLeading registers} a leader job, and in which processes are also paused.
     * The job runs in virtual time. It may block on the futures of its group and of its {@link dev.keelraft.host.Leadership}, one at a time, and must take its time
     * from {@link dev.keelraft.host.Leadership#nanoTime}. A run fails if the job sleeps, or throws anything but a failed request during its term.
     *
     * @param job creates the job at each start of a member. Members with {@linkplain #upgradingFrom old code} run no job
     */
    public GroupSimulation<M> whileLeading(Function<RaftGroup<M>, LeaderJob> job) {
        return new GroupSimulation<>(
                service.with(service.jobs().with(requireNonNull(job, "job"))), commands, checksFiles, pages);
    }

    /**
     * Returns a simulation that also checks a goal of the leader jobs, such as "all entries expire". The state must reach the goal within two virtual minutes after
     * the clients' last command.
     *
     * @param name the name of the goal in the failure message
     * @param holds checks the goal, without changing the state
     */
    public GroupSimulation<M> eventually(String name, Predicate<M> holds) {
        return new GroupSimulation<>(
                service.with(service.jobs().with(requireNonNull(name, "name"), requireNonNull(holds, "holds"))),
                commands,
                checksFiles,
                pages);
    }

    /**
     * Returns a simulation that compares states through the given view. By default, the simulation compares the
     * {@linkplain DigestingStateMachine#digest digests} if the state machine has them, and otherwise the bytes of
     * snapshots, ignoring their order.
     *
     * @param view returns a value that is equal for equal states, and that later commands do not change
     */
    public GroupSimulation<M> comparing(Function<M, ?> view) {
        return new GroupSimulation<>(service.comparing(requireNonNull(view, "view")), commands, checksFiles, pages);
    }

    /**
     * Returns a simulation that skips the file checks. These checks inspect the files of a store before the first run,
     * to verify that a commit is atomic and that a sync reaches the disk. They can fail wrongly for a store that
     * commits several data files through a journal that it then deletes, or that keeps its data on a server.
     */
    public GroupSimulation<M> trustingFiles() {
        return new GroupSimulation<>(service, commands, false, pages);
    }

    /**
     * Returns a simulation that writes the HTML page of a failure into the given directory. Default:
     * {@code target/simulations}.
     */
    public GroupSimulation<M> pagesIn(Path directory) {
        return new GroupSimulation<>(service, commands, checksFiles, requireNonNull(directory, "directory"));
    }

    /**
     * Returns a simulation of a rolling upgrade, in which the initial members run the old code until their first
     * restart. For the old version, the new code must return the same results as the old code, and it must be able to
     * open what the old code has stored. So a run fails if new behaviour does not wait for
     * {@link dev.keelraft.host.VersionedStateMachine#useVersion}.
     *
     * @param oldCode creates the old state machine
     */
    public GroupSimulation<M> upgradingFrom(Supplier<? extends StateMachine> oldCode) {
        requireNonNull(oldCode, "oldCode");
        return new GroupSimulation<>(service.upgradingFrom(directory -> oldCode.get()), commands, checksFiles, pages);
    }

    /** Returns a simulation of a rolling upgrade like {@link #upgradingFrom(Supplier)}, for a state machine on disk. */
    public GroupSimulation<M> upgradingFromStore(DiskStateMachine.Opener<?> oldCode) {
        return new GroupSimulation<>(
                service.upgradingFrom(requireNonNull(oldCode, "oldCode")::open), commands, checksFiles, pages);
    }

    /**
     * Runs the seeds from 1 to {@code runs}. If the system property {@value #SEED} is set, runs only that seed.
     *
     * @param runs the number of seeds; at least 1
     * @throws SimulationFailure at the first seed that violates a rule
     */
    public Summary run(int runs) {
        if (runs < 1) {
            throw new IllegalArgumentException("runs must be at least 1: " + runs);
        }
        String only = System.getProperty(SEED, "").strip();
        try {
            return only.isEmpty() ? run(1, runs) : run(Long.parseLong(only), 1);
        } catch (NumberFormatException e) {
            throw new IllegalArgumentException("the system property " + SEED + " is not a number: " + only, e);
        }
    }

    /**
     * Runs one seed, for example one that jqwik has generated.
     *
     * @throws SimulationFailure if the run violates a rule
     */
    public Summary runSeed(long seed) {
        return run(seed, 1);
    }

    private Summary run(long first, int runs) {
        Function<RandomGenerator, byte[]> generator = commands.orElseThrow(() -> new IllegalStateException(
                "the simulation has no commands: call GroupSimulation.commands, and use what it returns"));
        long executed = 0;
        long restarts = 0;
        long snapshots = 0;
        boolean isSyncChecked = false;
        Quiet.begin();
        try {
            for (int i = 0; i < runs; i++) {
                Story story = Story.of(
                        first + i,
                        generator,
                        service.isOnDisk(),
                        !service.jobs().makers().isEmpty());
                if (i == 0 && service.isOnDisk() && checksFiles) {
                    isSyncChecked = checkFiles(story);
                }
                Run.Result result = Run.of(service, story, Optional.empty());
                if (result.problem().isPresent()) {
                    throw failure(story, result.problem().get());
                }
                executed += result.commands();
                restarts += result.restarts();
                snapshots += result.snapshots();
            }
        } finally {
            Quiet.end();
        }
        return new Summary(runs, executed, restarts, snapshots, isSyncChecked);
    }

    private boolean checkFiles(Story story) {
        try {
            return FileChecks.run(service, story.commands(), pages);
        } catch (Problem problem) {
            throw new SimulationFailure(story.seed(), problem, List.of(), Optional.empty());
        }
    }

    /* A state machine that is not deterministic may pass the same story the next time. */
    private SimulationFailure failure(Story whole, Problem first) {
        // Each further try would wait again.
        if (first.breaks(JobThread.BLOCKS)) {
            return new SimulationFailure(whole.seed(), first, List.of(), Optional.empty());
        }
        Problem[] last = {first};
        Story shortest = whole.shortest(story -> {
            Optional<Problem> again = Run.of(service, story, Optional.empty()).problem();
            again.filter(first::isLike).ifPresent(problem -> last[0] = problem);
            return again.filter(first::isLike).isPresent();
        });
        RunPage page = new RunPage();
        Problem problem = Run.of(service, shortest, Optional.of(page))
                .problem()
                .filter(first::isLike)
                .orElse(last[0]);
        return new SimulationFailure(whole.seed(), problem, shortest.lines(), write(page, shortest, problem));
    }

    private Optional<Path> write(RunPage page, Story story, Problem problem) {
        String html = page.html(
                "Keel simulation, seed " + story.seed(),
                problem.getMessage() + "\n" + String.join("\n", story.lines()));
        try {
            // Several tests can fail with one seed.
            String name = "seed-" + story.seed() + "-" + Integer.toHexString(html.hashCode()) + ".html";
            return Optional.of(Files.writeString(Files.createDirectories(pages).resolve(name), html)
                    .toAbsolutePath());
        } catch (IOException e) {
            problem.addSuppressed(e);
            return Optional.empty();
        }
    }
}
