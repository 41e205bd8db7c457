package dev.keelraft.host.internal.loop;

import static java.util.Objects.requireNonNull;

import dev.keelraft.Applied;
import dev.keelraft.RaftConfig;
import dev.keelraft.RaftFailedException;
import dev.keelraft.RawNode;
import dev.keelraft.host.Application;
import dev.keelraft.host.CommandName;
import dev.keelraft.host.DiskStateMachine;
import dev.keelraft.host.MemberRemovedException;
import dev.keelraft.host.SnapshotPoint;
import dev.keelraft.host.StateMachine;
import dev.keelraft.host.Transport;
import dev.keelraft.host.internal.disk.SnapshotFiles.Stored;
import dev.keelraft.host.internal.disk.StoreDirectories;
import dev.keelraft.host.internal.group.Bootstrap;
import dev.keelraft.host.internal.group.GroupDriver;
import dev.keelraft.host.internal.group.GroupStart;
import dev.keelraft.host.internal.guard.RequestValidator;
import dev.keelraft.host.internal.member.HostParts;
import dev.keelraft.host.internal.state.ApplicationState;
import dev.keelraft.host.internal.state.AppliedState;
import dev.keelraft.host.internal.state.DiskStates;
import dev.keelraft.host.internal.state.HeapState;
import dev.keelraft.host.internal.state.Proposal;
import dev.keelraft.host.internal.state.Self;
import dev.keelraft.host.internal.state.StateSource;
import dev.keelraft.host.internal.state.StoreAfterCut;
import dev.keelraft.host.internal.threads.HostFuture;
import dev.keelraft.host.internal.threads.HostThreads;
import dev.keelraft.host.internal.threads.Inbox;
import dev.keelraft.wal.GuardedStorage;
import dev.keelraft.wal.Recovered;
import dev.keelraft.wal.Wal;
import dev.keelraft.wal.WalException;
import dev.keelraft.wal.WalStorage;
import java.io.IOException;
import java.lang.System.Logger;
import java.lang.System.Logger.Level;
import java.time.Duration;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Random;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.Executor;
import java.util.function.Consumer;
import java.util.function.Supplier;
import java.util.random.RandomGenerator;
import org.jspecify.annotations.Nullable;

/**
 * The groups that the application has started on a host: starts them, starts them again, and deletes them. Any thread
 * may call all methods.
 */
public final class Groups {
    private static final Logger LOG = System.getLogger(Groups.class.getName());

    /** What a message needs in addition to the data of one entry. */
    private static final int MESSAGE_OVERHEAD_BYTES = 256;

    /** Each lone command is a message. At a round trip of 100 ms, this is enough for 40,000 of them a second. */
    private static final int MAX_INFLIGHT_MESSAGES = 4096;

    /** Half of the usual queue of a transport. If that overflowed, the leader would send all of it again. */
    private static final int MAX_INFLIGHT_BYTES = 32 << 20;

    private static final Duration DELETE_TIMEOUT = Duration.ofMinutes(10);

    /**
     * The settings of the kernels.
     *
     * @param random draws the seeds of their timeouts
     * @param maxEntryBytes how many bytes an encoded command may have
     * @param requiresAllFounders whether a majority of the founders is not enough to found a group
     */
    public record Settings(
            long member,
            int electionTicks,
            int maxEntryBytes,
            boolean requiresAllFounders,
            int priority,
            RandomGenerator random) {
        /*
         * An entry that the transport cannot carry would stay in the leader's log, and nothing after it could be
         * committed.
         */
        public RaftConfig configOf(long incarnation, Transport transport) {
            int carried = transport.maxMessageBytes() - MESSAGE_OVERHEAD_BYTES;
            return RaftConfig.builder(member, new Random(random.nextLong()))
                    .incarnation(incarnation)
                    .priority(priority)
                    .electionTicks(electionTicks)
                    .asyncStorageWrites(true)
                    .announceCommits(false)
                    .maxInflightMessages(MAX_INFLIGHT_MESSAGES)
                    .maxInflightBytes(MAX_INFLIGHT_BYTES)
                    .maxEntryBytes(Math.min(maxEntryBytes, carried))
                    .maxMessageBytes(Math.min(1 << 20, carried / 2))
                    .build();
        }
    }

    /** What a start needs in addition to the parts that groups share. */
    public record Shared(
            Settings settings, Wal wal, LoopThreads loops, RequestValidator validator, Executor logReader) {}

    /** Waits for the work of the host. */
    public interface Waiting {
        /** Returns when the future is done, or when that takes too long or the caller must not wait. */
        void await(CompletableFuture<?> future);
    }

    private final HostParts host;
    private final Shared shared;
    private final Map<Long, ScheduledGroup> groups;
    private final Waiting waiting;

    /** By the incarnation of this member. Groups share them, to save memory. */
    private final Map<Long, RaftConfig> configs = new ConcurrentHashMap<>();

    private final Map<Long, CompletableFuture<Void>> deletions = new ConcurrentHashMap<>();

    /** The ids for which this member has proposed a split that has no answer yet. */
    private final Set<Long> splits = ConcurrentHashMap.newKeySet();

    /** Keeps the groups in a map that is empty so far, and that others read too. */
    public Groups(HostParts host, Shared shared, Map<Long, ScheduledGroup> groups, Waiting waiting) {
        this.host = host;
        this.shared = shared;
        this.groups = groups;
        this.waiting = waiting;
        new Healer(shared.wal, shared.logReader, shared.loops.first(), groups).proceed();
    }

    /** Starts a state machine on the heap. */
    public GroupHandle start(long id, Supplier<? extends StateMachine> machines, Map<Long, String> given, boolean joins)
            throws IOException {
        requireNonNull(machines, "machines");
        Map<Long, String> members = shared.validator.checkMembers(given);
        return claimed(id, () -> {
            ScheduledGroup earlier = groups.get(id);
            Self self = selfIn(id, members);
            Object used = earlier == null ? null : earlier.state().view();
            return start(id, HeapState.sourceOf(machines, self, used), members, joins, self.incarnation());
        });
    }

    /** Starts a state machine on the disk. */
    public GroupHandle startOnDisk(long id, DiskStateMachine.Opener<?> opener, Map<Long, String> given, boolean joins)
            throws IOException {
        requireNonNull(opener, "opener");
        Map<Long, String> members = shared.validator.checkMembers(given);
        return claimed(id, () -> {
            Self self = selfIn(id, members);
            DiskStates source = new DiskStates(
                    opener, host.cluster(), id, self, new StoreDirectories(shared.wal, id), host.stores());
            try {
                return start(id, source, members, joins, self.incarnation());
            } catch (Throwable thrown) {
                var _ = source.close();
                throw thrown;
            }
        });
    }

    private Self selfIn(long id, Map<Long, String> members) {
        long incarnation = incarnationOf(id);
        Self self = new Self(host.member(), members.getOrDefault(host.member(), ""), incarnation);
        int least = Proposal.registration(self, 0).encode(new CommandName(0, 0, 0)).length;
        if (configOf(incarnation).maxEntryBytes() < least) {
            throw new IllegalArgumentException(
                    "maxEntryBytes is too low: the host's own entries have " + least + " bytes");
        }
        return self;
    }

    private long incarnationOf(long id) {
        return shared.wal.recovered(id).incarnation().getMostSignificantBits();
    }

    /** Starts an application of the user. */
    public GroupHandle start(long id, Application<?, ?, ?> application, Map<Long, String> given, boolean joins)
            throws IOException {
        requireNonNull(application, "application");
        Map<Long, String> members = shared.validator.checkMembers(given);
        return claimed(id, () -> start(id, ApplicationState.sourceOf(application), members, joins, 0));
    }

    private <T> T claimed(long id, HostThreads.Reading<T> start) throws IOException {
        RequestValidator.checkGroup(id);
        host.newGroups().claim(id);
        try {
            return start.read();
        } catch (RuntimeException e) {
            throw shared.loops.first().isStopping()
                    ? new IllegalStateException("the host has stopped: open another one to start group " + id, e)
                    : e;
        } finally {
            host.newGroups().release(id);
        }
    }

    private RaftConfig configOf(long incarnation) {
        return configs.computeIfAbsent(incarnation, any -> shared.settings.configOf(incarnation, host.transport()));
    }

    private GroupHandle start(long id, StateSource source, Map<Long, String> members, boolean joins, long incarnation)
            throws IOException {
        Stored newest = source.reconcile(
                newestSnapshot(id, joins), new StoreAfterCut(shared.wal, id, host.files(), this::changeLog));
        WalStorage storage = shared.wal.storage(id);
        boolean bootstraps = storage.isNew() && !joins;
        List<Long> founders = bootstraps ? foundersOf(members) : List.of();
        if (bootstraps) {
            source.bootstraps();
        } else if (joins) {
            host.isInNewCluster().set(false);
        }
        AppliedState applied = openState(id, source, newest, storage);
        RaftConfig config = configOf(incarnation);
        GuardedStorage guarded = new GuardedStorage(storage);
        RawNode node = storage.isNew() ? RawNode.join(config, guarded) : restart(config, guarded, applied);
        LoopThread thread = shared.loops.of(id);
        ScheduledGroup group =
                new ScheduledGroup(thread, new GroupStart(id, incarnation, node, storage, applied, newest, members));
        GroupDriver driver = group.driver();
        Healer.watch(group, guarded);
        storage.readInBackground(
                shared.logReader,
                () -> thread.inbox().add(() -> group.run(() -> driver.node().entriesFetched())));
        if (bootstraps) {
            long number = host.random().nextLong();
            driver.bootstrapper()
                    .askFirst(new Bootstrap(
                            host, id, config, guarded, founders, number, shared.settings.requiresAllFounders));
        } else if (host.newGroups().wasLed(id)) {
            driver.campaigns().leadFirst();
        }
        if (!joins && members.size() == 1 && !host.known().hasReturned(id)) {
            driver.bootstrapper().startedAlone();
        }
        host.moved().given(members);
        host.greetings().started(members);
        groups.put(id, group);
        thread.addLater(group);
        return handleOf(group);
    }

    private static RawNode restart(RaftConfig config, GuardedStorage storage, AppliedState applied) {
        try {
            return RawNode.restart(config, storage, new Applied(applied.index(), applied.confState()));
        } catch (RaftFailedException e) {
            throw e.getCause() instanceof WalException unreadable
                    ? unreadable
                    : e; // That names the file and the remedy.
        }
    }

    private void changeLog(Consumer<Wal> work) throws IOException {
        CompletableFuture<Void> done = host.log().beforeStart(work);
        waiting.await(done);
        if (!done.isDone() || done.isCompletedExceptionally()) {
            throw new IOException("the log could not be written at the first start after a rescue."
                    + " Check the disk and its free space, and restart the process");
        }
    }

    private AppliedState openState(long id, StateSource source, Stored newest, WalStorage log) throws IOException {
        SnapshotPoint point = AppliedState.pointOf(host.cluster(), id, newest.snapshot());
        return new AppliedState(host.cluster(), id, source.open(newest, point, host.files(), log));
    }

    private GroupHandle handleOf(ScheduledGroup group) {
        return new GroupHandle(
                group,
                shared.validator,
                configOf(group.driver().context().incarnation()).maxEntryBytes());
    }

    /** Returns the groups that were started on this host, in ascending order of their ids. They may have ended. */
    public List<GroupHandle> started() {
        return new TreeMap<>(groups).values().stream().map(this::handleOf).toList();
    }

    /** Work on a state that no group uses. */
    interface StateWork<T> {
        T run(AppliedState applied) throws IOException;
    }

    /**
     * Builds the state of a group that has failed again, and closes it after some work. No start can come in between.
     */
    <T> T withLastState(ScheduledGroup failed, StateWork<T> work) throws IOException {
        long id = failed.driver().id();
        return claimed(id, () -> {
            if (groups.get(id) != failed) {
                throw new IOException(
                        "group " + id + " was started again or deleted: take the backup from the restarted group");
            }
            Stored newest = afterEarlierRun(failed.driver());
            WalStorage log = shared.wal.storage(id);
            AppliedState applied = openState(id, failed.state().source(), newest, log);
            try {
                return Replay.run(failed.driver().context().applied(), applied, log, host.files(), work);
            } finally {
                applied.state().close().join();
            }
        });
    }

    private List<Long> foundersOf(Map<Long, String> members) {
        List<Long> founders = List.copyOf(new TreeSet<>(members.keySet()));
        if (!founders.contains(host.member())) {
            throw new IllegalArgumentException("this member is " + host.member() + ", and the founders are " + founders
                    + ". Start a member that is not a founder with RaftHost.join.");
        }
        return founders;
    }

    /**
     * Returns the snapshot that a group begins with, when the log has done all that an earlier run of the group has
     * asked for.
     */
    private Stored newestSnapshot(long id, boolean joins) throws IOException {
        ScheduledGroup earlier = groups.get(id);
        if (earlier != null) {
            return afterEarlierRun(earlier.driver());
        }
        if (shared.wal.isRemoved(id)) {
            if (!joins) {
                throw new IllegalStateException("group " + id
                        + " was deleted on this member, or lost in a cut of its log. It can only join the group again");
            }
            new StoreDirectories(shared.wal, id).deleteAll();
            shared.wal.recreate(id);
        }
        Recovered recovered = shared.wal.recovered(id);
        return new Stored(recovered.snapshot(), recovered.snapshotFile());
    }

    private Stored afterEarlierRun(GroupDriver earlier) {
        long id = earlier.id();
        if (!earlier.ended().isDone()) {
            throw new IllegalStateException("group " + id + " runs on this member already");
        }
        CompletableFuture<Stored> settled = earlier.settled();
        if (!shared.loops.first().isStopping()) {
            waiting.await(settled);
        }
        if (!settled.isDone()) {
            throw new IllegalStateException(
                    "group " + id + " has stopped, but its last command or its last write to the log is"
                            + " still running. Start it again later, and not from within RaftHost.turn");
        }
        WalStorage storage = shared.wal.storage(id);
        storage.readInBackground(Runnable::run, () -> {});
        storage.catchUp();
        return settled.join();
    }

    /** Lets other members lead all groups. Returns what completes when they do, or none can. */
    public CompletableFuture<Void> transferAll() {
        host.hasHandedOver().set(true);
        Map<ScheduledGroup, CompletableFuture<Boolean>> all = new LinkedHashMap<>();
        groups.values().forEach(group -> all.put(group, new CompletableFuture<>()));
        Runnable none = () -> all.values().forEach(done -> done.complete(false));
        for (LoopThread loop : shared.loops) {
            if (!loop.inbox()
                    .add(Inbox.Task.of(() -> all.forEach((group, done) -> transfer(loop, group, done)), none))) {
                none.run();
            }
        }
        return CompletableFuture.allOf(all.values().toArray(new CompletableFuture<?>[0]));
    }

    private static void transfer(LoopThread loop, ScheduledGroup group, CompletableFuture<Boolean> done) {
        if (group.thread() != loop) {
            return;
        }
        if (group.driver().view().leads()) {
            // The requests that the transfer has interrupted go to the next leader, before this member stops.
            CompletableFuture<Boolean> left = new CompletableFuture<>();
            var _ = left.thenCompose(
                            hasLeft -> hasLeft ? group.driver().answered().handle((any, failure) -> true) : left)
                    .thenAccept(done::complete);
            group.run(() -> group.driver().leadershipTransfers().leave(left));
        }
        if (!group.driver().view().leads() || group.driver().hasEnded()) {
            done.complete(false);
        }
    }

    /**
     * Reserves the id for a group that is to be split off, until {@link #releaseSplit}. Returns false if the id is in
     * use: the split would take a part out of the old state, and have no place for it.
     */
    public boolean reserveSplit(long id) {
        boolean isUsed = groups.containsKey(id)
                || shared.wal.isRemoved(id)
                || shared.wal.recovered(id).lastIndex() > 0;
        return !isUsed && splits.add(id);
    }

    public void releaseSplit(long id) {
        splits.remove(id);
    }

    /** See {@code RaftHost.delete}. */
    public CompletableFuture<Void> delete(long id) {
        RequestValidator.checkGroup(id);
        CompletableFuture<Void> deleted = new CompletableFuture<>();
        CompletableFuture<Void> running = deletions.putIfAbsent(id, deleted);
        CompletableFuture<Void> done = shared.validator.future(shared.validator.deadline(DELETE_TIMEOUT));
        HostFuture.forward(running == null ? deleted : running, done);
        if (running == null) {
            beginToDelete(id, deleted);
        }
        return done;
    }

    private void beginToDelete(long id, CompletableFuture<Void> deleted) {
        try {
            // No start may come in between.
            host.newGroups().claimToDelete(id);
        } catch (IllegalStateException e) {
            deletions.remove(id);
            deleted.completeExceptionally(e);
            return;
        }
        CompletableFuture<Void> removed = new CompletableFuture<>();
        var _ = removed.whenComplete((nothing, failure) -> {
            if (failure == null) {
                groups.remove(id);
            }
            host.newGroups().release(id);
            deletions.remove(id);
            HostFuture.forward(removed, deleted);
        });
        ScheduledGroup group = groups.get(id);
        Runnable stopped = () -> removed.completeExceptionally(new IllegalStateException("the member is stopping"));
        LoopThread loop = group == null ? shared.loops.first() : group.thread();
        if (!loop.inbox().add(Inbox.Task.of(() -> delete(id, group, removed), stopped))) {
            stopped.run();
        }
    }

    private void delete(long id, @Nullable ScheduledGroup group, CompletableFuture<Void> done) {
        if (group == null) {
            deleteData(id, done);
            return;
        }
        // In this way the host forgets the group even if it is quiescent.
        group.run(() -> group.driver().end(Optional.of(new MemberRemovedException(host.member(), id))));
        host.addresses().forget(id);
        // The log refers to the storage until the group is removed from it.
        group.driver().context().storage().readInBackground(Runnable::run, () -> {});
        // A new state machine of this group must not meet a command of this one.
        var _ = group.driver().released().thenRun(() -> deleteData(id, done));
    }

    /* First the log: after a crash, the next start deletes the stores of a group that the log has removed. */
    private void deleteData(long id, CompletableFuture<Void> done) {
        // A group that has returned has an incarnation of its own.
        if (incarnationOf(id) != incarnationOf(0)) {
            configs.remove(incarnationOf(id));
        }
        StoreDirectories stores = new StoreDirectories(shared.wal, id);
        CompletableFuture<Void> removed = new CompletableFuture<>();
        var _ = removed.whenComplete((nothing, failure) -> {
            if (failure == null) {
                host.known().noteDiffers(id, false);
            }
            if (failure == null && stores.exist()) {
                host.stores().execute(() -> deleteStores(stores, done));
            } else {
                HostFuture.forward(removed, done);
            }
        });
        host.log().delete(id, removed);
    }

    private static void deleteStores(StoreDirectories stores, CompletableFuture<Void> done) {
        try {
            stores.deleteAll();
        } catch (IOException | RuntimeException e) {
            LOG.log(Level.WARNING, "the store of a deleted group stays until the next start: " + e);
        }
        done.complete(null);
    }
}
