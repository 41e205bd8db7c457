package dev.keelraft.host;

import dev.keelraft.Applied;
import dev.keelraft.RaftConfig;
import dev.keelraft.RawNode;
import dev.keelraft.host.SnapshotFiles.Stored;
import dev.keelraft.model.Snapshot;
import dev.keelraft.wal.Recovered;
import dev.keelraft.wal.SnapshotFile;
import dev.keelraft.wal.Wal;
import dev.keelraft.wal.WalIdentity;
import dev.keelraft.wal.WalOptions;
import dev.keelraft.wal.WalStorage;
import java.io.BufferedInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.lang.System.Logger;
import java.lang.System.Logger.Level;
import java.nio.file.Path;
import java.security.SecureRandom;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Random;
import java.util.TreeSet;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.Executor;
import java.util.concurrent.ThreadFactory;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicReference;
import java.util.concurrent.locks.LockSupport;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * Runs any number of groups in one process, with one log for all of them and one connection to each other process.
 *
 * <p>The host has one or more threads for the kernels and the states of the groups ({@link HostOptions#loopThreads}), one that writes the
 * log, and a few that write snapshots and read old entries. An application can do all this on a thread of its own: see {@link
 * HostOptions.Builder#turnedByHand}.
 *
 * <p>A group that fails ends alone. If the log fails, the whole host ends: see {@link #ended}.
 */
public final class RaftHost implements AutoCloseable {
    private static final Logger LOG = System.getLogger(RaftHost.class.getName());
    private static final long CLOSE_SECONDS = 10;

    /** For how many election time-outs a member that was removed from its last group can still be reached. */
    private static final int LEAVING_TIMEOUTS = 10;

    /** For how many election time-outs others must have sent messages for a group before the application hears of it. */
    private static final int UNKNOWN_TIMEOUTS = 10;

    private final long cluster;
    private final long member;
    private final Wal wal;
    private final Transport transport;
    private final HostOptions options;
    private final SecureRandom random = new SecureRandom();

    private final Timing timing;

    /** By the incarnation of this member. Groups share them, to save memory. */
    private final Map<Long, RaftConfig> configs = new ConcurrentHashMap<>();

    private final SnapshotFiles files;
    private final LogThread log;
    private final HostLoops loops;
    private final Entrance entrance;
    private final Background background;
    private final Executor snapshotWriter;
    private final Executor logReader;
    private final Executor slowCommands;
    private final NewGroups newGroups;

    /** Never started if the host is turned by hand, as those of {@link #loops}. */
    private final Thread logThread;

    /** When the log may try again to write to a full disk, for a host that is turned by hand. */
    private long retryNanos;

    private final Map<Long, GroupLoop<?, ?, ?>> groups = new ConcurrentHashMap<>();
    private final AtomicReference<@Nullable Throwable> failure = new AtomicReference<>();
    private final CompletableFuture<Optional<Throwable>> ended = new CompletableFuture<>();
    private final AtomicBoolean closed = new AtomicBoolean();

    /**
     * Opens the log of a member, or creates it, and starts.
     *
     * @param directory the directory of the log; its parent must exist
     * @param cluster a number that all members share, and no other cluster has
     * @param member the id of this member, the same in all of its groups
     * @param transport not started yet; the host closes it
     * @throws IOException if the transport cannot start
     * @throws dev.keelraft.wal.WalException if the log cannot be opened
     */
    public static RaftHost open(Path directory, long cluster, long member, Transport transport, HostOptions options)
            throws IOException {
        Background background = new Background(options);
        WalIdentity identity = new WalIdentity(cluster, member);
        WalOptions walOptions = WalOptions.defaults().onItsOwnThread().withPreparer(background.uninterruptedExecutor());
        Wal wal = null;
        try {
            wal = Wal.exists(directory)
                    ? Wal.open(directory, identity, walOptions)
                    : Wal.create(directory, identity, walOptions);
            // A host without threads prepares its next segment now. Otherwise its first turn would be long.
            background.runNext();
            return start(wal, cluster, member, transport, options, background);
        } catch (IOException | RuntimeException | Error e) {
            if (wal != null) {
                wal.close();
            }
            background.close(CLOSE_SECONDS);
            throw e;
        }
    }

    /**
     * Starts over a log that the application has opened.
     *
     * @param wal opened with {@link WalOptions#onItsOwnThread}. The host closes it, unless this method fails
     * @param cluster see {@link #open}
     * @param member see {@link #open}
     * @param transport see {@link #open}
     * @throws IOException if the transport cannot start
     */
    public static RaftHost over(Wal wal, long cluster, long member, Transport transport, HostOptions options)
            throws IOException {
        return start(wal, cluster, member, transport, options, new Background(options));
    }

    private static RaftHost start(
            Wal wal, long cluster, long member, Transport transport, HostOptions options, Background background)
            throws IOException {
        RaftHost host = new RaftHost(wal, cluster, member, transport, options, background);
        try {
            transport.start(host.entrance);
        } catch (IOException | RuntimeException | Error e) {
            background.close(CLOSE_SECONDS);
            transport.close();
            throw e;
        }
        if (options.isTurnedByHand()) {
            host.loops.first().begin(System.nanoTime());
        } else {
            host.logThread.start();
            host.loops.start();
        }
        return host;
    }

    private RaftHost(
            Wal wal, long cluster, long member, Transport transport, HostOptions options, Background background) {
        this.wal = wal;
        this.cluster = cluster;
        this.member = member;
        this.transport = transport;
        this.options = options;
        this.background = background;
        Inbox inbox = options.wakeUp().map(Inbox::new).orElseGet(Inbox::new);
        files = new SnapshotFiles(wal.snapshotDirectory(), wal.recovered().bootCount());
        files.begin(referencedSnapshots(wal));
        log = new LogThread(wal, files, !options.isTurnedByHand(), options.listener());
        AddressBook addresses = new AddressBook(transport::members, member, LEAVING_TIMEOUTS * options.electionTicks());
        timing = Timing.of(options.tick(), configOf(0));
        RestingGroups groupsOfLoop = new RestingGroups(
                member,
                random.nextLong(),
                options.electionTicks(),
                message -> transport.send(Neighbours.GROUP, message),
                options.limits());
        ThreadFactory threads = options.isTurnedByHand() ? Thread::new : options.threads();
        loops = new HostLoops(
                new HostLoop(inbox, log, addresses, timing, groupsOfLoop, logSegments(options), options.onFailure()),
                options.loopThreads(),
                threads,
                this::fail,
                this::end);
        snapshotWriter = background.executor();
        newGroups = new NewGroups(
                log,
                files,
                background.executor(),
                groups::containsKey,
                options.onNewGroup(),
                UNKNOWN_TIMEOUTS * timing.election().toNanos(),
                System::nanoTime);
        entrance = new Entrance(loops, files, wal::prepare, Entrance.PATIENCE, System::nanoTime, newGroups::heard);
        logReader = background.executor();
        slowCommands = background.slowCommands();
        logThread = threads.newThread(log::run);
    }

    /* A group may have twice the bytes that make a snapshot due, and some more while it is written. */
    private static int logSegments(HostOptions options) {
        long bytes = 4 * options.snapshotLogBytes();
        return (int) Math.min(
                Integer.MAX_VALUE / 2, 4 + bytes / WalOptions.defaults().segmentBytes());
    }

    private static Map<Long, List<SnapshotFile>> referencedSnapshots(Wal wal) {
        Map<Long, List<SnapshotFile>> referenced = new HashMap<>();
        wal.groups().forEach(group -> referenced.put(group, wal.referencedSnapshots(group)));
        return referenced;
    }

    private RaftConfig configOf(long incarnation) {
        return RaftConfig.builder(member, new Random(random.nextLong()))
                .incarnation(incarnation)
                .electionTicks(options.electionTicks())
                .asyncStorageWrites(true)
                .maxEntryBytes(options.maxEntryBytes())
                .build();
    }

    /**
     * Starts a replicated state machine on this member, or continues it where it was. This member is one of the founders of the group; a
     * member that is added later calls {@link #join(long, Supplier, Map)}.
     *
     * @param id the id of the group; each group once
     * @param machines makes a new state machine. The host calls it when the group starts, and for each snapshot that it receives
     * @param founders the addresses of the first members, by their ids; the same on all of them. After the first start, the group itself
     *     knows its members
     * @throws IOException if the newest snapshot cannot be read
     */
    public <M extends StateMachine> RaftGroup<M> group(long id, Supplier<M> machines, Map<Long, String> founders)
            throws IOException {
        return start(id, machines, founders, false);
    }

    /**
     * Starts a replicated state machine on a member that is new in the group, or continues it where it was. The member does nothing before
     * one of the others {@linkplain RaftGroup#add adds} it.
     *
     * @param id the id of the group
     * @param machines see {@link #group(long, Supplier, Map)}
     * @param members the addresses of the members, by their ids, and of this one
     * @throws IOException if the newest snapshot cannot be read
     */
    public <M extends StateMachine> RaftGroup<M> join(long id, Supplier<M> machines, Map<Long, String> members)
            throws IOException {
        return start(id, machines, members, true);
    }

    private <M extends StateMachine> RaftGroup<M> start(
            long id, Supplier<M> machines, Map<Long, String> members, boolean joins) throws IOException {
        long incarnation = wal.recovered(id).incarnation().getMostSignificantBits();
        MemberInfo self = new MemberInfo(members.getOrDefault(member, ""), incarnation);
        StateMachineApplication<M> application = new StateMachineApplication<>(machines, member, self);
        return new RaftGroup<>(start(id, application, members, joins, incarnation), options.requestTimeout());
    }

    /** Starts an application with its own formats, as {@link #group(long, Supplier, Map)} does for a state machine. */
    public <S, C, R> GroupClient<S, C, R> group(long id, Application<S, C, R> application, Map<Long, String> founders)
            throws IOException {
        return start(id, application, founders, false, 0);
    }

    /** Lets an application with its own formats join, as {@link #join(long, Supplier, Map)} does for a state machine. */
    public <S, C, R> GroupClient<S, C, R> join(long id, Application<S, C, R> application, Map<Long, String> members)
            throws IOException {
        return start(id, application, members, true, 0);
    }

    private <S, C, R> GroupClient<S, C, R> start(
            long id, Application<S, C, R> application, Map<Long, String> members, boolean joins, long incarnation)
            throws IOException {
        newGroups.claim(id);
        try {
            return startClaimed(id, application, members, joins, incarnation);
        } finally {
            newGroups.release(id);
        }
    }

    private <S, C, R> GroupClient<S, C, R> startClaimed(
            long id, Application<S, C, R> application, Map<Long, String> members, boolean joins, long incarnation)
            throws IOException {
        GroupLoop<?, ?, ?> known = groups.get(id);
        if (known != null && !known.ended().isDone()) {
            throw new IllegalStateException("group " + id + " runs on this member already");
        }
        if (wal.isRemoved(id)) {
            if (!joins) {
                throw new IllegalStateException(
                        "group " + id + " was deleted on this member. It can only join the group again");
            }
            wal.recreate(id);
        }
        Recovered recovered = wal.recovered(id);
        WalStorage storage = wal.storage(id);
        AppliedState<S, R> applied = stateOf(cluster, id, application, recovered, files, Observer.NONE);
        RaftConfig config = configs.computeIfAbsent(incarnation, this::configOf);
        boolean isFounded = storage.isNew() && !joins;
        List<Long> founders = isFounded ? List.copyOf(new TreeSet<>(members.keySet())) : List.of();
        RawNode node = storage.isNew()
                ? newNode(config, storage, founders, joins)
                : RawNode.restart(config, storage, new Applied(applied.index(), applied.confState()));
        Stored newest = new Stored(recovered.snapshot(), recovered.snapshotFile());
        HostLoop loop = loops.of(id);
        GroupLoop<S, C, R> group = new GroupLoop<>(
                new GroupLoop.Parts(
                        cluster,
                        id,
                        member,
                        incarnation,
                        transport,
                        loop,
                        timing,
                        random,
                        System::nanoTime,
                        slowCommands,
                        newGroups),
                application,
                node,
                storage,
                applied,
                members,
                listener ->
                        new GroupLog(log, loop.inbox(), id, newest.snapshot().index(), listener, Observer.NONE),
                groupLog -> new Snapshots(
                        id,
                        groupLog,
                        files,
                        newest,
                        options.snapshotLogBytes(),
                        node::safeCompactIndex,
                        snapshotWriter,
                        loop.inbox()));
        storage.readInBackground(logReader, () -> loop.inbox().add(() -> loop.run(group, node::entriesFetched)));
        // Nobody leads a new group, so one founder need not wait for that long.
        if (newGroups.wasLed(id) || (isFounded && Orphans.chosen(id, founders) == member)) {
            group.leadFirst();
        }
        groups.put(id, group);
        entrance.add(group, application, cluster);
        loop.addLater(group);
        return new GroupClient<>(group, application);
    }

    private static RawNode newNode(RaftConfig config, WalStorage storage, List<Long> founders, boolean joins) {
        if (joins) {
            return RawNode.join(config, storage);
        }
        if (!founders.contains(config.id())) {
            throw new IllegalArgumentException("this member is " + config.id() + ", and the founders are " + founders
                    + ". A member that is not one of them joins.");
        }
        return RawNode.bootstrap(config, storage, founders);
    }

    /**
     * Returns the groups that have data on this member, running or not, in ascending order of their ids. After a start, an application can
     * {@linkplain #delete delete} those that it needs no longer.
     */
    public List<Long> groups() {
        // The log always lists group 0.
        return wal.groups().stream()
                .filter(id -> id != 0 || !wal.storage(id).isNew())
                .toList();
    }

    /**
     * Ends a group on this member for good, and deletes its data. Its clients get {@link RequestFailure#STOPPED}. First remove this member from
     * the group ({@link RaftGroup#remove}): the other members would go on to count it. After that, this member can take part in a group with the
     * same id only if it joins it again.
     *
     * @param id the id of the group, which need not be running
     * @return completes when the data is deleted; with a {@code WalSpaceExhausted} if there was no room to record that. Then call this
     *     method again
     */
    public CompletableFuture<Void> delete(long id) {
        CompletableFuture<Void> done = new CompletableFuture<>();
        GroupLoop<?, ?, ?> group = groups.remove(id);
        Runnable stopped = () -> done.completeExceptionally(new IllegalStateException("the member stops"));
        HostLoop loop = group == null ? loops.first() : group.host();
        boolean added = loop.inbox().add(Inbox.Task.of(() -> delete(id, group, done), stopped));
        if (!added) {
            stopped.run();
        }
        return done;
    }

    private void delete(long id, @Nullable GroupLoop<?, ?, ?> group, CompletableFuture<Void> done) {
        entrance.remove(id);
        if (group == null) {
            log.delete(id, done);
            return;
        }
        // In this way the host forgets the group also if it rests.
        group.host().run(group, () -> group.end(Optional.of(new MemberRemovedException(member, id))));
        group.host().addresses().update(id, Map.of());
        // A new state machine of this group must not meet a command of this one.
        var unused = group.lastCommand().thenRun(() -> log.delete(id, done));
    }

    /** Returns the state at the newest snapshot that the log refers to. */
    static <S, R> AppliedState<S, R> stateOf(
            long cluster,
            long group,
            Application<S, ?, R> application,
            Recovered recovered,
            SnapshotFiles files,
            Observer observer)
            throws IOException {
        Snapshot snapshot = recovered.snapshot();
        S state;
        if (snapshot.isNone()) {
            state = application.initialState();
        } else {
            try (InputStream in = new BufferedInputStream(files.read(recovered.snapshotFile()))) {
                state = application.read(in, SnapshotPoint.of(cluster, group, snapshot));
            }
        }
        return new AppliedState<>(application, cluster, group, observer, state, snapshot);
    }

    /**
     * Does what is due, in a host that is {@linkplain HostOptions.Builder#turnedByHand turned by hand}. The call takes as long as the disk
     * needs to sync. Only one thread at a time may call this method, {@link #handOver} and {@link #close}.
     *
     * @return after how many nanoseconds to call this method again, if the host asks for no earlier call; 0 if there is more to do
     * @throws IllegalStateException if the host has threads of its own
     */
    public long turn() {
        if (!options.isTurnedByHand()) {
            throw new IllegalStateException("this host has threads of its own: use HostOptions.Builder.turnedByHand");
        }
        if (ended.isDone()) {
            return Long.MAX_VALUE;
        }
        HostLoop loop = loops.first();
        try {
            if (loop.isStopping()) {
                endTurns();
                return Long.MAX_VALUE;
            }
            loop.turn(System.nanoTime());
            long now = System.nanoTime();
            if (!log.isBlocked() || now - retryNanos >= 0) {
                log.runPending();
                retryNanos = now + TimeUnit.MILLISECONDS.toNanos(LogThread.RETRY_MILLIS);
            }
            background.runNext();
        } catch (Throwable thrown) {
            fail(thrown);
            endTurns();
            return Long.MAX_VALUE;
        }
        boolean hasMore = loop.isDue() || background.hasNext() || !loop.inbox().rest();
        return hasMore ? 0 : Math.max(0, loop.nextTurn() - System.nanoTime());
    }

    private void endTurns() {
        loops.first().end();
        loops.first().close();
        end();
    }

    /* A failed log ends all threads, and only the first one reports it. */
    private void fail(Throwable thrown) {
        if (failure.compareAndSet(null, thrown)) {
            options.onFailure().accept(thrown);
            LOG.log(Level.ERROR, "the host stops: " + thrown.getMessage(), thrown);
        }
    }

    private void end() {
        try {
            endLog();
        } catch (RuntimeException e) {
            LOG.log(Level.ERROR, "the log was not closed cleanly", e);
            failure.compareAndSet(null, e);
        } finally {
            ended.complete(Optional.ofNullable(failure.get()));
        }
    }

    /* The log may be closed only when no thread writes or reads it. */
    private void endLog() {
        log.stop();
        try {
            logThread.join(TimeUnit.SECONDS.toMillis(CLOSE_SECONDS / 2));
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
        }
        if (logThread.isAlive()) {
            LOG.log(Level.ERROR, "the log stays open, because its disk does not respond");
        } else {
            wal.close();
        }
    }

    /**
     * Completes when the host has stopped: empty if it was {@linkplain #close closed}, otherwise with what has failed. After a failure,
     * {@link #close} must still be called, by another thread than the one that completes this future.
     */
    public CompletableFuture<Optional<Throwable>> ended() {
        return ended.copy();
    }

    /**
     * Hands over the leadership of all groups, and returns when others lead, or after an election time-out at the latest. {@link #close}
     * calls it. An application that has clients of its own calls it before, so that it can serve them until others lead.
     */
    public void handOver() {
        Map<GroupLoop<?, ?, ?>, CompletableFuture<Boolean>> all = new HashMap<>();
        groups.values().forEach(group -> all.put(group, new CompletableFuture<>()));
        Runnable none = () -> all.values().forEach(done -> done.complete(false));
        // One task for all groups of a thread, as there may be more than the inbox has room for.
        for (HostLoop loop : loops) {
            boolean added = loop.inbox().add(Inbox.Task.of(() -> handOver(loop, all), none));
            if (!added) {
                none.run();
            }
        }
        CompletableFuture<Void> done = CompletableFuture.allOf(all.values().toArray(new CompletableFuture<?>[0]));
        long nanos = options.tick().toNanos() * options.electionTicks();
        if (options.isTurnedByHand()) {
            turnUntil(done, System.nanoTime() + nanos);
            return;
        }
        try {
            done.get(nanos, TimeUnit.NANOSECONDS);
        } catch (TimeoutException | ExecutionException e) {
            LOG.log(Level.INFO, "no other member has taken over in time");
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
        }
    }

    private static void handOver(HostLoop loop, Map<GroupLoop<?, ?, ?>, CompletableFuture<Boolean>> all) {
        all.forEach((group, done) -> {
            if (group.host() != loop) {
                return;
            }
            if (group.leads()) {
                loop.run(group, () -> group.handOver(done));
            }
            if (!group.leads() || group.hasEnded()) {
                done.complete(false);
            }
        });
    }

    private void turnUntil(CompletableFuture<Void> done, long deadline) {
        while (!done.isDone() && !ended.isDone() && deadline - System.nanoTime() > 0) {
            LockSupport.parkNanos(Math.min(turn(), TimeUnit.MILLISECONDS.toNanos(1)));
        }
    }

    /** Hands over, answers all clients, and closes the log and the transport. Returns after some seconds at most. */
    @Override
    public void close() {
        if (!closed.compareAndSet(false, true)) {
            return;
        }
        handOver();
        stop();
        if (options.isTurnedByHand()) {
            turn();
        }
        if (!loops.await(CLOSE_SECONDS)) {
            LOG.log(Level.ERROR, "a thread of the host does not end, so the log stays open");
        }
        transport.close();
        background.close(CLOSE_SECONDS);
    }

    /** Ends all groups soon, without handing anything over. The application must still call {@link #close}. Any thread. */
    public void stop() {
        loops.stop();
    }
}
