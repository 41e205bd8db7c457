package dev.keelraft.host;

import static java.util.Objects.requireNonNull;

import dev.keelraft.host.internal.guard.Reception;
import dev.keelraft.host.internal.loop.Groups;
import dev.keelraft.host.internal.state.Replica;
import dev.keelraft.host.internal.state.StateMachineApplication;
import dev.keelraft.host.internal.state.StateMachineApplication.Proposal;
import java.nio.ByteBuffer;
import java.time.Duration;
import java.util.Arrays;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.function.Function;

/**
 * A replicated {@link StateMachine}, as one member sees it. Any thread may call any method; all return at once.
 *
 * <p>Each future completes in time: with an answer, or with a {@link RequestFailedException}, whose {@link RequestFailure} says whether a
 * command may have been executed. It may complete on the host's thread, so do not block in a dependent stage.
 *
 * <p>A wrong argument causes an {@link IllegalArgumentException} or a {@link NullPointerException} at the call, and has no effect. An array
 * counts as it is at the call, and an answer belongs to the caller.
 *
 * @param <M> the state machine
 */
public final class RaftGroup<M extends StateMachine> {
    /** A new member may have to receive a large state. */
    private static final Duration MEMBER_TIMEOUT = Duration.ofMinutes(10);

    private final GroupClient<Replica<M>, Proposal, byte[]> client;
    private final Groups groups;
    private final Duration timeout;

    RaftGroup(GroupClient<Replica<M>, Proposal, byte[]> client, Groups groups, Duration timeout) {
        this.client = client;
        this.groups = groups;
        this.timeout = timeout;
    }

    /**
     * Executes a command on all members. The future completes with the answer of {@link StateMachine#apply}, when this member has executed
     * the command. It does not matter which member leads.
     */
    public CompletableFuture<byte[]> propose(byte[] command) {
        return client.propose(Proposal.of(requireNonNull(command, "command")), timeout);
    }

    /**
     * Opens a session for a client that repeats its commands until it has an answer, at any member. The future completes with the number of
     * the session.
     */
    public CompletableFuture<Long> openSession() {
        return client.propose(Proposal.newClient(), timeout)
                .thenApply(answer -> ByteBuffer.wrap(answer).getLong());
    }

    /**
     * Executes a command of a client exactly once, however often the client sends it, and to whichever members.
     *
     * @param session what {@link #openSession} has returned
     * @param number names the command within the session: 1 or more, and higher than that of the client's command before. A client waits for
     *     the answer to a command before it sends the next one. Another command under the same number fails with an {@link
     *     IllegalArgumentException}
     */
    public CompletableFuture<byte[]> propose(long session, long number, byte[] command) {
        requireNonNull(command, "command");
        if (session < 1 || number < 0) {
            throw new IllegalArgumentException("invalid session " + session + " or number " + number
                    + ": a session comes from openSession, and the numbers of its commands count from 1");
        }
        return client.propose(Proposal.of(session, number, command), timeout).thenCompose(answer -> {
            if (answer.length == 0) {
                return CompletableFuture.failedFuture(new RequestFailedException(RequestFailure.SESSION_EXPIRED));
            }
            return answer[0] == StateMachineApplication.EXECUTED
                    ? CompletableFuture.completedFuture(Arrays.copyOfRange(answer, 1, answer.length))
                    : CompletableFuture.failedFuture(
                            new IllegalArgumentException(
                                    "session " + session + " has used the number " + number
                                            + " for another command, so this one is not executed: give each command a higher number"));
        });
    }

    /**
     * Reads linearizably: the query sees the effects of every command whose answer any client had when this method was called.
     *
     * @param query reads the state machine, and does not change it. It runs on the host's thread, so it should be short, and return
     *     nothing that changes later. The future fails with whatever it throws
     */
    public <T> CompletableFuture<T> read(Function<M, T> query) {
        requireNonNull(query, "query");
        return client.read(replica -> query.apply(replica.machine()), timeout);
    }

    /**
     * Adds a member. The future completes with all members when the new one has caught up and votes: start it before, or at the same
     * time. If the future fails, another call continues where this one has stopped.
     *
     * @param member an id that the group has never had
     * @param address where the others reach the member, in the form of the transport
     */
    public CompletableFuture<List<GroupMember>> add(long member, String address) {
        return client.add(member, address, MEMBER_TIMEOUT);
    }

    /**
     * Removes a member. If it leads, another member takes over. Fails with {@link RequestFailure#NOT_READY} if the remaining members would
     * not have a majority that is running.
     */
    public CompletableFuture<List<GroupMember>> remove(long member) {
        return client.remove(member, timeout);
    }

    /**
     * Moves a member from one process to another: the new member receives the state, and then gets the vote of the old one in one step. So the
     * group never has fewer members that can fail than before. Cancel the future to stop before the next step. Another call continues where this
     * one has stopped, and {@link #remove} of the new member takes it back.
     *
     * @param old the member to remove
     * @param next see {@link #add}
     * @param address see {@link #add}
     */
    public CompletableFuture<List<GroupMember>> replace(long old, long next, String address) {
        return client.replace(old, next, address, MEMBER_TIMEOUT);
    }

    /**
     * Takes a step that {@link Placement#suggestMoves} has suggested. Only the leader can do this. The future fails with {@link
     * RequestFailure#CHANGE_REFUSED} if the group has changed since, and with {@link RequestFailure#NOT_READY} if a member is not running or has
     * not caught up.
     *
     * @param address where the others reach a member that is to be added; otherwise empty
     */
    public CompletableFuture<?> take(Move move, String address) {
        return client.take(move, address, timeout);
    }

    /**
     * Splits the group: a new group begins with a part of the state, and with the same members. The future completes when this member has
     * executed the split; with false if the state machine has refused it.
     *
     * <p>A session that a client has opened before the split is valid in both groups. A session that is opened later is valid only in the group
     * that has opened it: never use it for the other one, where another client may have the same number.
     *
     * <p>Each member creates the new group when it comes to this place in the log. No data is sent. Then {@link HostOptions.Builder#onNewGroup}
     * hears of it, and starts the new group with {@link RaftHost#join(long, java.util.function.Supplier, java.util.Map)}. The member that leads
     * this group now tries to lead the new one. All members must run a version of this library that knows this method.
     *
     * @param newGroup an id that no group has ever had, and not 0. If this member knows of such a group, the future fails with an {@link
     *     IllegalArgumentException}. It cannot know of a split that another member asks for at the same time
     * @param part describes what to take, for {@link SplittableStateMachine#split}
     */
    public CompletableFuture<Boolean> split(long newGroup, byte[] part) {
        requireNonNull(part, "part");
        if (Reception.checkGroup(newGroup) == 0 || newGroup == client.group()) {
            throw new IllegalArgumentException("the new group needs an id of its own: " + newGroup);
        }
        if (!groups.reserveSplit(newGroup)) {
            return CompletableFuture.failedFuture(new IllegalArgumentException("group " + newGroup
                    + " exists, has existed, or is being split off: the new group needs an id of its own"));
        }
        CompletableFuture<byte[]> split = client.propose(Proposal.split(newGroup, part), timeout);
        return split.whenComplete((answer, failure) -> {
                    // An id that is used now stays reserved: the new group may not be stored yet.
                    if (failure != null || answer.length == 0 || answer[0] != StateMachineApplication.EXECUTED) {
                        groups.releaseSplit(newGroup);
                    }
                })
                .thenCompose(RaftGroup::isSplit);
    }

    private static CompletableFuture<Boolean> isSplit(byte[] answer) {
        if (answer.length == 0) {
            return CompletableFuture.failedFuture(new UnsupportedOperationException(
                    "the state machine is no SplittableStateMachine, so its group cannot be split"));
        }
        return answer[0] == StateMachineApplication.MISUSED
                ? CompletableFuture.failedFuture(new IllegalStateException(
                        "SplittableStateMachine.split has returned the state machine itself, so no group has begun"))
                : CompletableFuture.completedFuture(answer[0] == StateMachineApplication.EXECUTED);
    }

    /** Returns how many snapshots of leaders this member has installed since it started. */
    public long installedSnapshots() {
        return client.installedSnapshots();
    }

    /** Returns the status of the group on this member. */
    public GroupStatus status() {
        return client.status();
    }

    /**
     * Completes when the group has ended on this member: empty if the host was closed, otherwise with what has failed. The other groups of
     * the host go on.
     */
    public CompletableFuture<Optional<Throwable>> ended() {
        return client.ended();
    }
}
