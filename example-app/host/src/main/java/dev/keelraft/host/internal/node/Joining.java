package dev.keelraft.host.internal.node;

import dev.keelraft.host.GroupStatus;
import dev.keelraft.host.MemberRemovedException;
import java.io.IOException;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;

/**
 * Follows a member from its start until it is a voter, and asks the leader to add a new one. Belongs to the thread of
 * the node.
 */
final class Joining {
    private final Node.Surroundings surroundings;
    private final CommandLine line;
    private final RunningMember own;
    private final Set<String> known;
    private final CompletableFuture<Throwable> failed;
    private final Notes notes = new Notes();
    private boolean wasMember;

    /**
     * Asks nothing yet.
     *
     * @param known the addresses to ask, to which it adds those of the members
     * @param failed see {@link Node#failed}
     */
    Joining(
            Node.Surroundings surroundings,
            CommandLine line,
            RunningMember own,
            Set<String> known,
            CompletableFuture<Throwable> failed) {
        this.surroundings = surroundings;
        this.line = line;
        this.own = own;
        this.known = known;
        this.failed = failed;
    }

    /* A member that is removed later stays idle. If its process ended, a supervisor would bring it back at once. */
    void follow() {
        // A round takes seconds, and can miss a leader that soon removes this member.
        wasMember |= own.wasMember();
        GroupStatus status = own.group.status();
        if (own.ended.isDone()) {
            if (own.isRemoved() && !wasMember) {
                failed.complete(own.ended.join().orElseThrow());
            }
            return;
        }
        if (wasMember && status.members().stream().anyMatch(member -> member.id() == own.id() && member.isVoter())) {
            return;
        }
        boolean wasMemberBefore = wasMember;
        // A former member must not ask under its old id, and its log may not be applied yet.
        boolean joins = own.id() >= EmptyStart.FIRST_DRAWN
                && (status.commitIndex() == 0 || (wasMember && status.appliedIndex() == status.commitIndex()));
        Round.ask(surroundings, known, own.query(joins, wasMember), round -> false, round -> {
            if (continuesAfter(round, wasMemberBefore)) {
                surroundings.later(Node.PAUSE_MILLIS, this::follow);
            }
        });
    }

    private boolean continuesAfter(Round round, boolean wasMemberBefore) {
        known.addAll(round.addressesIn(round.own()).values());
        round.own().map(Standing::refusal).filter(text -> !text.isEmpty()).forEach(notes::waits);
        Optional<Standing> current = round.current();
        boolean isMember = current.flatMap(reply -> reply.member(own.id())).isPresent();
        wasMember |= isMember || own.wasMember();
        if (wasMember) {
            return isMember || !wasMemberBefore || current.isEmpty();
        }
        GroupStatus status = own.group.status();
        if (round.query().joins()) {
            round.otherClusterOf(line)
                    .filter(other -> other.isFor(line))
                    .ifPresent(other -> failed.complete(new IOException("the initial members now lead to "
                            + other.clusterName() + ", and not to the one that this process has asked to join")));
        } else if (current.filter(reply -> reply.isAfter(
                        status.term(), status.commitIndex(), own.parts.lost().all()))
                .filter(reply ->
                        reply.sender().identity().matches(round.query().sender().identity()))
                .isPresent()) {
            failed.complete(new MemberRemovedException(own.id(), Node.GROUP));
        }
        return !failed.isDone();
    }
}
