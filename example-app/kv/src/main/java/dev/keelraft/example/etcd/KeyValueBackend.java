package dev.keelraft.example.etcd;

import dev.keelraft.example.etcd.wire.Member;
import dev.keelraft.example.kv.KeyValueState;
import dev.keelraft.example.kv.wire.Command;
import dev.keelraft.example.kv.wire.Result;
import io.grpc.Deadline;
import java.util.List;
import java.util.concurrent.CompletableFuture;

/**
 * The part of the server that the services use.
 *
 * <p>All methods are called from many threads and must return at once. Futures may complete on any thread; on that
 * thread the services at most send an error to a client. Each future must complete by its deadline, and earlier if no
 * result can come any more: with a value, or with a {@link dev.keelraft.example.kv.RefusedException} whose error the
 * client gets, for example {@link dev.keelraft.example.kv.EtcdError#TIMEOUT}. Any other exception counts as a bug in
 * the server.
 */
public interface KeyValueBackend {
    /**
     * Lets the group execute a command once. The future completes when this member has applied the command.
     *
     * @param command has only its operation, which was checked. The caller must not use the builder afterwards
     * @return the result: a response, or an error of the state machine, but never a refusal, which the backend handles
     *     itself. If the future fails, the command may have been executed or may still be, unless the error says
     *     otherwise
     */
    CompletableFuture<Result> write(Command.Builder command, Deadline deadline);

    /** Returns a state of this member that contains every write that was acknowledged to any client before the call. */
    CompletableFuture<KeyValueState> linearizableState(Deadline deadline);

    /** Returns the state after the last entry that this member has applied. */
    KeyValueState currentState();

    /** Returns whether the current state may be of another history than the one that clients expect. */
    default boolean isInDoubt() {
        return false;
    }

    /** Returns the last changes of the keys, for clients that watch them. */
    History history();

    /** Returns what knows when the leases end. */
    LeaseClock leaseClock();

    /** Returns the status of this member. */
    ServerStatus status();

    /** Returns the maximum size of the data in bytes; 0 if there is no limit. */
    default long quotaBytes() {
        return 0;
    }

    /** Returns the size of the keys and their past in bytes. It is never 0, because tools divide by it. */
    default long dataBytes() {
        return Math.max(1, currentState().approximateBytes() + history().bytes());
    }

    /** Returns how much of the heap the open calls and the watches of clients may have together. */
    default long clientBytes() {
        return Long.MAX_VALUE;
    }

    /** Returns what the other members say about themselves. It takes a moment at most, and lacks those that do not answer. */
    default CompletableFuture<List<OtherMember>> others() {
        return CompletableFuture.completedFuture(List.of());
    }

    /** Returns what a leader knows about the log of each member; nothing on other members. */
    default CompletableFuture<List<PeerMarks>> peers() {
        return CompletableFuture.completedFuture(List.of());
    }

    /**
     * Returns the members of the group.
     *
     * @param state contains the names and URLs that the members have registered
     */
    List<Member> members(KeyValueState state);

    /**
     * Adds a member.
     *
     * @param peerUrls where the others reach it
     * @param isLearner whether it stays without a vote until {@link #promoteMember}. If not, it gets its vote when it has caught up
     */
    default CompletableFuture<Member> addMember(List<String> peerUrls, boolean isLearner, Deadline deadline) {
        return CompletableFuture.failedFuture(
                new UnsupportedOperationException("the members of this server are fixed"));
    }

    /** Removes a member. */
    default CompletableFuture<?> removeMember(long id, Deadline deadline) {
        return CompletableFuture.failedFuture(
                new UnsupportedOperationException("the members of this server are fixed"));
    }

    /** Gives a member other peer URLs. */
    default CompletableFuture<?> moveMember(long id, List<String> peerUrls, Deadline deadline) {
        return CompletableFuture.failedFuture(
                new UnsupportedOperationException("the members of this server are fixed"));
    }

    /** Lets another member lead. Only the leader can do this. */
    default CompletableFuture<?> moveLeader(long id, Deadline deadline) {
        return CompletableFuture.failedFuture(
                new UnsupportedOperationException("the members of this server are fixed"));
    }

    /** Gives a learner a vote. */
    default CompletableFuture<?> promoteMember(long id, Deadline deadline) {
        return CompletableFuture.failedFuture(
                new UnsupportedOperationException("the members of this server are fixed"));
    }
}
