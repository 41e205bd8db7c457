package dev.keelraft.host;

import static java.util.Objects.requireNonNull;

import dev.keelraft.host.internal.admin.AdminToken;
import dev.keelraft.host.internal.admin.Administration;
import dev.keelraft.host.internal.disk.DataDirectory;
import dev.keelraft.host.internal.disk.IdentityFile;
import dev.keelraft.host.internal.disk.KnownGroups;
import dev.keelraft.host.internal.disk.LogThread;
import dev.keelraft.host.internal.disk.LostMembers;
import dev.keelraft.host.internal.disk.NewGroups;
import dev.keelraft.host.internal.disk.Observer;
import dev.keelraft.host.internal.disk.SnapshotFiles;
import dev.keelraft.host.internal.disk.StoreDirectories;
import dev.keelraft.host.internal.guard.Deadlines;
import dev.keelraft.host.internal.guard.GuardedTransport;
import dev.keelraft.host.internal.guard.RequestValidator;
import dev.keelraft.host.internal.guard.Watchdog;
import dev.keelraft.host.internal.loop.AbsentGroups;
import dev.keelraft.host.internal.loop.Backups;
import dev.keelraft.host.internal.loop.GroupHandle;
import dev.keelraft.host.internal.loop.Groups;
import dev.keelraft.host.internal.loop.InboundHandler;
import dev.keelraft.host.internal.loop.LoopThread;
import dev.keelraft.host.internal.loop.LoopThreads;
import dev.keelraft.host.internal.loop.ManualTurns;
import dev.keelraft.host.internal.loop.ScheduledGroup;
import dev.keelraft.host.internal.member.AddressBook;
import dev.keelraft.host.internal.member.Greetings;
import dev.keelraft.host.internal.member.HostAccess;
import dev.keelraft.host.internal.member.HostParts;
import dev.keelraft.host.internal.member.MovedMembers;
import dev.keelraft.host.internal.member.OwnIdentity;
import dev.keelraft.host.internal.member.Timing;
import dev.keelraft.host.internal.protocol.PeerHeartbeat;
import dev.keelraft.host.internal.quiescence.Quiescence;
import dev.keelraft.host.internal.threads.Background;
import dev.keelraft.host.internal.threads.EndFutures;
import dev.keelraft.host.internal.threads.HostThreads;
import dev.keelraft.host.internal.threads.HostThreads.Job;
import dev.keelraft.host.internal.threads.Inbox;
import dev.keelraft.host.internal.threads.UserCode;
import dev.keelraft.model.NodeId;
import dev.keelraft.wal.SnapshotFile;
import dev.keelraft.wal.Wal;
import dev.keelraft.wal.WalIdentity;
import dev.keelraft.wal.WalOptions;
import java.io.IOException;
import java.lang.System.Logger;
import java.lang.System.Logger.Level;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Collections;
import java.util.EnumSet;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.WeakHashMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.Executor;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.Supplier;
import java.util.function.UnaryOperator;
import org.jspecify.annotations.Nullable;

/**
 * Runs any number of Raft groups in one process. The groups share one write-ahead log, and one connection to each other
 * process. {@linkplain #open Open} a host, start each group with {@link #group(long, Supplier, Map) group}, and
 * {@linkplain #close close} the host at shutdown:
 *
 * <pre>{@code
 * Map<Long, String> founders = Map.of(1L, "10.0.0.1:7000", 2L, "10.0.0.2:7000", 3L, "10.0.0.3:7000");
 * TcpOptions tcp = TcpOptions.builder().tls(() -> context).build();
 * Transport transport = new TcpTransport(CLUSTER, member, "0.0.0.0:7000", tcp);
 * try (RaftHost host = RaftHost.open(directory, CLUSTER, member, transport, HostOptions.defaults())) {
 *     RaftGroup<JobQueue> group = host.group(GROUP, JobQueue::new, founders);
 *     byte[] result = group.propose(command).join();
 * }
 * }</pre>
 *
 * <p>The host runs the Raft protocol and the state machines on one or more <i>loop threads</i>
 * ({@link HostOptions#loopThreads}); each group belongs to one of them. It also has a thread that writes the log, a
 * watchdog, and a few threads that write snapshots and read old entries. If the commands of a group are slow, they move
 * to a separate thread. Alternatively, the application can do all this work on its own thread: see
 * {@link HostOptions.Builder#turnedByHand}.
 *
 * <p>A group that fails stops alone, and can be started again. If the log fails, the whole host stops: see
 * {@link #ended}.
 *
 * <h2>When application code fails</h2>
 *
 * <table class="striped">
 *   <caption>Where the host calls application code, and what happens if that code fails</caption>
 *   <tr><th>Code<th>Runs on<th>If it throws an exception or an {@code Error}<th>While it blocks
 *   <tr><td>{@link StateMachine#apply}, {@link SplittableStateMachine#split}, {@link TimedStateMachine#useTime};
 *       {@code apply}, {@code members}, {@code withMember}, {@code hasTakenPart} and {@code encodeRegistration}
 *       of an {@link Application}
 *       <td>the loop thread <td>the group stops on this member. An {@code OutOfMemoryError} stops the host
 *       <td>the groups of that thread stall on this member
 *   <tr><td>{@link Application#encode}, the query of a read <td>the loop thread <td>that request fails
 *       <td>as for {@code apply}
 *   <tr><td>{@link Application#encodeAcknowledgements} <td>the loop thread
 *       <td>logged once; the host retries after the next registration <td>as for {@code apply}
 *   <tr><td>{@link StateMachine#snapshot} <td>the loop thread <td>logged; the host retries later
 *       <td>as for {@code apply}
 *   <tr><td>{@link SnapshotWriter} <td>a snapshot thread <td>logged; the host retries later
 *       <td>the log of this group grows; other groups get another thread
 *   <tr><td>{@code snapshot} and its {@code SnapshotWriter} during a {@linkplain RaftGroup#backup backup}
 *       <td>the loop thread, and a backup thread <td>that backup fails <td>as in the two rows above
 *   <tr><td>{@link DiskStateMachine#commit}, the methods of a {@link VersionedStateMachine} <td>the loop thread
 *       <td>as for {@code apply} <td>as for {@code apply}
 *   <tr><td>{@link DiskStateMachine#sync} <td>a snapshot thread
 *       <td>the group stops on this member, and the store is considered damaged <td>as for a {@code SnapshotWriter}
 *   <tr><td>{@link DigestingStateMachine#digest} <td>the loop thread <td>logged <td>as for {@code apply}
 *   <tr><td>{@link DiskStateMachine#close}, {@link SnapshotWriter#release} <td>any thread <td>logged
 *       <td>that thread waits
 *   <tr><td>the supplier or the opener, {@code hostRows}, {@link StateMachine#restore} and {@link Application#read},
 *       when a group starts <td>the caller's thread <td>thrown to the caller <td>the caller waits
 *   <tr><td>the code of the row above, when a snapshot arrives from the leader <td>a transport thread
 *       <td>logged; the leader sends the snapshot again <td>this group lags on this member
 *   <tr><td>{@link Application#isCommand}, {@code sizeOf}, {@code copyOf} <td>any thread <td>that request fails
 *       <td>that thread waits
 *   <tr><td>a stage that depends on a future of the host <td>often the loop thread <td>that stage fails
 *       <td>the groups of that thread stall on this member
 *   <tr><td>{@link HostListener}, {@code onFailure}, the action of {@code turnedByHand} <td>any thread of the host
 *       <td>logged <td>the groups that need that thread stall on this member
 *   <tr><td>{@link LeaderJob} <td>a dedicated thread <td>logged; the job runs again
 *       <td>the job's run for the next term waits
 *   <tr><td>{@code onNewGroup} <td>a thread for new groups <td>logged <td>other new groups get another thread
 *   <tr><td>the thread factory <td>any thread <td>logged; the host creates its own threads
 *       <td>the thread that needs a new thread waits
 *   <tr><td>{@link Transport} <td>any thread
 *       <td>{@link #open} or the check of an argument fails; elsewhere logged, and treated as a network failure
 *       <td>the groups of that thread stall on this member
 * </table>
 *
 * <p>In all these cases:
 *
 * <ul>
 *   <li><b>Every future completes.</b> If its thread is stuck, a request fails with {@link RequestFailure#TIMEOUT} one
 *       election timeout after its own timeout. The host logs a stuck thread with its stack trace, and calls
 *       {@link HostListener#threadStuck}. A host without threads can do neither.
 *   <li><b>Application code may call back into the host</b>, even {@link #close}. But a loop thread or the log thread
 *       must not wait for a future of this host: on these threads, {@code join} and {@code get} throw an
 *       {@link IllegalStateException} immediately.
 *   <li><b>An interrupt flag</b> that application code leaves set on a thread of the host has no effect.
 *   <li><b>Application code may close a stream</b> that the host has passed to it.
 * </ul>
 */
public final class RaftHost implements AutoCloseable {
    private static final Logger LOG = System.getLogger(RaftHost.class.getName());

    /**
     * How long the host waits for a thread before it takes the next step: it interrupts the thread, or continues
     * without it.
     */
    private static final Duration PATIENCE = Duration.ofSeconds(5);

    /** So many slow queries of keel-sqlite can run before other queries wait. */
    private static final int QUERY_THREADS = 16;

    /** The logs that were given to {@link #over}. Two hosts on one log would damage it. */
    private static final Set<Wal> IN_USE = Collections.synchronizedSet(Collections.newSetFromMap(new WeakHashMap<>()));

    static {
        HostAccess.provide(host -> ((RaftHost) host).loops.first().host());
    }

    private final Wal wal;
    private final Transport transport;
    private final HostOptions options;
    private final Timing timing;
    private final UserCode code = new UserCode();
    private final HostThreads threads;
    private final Background background;
    private final Deadlines deadlines = new Deadlines();
    private final Watchdog watchdog;
    private final RequestValidator validator;
    private final SnapshotFiles files;
    private final LogThread log;
    private final LoopThreads loops;
    private final InboundHandler inbound;
    private final Map<Long, ScheduledGroup> running = new ConcurrentHashMap<>();
    private final Groups groups;
    private final RaftGroup.Shared ofGroups;
    private final long cluster;

    /** Null unless the host is turned by hand. */
    private final @Nullable ManualTurns turns;

    private boolean hasEndedLog;

    private final AtomicReference<@Nullable Throwable> failure = new AtomicReference<>();
    private final CompletableFuture<Optional<Throwable>> ended = new CompletableFuture<>();
    private final EndFutures<Optional<Throwable>> ends;
    private final AtomicReference<@Nullable Thread> closer = new AtomicReference<>();
    private final CompletableFuture<Boolean> closed = new CompletableFuture<>();

    /**
     * Opens or creates the log of a member, and starts a host on it. The host runs no groups yet.
     *
     * @param directory the directory of the log; its parent must exist
     * @param cluster the id of the cluster: any number that all members share, and that no other cluster uses
     * @param member the id of this member, which is the same in all of its groups; not 0, -1 or -2
     * @param transport a transport that has not been started; the host starts and closes it
     * @throws IOException if the transport cannot start, or the directory has files of a member without its log
     * @throws dev.keelraft.wal.WalException if the log cannot be opened
     */
    public static RaftHost open(Path directory, long cluster, long member, Transport transport, HostOptions options)
            throws IOException {
        requireNonNull(directory, "directory");
        check(member, transport, options);
        HostThreads threads = new HostThreads(options.threads());
        Background background = new Background(threads, options.isTurnedByHand());
        WalIdentity identity = new WalIdentity(cluster, member);
        WalOptions walOptions =
                WalOptions.defaults().onItsOwnThread().withPreparer(background.sequential(Job.SEGMENTS));
        Wal wal = null;
        try {
            wal = DataDirectory.isNew(directory)
                    ? Wal.create(directory, identity, walOptions)
                    : Wal.open(directory, identity, walOptions);
            // A host without threads prepares its next segment now. Otherwise its first turn would be long.
            background.runNext();
            return new RaftHost(wal, cluster, member, transport, options, threads, background).start();
        } catch (Throwable thrown) {
            if (wal != null) {
                wal.close();
            }
            background.close();
            threads.await(EnumSet.allOf(Job.class), PATIENCE);
            throw thrown;
        }
    }

    /**
     * Starts a host on a log that the application has already opened. Most applications call {@link #open} instead.
     *
     * @param wal opened with {@link WalOptions#onItsOwnThread}, for this cluster and member, and used by no other host.
     *     The host closes it, unless this method fails
     * @param cluster see {@link #open}
     * @param member see {@link #open}
     * @param transport see {@link #open}
     * @throws IOException if the transport cannot start
     */
    public static RaftHost over(Wal wal, long cluster, long member, Transport transport, HostOptions options)
            throws IOException {
        requireNonNull(wal, "wal");
        check(member, transport, options);
        if (wal.identity().memberId() != member || !(wal.isOnItsOwnThread() || options.isTurnedByHand())) {
            throw new IllegalArgumentException("the log must be that of member " + Long.toUnsignedString(member)
                    + ", and be opened with WalOptions.onItsOwnThread; it is that of " + wal.identity());
        }
        if (!IN_USE.add(wal)) {
            throw new IllegalArgumentException("another host uses the log already");
        }
        HostThreads threads = new HostThreads(options.threads());
        try {
            return new RaftHost(
                            wal,
                            cluster,
                            member,
                            transport,
                            options,
                            threads,
                            new Background(threads, options.isTurnedByHand()))
                    .start();
        } catch (Throwable thrown) {
            IN_USE.remove(wal);
            throw thrown;
        }
    }

    private static void check(long member, Transport transport, HostOptions options) {
        requireNonNull(options, "options");
        requireNonNull(transport, "transport").checkMember(NodeId.check(member));
    }

    private RaftHost(
            Wal wal,
            long cluster,
            long member,
            Transport given,
            HostOptions options,
            HostThreads threads,
            Background background)
            throws IOException {
        this.wal = wal;
        this.cluster = cluster;
        this.options = options;
        this.threads = threads;
        this.background = background;
        transport = new GuardedTransport(given, code);
        Groups.Settings settings = new Groups.Settings(
                member,
                options.electionTicks(),
                options.maxEntryBytes(),
                options.requiresAllFounders(),
                options.priority(),
                options.random());
        timing = Timing.of(options.tick(), settings.configOf(0, transport));
        HostListener listener = Listeners.guarded(options.listener(), code);
        validator = new RequestValidator(threads, deadlines, transport, options.clock(), timing.election());
        this.ends = validator.futuresOf(ended);
        watchdog = new Watchdog(
                threads,
                deadlines,
                listener,
                background.concurrent(Job.LATE_ANSWERS),
                options.clock(),
                timing.election());
        files = new SnapshotFiles(
                wal.snapshotDirectory(), wal.recovered().bootCount(), background.sequential(Job.SNAPSHOTS));
        files.begin(referencedSnapshots(wal));
        log = new LogThread(wal, files, !options.isTurnedByHand(), listener, options.clock(), Observer.NONE);
        HostParts parts = partsOf(cluster, member);
        NewGroups newGroups = parts.newGroups();
        loops = new LoopThreads(firstLoop(parts), options.loopThreads(), threads, this::fail, this::end);
        turns = options.isTurnedByHand()
                ? new ManualTurns(loops.first(), threads, background, watchdog, this::fail, this::end)
                : null;
        inbound = new InboundHandler(
                running,
                loops,
                files,
                wal::prepare,
                InboundHandler.PATIENCE,
                options.clock(),
                threads,
                new AbsentGroups(wal, transport, newGroups, parts.known(), options.random()),
                parts.lost(),
                parts.greetings());
        groups = new Groups(
                parts,
                new Groups.Shared(settings, wal, loops, validator, background.sequential(Job.OLD_ENTRIES)),
                running,
                future -> await(future, PATIENCE.toNanos()));
        ofGroups = new RaftGroup.Shared(
                options,
                groups,
                new Backups(background.sequential(Job.BACKUPS), validator, groups),
                background.concurrent(Job.LEADER_JOBS),
                listener,
                UnaryOperator.identity());
    }

    private HostParts partsOf(long cluster, long member) throws IOException {
        Executor stores = background.sequential(Job.STORES);
        MovedMembers moved = new MovedMembers(transport, Math.max(1, options.electionTicks() / 2));
        NewGroups newGroups = new NewGroups(
                log,
                files,
                background.sequential(Job.NEW_GROUPS),
                running::containsKey,
                options.onNewGroup(),
                timing.election().toNanos(),
                options.clock());
        LostMembers lost = LostMembers.open(wal, stores);
        KnownGroups known = KnownGroups.read(wal, stores);
        Greetings greetings = new Greetings(
                wal,
                options.random().nextLong(),
                options.electionTicks(),
                new OwnIdentity(wal, IdentityFile.read(wal), stores, options.random()),
                new Greetings.Parts(transport, moved, lost, known));
        return new HostParts(
                cluster,
                member,
                transport,
                timing,
                options.clock(),
                options.random(),
                new AddressBook(
                        moved::stored, member, AddressBook.leavingTicks(options.tick(), options.electionTicks())),
                moved,
                lost,
                known,
                greetings,
                log,
                files,
                newGroups,
                options.snapshotLogBytes(),
                background.sequential(Job.SNAPSHOTS),
                background.concurrent(Job.SLOW_COMMANDS),
                stores,
                background.shared(Job.QUERIES, QUERY_THREADS),
                RequestValidator.nanosOf(options.comparisonPause()),
                options.maxEntryBytes(),
                options.holdsFormatsBack(),
                options.raisesVersionOnRequest(),
                options.requestTimeout(),
                options.priority(),
                new AtomicBoolean(),
                new AtomicBoolean(wal.groups().stream()
                        .allMatch(id -> wal.recovered(id).hardState().term() <= 1)));
    }

    private LoopThread firstLoop(HostParts parts) {
        Inbox inbox = options.wakeUp()
                .map(action -> new Inbox(() -> code.run("the action of turnedByHand", action)))
                .orElseGet(Inbox::new);
        Quiescence quiescence = new Quiescence(
                parts.member(),
                options.random().nextLong(),
                options.electionTicks(),
                message -> transport.send(PeerHeartbeat.GROUP, message),
                options.allowsQuiescence() ? Quiescence.Limits.USUAL : Quiescence.Limits.NO_QUIESCENCE);
        return new LoopThread(parts, inbox, quiescence, logSegments(options), this::report);
    }

    private RaftHost start() throws IOException {
        try {
            StoreDirectories.deleteRemoved(wal);
            transport.start(inbound);
        } catch (Throwable thrown) {
            transport.close();
            throw thrown;
        }
        if (turns == null) {
            threads.start(Job.WATCHDOG, watchdog::run);
            threads.start(Job.LOG, log::run);
            loops.start();
        }
        return this;
    }

    /* A group may have twice the bytes that make a snapshot due, and some more while it is written. */
    private static int logSegments(HostOptions options) {
        long bytes = 4 * Math.min(options.snapshotLogBytes(), Long.MAX_VALUE / 4);
        return (int) Math.min(
                Integer.MAX_VALUE / 2, 4 + bytes / WalOptions.defaults().segmentBytes());
    }

    private static Map<Long, List<SnapshotFile>> referencedSnapshots(Wal wal) {
        Map<Long, List<SnapshotFile>> referenced = new HashMap<>();
        wal.groups().forEach(group -> referenced.put(group, wal.referencedSnapshots(group)));
        return referenced;
    }

    /**
     * Starts a replicated state machine on a founder of its group, or restarts it from the data in the log. The
     * <i>founders</i> are the initial members of a group. A member that is added later calls {@link #join(long,
     * Supplier, Map)} instead.
     *
     * <p><b>A group is bootstrapped only once.</b> A founder without data first asks the other founders. If all
     * of them run, and none has data of the group, they bootstrap it: see
     * {@link HostOptions.Builder#requireAllFounders}. If one has data, this founder receives the data from the leader; but if
     * it had data before and lost it, the group {@linkplain RaftGroup#ended stops} here with a
     * {@link MemberDataLostException}. A sole founder has no other founder to ask, so it bootstraps the group. If a
     * member of an older group reaches it within ten election timeouts, it refuses its clients while that group answers.
     * Otherwise the two groups are different clusters, and refuse each other. To rule that out, start the founder with
     * {@code join} once the group has grown.
     *
     * <p><b>Addresses may change between starts.</b> If a member does not respond at the address that the group has
     * stored, but responds at its address in its own {@code founders} or in those of another member, the group uses and
     * stores the new address. This needs {@link Transport#probe}, which the TCP transport implements.
     *
     * @param id the id of the group. A group that has stopped can be started again
     * @param machines creates a new, empty state machine at each call. The host calls it when the group starts, and for
     *     each snapshot that it receives
     * @param founders the addresses of the initial members, by member id; all founders must pass the same ids. After
     *     the first start, the group uses the membership that it has stored
     * @throws IOException if the newest snapshot cannot be read
     * @throws IllegalStateException if the group is already running. On a host that has stopped, the call either throws
     *     this exception, or returns a group that has stopped
     */
    public <M extends StateMachine> RaftGroup<M> group(long id, Supplier<M> machines, Map<Long, String> founders)
            throws IOException {
        return groupOf(groups.start(id, machines, founders, false));
    }

    /**
     * Starts a replicated state machine on a member that joins an existing group, or restarts it from the data in the
     * log. A new member stays idle until an existing member {@linkplain RaftGroup#add adds} it.
     *
     * @param id the id of the group
     * @param machines see {@link #group(long, Supplier, Map)}
     * @param members the addresses of the existing members and of this member, by member id. An empty member trusts
     *     only a cluster that it reaches at one of these addresses
     * @throws IOException if the newest snapshot cannot be read
     */
    public <M extends StateMachine> RaftGroup<M> join(long id, Supplier<M> machines, Map<Long, String> members)
            throws IOException {
        return groupOf(groups.start(id, machines, members, true));
    }

    /**
     * Starts a state machine that keeps its state on disk. This method works like {@link #group(long, Supplier, Map)},
     * but after a restart the state machine receives only the commands that its store lacks. The stores are in
     * {@code stores/ID} under the directory of the host.
     *
     * <p>If the store was deleted, or is too old to catch up from the log, the member receives the state from the
     * leader. A group that previously kept its state on the heap is restored from its last snapshot.
     *
     * @param id the id of the group
     * @param opener opens a store. The host calls it when the group starts, and for each snapshot that it receives
     * @param founders see {@link #group(long, Supplier, Map)}
     * @throws IOException if the store cannot be opened, or belongs to another member, cluster or log
     */
    public <M extends DiskStateMachine> RaftGroup<M> groupOnDisk(
            long id, DiskStateMachine.Opener<M> opener, Map<Long, String> founders) throws IOException {
        return groupOf(groups.startOnDisk(id, opener, founders, false));
    }

    /**
     * Starts a state machine that keeps its state on disk, on a member that joins an existing group. See
     * {@link #join(long, Supplier, Map)} and {@link #groupOnDisk}.
     */
    public <M extends DiskStateMachine> RaftGroup<M> joinOnDisk(
            long id, DiskStateMachine.Opener<M> opener, Map<Long, String> members) throws IOException {
        return groupOf(groups.startOnDisk(id, opener, members, true));
    }

    /** Returns what answers the requests of operators. */
    Administration administration() {
        return new Administration(
                loops.first().host(),
                new AdminToken(StoreDirectories.dataOf(wal)),
                groups,
                ofGroups.backups(),
                options.requestTimeout());
    }

    private <M extends StateMachine> RaftGroup<M> groupOf(GroupHandle handle) {
        return new RaftGroup<>(handle, ofGroups, null);
    }

    /**
     * Starts an {@link Application} on a founder of its group, as {@link #group(long, Supplier, Map)} starts a state
     * machine.
     */
    public <S, C, R> GroupClient<S, C, R> group(long id, Application<S, C, R> application, Map<Long, String> founders)
            throws IOException {
        return new GroupClient<>(groups.start(id, application, founders, false), application);
    }

    /**
     * Starts an {@link Application} on a member that joins an existing group, as {@link #join(long, Supplier, Map)}
     * starts a state machine.
     */
    public <S, C, R> GroupClient<S, C, R> join(long id, Application<S, C, R> application, Map<Long, String> members)
            throws IOException {
        return new GroupClient<>(groups.start(id, application, members, true), application);
    }

    /** Returns the id of the cluster. */
    public long cluster() {
        return cluster;
    }

    /** Returns the id of this member. */
    public long member() {
        return wal.identity().memberId();
    }

    /**
     * Returns the disk space in bytes that the log and the snapshots of all groups use, excluding the stores of
     * {@link DiskStateMachine}s. Each call lists the files.
     */
    public long logBytes() throws IOException {
        return StoreDirectories.bytesOf(StoreDirectories.logOf(wal));
    }

    /**
     * Returns the ids of the groups that have data on this member, whether they are running or not, in ascending order.
     * After a restart, an application can {@linkplain #delete delete} the groups that it no longer needs.
     */
    public List<Long> groups() {
        // The log always lists group 0.
        return wal.groups().stream()
                .filter(id -> id != 0 || !wal.storage(id).isNew())
                .toList();
    }

    /**
     * Stops a group on this member permanently, and deletes its data. Its requests fail with
     * {@link RequestFailure#STOPPED}. First {@linkplain RaftGroup#remove remove} this member from the group, or the
     * other members will continue to count it as a member. Afterwards, this member can take part in a group with the
     * same id only by joining it again.
     *
     * <p>The host and its {@code ClientPort} drop their references to the state. The state stays on the heap for as
     * long as the application keeps the {@link RaftGroup}.
     *
     * @param id the id of the group, which need not be running
     * @return a future that completes when the data is deleted. It fails with a {@code WalSpaceExhausted} if there is
     *     no disk space to record the deletion; then call this method again
     */
    public CompletableFuture<Void> delete(long id) {
        return groups.delete(id);
    }

    /**
     * Performs the pending work of a host {@linkplain HostOptions.Builder#turnedByHand without threads}. One call is a
     * <i>turn</i>, and blocks for as long as the disk needs to sync. Calls from several threads run one after the
     * other. Futures complete only during turns, so do not wait for a future on the thread that calls this method.
     *
     * @return the delay in nanoseconds until the next call is due, unless the host asks for an earlier call; 0 if more
     *     work is pending
     * @throws IllegalStateException if the host has its own threads, or if this method is called from within a turn
     */
    public long turn() {
        if (turns == null) {
            throw new IllegalStateException("this host has threads of its own: use HostOptions.Builder.turnedByHand");
        }
        return turns.turn();
    }

    /*
     * A failed log ends all threads, and only the first one reports it. A thread that has closed the host meets the
     * closed log afterwards.
     */
    private void fail(Throwable thrown) {
        if (!closed.isDone() && failure.compareAndSet(null, thrown)) {
            report(thrown);
            LOG.log(Level.ERROR, "the host stops: " + thrown, thrown);
        }
    }

    private void report(Throwable thrown) {
        try {
            options.onFailure().accept(thrown);
        } catch (Throwable inConsumer) {
            code.failed("the consumer of onFailure", inConsumer);
        }
    }

    private void end() {
        endLog();
        deadlines.close();
        ended.complete(Optional.ofNullable(failure.get()));
    }

    /* The log may be closed only when no thread writes it. */
    private synchronized void endLog() {
        if (hasEndedLog) {
            return;
        }
        hasEndedLog = true;
        loops.first().host().greetings().end();
        log.stop();
        files.close();
        if (!awaitThreads(EnumSet.of(Job.LOG))) {
            LOG.log(Level.ERROR, "the log stays open, because its disk or a listener does not respond");
            return;
        }
        try {
            wal.close();
        } catch (RuntimeException e) {
            LOG.log(Level.ERROR, "the log was not closed cleanly", e);
            failure.compareAndSet(null, e);
        }
    }

    /**
     * Waits for threads that have been told to end, and interrupts those that do not. Returns whether all have ended.
     */
    private boolean awaitThreads(Set<Job> jobs) {
        if (threads.await(jobs, PATIENCE)) {
            return true;
        }
        threads.interrupt(jobs);
        boolean haveEnded = threads.await(jobs, PATIENCE);
        threads.running(jobs)
                .forEach(thread ->
                        LOG.log(Level.ERROR, "a thread of the host does not terminate", Watchdog.stackOf(thread)));
        return haveEnded;
    }

    /**
     * Returns a future that completes when the host has stopped. Its value is empty if the host was {@linkplain #close
     * closed}, and otherwise the cause of the failure. After a failure, the application must still call {@link #close}.
     *
     * <p>Polling keeps no memory: while 64 of these futures are incomplete, further calls share one future, which the
     * caller cannot cancel or complete. Groups and nodes do the same.
     */
    public CompletableFuture<Optional<Throwable>> ended() {
        return ends.next();
    }

    /**
     * Transfers the leadership of all groups that this member leads to other members, and waits until they have taken
     * over, for at most one election timeout. From then on, the host no longer claims leadership because of its
     * {@linkplain HostOptions.Builder#priority priority}.
     *
     * <p>{@link #close} calls this method. An application that serves its own clients can call it earlier, and keep
     * serving them during the transfer. On a loop thread or the log thread, this method only starts the transfer, and
     * returns immediately.
     */
    public void handOver() {
        CompletableFuture<Void> done = groups.transferAll();
        if (threads.mayWait()) {
            await(done, timing.election().toNanos());
            if (!done.isDone() && !ended.isDone()) {
                LOG.log(Level.INFO, "the leadership transfer has timed out: no other member has taken over");
            }
        }
    }

    /**
     * Waits for the work of the host, or does that work, whatever interrupts the caller. Within a turn it returns at
     * once.
     */
    private void await(CompletableFuture<?> done, long nanos) {
        if (turns == null) {
            HostThreads.await(done, nanos);
        } else {
            turns.await(done, nanos);
        }
    }

    /**
     * Shuts the host down gracefully: {@linkplain #handOver transfers the leadership}, completes all pending requests,
     * and closes the log and the transport. When this method returns, the directory, the port and all files are
     * released, and the threads of the host have terminated. This holds for every call on any thread, even an
     * interrupted thread, which keeps its interrupt status. If the caller is a thread of the host, that thread
     * terminates when its current task returns, and the leadership is not transferred.
     *
     * <p>Application code that blocks is interrupted after five seconds. After five more seconds, the host logs the
     * thread and abandons it.
     */
    @Override
    public void close() {
        threads.closing();
        if (!closer.compareAndSet(null, Thread.currentThread())) {
            if (closer.get() != Thread.currentThread() && (turns == null || !turns.isWithinTurn())) {
                closed.join();
            }
            return;
        }
        boolean wasInterrupted = Thread.interrupted();
        try {
            closeOnce();
        } finally {
            closed.complete(true);
            if (wasInterrupted) {
                Thread.currentThread().interrupt();
            }
        }
        // Only if a thread of the host is the caller, or is stuck, are there futures left.
        deadlines.close();
        running.values().forEach(group -> group.driver().ended().complete(Optional.empty()));
        ended.complete(Optional.ofNullable(failure.get()));
    }

    private void closeOnce() {
        if (threads.mayWait() && !loops.first().isStopping()) {
            handOver();
        }
        stop();
        if (turns != null && !turns.isWithinTurn()) {
            turn();
        }
        awaitThreads(EnumSet.of(Job.LOOP));
        endLog();
        transport.close();
        watchdog.stop();
        background.close();
        threads.interrupt(EnumSet.of(Job.SNAPSHOTS, Job.BACKUPS, Job.NEW_GROUPS));
        awaitThreads(EnumSet.complementOf(EnumSet.of(Job.LOOP, Job.LOG)));
    }

    /**
     * Asks all groups to stop without a leadership transfer, and returns immediately. Any thread may call this method.
     * It releases no resources, so the application must still call {@link #close}.
     */
    public void stop() {
        loops.stop();
    }
}
