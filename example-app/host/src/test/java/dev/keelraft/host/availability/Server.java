package dev.keelraft.host.availability;

import static java.util.Objects.requireNonNull;

import dev.keelraft.host.DiskStateMachine;
import dev.keelraft.host.HostListener;
import dev.keelraft.host.HostOptions;
import dev.keelraft.host.MemberRemovedException;
import dev.keelraft.host.RaftGroup;
import dev.keelraft.host.RaftHost;
import dev.keelraft.host.fixtures.SqlitePath;
import dev.keelraft.host.fixtures.VirtualHosts;
import dev.keelraft.host.internal.client.Service;
import dev.keelraft.host.internal.disk.StoreDirectories;
import dev.keelraft.host.internal.member.HostAccess;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.function.Supplier;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * A process with a whole host, and the application around it. The application starts the groups of its configuration
 * and those that the host names, and may delete a group from which it is removed.
 */
final class Server {
    /** How the application starts a group. */
    record Start(boolean founds, Map<Long, String> members) {}

    final long id;
    final Map<Long, Start> configuration = new TreeMap<>();

    /** The groups of the present start. They may have ended. */
    final Map<Long, RaftGroup<? extends Ledger>> groups = new TreeMap<>();

    /** The groups that the application never starts. */
    final Set<Long> refused = new TreeSet<>();

    /** The groups whose store was deleted, and that have not got a state since. */
    final Set<Long> withoutState = new TreeSet<>();

    /** How many commands of each group this process has executed. */
    final Map<Long, Integer> executed = new TreeMap<>();

    final List<LedgerStore.Contents> stores = new ArrayList<>();
    int codeVersion;
    boolean deletesGroups;
    boolean failsToRestore;

    /** Whether this process never serves again: it never starts, has lost its disk, or was given up. */
    boolean isLost;

    /** Whether it has data that is no part of the history, so that its state machines are not checked. */
    boolean isOutsideOfHistory;

    /** Whether a supervisor restarts it when a group has failed. */
    boolean isSupervised;

    boolean hasClients = true;
    boolean hasHadFullDisk;
    boolean hasRun;

    private final AvailabilityRun run;

    /** The ends that the story has already. A supervisor would fill it with them. */
    private final Set<String> noted = new HashSet<>();

    private @Nullable RaftHost host;
    private @Nullable Service service;

    Server(AvailabilityRun run, long id) {
        this.run = run;
        this.id = id;
        codeVersion = run.has(Theme.OLD_CODE) ? 2 : 1;
        deletesGroups = run.dice.nextBoolean();
    }

    boolean isUp() {
        return host != null;
    }

    RaftHost host() {
        return requireNonNull(host);
    }

    /** Returns what clients in other processes reach; null if they reach nothing. */
    @Nullable
    Service service() {
        return hasClients ? service : null;
    }

    /** Returns a group of the present start; empty if it is not started. */
    Optional<RaftGroup<? extends Ledger>> group(long group) {
        return Optional.ofNullable(groups.get(group));
    }

    boolean runs(long group) {
        return group(group).filter(started -> !started.ended().isDone()).isPresent();
    }

    /** Returns whether this process could serve a group, if it ran and were connected. */
    boolean canServe(History history) {
        return !isLost && !refused.contains(history.group) && codeVersion >= history.version;
    }

    void start() {
        if (isUp()) {
            return;
        }
        run.hosts.disk(id).heal();
        HostOptions.Builder options = HostOptions.builder()
                .snapshotLogBytes(run.snapshotLogBytes)
                .raiseVersionOnRequest(run.has(Theme.OLD_CODE) && id % 4 == 0)
                .holdBackNewFormats(run.has(Theme.OLD_FORMATS))
                .compareStatesEvery(Duration.ofMillis(run.sqlite == SqlitePath.DIRECT ? 500 : 3_000))
                .requestTimeout(Duration.ofSeconds(2))
                .onNewGroup(group -> soon(0, () -> startGroup(group)))
                .listener(new HostListener() {
                    @Override
                    public void snapshotInstalled(long group, long bytes) {
                        withoutState.remove(group);
                        run.divergenceOf(group).ifPresent(divergence -> divergence.installedBy(Server.this));
                    }

                    @Override
                    public void statesDiffer(long group, long index, long member) {
                        run.require(
                                run.divergenceOf(group)
                                        .filter(divergence -> divergence.explainsAlarm(id, index, member))
                                        .isPresent(),
                                "an alarm without a difference",
                                () -> Server.this + " names member " + member + " at index " + index + " of group "
                                        + group);
                    }
                });
        host = run.hosts.start(id, VirtualHosts.address(id), options, this::hostEnded);
        if (run.has(Theme.OLD_FORMATS)) {
            // A new cluster would pass the gate despite holdBackNewFormats.
            HostAccess.partsOf(host).isInNewCluster().set(false);
        }
        service = new Service(id, 1 << 20);
        hasRun = true;
        hasHadFullDisk = false;
        Stream.concat(configuration.keySet().stream(), host.groups().stream())
                .distinct()
                .toList()
                .forEach(this::startGroup);
    }

    /** Runs an action after a time, unless the process has ended by then. */
    private void soon(long millis, Runnable action) {
        RaftHost started = host;
        run.network.in(millis, () -> {
            if (host == started && isUp()) {
                action.run();
            }
        });
    }

    /** Starts a group, unless it is started, or the application refuses it. */
    void startGroup(long group) {
        if (groups.containsKey(group) || refused.contains(group)) {
            return;
        }
        History history = run.history(group);
        Start start = configuration.computeIfAbsent(group, any -> new Start(false, run.addressesFor(this, history)));
        try {
            RaftGroup<? extends Ledger> started = open(history, start);
            groups.put(group, started);
            requireNonNull(service).serve(started, (ledger, query) -> ledger.query());
            var _ = started.ended()
                    .thenAccept(end -> end.ifPresent(failure -> soon(0, () -> {
                        if (groups.get(group) == started) {
                            ended(history, failure);
                        }
                    })));
        } catch (IOException | RuntimeException e) {
            ended(history, e);
        }
    }

    private RaftGroup<? extends Ledger> open(History history, Start start) throws IOException {
        long group = history.group;
        if (history.isOnDisk) {
            return run.sqlite != SqlitePath.NONE
                    ? onDisk(group, start, directory -> new SqliteLedger(run, this, history, directory))
                    : onDisk(group, start, directory -> new LedgerStore(this, history, directory));
        }
        Supplier<Ledger> machines = () -> new Ledger.Digesting(this, history);
        return start.founds
                ? host().group(group, machines, start.members)
                : host().join(group, machines, start.members);
    }

    private <M extends Ledger & DiskStateMachine> RaftGroup<M> onDisk(
            long group, Start start, DiskStateMachine.Opener<M> opener) throws IOException {
        return start.founds
                ? host().groupOnDisk(group, opener, start.members)
                : host().joinOnDisk(group, opener, start.members);
    }

    private void ended(History history, Throwable failure) {
        String line = this + " ends group " + history.group + " with "
                + failure.getClass().getSimpleName();
        if (!isSupervised || noted.add(line)) {
            run.note(line);
        }
        boolean isVoter = run.history(history.group).voters().contains(id);
        if (failure instanceof MemberRemovedException) {
            run.require(isLost || !isVoter, "a voter takes itself for removed", () -> this + " in " + history);
            soon(run.dice.between(0, 300), () -> afterRemoval(history.group));
            return;
        }
        boolean hasOldCode = codeVersion < history.version;
        if (!isLost && !hasHadFullDisk && !(hasOldCode && !isVoter)) {
            run.fail(new AssertionError(
                    "a group ends without a cause: " + this + " in " + history + ": " + failure, failure));
        }
        if (isSupervised) {
            soon(run.dice.between(300, 3_000), () -> {
                if (isSupervised) {
                    restart();
                }
            });
        }
    }

    /*
     * An application that keeps the data starts the group again, with the data or without, when the member is added
     * again.
     */
    private void afterRemoval(long group) {
        if (!groups.containsKey(group) || runs(group)) {
            return;
        }
        if (!deletesGroups && !run.history(group).members().contains(id)) {
            soon(500, () -> afterRemoval(group));
        } else if (deletesGroups || run.dice.nextBoolean()) {
            deleteIfEnded(group);
        } else {
            run.note(this + " starts group " + group + " again, with its old data");
            groups.remove(group);
            startGroup(group);
        }
    }

    /** Deletes the data of a group that has ended here. */
    private void deleteIfEnded(long group) {
        group(group).filter(started -> started.ended().isDone()).ifPresent(ended -> {
            run.note(this + " deletes group " + group);
            configuration.remove(group);
            executed.remove(group);
            var _ = requireNonNull(host).delete(group).whenComplete((done, failure) -> {
                if (failure == null) {
                    groups.remove(group, ended);
                } else {
                    // The disk may be full.
                    soon(500, () -> deleteIfEnded(group));
                }
            });
        });
    }

    private void hostEnded() {
        Throwable failure = requireNonNull(host).ended().join().orElse(null);
        run.fail(new AssertionError("a host ends: " + this + ": " + failure, failure));
        kill();
    }

    void restart() {
        kill();
        start();
    }

    void kill() {
        if (isUp()) {
            run.histories().forEach(this::show);
            host = null;
            service = null;
            groups.clear();
            run.hosts.kill(id);
            run.files.killed(id);
        }
    }

    void losePower() {
        if (isUp()) {
            kill();
            run.hosts.losePower(id);
            stores.forEach(LedgerStore.Contents::losePower);
        }
    }

    /** Shows a history which members this process has applied. */
    void show(History history) {
        if (!isOutsideOfHistory) {
            group(history.group).ifPresent(history::look);
        }
    }

    /** Stops the process, and gives it an empty disk. */
    void wipe() {
        kill();
        run.hosts.wipe(id);
        executed.clear();
        withoutState.clear();
    }

    /** Stops the process, and deletes the store of a group. */
    void loseStore(long group) {
        kill();
        run.hosts.disk(id).heal();
        withoutState.add(group);
        run.hosts.withLog(id, wal -> {
            new StoreDirectories(wal, group).deleteAll();
            return wal;
        });
    }

    void fillDisk() {
        hasHadFullDisk = true;
        run.hosts.disk(id).fill(true);
    }

    @Override
    public String toString() {
        return "member " + id;
    }
}
