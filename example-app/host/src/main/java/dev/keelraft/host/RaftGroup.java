package dev.keelraft.host;

import static java.util.Objects.requireNonNull;

import dev.keelraft.Status;
import dev.keelraft.host.internal.group.MemberChanges;
import dev.keelraft.host.internal.guard.RequestValidator;
import dev.keelraft.host.internal.loop.Backups;
import dev.keelraft.host.internal.loop.GroupAccess;
import dev.keelraft.host.internal.loop.GroupHandle;
import dev.keelraft.host.internal.loop.Groups;
import dev.keelraft.host.internal.protocol.Report;
import dev.keelraft.host.internal.state.ClientCommands;
import dev.keelraft.host.internal.state.Command;
import dev.keelraft.host.internal.state.Proposal;
import dev.keelraft.host.internal.state.Split;
import java.lang.reflect.Array;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.Executor;
import java.util.function.Function;
import java.util.function.Supplier;
import java.util.function.UnaryOperator;
import org.jspecify.annotations.Nullable;

/**
 * A replicated {@link StateMachine}, as seen from one member of its group. Use it to {@linkplain #propose(byte[])
 * propose} commands, to {@linkplain #read read} the state, to change the membership and to take backups.
 * {@link RaftHost} creates the instances. Commands and reads work on any member, because the host forwards them to the
 * leader where needed.
 *
 * <p>This class is thread-safe, and no method blocks. Every request has a timeout, so its future always completes:
 * either with a result, or with a {@link RequestFailedException}, whose {@link RequestFailure} says whether a command
 * may have been executed. A future may complete on the <i>loop thread</i>, which runs this group and others, so do not
 * block in a dependent stage.
 *
 * <p>An invalid argument causes an {@link IllegalArgumentException} or a {@link NullPointerException} at the call, and
 * has no effect. The caller may reuse an array after the call, and owns each result.
 *
 * @param <M> the type of the state machine
 */
public final class RaftGroup<M extends StateMachine> {
    /** A new member may have to receive a large state, and a backup has to write it. */
    private static final Duration MEMBER_TIMEOUT = Duration.ofMinutes(10);

    private static final Duration BACKUP_TIMEOUT = Duration.ofHours(1);

    private static final Duration WAIT_TIMEOUT = Duration.ofMinutes(1);

    /**
     * What all groups of a host need.
     *
     * @param queried returns what queries get of a state machine. Only the simulator, which wraps the user's, gives them a part
     */
    record Shared(
            HostOptions options,
            Groups groups,
            Backups backups,
            Executor leaderJobs,
            HostListener listener,
            UnaryOperator<Object> queried) {}

    static {
        GroupAccess.provide(new GroupAccess.Parts() {
            @Override
            public GroupHandle handleOf(Object group) {
                return ((RaftGroup<?>) group).handle;
            }

            @Override
            public Object viewOf(Object group, UnaryOperator<Object> part, Executor leaderJobs) {
                Shared old = ((RaftGroup<?>) group).shared;
                return new RaftGroup<>(
                        handleOf(group),
                        new Shared(old.options, old.groups, old.backups, leaderJobs, old.listener, part),
                        null);
            }
        });
    }

    private final GroupHandle handle;
    private final Shared shared;

    /** Null if each request has its usual timeout. */
    private final @Nullable Duration ownTimeout;

    RaftGroup(GroupHandle handle, Shared shared, @Nullable Duration ownTimeout) {
        this.handle = handle;
        this.shared = shared;
        this.ownTimeout = ownTimeout;
    }

    /** Returns the id of the group. */
    public long id() {
        return handle.id();
    }

    /**
     * Returns a view of this group whose requests use the given timeout, as in
     * {@code group.withTimeout(oneSecond).propose(command)}. The default timeouts are ten minutes for {@link #add} and
     * {@link #replace}, one hour for {@link #backup}, one minute for {@link #awaitChange}, and {@link HostOptions#requestTimeout} for other requests.
     */
    public RaftGroup<M> withTimeout(Duration timeout) {
        return new RaftGroup<>(handle, shared, requireNonNull(timeout, "timeout"));
    }

    private Duration timeout() {
        return timeoutOr(shared.options.requestTimeout());
    }

    private Duration timeoutOr(Duration usual) {
        return ownTimeout == null ? usual : ownTimeout;
    }

    /** Makes a request, and reports its outcome to the listener. */
    @SuppressWarnings("ReferenceEquality")
    private <T> CompletableFuture<T> measured(RequestKind kind, Supplier<CompletableFuture<T>> request) {
        if (shared.listener == HostListener.NONE) {
            return request.get();
        }
        long begin = shared.options.clock().nanos();
        CompletableFuture<T> answer = request.get();
        var _ = answer.whenComplete((value, thrown) -> {
            if ((thrown instanceof CompletionException ? thrown.getCause() : thrown)
                    instanceof RequestFailedException failed) {
                shared.listener.requestFailed(id(), kind, failed.failure());
            } else if (!answer.isCancelled()) {
                shared.listener.requestAnswered(
                        id(), kind, shared.options.clock().nanos() - begin);
            }
        });
        return answer;
    }

    // Commands

    /**
     * Replicates a command and executes it on all members. The future completes with the result of
     * {@link StateMachine#apply} when the command is durable on a majority and this member has executed it. This member
     * need not be the leader.
     *
     * <p><b>Concurrent commands have no guaranteed order</b>, even if one thread proposed them. They usually keep their
     * order, but the host retries a command that was lost with a connection or refused by a leader, and that command
     * may then follow later ones. If the order matters, wait for the result of a command before you propose the next
     * one.
     */
    public CompletableFuture<byte[]> propose(byte[] command) {
        return proposeIn(0, command);
    }

    private CompletableFuture<byte[]> proposeIn(long term, byte[] command) {
        requireNonNull(command, "command");
        return measured(
                RequestKind.COMMAND, () -> handle.propose(command.length, () -> Proposal.of(command), term, timeout()));
    }

    private CompletableFuture<byte[]> submit(int bytes, Supplier<Command> proposal) {
        return handle.propose(bytes, proposal, 0, timeout());
    }

    /**
     * Opens a client session. A session lets a client retry a command at any member without executing it twice: see
     * {@link #propose(long, long, byte[])}. A group keeps at most {@link HostOptions#maxSessions} sessions.
     *
     * @return a future with the id of the session, which is random. So another group does not know it
     */
    public CompletableFuture<Long> openSession() {
        return submit(0, () -> Proposal.drawnClient(shared.options.maxSessions()))
                .thenApply(answer -> ByteBuffer.wrap(answer).getLong());
    }

    /**
     * Closes a session, which frees its slot and its cached results. Later commands of the session fail with
     * {@link RequestFailure#SESSION_EXPIRED}.
     */
    public CompletableFuture<Void> closeSession(long session) {
        checkNumbers(session, 1);
        return submit(0, () -> Proposal.endOfClient(session)).thenAccept(answer -> {});
    }

    /**
     * Executes a command exactly once, however often the client retries it, and at whichever members. The client must
     * wait for the result of a command before it sends the next one; to pipeline commands, use
     * {@link #propose(CommandName, byte[])}.
     *
     * @param session the id that {@link #openSession} returned
     * @param number the sequence number of the command in the session: at least 1, and higher than that of the client's
     *     previous command. If a different command reuses a number, its future fails with an
     *     {@link IllegalArgumentException}
     */
    public CompletableFuture<byte[]> propose(long session, long number, byte[] command) {
        requireNonNull(command, "command");
        checkNumbers(session, number);
        return proposeOnce(command.length, () -> Proposal.of(session, number, command), session, number);
    }

    /**
     * Executes a command exactly once, for a client that has several commands in flight. Those commands may be executed
     * in any order.
     *
     * @param name the session, the sequence number of this command, and the lowest sequence number whose result the
     *     client still waits for. A session caches up to 16,384 unacknowledged results, or 64 MiB. Beyond that limit,
     *     all commands except the one with the lowest number fail with {@link RequestFailure#TOO_MANY_REQUESTS}
     */
    public CompletableFuture<byte[]> propose(CommandName name, byte[] command) {
        requireNonNull(command, "command");
        checkNumbers(requireNonNull(name, "name").session(), name.sequence());
        if (name.acknowledgedBelow() > name.sequence()) {
            throw new IllegalArgumentException("acknowledgedBelow must not be higher than sequence: " + name);
        }
        return proposeOnce(command.length, () -> Proposal.oneOfMany(name, command), name.session(), name.sequence());
    }

    private static void checkNumbers(long session, long number) {
        if (session < 1 || number < 0) {
            throw new IllegalArgumentException("invalid session " + session + " or number " + number
                    + ": a session comes from openSession, and the numbers of its commands count from 1");
        }
    }

    private CompletableFuture<byte[]> proposeOnce(int bytes, Supplier<Command> proposal, long session, long number) {
        return measured(
                RequestKind.COMMAND,
                () -> submit(bytes, proposal).thenCompose(result -> ClientCommands.answerIn(result, session, number)));
    }

    /**
     * Runs a job on a dedicated thread in each term in which this member is the leader. The job starts when the state
     * machine has executed all commands of earlier terms, and the job's previous run has returned. When the term ends,
     * the host interrupts the thread.
     *
     * <p>In a host {@linkplain HostOptions.Builder#turnedByHand without threads}, the job runs inside
     * {@link RaftHost#turn}, so it must only start its work and return.
     *
     * @return a handle whose {@code close} cancels the job permanently, without waiting for it. The job is also
     *     cancelled when the group stops
     */
    public AutoCloseable whileLeading(LeaderJob job) {
        return handle.whileLeading(job, this::proposeIn, shared.leaderJobs);
    }

    // Reads

    /**
     * Runs a linearizable read: the query sees the effects of every command whose result any client had received when
     * this method was called.
     *
     * @param query reads the state machine, and must not change it. The query runs on the loop thread, so it should be
     *     short, and must not return an object that later commands change. If the query throws, the future fails with
     *     that exception. With keel-sqlite, the query runs on another thread, concurrently with commands
     */
    public <T> CompletableFuture<T> read(Function<M, T> query) {
        requireNonNull(query, "query");
        return measured(RequestKind.READ, () -> handle.read(ofState(query), timeout()));
    }

    @SuppressWarnings("unchecked") // The creator of this object has chosen M.
    private <T> Function<Object, T> ofState(Function<M, T> query) {
        return state -> query.apply((M) shared.queried.apply(state));
    }

    /**
     * Waits until the result of a query differs from the one that the caller knows, and returns the new result. The result is
     * linearizable, like that of {@link #read}. The wait continues through failovers. It misses no lasting change, but
     * can miss a result that a later command replaces. Cancel the future to stop waiting.
     *
     * <p>The {@linkplain #withTimeout timeout} is no failure: the future then completes with one last read, changed or not. The wait
     * fails where a read would, for instance on a member that is cut off: the member tries a read every two seconds. Each read can
     * take {@link HostOptions#requestTimeout}. A member keeps up to 65,536 waits for each group. The {@link HostListener} is
     * notified only of those that fail.
     *
     * @param query see {@link #read}. It runs again after commands, so it must depend only on the state machine
     * @param known compared by {@link java.util.Objects#deepEquals}, so results need {@code equals}, or must be arrays. May be null
     */
    public <T> CompletableFuture<T> awaitChange(Function<M, T> query, @Nullable T known) {
        requireNonNull(query, "query");
        CompletableFuture<T> answer =
                handle.awaitChange(ofState(query), copyIfArray(known), timeoutOr(WAIT_TIMEOUT), () -> {});
        var _ = answer.whenComplete((value, thrown) -> {
            if (thrown instanceof RequestFailedException failed && failed.failure() != RequestFailure.STOPPED) {
                shared.listener.requestFailed(id(), RequestKind.READ, failed.failure());
            }
        });
        return answer;
    }

    private static @Nullable Object copyIfArray(@Nullable Object value) {
        if (value == null || !value.getClass().isArray()) {
            return value;
        }
        int length = Array.getLength(value);
        Object copy = Array.newInstance(value.getClass().getComponentType(), length);
        System.arraycopy(value, 0, copy, 0, length);
        return copy;
    }

    /**
     * Reads the local state of this member, which may be stale. This read needs neither a leader nor a majority.
     *
     * @param minIndex the index that this member must have applied before the query runs: the index that
     *     {@link StateMachine#apply} received for a command, the index of an earlier read, or 0 for any state. If the
     *     timeout expires first, the read fails with {@link RequestFailure#NOT_READY}
     * @param query see {@link #read}
     */
    public <T> CompletableFuture<LocalRead<T>> readLocal(long minIndex, Function<M, T> query) {
        requireNonNull(query, "query");
        return measured(RequestKind.LOCAL_READ, () -> handle.readLocal(minIndex, ofState(query), timeout()));
    }

    /**
     * Writes a backup of the state and the sessions to a checksummed file, while the group continues to execute
     * commands. {@link Restore} creates a new cluster from such files. Cancel the future to abort the backup.
     * It fails with {@link RequestFailure#NOT_READY} on a member that {@link #differs}.
     *
     * <p>Any member can take a backup. A member that reaches no leader waits a few seconds, and then writes the state
     * that it has: see {@link Backup#isCurrent}. Such a backup never replaces a current one. If a command has stopped
     * the group with an exception, the backup of a member that has stopped has all commands before that one.
     *
     * @param file the target, which is replaced atomically once the backup is durable. The future fails with an
     *     {@link java.io.IOException} if the file cannot be written, or if it exists and is not an earlier backup of
     *     this group with the same history. A restored group continues the history of its backup. Unfinished backups
     *     that dead processes left in the same directory are deleted
     */
    public CompletableFuture<Backup> backup(Path file) {
        requireNonNull(file, "file");
        return handle.unlessDiffers(
                () -> shared.backups.take(handle, file, shared.options.requestTimeout(), timeoutOr(BACKUP_TIMEOUT)));
    }

    // Members

    /**
     * Adds a voting member. The future completes when the new member has caught up and votes, so start that member with
     * {@link RaftHost#join(long, Supplier, java.util.Map)} before or during this call. If the future fails, call this
     * method again to resume the change.
     *
     * @param member a new id, or the id of a removed member that joins again with an empty directory. A group refuses
     *     an id that a rescue has counted as lost, and the group of a {@code RaftNode} refuses each removed id
     * @param address the address at which the other members reach the new member, in the format of the transport
     * @return the members after the change
     */
    public CompletableFuture<List<GroupMember>> add(long member, String address) {
        return handle.add(member, MemberChanges.Goal.VOTER, address, timeoutOr(MEMBER_TIMEOUT));
    }

    /**
     * Adds a learner: a member that receives the log but does not vote. If {@code member} is a voter, demotes it.
     *
     * @param member see {@link #add}
     * @param address see {@link #add}
     * @return the members after the change
     */
    public CompletableFuture<List<GroupMember>> addLearner(long member, String address) {
        return handle.add(member, MemberChanges.Goal.LEARNER, address, timeout());
    }

    /**
     * Promotes a learner to a voter. The future fails with {@link RequestFailure#NOT_READY} if the learner has not
     * caught up.
     *
     * @return the members after the change
     */
    public CompletableFuture<List<GroupMember>> promote(long member) {
        return handle.promote(member, timeout());
    }

    /**
     * Adds a read replica: a member that receives the log but never votes, and is never promoted. A replica serves all
     * kinds of requests, and commands do not wait for it.
     *
     * @param member see {@link #add}
     * @param address see {@link #add}
     * @return the replicas after the change
     */
    public CompletableFuture<List<GroupMember>> addReplica(long member, String address) {
        return handle.add(member, MemberChanges.Goal.REPLICA, address, timeout());
    }

    /**
     * Returns the read replicas, in ascending order of their ids. Other lists of members do not include the replicas.
     */
    public List<GroupMember> replicas() {
        return handle.replicas();
    }

    /**
     * Changes the stored address of a member or a replica, which keeps its id and its data. To put a member onto
     * another machine, use {@link #replace}.
     */
    public CompletableFuture<List<GroupMember>> move(long member, String address) {
        return handle.add(member, MemberChanges.Goal.MOVED, address, timeout());
    }

    /**
     * Transfers the leadership to another member. Call this method on the leader. The future completes when
     * {@code member} is the leader, and fails with {@link RequestFailure#CHANGE_REFUSED} if {@code member} is not a
     * voter, or if this member is not the leader.
     *
     * <p>The transfer overrides the {@linkplain HostOptions.Builder#priority priorities} until the leader changes
     * again, or a member with a higher priority restarts.
     */
    public CompletableFuture<?> transferLeadership(long member) {
        return handle.transferLeadership(member, timeout());
    }

    /**
     * Removes a member from the group. If that member is the leader, another member takes over. The future fails with
     * {@link RequestFailure#NOT_READY} if no majority of the remaining members is running.
     *
     * @return the members after the change
     */
    public CompletableFuture<List<GroupMember>> remove(long member) {
        return handle.remove(member, timeout());
    }

    /**
     * Replaces a member with a new member that has another id. The new member first receives the state, and then takes
     * the old member's vote in one atomic change, so the group tolerates as many failures as before throughout.
     *
     * <p>Cancel the future to stop before the next step. After that, call this method again to resume the replacement,
     * or {@linkplain #remove remove} the new member to undo it.
     *
     * @param old the member to remove
     * @param next see {@link #add}
     * @param address see {@link #add}
     * @return the members after the change
     */
    public CompletableFuture<List<GroupMember>> replace(long old, long next, String address) {
        return handle.replace(old, next, address, timeoutOr(MEMBER_TIMEOUT));
    }

    /**
     * Executes a rebalancing step that {@link Placement#suggestMoves} suggested. Call this method on the leader. The
     * future fails with {@link RequestFailure#CHANGE_REFUSED} if the group has changed since the suggestion, and with
     * {@link RequestFailure#NOT_READY} if a member is not running or has not caught up.
     *
     * @param address the address of the new member if the step adds one; otherwise empty
     */
    public CompletableFuture<?> take(Move move, String address) {
        return handle.take(move, address, timeout());
    }

    /**
     * Splits the group: creates a new group with a part of the state, and with the same members. The state machine must
     * be a {@link SplittableStateMachine}.
     *
     * <p>Each member creates the new group locally when it applies the split, so no data is sent. The host then passes
     * the new id to {@link HostOptions.Builder#onNewGroup}, where the application starts the new group with
     * {@link RaftHost#join(long, java.util.function.Supplier, java.util.Map)}. The current leader of this group tries
     * to become the leader of the new group.
     *
     * <p>A session that was opened before the split is valid in both groups. A session that is opened later is valid
     * only in the group that opened it. In the other group, its commands fail with
     * {@link RequestFailure#SESSION_EXPIRED}.
     *
     * @param newGroup an id that no group has ever had, and not 0. If this member knows a group with this id, the
     *     future fails with an {@link IllegalArgumentException}. This check cannot detect a concurrent split that was
     *     requested on another member
     * @param part describes which part of the state to split off; passed to {@link SplittableStateMachine#split}
     * @return a future that completes when this member has executed the split; with false if the state machine refused
     *     it
     */
    public CompletableFuture<Boolean> split(long newGroup, byte[] part) {
        requireNonNull(part, "part");
        if (RequestValidator.checkGroup(newGroup) == 0 || newGroup == handle.id()) {
            throw new IllegalArgumentException("the new group needs an id of its own: " + newGroup);
        }
        if (!shared.groups.reserveSplit(newGroup)) {
            return CompletableFuture.failedFuture(new IllegalArgumentException("group " + newGroup
                    + " exists, has existed, or is being split off: the new group needs an id of its own"));
        }
        CompletableFuture<byte[]> split = submit(part.length, () -> Proposal.split(newGroup, part));
        return split.whenComplete((answer, failure) -> {
                    // An id that is used now stays reserved: the new group may not be stored yet.
                    if (failure != null || !Split.hasBegunGroup(answer)) {
                        shared.groups.releaseSplit(newGroup);
                    }
                })
                .thenCompose(Split::answerIn);
    }

    // Versions

    /** Returns the version of the {@link VersionedStateMachine} on this member; 1 for other state machines. */
    public int version() {
        return handle.version();
    }

    /**
     * Raises the version of the state machine, in a group that uses {@link HostOptions.Builder#raiseVersionOnRequest}.
     * This cannot be undone. If some members do not respond or run older code, the future fails with
     * {@link RequestFailure#NOT_READY}, and the message names those members.
     *
     * @return the version on this member afterwards; a version never decreases
     */
    public CompletableFuture<Integer> raiseVersion(int version) {
        return handle.raiseVersion(version, timeout());
    }

    // How the group is

    /**
     * Checks whether this member can serve clients, and reports the reason if it cannot. The check costs a round trip
     * to the leader, takes at most two election timeouts, and wakes a quiescent group (an idle group that has stopped
     * sending heartbeats). The future never fails.
     */
    public CompletableFuture<Health> health() {
        return handle.health();
    }

    /**
     * Returns whether the state of this member {@linkplain DigestingStateMachine differs} from that of the majority.
     * Its health is then {@link Health.State#BEHIND}, but waiting does not help: replace the member.
     */
    public boolean differs() {
        return handle.condition() == Report.Condition.DIFFERS;
    }

    /**
     * Returns the internal Raft status, for debugging. On the leader, the status includes the replication progress of
     * each member. Unlike {@link #status}, this method has to run a task on the loop thread.
     */
    public CompletableFuture<Status> kernelStatus() {
        return handle.kernelStatus();
    }

    /** Returns how many snapshots from a leader this member has installed since it started. */
    public long installedSnapshots() {
        return handle.installedSnapshots();
    }

    /**
     * Returns this member's view of the group, without contacting other members. To find out whether this member can
     * serve clients, use {@link #health}.
     */
    public GroupStatus status() {
        return handle.status();
    }

    /**
     * Returns a future that completes when the group has stopped on this member. Its value is empty if the host was
     * closed, and otherwise the cause of the failure. The failure of one group does not stop the other groups of the
     * host.
     */
    public CompletableFuture<Optional<Throwable>> ended() {
        return handle.ended();
    }
}
