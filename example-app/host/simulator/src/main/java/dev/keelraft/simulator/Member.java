package dev.keelraft.simulator;

import static java.util.Objects.requireNonNull;

import dev.keelraft.Storage;
import dev.keelraft.host.HostListener;
import dev.keelraft.host.HostOptions;
import dev.keelraft.host.MemberRemovedException;
import dev.keelraft.host.RaftGroup;
import dev.keelraft.host.RaftHost;
import dev.keelraft.host.StateMachine;
import dev.keelraft.simulator.internal.Turns;
import dev.keelraft.testkit.Dice;
import dev.keelraft.wal.Wal;
import dev.keelraft.wal.WalIdentity;
import dev.keelraft.wal.WalOptions;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.TimeUnit;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * A process with a whole {@link RaftHost} and one group, on real files, in virtual time.
 *
 * @param <M> the state machine
 */
final class Member<M extends StateMachine> {
    private static final long CLUSTER = 1;
    private static final long GROUP = 1;

    /** So a run has several snapshots. */
    private static final int SNAPSHOT_LOG_BYTES = 2_000;

    private static final int SEGMENT_BYTES = 64 << 10;

    /** How far a clock that counts as right is off. The time of the commands can go back by twice as much. */
    static final long SKEW_MILLIS = 20_000;

    private record Running(Wal wal, RaftHost host, RaftGroup<? extends Watched<?>> group, Watcher watcher) {}

    final long id;
    private final Run<M> run;
    private final Path disk;
    private final Turns turns;
    private final List<JobThread> jobs = new ArrayList<>();
    private final List<WatchedStore<M>> stores = new ArrayList<>();

    /** For each directory that a crash has left, how many commands its store had synced. */
    private final Map<Path, Integer> synced = new HashMap<>();

    private Path directory;
    private Duration clockError = Duration.ZERO;
    private @Nullable Running running;
    private boolean hasRun;
    private boolean hasNewCode;
    private boolean mustFail;

    /**
     * Describes a member that is down.
     *
     * @param hasNewCode whether it knows all versions of the state machine from the start, and not only after a restart
     */
    Member(Run<M> run, long id, Path directory, boolean hasNewCode) {
        this.run = run;
        this.id = id;
        this.disk = directory;
        this.directory = directory;
        this.hasNewCode = hasNewCode;
        this.turns =
                new Turns(run.network, () -> run.found(new Problem("a host has stopped", toString(), failure()), id));
    }

    private @Nullable Throwable failure() {
        return requireNonNull(running).host.ended().getNow(Optional.empty()).orElse(null);
    }

    private long clockMillis() {
        return run.trueMillis() + (id % 3 - 1) * SKEW_MILLIS + clockError.toMillis();
    }

    /** Sets by how much the clock is wrong. Only while the process is down. */
    void setClockError(Duration error) {
        clockError = error;
    }

    boolean hasWrongClock() {
        return !clockError.isZero();
    }

    /** Lets later starts find an empty directory, or the own one again. Only while the process is down. */
    void setMounted(boolean isMounted) {
        directory = isMounted ? disk : disk.resolveSibling(disk.getFileName() + "-empty-" + run.restarts);
    }

    private boolean needsTime() {
        return run.reference.needsTime();
    }

    static String addressOf(long id) {
        return "member-" + id + ":1";
    }

    Optional<RaftGroup<? extends Watched<?>>> group() {
        return running == null ? Optional.empty() : Optional.of(running.group);
    }

    Optional<Storage> log() {
        return running == null ? Optional.empty() : Optional.of(running.wal.storage(GROUP));
    }

    /** Starts the process, if it is down. */
    void start(Map<Long, String> members) throws IOException {
        if (running != null) {
            return;
        }
        run.restarts += hasRun ? 1 : 0;
        hasNewCode |= hasRun;
        hasRun = true;
        WalIdentity identity = new WalIdentity(CLUSTER, id);
        WalOptions walOptions = WalOptions.defaults()
                .withSegmentBytes(Math.max(SEGMENT_BYTES, 4 * run.maxCommandBytes))
                .withRandom(new Dice(run.dice.nextLong()));
        Wal wal = Wal.exists(directory)
                ? Wal.open(directory, identity, walOptions)
                : Wal.create(directory, identity, walOptions);
        HostOptions options = HostOptions.builder()
                .snapshotLogBytes(SNAPSHOT_LOG_BYTES)
                .requestTimeout(Duration.ofSeconds(2))
                .holdBackNewFormats(run.beginsWithoutTime && !hasNewCode)
                .compareStatesEvery(Duration.ofSeconds(3))
                .listener(new HostListener() {
                    @Override
                    public void statesDiffer(long group, long index, long other) {
                        run.found(
                                new Problem(
                                        "states differ", "the members " + id + " and " + other + " have other rows"),
                                id);
                    }
                })
                .turnedByHand(turns::wakeUp)
                .simulated(() -> TimeUnit.MILLISECONDS.toNanos(clockMillis()), new Dice(run.dice.nextLong()))
                .build();
        RaftHost host = RaftHost.over(
                wal,
                CLUSTER,
                id,
                run.network.new Port(CLUSTER, id, addressOf(id), turns::whileTurning, () -> {}),
                options);
        try {
            RaftGroup<? extends Watched<?>> group = startGroup(host, members);
            running = new Running(wal, host, group, new Watcher(run, group));
        } catch (IOException | RuntimeException e) {
            host.stop();
            host.close();
            throw e;
        }
        Running started = running;
        var _ = started.group
                .ended()
                .thenAccept(end -> end.ifPresent(failure -> run.network.in(0, () -> failed(started, failure))));
        turns.of(host);
        started.watcher.watch();
        if (hasNewCode || run.service.old().isEmpty()) {
            run.service.jobs().register(started.group, this::beginJob, problem -> run.found(problem, id));
        }
    }

    private void beginJob(Runnable task) {
        JobThread thread = new JobThread(run, this, task);
        jobs.add(thread);
        thread.begin();
    }

    /** Stops the host and its jobs for some time. Its clock continues. */
    void pause(long millis) {
        turns.pause(millis);
    }

    long pauseMillis() {
        return turns.pauseMillis();
    }

    /** Returns how many commands the client that waits at this member knows of. */
    int watchedCommands() {
        return requireNonNull(running).watcher.known();
    }

    private RaftGroup<? extends Watched<?>> startGroup(RaftHost host, Map<Long, String> members) throws IOException {
        boolean joins = id > Run.MEMBERS;
        if (run.service.isOnDisk()) {
            return joins ? host.joinOnDisk(GROUP, this::open, members) : host.groupOnDisk(GROUP, this::open, members);
        }
        Supplier<Watched<M>> machines =
                () -> needsTime() ? new Watched.Timed<>(run, this, directory) : new Watched<>(run, this, directory);
        return joins ? host.join(GROUP, machines, members) : host.group(GROUP, machines, members);
    }

    private WatchedStore<M> open(Path store) {
        try {
            if (run.reference.hasHooks() && run.reference.hasOwnDigest()) {
                stores.add(new WatchedStore.DigestingStore<>(run, this, store));
            } else {
                stores.add(
                        needsTime()
                                ? new WatchedStore.TimedStore<>(run, this, store)
                                : new WatchedStore<>(run, this, store));
            }
            return stores.get(stores.size() - 1);
        } catch (Problem problem) {
            run.found(problem, id);
            throw problem;
        }
    }

    void closed(WatchedStore<M> store) {
        stores.remove(store);
    }

    private void failed(Running failing, Throwable failure) {
        if (!(failure instanceof Watched.PlannedFailure || failure instanceof MemberRemovedException)) {
            run.found(new Problem("the group has stopped on a member", this + ": " + failure, failure), id);
        } else if (failing.equals(running)) {
            stop();
        }
    }

    /** Ends the process at once. Its log keeps all that it has written. */
    void crash(boolean losesPower) throws IOException {
        List<WatchedStore.Remains> remains =
                stores.stream().map(store -> store.crash(losesPower)).toList();
        stop();
        for (WatchedStore.Remains left : remains) {
            left.files().writeTo(left.directory());
            synced.put(left.directory(), left.synced());
        }
    }

    void stop() {
        Running stopped = running;
        running = null;
        turns.of(null);
        if (stopped != null) {
            // A leadership transfer would wait in real time.
            stopped.host.stop();
            stopped.host.close();
            stopped.watcher.stop();
            jobs.forEach(JobThread::kill);
            jobs.clear();
        }
    }

    int syncedIn(Path store) {
        return synced.getOrDefault(store, 0);
    }

    /**
     * Notes that the host has started, and has deleted the stores that it does not need. Their names may be used again.
     */
    void forgetCrash() {
        synced.clear();
    }

    boolean hasNewCode() {
        return hasNewCode;
    }

    /** Lets the next command fail when the state machine has executed it, or none. */
    void failsNext(boolean fails) {
        mustFail = fails;
    }

    boolean failsNow() {
        boolean fails = mustFail;
        mustFail = false;
        return fails;
    }

    @Override
    public String toString() {
        return "member " + id + (hasNewCode || run.service.old().isEmpty() ? "" : " (old code)");
    }
}
