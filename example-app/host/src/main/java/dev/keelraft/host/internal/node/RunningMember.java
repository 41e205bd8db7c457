package dev.keelraft.host.internal.node;

import dev.keelraft.host.GroupMember;
import dev.keelraft.host.GroupStatus;
import dev.keelraft.host.MemberRemovedException;
import dev.keelraft.host.RaftGroup;
import dev.keelraft.host.internal.loop.GroupAccess;
import dev.keelraft.host.internal.member.HostAccess;
import dev.keelraft.host.internal.member.HostParts;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.stream.Stream;

/** The member of a node whose host runs, and what it tells other processes. Any thread. */
final class RunningMember {
    private static final Duration CONFIRMATION_TIMEOUT = Duration.ofSeconds(1);

    final RaftGroup<?> group;
    final HostParts parts;

    /** Empty if the process has no address that others could use. */
    final String address;

    /** Each call of {@link RaftGroup#ended} leaves a future with the group until that ends, so all share this one. */
    final CompletableFuture<Optional<Throwable>> ended;

    private final CommandLine line;
    private final Admission admission;

    RunningMember(Node.Started started, CommandLine line, String address) {
        this.group = started.group();
        this.parts = HostAccess.partsOf(started.host());
        this.address = address;
        this.ended = group.ended();
        this.line = line;
        this.admission = new Admission(group, parts, line);
        GroupAccess.parts().handleOf(group).onRemoval(admission::removed);
    }

    long id() {
        return parts.member();
    }

    boolean isRemoved() {
        return ended.getNow(Optional.empty()).orElse(null) instanceof MemberRemovedException;
    }

    /** Returns whether a leader has treated it as a member since its start. */
    boolean wasMember() {
        return GroupAccess.parts().handleOf(group).wasMember();
    }

    Query query(boolean joins, boolean wasAdded) {
        return new Query(
                parts.cluster(), id(), address.isEmpty() ? line.address() : address, joins, sender(), wasAdded);
    }

    private Sender sender() {
        return new Sender(line.cluster(), id(), parts.greetings().own());
    }

    void heard(Sender other) {
        parts.greetings().told(other.member(), other.greeting());
    }

    CompletableFuture<Standing> reply(Query query) {
        Standing unconfirmed = standing(false, "");
        if (query.member() == 0 || !query.accepts(unconfirmed)) {
            return CompletableFuture.completedFuture(unconfirmed);
        }
        if (unconfirmed.sender().identity().matches(query.sender().identity())) {
            heard(query.sender());
        }
        admission.heard(query);
        long leader = group.status().leader();
        CompletableFuture<Boolean> confirmed = leader != 0
                ? group.withTimeout(CONFIRMATION_TIMEOUT).read(any -> true).exceptionally(failure -> false)
                : CompletableFuture.completedFuture(false);
        CompletableFuture<String> refusal =
                query.joins() && leader == id() ? admission.admit(query) : CompletableFuture.completedFuture("");
        return confirmed.thenCombine(refusal, this::standing);
    }

    private Standing standing(boolean isCurrent, String refusal) {
        GroupStatus status = group.status();
        List<GroupMember> members = Stream.concat(status.members().stream(), group.replicas().stream())
                .map(member -> new GroupMember(
                        member.id(), parts.moved().addressOf(member.id()).orElse(member.address()), member.isVoter()))
                .toList();
        Sender sender = sender();
        return new Standing(
                sender.greeting().process(),
                parts.cluster(),
                line.list(),
                status.term() > 0 || !line.initial().containsKey(id()),
                isCurrent,
                status.term(),
                status.commitIndex(),
                members,
                refusal,
                sender);
    }
}
