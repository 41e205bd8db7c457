package dev.keelraft.testkit;

import dev.keelraft.RaftConfig;
import java.util.EnumSet;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.function.BiFunction;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.function.Predicate;
import java.util.function.Supplier;
import java.util.random.RandomGenerator;
import java.util.stream.Stream;

/** Settings of a simulation. Immutable: each {@code with} method returns a changed copy. */
public final class SimulationOptions implements Cloneable {
    private Supplier<Host.Factory> hosts =
            () -> site -> site.config().asyncStorageWrites() ? new PipelinedHost(site) : new SerialHost(site);
    private SimulatedDisk.Factory disks = (member, dice) -> new MemoryDisk();
    private boolean hasOwnHosts;
    private boolean hasOwnDisks;
    private boolean hasOwnConfig;
    private Optional<Supplier<StateMachine>> machines = Optional.empty();
    private Optional<Function<Names, Instance>> service = Optional.empty();
    private Consumer<RaftConfig.Builder> configure = builder -> {};
    private Function<Dice, HostChoices> choices = HostChoices::draw;
    private Set<Fault.Kind> kinds = EnumSet.allOf(Fault.Kind.class);
    private Names names = Names.NONE;
    private Runnable cleanup = () -> {};
    private int members;
    private int clients = -1;
    private int thinkMillis;
    private long millis = 30_000;
    private int tickMillis = 100;
    private int faultsPerMinute = 60;
    private boolean guarantees = true;
    private boolean trace;
    private boolean usesIdsAgain = true;

    /** The arguments that give {@link SimulationMain} these options; empty if it has no such arguments. */
    private Optional<String> arguments = Optional.of("");

    private SimulationOptions() {}

    /**
     * Returns the default settings: the host loops, log and state machine of this package, groups of all sizes, and 30
     * seconds with about one fault per second before the recovery.
     */
    public static SimulationOptions defaults() {
        return new SimulationOptions();
    }

    private SimulationOptions with(String argument, Consumer<SimulationOptions> change) {
        SimulationOptions copy = with(change);
        copy.arguments = arguments.map(before -> before + argument);
        return copy;
    }

    private SimulationOptions with(Consumer<SimulationOptions> change) {
        try {
            SimulationOptions copy = (SimulationOptions) clone();
            change.accept(copy);
            copy.arguments = Optional.empty();
            return copy;
        } catch (CloneNotSupportedException e) {
            throw new AssertionError(e);
        }
    }

    /**
     * Tests another host loop; the default is {@link SerialHost} or {@link PipelinedHost}, drawn for each member. The seed
     * also draws {@code asyncStorageWrites}: fix it with {@link #withConfig}, unless your host supports both values.
     */
    public SimulationOptions withHosts(Host.Factory factory) {
        return withHostsOfRun(() -> factory);
    }

    /**
     * Tests another host loop whose hosts share state, such as a record of all acknowledgements. Each run gets its own
     * factory, because a failed run is repeated to find the smallest schedule, and the runs must not influence each
     * other.
     */
    public SimulationOptions withHostsOfRun(Supplier<Host.Factory> factories) {
        return with(options -> {
            options.hosts = factories;
            options.hasOwnHosts = true;
        });
    }

    /** Tests another log; the default is {@link MemoryDisk}. */
    public SimulationOptions withDisks(SimulatedDisk.Factory factory) {
        return with(options -> {
            options.disks = factory;
            options.hasOwnDisks = true;
        });
    }

    /**
     * Tests another state machine, which must understand the commands and questions of {@link Registers}. Each process
     * gets its own. For a state machine with other commands, use {@link #withService}.
     */
    public SimulationOptions withMachines(Supplier<StateMachine> factory) {
        return with(options -> {
            options.machines = Optional.of(factory);
            options.service = Optional.empty();
        });
    }

    /**
     * Tests a state machine with commands of its own. It needs no model: members, restored snapshots, answers and reads must
     * agree with a replay of the committed log on another instance. A host gets its state machine from {@link Site#machine}.
     *
     * <p>Clients may send a command again, as after a timeout. The replay then executes it again too; use an invariant to
     * test that this does no harm.
     *
     * @param machines makes a new, empty state machine. Its snapshots may have any format
     * @param commands generates a command of at least one byte, only from the given random numbers
     * @param queries generates a question for {@link StateMachine#query}. A part of the state that no answer, query or
     *     invariant shows is not tested
     */
    public SimulationOptions withService(
            Supplier<? extends StateMachine> machines,
            Function<RandomGenerator, byte[]> commands,
            Function<RandomGenerator, byte[]> queries) {
        return withService(machines, commands, queries, machine -> true);
    }

    /**
     * Does the same as {@link #withService(Supplier, Function, Function)}, and checks a rule of the service.
     *
     * @param invariant must hold in the empty state, after each command, and after a restore. It may also throw an
     *     {@code AssertionError}
     */
    public <M extends StateMachine> SimulationOptions withService(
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
     * Does the same as {@link #withService(Supplier, Function, Function, Predicate)}, with generators that see a state of the
     * service. So a command can use a token or an id that an earlier one has created.
     *
     * @param commands gets an instance with all commands that were applied so far, which it must not change. Other commands
     *     may come before the generated one, so its token may be outdated by then
     * @param queries gets the same instance
     */
    public <M extends StateMachine> SimulationOptions withStatefulService(
            Supplier<M> machines,
            BiFunction<? super M, RandomGenerator, byte[]> commands,
            BiFunction<? super M, RandomGenerator, byte[]> queries,
            Predicate<? super M> invariant) {
        Function<Names, Instance> instances = names -> {
            M machine = Instance.call(
                    () -> "making a state machine",
                    () -> Objects.requireNonNull(machines.get(), "the state machine is null"));
            return new Instance(
                    machine,
                    () -> invariant.test(machine),
                    random -> commands.apply(machine, random),
                    random -> queries.apply(machine, random),
                    names);
        };
        return with(options -> {
            options.service = Optional.of(instances);
            options.machines = Optional.empty();
        });
    }

    /**
     * Lets reports show the binary commands, questions and answers of a service by name. Bytes for which a function throws appear
     * as they would without it.
     *
     * @param requests gets a command or a question
     */
    public SimulationOptions withNames(Function<byte[], String> requests, Function<byte[], String> answers) {
        return with(options -> options.names = new Names(requests, answers));
    }

    /** Changes the drawn settings of every node. */
    public SimulationOptions withConfig(Consumer<RaftConfig.Builder> change) {
        return with(options -> {
            options.configure = change;
            options.hasOwnConfig = true;
        });
    }

    /** Sets the choices of all hosts; by default each run draws them. */
    public SimulationOptions withHostChoices(HostChoices same) {
        Consumer<SimulationOptions> change = options -> options.choices = dice -> same;
        return same.equals(HostChoices.CAREFUL) ? with(" --hosts careful", change) : with(change);
    }

    /** Uses only these kinds of faults. Without those that change members or replace disks, the members stay fixed. */
    public SimulationOptions withKinds(Set<Fault.Kind> some) {
        Set<Fault.Kind> copy = EnumSet.copyOf(some);
        return with(options -> options.kinds = copy);
    }

    /** Gives each replaced disk a new id, for a host that never uses an id again. The members then have no incarnations. */
    public SimulationOptions withNewIds() {
        return with(options -> options.usesIdsAgain = false);
    }

    /** Sets the number of initial members; 0, the default, draws 1 to 5. */
    public SimulationOptions withMembers(int count) {
        return with(" --members " + count, options -> options.members = count);
    }

    /** Sets the number of clients; negative, the default, draws it. */
    public SimulationOptions withClients(int count) {
        return with(" --clients " + count, options -> options.clients = count);
    }

    /** Sets the longest pause of a client between two requests, in milliseconds; 0, the default, draws up to 1,000. */
    public SimulationOptions withThinkMillis(int time) {
        return with(options -> options.thinkMillis = time);
    }

    /** Sets how long faults occur, in milliseconds of virtual time; then the group must recover. */
    public SimulationOptions withMillis(long time) {
        return with(" --millis " + time, options -> options.millis = time);
    }

    /** Sets the length of a tick, in milliseconds. */
    public SimulationOptions withTickMillis(int time) {
        return with(options -> options.tickMillis = time);
    }

    /** Sets the average number of faults per minute of virtual time; 0 for none. */
    public SimulationOptions withFaultsPerMinute(int faults) {
        return with(" --faults " + faults, options -> options.faultsPerMinute = faults);
    }

    /**
     * Checks only consequences: a message that leaves before the disk holds what it guarantees, or a read without a
     * confirmed leader, is then no violation by itself.
     */
    public SimulationOptions withoutPromises() {
        return with(options -> options.guarantees = false);
    }

    /** Records all events for {@link Report#picture()}. */
    public SimulationOptions withTrace() {
        return with("", options -> options.trace = true);
    }

    /**
     * Frees what state machines or hosts hold outside the heap: the simulator makes many of them, and closes none.
     *
     * @param action runs at least once after each run, also after a failure, on the thread of the run. The simulator then
     *     no longer uses any state machine or host that it has made on this thread
     */
    public SimulationOptions withCleanup(Runnable action) {
        return with(options -> options.cleanup = action);
    }

    Names names() {
        return names;
    }

    Runnable cleanup() {
        return cleanup;
    }

    Optional<String> arguments() {
        return arguments;
    }

    Supplier<Host.Factory> hosts() {
        return hosts;
    }

    SimulatedDisk.Factory disks() {
        return disks;
    }

    boolean hasOwnHosts() {
        return hasOwnHosts;
    }

    Optional<Function<Names, Instance>> service() {
        return service;
    }

    Optional<Supplier<StateMachine>> machines() {
        return machines;
    }

    /** Returns whether the run tests only the kernel: no host, log, state machine or setting is the caller's. */
    boolean testsOnlyKernel() {
        return !hasOwnHosts && !hasOwnDisks && !hasOwnConfig && machines.isEmpty() && service.isEmpty();
    }

    boolean hasOwnConfig() {
        return hasOwnConfig;
    }

    Consumer<RaftConfig.Builder> configure() {
        return configure;
    }

    Function<Dice, HostChoices> choices() {
        return choices;
    }

    Set<Fault.Kind> kinds() {
        return kinds;
    }

    boolean changesMembers() {
        return Stream.of(
                        Fault.Kind.WIPE,
                        Fault.Kind.BACKUP,
                        Fault.Kind.ADD_MEMBER,
                        Fault.Kind.PROMOTE,
                        Fault.Kind.DEMOTE,
                        Fault.Kind.REMOVE,
                        Fault.Kind.REMOVE_LEADER,
                        Fault.Kind.JOINT_CHANGE)
                .anyMatch(kinds::contains);
    }

    boolean usesIdsAgain() {
        return usesIdsAgain;
    }

    int members() {
        return members;
    }

    int clients() {
        return clients;
    }

    int thinkMillis() {
        return thinkMillis;
    }

    long millis() {
        return millis;
    }

    int tickMillis() {
        return tickMillis;
    }

    /** Applies an option of {@link SimulationMain}, whose name has no hyphens here. */
    SimulationOptions withArgument(String name, String value) {
        return switch (name) {
            case "members" -> withMembers(Integer.parseInt(value));
            case "clients" -> withClients(Integer.parseInt(value));
            case "millis" -> withMillis(Long.parseLong(value));
            case "faults" -> withFaultsPerMinute(Integer.parseInt(value));
            case "hosts" ->
                switch (value) {
                    case "careful" -> withHostChoices(HostChoices.CAREFUL);
                    case "drawn" -> this;
                    default ->
                        throw new IllegalArgumentException(
                                "invalid value of --hosts: " + value + "; expected careful or drawn");
                };
            default -> throw new IllegalArgumentException("unknown option: " + name);
        };
    }

    int faultsPerMinute() {
        return faultsPerMinute;
    }

    boolean checkGuarantees() {
        return guarantees;
    }

    boolean trace() {
        return trace;
    }
}
