package dev.keelraft.example.server;

import dev.keelraft.example.etcd.History;
import dev.keelraft.example.etcd.KeyValueBackend;
import dev.keelraft.example.etcd.LeaseClock;
import dev.keelraft.example.etcd.OtherMember;
import dev.keelraft.example.etcd.PeerMarks;
import dev.keelraft.example.etcd.ServerStatus;
import dev.keelraft.example.etcd.wire.AlarmType;
import dev.keelraft.example.etcd.wire.Member;
import dev.keelraft.example.kv.EtcdError;
import dev.keelraft.example.kv.KeyValueState;
import dev.keelraft.example.kv.RefusedException;
import dev.keelraft.example.kv.wire.Command;
import dev.keelraft.example.kv.wire.Result;
import dev.keelraft.host.GroupClient;
import dev.keelraft.host.GroupMember;
import dev.keelraft.host.GroupStatus;
import dev.keelraft.host.RequestFailedException;
import dev.keelraft.host.RequestFailure;
import dev.keelraft.host.internal.member.Greetings;
import io.grpc.Deadline;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.function.Function;

/** Gives etcd's services access to this member. Any thread may use it. */
final class ClientBackend implements KeyValueBackend {
    private final Cluster cluster;
    private final GroupClient<KeyValueState, Command.Builder, Result> group;
    private final HeapBudget heap;
    private final ClusterMembers members;
    private final MemberMemory memory;
    private final OtherMembers others;
    private final Greetings greetings;

    ClientBackend(
            Cluster cluster,
            GroupClient<KeyValueState, Command.Builder, Result> group,
            MemberMemory memory,
            OtherMembers others,
            HeapBudget heap,
            Greetings greetings) {
        this.greetings = greetings;
        this.memory = memory;
        this.others = others;
        this.cluster = cluster;
        this.group = group;
        this.heap = heap;
        this.members = new ClusterMembers(group);
    }

    @Override
    public CompletableFuture<Result> write(Command.Builder command, Deadline deadline) {
        return heap.refuses(command, group.state()) || (HeapBudget.adds(command) && isAnotherFull())
                ? CompletableFuture.failedFuture(new RefusedException(EtcdError.NO_SPACE))
                : inEtcdsWords(group.propose(command, timeOf(deadline)));
    }

    @Override
    public long quotaBytes() {
        return heap.dataBytes();
    }

    private boolean isAnotherFull() {
        return group.state().alarms().stream()
                .anyMatch(alarm -> alarm.type() == AlarmType.NOSPACE && alarm.member() != cluster.self());
    }

    @Override
    public CompletableFuture<KeyValueState> linearizableState(Deadline deadline) {
        return inEtcdsWords(group.linearizableState(timeOf(deadline)));
    }

    private static Duration timeOf(Deadline deadline) {
        return Duration.ofNanos(deadline.timeRemaining(TimeUnit.NANOSECONDS));
    }

    private static <T> CompletableFuture<T> inEtcdsWords(CompletableFuture<T> answer) {
        // Here NOT_READY says that this member is behind, and nothing about a change of the members.
        return inEtcdsWords(
                answer,
                failure -> failure == RequestFailure.NOT_READY ? EtcdError.TOO_MANY_REQUESTS : errorOf(failure));
    }

    /** Translates the failure of an answer into etcd's error. */
    static <T> CompletableFuture<T> inEtcdsWords(
            CompletableFuture<T> answer, Function<RequestFailure, EtcdError> dictionary) {
        CompletableFuture<T> translated = new CompletableFuture<>();
        var _ = answer.whenComplete((value, failure) -> {
            if (failure == null) {
                translated.complete(value);
            } else {
                translated.completeExceptionally(
                        failure instanceof RequestFailedException request
                                ? new RefusedException(dictionary.apply(request.failure()))
                                : failure);
            }
        });
        return translated;
    }

    /** Returns etcd's error for a failure. */
    static EtcdError errorOf(RequestFailure failure) {
        return switch (failure) {
            case TOO_MANY_REQUESTS -> EtcdError.TOO_MANY_REQUESTS;
            case TOO_LARGE -> EtcdError.REQUEST_TOO_LARGE;
            case NO_SPACE -> EtcdError.NO_SPACE;
            case NO_LEADER -> EtcdError.NO_LEADER;
            case LEADER_CHANGED -> EtcdError.LEADER_CHANGED;
            case CHANGE_REFUSED, NOT_READY -> EtcdError.NOT_ENOUGH_STARTED_MEMBERS;
            case TIMEOUT, SESSION_EXPIRED -> EtcdError.TIMEOUT;
            case LEADER_FAILED -> EtcdError.LEADER_FAILED;
            case APPLY_STALLED -> EtcdError.APPLY_STALLED;
            case STOPPED -> EtcdError.STOPPED;
        };
    }

    @Override
    public KeyValueState currentState() {
        return group.state();
    }

    @Override
    public boolean isInDoubt() {
        return greetings.isCopy() || greetings.claims().exist();
    }

    @Override
    public History history() {
        return memory.history();
    }

    @Override
    public LeaseClock leaseClock() {
        return memory.leaseClock();
    }

    @Override
    public long clientBytes() {
        return heap.clientBytes();
    }

    @Override
    public CompletableFuture<List<OtherMember>> others() {
        return others.ask(group.status().members().stream()
                .map(GroupMember::id)
                .filter(id -> id != cluster.self())
                .toList());
    }

    @Override
    public ServerStatus status() {
        ServerStatus status = statusOf(cluster, group.status());
        return heap.isFull(group.state()) ? status.withoutSpace() : status;
    }

    @Override
    public CompletableFuture<List<PeerMarks>> peers() {
        return group.kernelStatus()
                .thenApply(status -> status.peers().stream()
                        .map(peer ->
                                new PeerMarks(peer.id(), peer.match(), peer.inflightMessages(), peer.inflightBytes()))
                        .toList());
    }

    static ServerStatus statusOf(Cluster cluster, GroupStatus status) {
        boolean isLearner = false;
        for (GroupMember member : status.members()) {
            isLearner |= member.id() == cluster.self() && !member.isVoter();
        }
        return new ServerStatus(
                cluster.id(),
                cluster.self(),
                status.term(),
                status.leader(),
                status.commitIndex(),
                status.appliedIndex(),
                isLearner,
                status.isDiskFull());
    }

    @Override
    public List<Member> members(KeyValueState state) {
        return members.list(state);
    }

    @Override
    public CompletableFuture<Member> addMember(List<String> peerUrls, boolean isLearner, Deadline deadline) {
        return members.add(peerUrls, isLearner, timeOf(deadline));
    }

    /** See {@link ClusterMembers#givePromisedVotes}. Does nothing if this member does not lead. */
    void givePromisedVotes(Duration timeout) {
        if (group.status().leader() == cluster.self()) {
            members.givePromisedVotes(timeout);
        }
    }

    @Override
    public CompletableFuture<?> removeMember(long id, Deadline deadline) {
        return members.remove(id, timeOf(deadline));
    }

    @Override
    public CompletableFuture<?> moveMember(long id, List<String> peerUrls, Deadline deadline) {
        return members.move(id, peerUrls, timeOf(deadline));
    }

    @Override
    public CompletableFuture<?> moveLeader(long id, Deadline deadline) {
        return inEtcdsWords(
                group.transferLeadership(id, timeOf(deadline)),
                failure ->
                        failure == RequestFailure.CHANGE_REFUSED ? EtcdError.BAD_LEADER_TRANSFEREE : errorOf(failure));
    }

    @Override
    public CompletableFuture<?> promoteMember(long id, Deadline deadline) {
        return members.promote(id, timeOf(deadline));
    }
}
