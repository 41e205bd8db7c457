package dev.keelraft.host.internal.node;

import dev.keelraft.Applied;
import dev.keelraft.RawNode;
import dev.keelraft.Storage;
import dev.keelraft.host.internal.disk.KnownGroups;
import dev.keelraft.host.internal.disk.LostMembers;
import dev.keelraft.host.internal.node.Node.Plan;
import dev.keelraft.host.internal.protocol.ClusterIdentity;
import dev.keelraft.host.internal.protocol.Greeting;
import dev.keelraft.model.ConfState;
import dev.keelraft.model.Snapshot;
import dev.keelraft.wal.Wal;
import dev.keelraft.wal.WalIdentity;
import java.io.IOException;
import java.lang.System.Logger.Level;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.stream.Stream;

/**
 * Decides <b>whether the member in a directory starts again</b>. It does, unless its own cluster proves that it was
 * removed, or that the directory is a copy. Belongs to the thread of the node.
 */
final class Restart {
    final WalIdentity own;
    final ClusterIdentity identity;

    private final Node.Surroundings surroundings;
    private final CommandLine line;
    private final Notes notes;

    /** The process that has served as this member before this process held the lock of the log; 0 if none has. */
    private long rival;

    Restart(Node.Surroundings surroundings, CommandLine line, WalIdentity own, ClusterIdentity identity, Notes notes) {
        this.surroundings = surroundings;
        this.line = line;
        this.own = own;
        this.identity = identity;
        this.notes = notes;
    }

    /**
     * Returns whether another process serves as this member, so that the next round must decide. That process may just
     * have left this directory. It has another one only if it serves both before and after this process holds the lock.
     * Usually the other members find a copy too, but a sole member has none.
     */
    boolean mayBeCopy(Round round) throws IOException {
        Optional<Greeting> original = round.current()
                .map(Standing::sender)
                .filter(other -> other.member() == own.memberId() && identity.matches(other.identity()))
                .map(Sender::greeting)
                .findFirst();
        return original.isPresent()
                && surroundings.withLog(own, wal -> {
                    if (original.get().process() == rival) {
                        KnownGroups.read(wal, Runnable::run).noteCopy(Node.GROUP, own.memberId());
                        throw new IOException(
                                "member " + own.memberId() + " is running at "
                                        + original.get().address()
                                        + ", so this directory is an outdated copy. To add a member, start with an empty directory");
                    }
                    // After different rescues, the two directories have different histories, and neither is a copy.
                    rival = LostMembers.of(wal).equals(Set.copyOf(original.get().givenUp()))
                            ? original.get().process()
                            : 0;
                    return rival != 0;
                });
    }

    /** Returns whether any member proves that this one was removed, or if it has asked the wrong cluster in vain. */
    boolean isOut(Round round) throws IOException {
        List<Standing> without = round.current()
                .filter(reply -> reply.member(own.memberId()).isEmpty())
                .toList();
        Optional<Standing> other = round.otherClusterOf(line);
        return (!without.isEmpty() || other.isPresent())
                && surroundings.withLog(own, wal -> isOut(wal, without, other));
    }

    private boolean isOut(Wal wal, List<Standing> without, Optional<Standing> other) throws IOException {
        if (own.memberId() >= EmptyStart.FIRST_DRAWN && wal.storage(Node.GROUP).lastIndex() == 0) {
            return without.stream().anyMatch(Standing::wasRemoved)
                    || other.filter(reply -> reply.isFor(line)).isPresent();
        }
        for (Standing reply : without) {
            if (continues(reply, wal)) {
                return true;
            }
        }
        notes.log(
                Level.WARNING,
                "the directory has member " + own.memberId() + " of cluster " + own.clusterId()
                        + " with the identity " + identity + ". The initial members lead to "
                        + other.orElseGet(() -> without.get(0)).clusterName()
                        + ", which does not show that it continues this data. The member"
                        + " keeps its data, which may be the last copy. To join them, move the directory away");
        return false;
    }

    /** Returns whether a cluster is proven to have a later state of the history in this log. */
    private boolean continues(Standing cluster, Wal wal) throws IOException {
        Storage log = wal.storage(Node.GROUP);
        return cluster.isAfter(log.term(log.lastIndex()), log.hardState().commit(), LostMembers.of(wal))
                && (identity.matches(cluster.sender().identity()) || isProvenByLog(cluster.sender(), wal));
    }

    /* Without an identity, the log must name the directory of the other member, or have the removal itself. */
    private boolean isProvenByLog(Sender other, Wal wal) {
        Storage log = wal.storage(Node.GROUP);
        Snapshot snapshot = wal.recovered(Node.GROUP).snapshot();
        Applied first = new Applied(snapshot.index(), snapshot.confState());
        long known = RawNode.membersAt(log.lastIndex(), log, first).incarnation(other.member());
        ConfState committed =
                RawNode.membersAt(Math.max(snapshot.index(), log.hardState().commit()), log, first);
        return (known != 0 && known == other.greeting().directory())
                || (!committed.voters().isEmpty()
                        && Stream.of(committed.voters(), committed.votersOutgoing(), committed.learners())
                                .noneMatch(ids -> ids.contains(own.memberId())));
    }

    /* The list is needed until the bootstrap is complete. If the list has changed, its order no longer gives the ids. */
    Plan planFor(Round round, String address) {
        SortedMap<Long, String> initial = line.initial();
        boolean isInitial = initial.containsKey(own.memberId())
                && (address.equals(initial.get(own.memberId())) || !initial.containsValue(address));
        Map<Long, String> members = isInitial ? new TreeMap<>(initial) : round.addressesIn(round.own());
        return new Plan(
                own,
                ClusterIdentity.NONE,
                isInitial && !line.clusterExists(),
                members,
                round.confirmed().isPresent());
    }
}
