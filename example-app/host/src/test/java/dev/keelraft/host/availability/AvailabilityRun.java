package dev.keelraft.host.availability;

import static java.util.Objects.requireNonNull;

import dev.keelraft.host.GroupStatus;
import dev.keelraft.host.ToolRequests;
import dev.keelraft.host.fixtures.RealFiles;
import dev.keelraft.host.fixtures.SqlitePath;
import dev.keelraft.host.fixtures.VirtualHosts;
import dev.keelraft.model.Message;
import dev.keelraft.simulator.internal.VirtualNetwork;
import dev.keelraft.testkit.Dice;
import java.io.IOException;
import java.util.ArrayList;
import java.util.Collections;
import java.util.Comparator;
import java.util.EnumSet;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.Random;
import java.util.Set;
import java.util.TreeMap;
import java.util.function.BooleanSupplier;
import java.util.function.Function;
import java.util.function.Supplier;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * One seeded run of the simulation of availability, on whole hosts in virtual time.
 *
 * <p>A story of faults and of an operator's actions comes first. Then only a <b>core</b> is healed: for each group a
 * majority of the voters that together has the state and all committed entries ({@link Logs}). All other processes stay
 * broken permanently ({@link Faults}). The groups must serve all the same, and each member must tell the truth about
 * its health ({@link Demands}). During the whole run, {@link History} checks safety, and {@link Operator} checks the
 * changes of the members.
 *
 * <p>The model is the mode of TigerBeetle's simulator for liveness.
 */
final class AvailabilityRun {
    /** A process needs 16 groups to let them quiesce. */
    private static final int MANY_GROUPS = 20;

    /** The remote client has connections to so many ids. No step needs more than a quarter of them. */
    private static final int MOST_SERVERS = 48;

    final Dice dice;
    final VirtualHosts hosts;
    final VirtualNetwork network;
    final Clients clients;
    final Faults faults;
    final Operator operator;
    final long snapshotLogBytes;
    final RealFiles files = new RealFiles();

    /** Whether the groups on the disk are in keel-sqlite. */
    final SqlitePath sqlite;

    /** Whether the operator sends the requests of keel-tool, where it has one, and does not call the API. */
    final boolean usesTool;

    private final Set<Theme> themes = EnumSet.noneOf(Theme.class);
    private final Map<Long, Server> servers = new TreeMap<>();
    private final Map<Long, History> histories = new TreeMap<>();
    private final List<String> story = new ArrayList<>();
    private @Nullable AssertionError violation;

    /** Prepares a run with some of these themes. */
    AvailabilityRun(long seed, Set<Theme> allowed) {
        dice = new Dice(seed);
        hosts = new VirtualHosts(dice.nextLong(), options -> options) {
            @Override
            protected void left(Message message) {}
        };
        network = hosts.network;
        network.watchSnapshots((message, group) -> divergenceOf(group).ifPresent(each -> each.snapshotLeft(message)));
        List<Theme> possible = shuffled(List.copyOf(allowed));
        themes.addAll(possible.subList(0, Math.min(possible.size(), dice.between(1, 4))));
        // These runs take five times as long.
        themes.removeIf(theme -> theme == Theme.MANY_GROUPS && possible.size() > 1 && dice.chance(600));
        snapshotLogBytes = any(List.of(300, 1_500, 1 << 20));
        // Many databases are slow, and a difference is planted in the ledger's own digest.
        Set<Theme> withoutSqlite = EnumSet.of(Theme.MANY_GROUPS, Theme.DIFFERENCE);
        sqlite = SqlitePath.of(seed, Collections.disjoint(themes, withoutSqlite));
        if (sqlite != SqlitePath.NONE) {
            themes.removeAll(withoutSqlite);
            // Migrations need new code.
            if (allowed.contains(Theme.OLD_CODE)) {
                themes.add(Theme.OLD_CODE);
            }
        }
        usesTool = seed % 3 == 0;
        clients = new Clients(this);
        faults = new Faults(this);
        operator = new Operator(this);
    }

    /** Runs, and returns the story. Throws at the first violation, with the story. */
    List<String> run() {
        try (files) {
            found();
            for (int steps = dice.between(2, 9); steps > 0 && servers.size() < MOST_SERVERS; steps--) {
                step();
                pass(dice.between(0, dice.nextBoolean() ? 200 : 2_500));
            }
            healOnlyCore();
            return story;
        } catch (IOException | RuntimeException | AssertionError e) {
            throw new AssertionError(
                    e.getMessage() + "\nThe story, about " + themes + ":\n" + String.join("\n", story) + "\nAt "
                            + network.millis() + " ms:" + this,
                    e);
        }
    }

    private void found() {
        int count = has(Theme.MANY_GROUPS) ? MANY_GROUPS : dice.between(1, has(Theme.MOVES) ? 6 : 2);
        for (long group = 1; group <= count; group++) {
            histories.put(
                    group,
                    new History(
                            group,
                            (group == 1 && (has(Theme.LOST_STORES) || sqlite != SqlitePath.NONE)) || dice.nextBoolean(),
                            this::fail));
        }
        int size = has(Theme.SOLE_FOUNDER) ? 1 : any(List.of(3, 3, 3, 3, 4, 5));
        List<Server> founders = Stream.generate(this::newServer).limit(size).toList();
        note("the members " + configureFounders(founders).keySet() + " found " + count + " groups");
        if (has(Theme.OLD_CODE) && dice.chance(300)) {
            founders.get(0).codeVersion = 1;
        }
        founders.forEach(Server::start);
        await(
                10_000,
                () -> histories().stream()
                        .allMatch(history -> history(history.group).voters().size() == size));
        clients.begin();
        for (int grown = size; grown < 3; grown++) {
            Server server = operator.newcomer(histories());
            histories().forEach(history -> operator.insist(history, Operator.Change.add(server.id)));
        }
        if (dice.chance(800)) {
            calm();
        }
    }

    private void step() {
        if (themes.isEmpty() || dice.chance(400)) {
            if (dice.chance(200)) {
                faults.heal();
            } else {
                faults.strike();
            }
            return;
        }
        History history = any(histories());
        switch (any(List.copyOf(themes))) {
            case NEW_MEMBERS, OLD_FORMATS -> operator.changeSomething(history);
            case ABSENT_MEMBERS -> operator.addAbsent(history);
            case OLD_CODE -> changeCode(history);
            case USED_IDS -> operator.useIdAgain(history);
            case REMOVAL_WHILE_DOWN -> operator.removeWhileDown(history);
            case LAGGING_CALLS -> operator.callLagging(history);
            case LOST_STORES -> new Losses(this).loseStore();
            case WIPED_MEMBERS -> new Losses(this).wipe();
            case SOLE_FOUNDER -> new Losses(this).wipeSoleFounder();
            case DIFFERENCE -> new Losses(this).differ();
            case RESCUE -> new Disasters(this).rescue();
            case RESTORE -> new Disasters(this).restore();
            case MANY_GROUPS -> letGroupsQuiesce();
            case MOVES -> new Moves(this).moveGroups();
        }
    }

    private void changeCode(History history) {
        Server server = any(servers());
        if (server.codeVersion == 1 && server.isUp()) {
            note(server + " restarts with new code");
            server.codeVersion = 2;
            server.restart();
            server.group(history.group).ifPresent(group -> {
                note("the operator asks " + server + " for version 2");
                var _ = usesTool ? ToolRequests.send(server.host(), "raise", history.group, 2) : group.raiseVersion(2);
            });
        } else {
            operator.addWithOldCode(history);
        }
    }

    private void letGroupsQuiesce() {
        note("the clients pause");
        clients.isPaused = true;
        pass(dice.between(500, 3_000));
        faults.strike();
        clients.isPaused = dice.nextBoolean();
    }

    /** Ends all faults that can end, and demands that all members serve that can. */
    void calm() {
        faults.heal();
        Demands demands = new Demands(
                this,
                servers().stream().filter(server -> !server.isLost).toList(),
                servers().stream().filter(server -> server.isSupervised).toList());
        demands.service();
    }

    private void healOnlyCore() {
        Logs logs = logs();
        List<Server> core = new ArrayList<>(
                servers().stream().filter(server -> !server.isLost).toList());
        require(logs.isCore(core), "the changes of the members have left no core", () -> "among " + core);
        for (Server server : shuffled(core)) {
            if (logs.isCore(core.stream().filter(other -> other != server).toList())) {
                core.remove(server);
            }
        }
        Demands demands = new Demands(this, core, faults.leaveOnly(core));
        Runnable remoteService = demands.remoteService();
        demands.service();
        remoteService.run();
        note("all groups serve");
        demands.health();
        if (usesTool) {
            demands.members();
        }
        pass(0);
    }

    /**
     * Returns the logs, when the disks have all that the processes know, and no change of the members is on its way.
     */
    Logs logs() {
        faults.resume();
        pass(300);
        return new Logs(this);
    }

    // What the parts of a run share

    boolean has(Theme theme) {
        return themes.contains(theme);
    }

    Server newServer() {
        Server server = new Server(this, servers.size() + 1);
        servers.put(server.id, server);
        return server;
    }

    /** Lets some processes found all groups, and returns their addresses. */
    Map<Long, String> configureFounders(List<Server> founders) {
        Map<Long, String> addresses = new TreeMap<>();
        founders.forEach(founder -> addresses.put(founder.id, VirtualHosts.address(founder.id)));
        founders.forEach(founder -> histories
                .keySet()
                .forEach(group -> founder.configuration.put(group, new Server.Start(true, addresses))));
        return addresses;
    }

    /** Returns the addresses with which a process joins a group. */
    Map<Long, String> addressesFor(Server server, History history) {
        Map<Long, String> addresses = new TreeMap<>(Map.of(server.id, VirtualHosts.address(server.id)));
        history(history.group).members().forEach(id -> addresses.put(id, VirtualHosts.address(id)));
        return addresses;
    }

    List<Server> servers() {
        return List.copyOf(servers.values());
    }

    Optional<Server> server(long id) {
        return Optional.ofNullable(servers.get(id));
    }

    List<History> histories() {
        return List.copyOf(histories.values());
    }

    /** Returns the history of a group, with its members as they are now. */
    History history(long group) {
        History history = requireNonNull(histories.get(group));
        servers.values().forEach(server -> server.show(history));
        return history;
    }

    List<Server> membersOf(History history) {
        return history(history.group).members().stream()
                .map(id -> server(id).orElseThrow())
                .toList();
    }

    /** Returns the process that takes itself for the leader, with the highest term. */
    Optional<Server> leaderOf(History history) {
        Function<Server, GroupStatus> status =
                server -> server.group(history.group).orElseThrow().status();
        return servers.values().stream()
                .filter(server -> !server.isOutsideOfHistory
                        && server.runs(history.group)
                        && status.apply(server).leader() == server.id)
                .max(Comparator.comparingLong(server -> status.apply(server).term()));
    }

    Optional<Divergence> divergenceOf(long group) {
        return Optional.ofNullable(requireNonNull(histories.get(group)).divergence);
    }

    <T> T any(List<T> some) {
        return some.get(dice.nextInt(some.size()));
    }

    <T> List<T> shuffled(List<T> some) {
        List<T> copy = new ArrayList<>(some);
        Collections.shuffle(copy, new Random(dice.nextLong()));
        return copy;
    }

    void note(String line) {
        story.add(String.format(Locale.ROOT, "%7d ms  %s", network.millis(), line));
    }

    /** Notes a violation, which the next wait throws. A callback cannot throw it, because the host would catch it. */
    void fail(AssertionError found) {
        violation = violation == null ? found : violation;
    }

    void fail(String problem) {
        fail(new AssertionError(problem));
    }

    void require(boolean holds, String rule, Supplier<String> detail) {
        if (!holds) {
            fail(rule + ": " + detail.get());
        }
    }

    /** Lets time pass until a condition holds, and returns whether it does. */
    boolean await(long mostMillis, BooleanSupplier condition) {
        boolean holds = network.runUntil(mostMillis, () -> violation != null || condition.getAsBoolean());
        if (violation != null) {
            throw violation;
        }
        return holds;
    }

    void pass(long millis) {
        await(millis, () -> false);
    }

    @Override
    public String toString() {
        StringBuilder text = new StringBuilder();
        for (History history : histories()) {
            text.append("\n  ").append(history);
            for (Server server : servers()) {
                server.group(history.group).ifPresent(group -> {
                    GroupStatus status = group.status();
                    text.append("\n    " + server + ": term " + status.term() + ", leader " + status.leader()
                            + ", commit " + status.commitIndex() + ", applied " + status.appliedIndex() + ", members "
                            + status.members().stream()
                                    .map(member -> member.id() + (member.isVoter() ? "" : " (learner)"))
                                    .toList()
                            + (server.runs(history.group) ? "" : ", ended"));
                });
            }
        }
        return text.toString();
    }
}
