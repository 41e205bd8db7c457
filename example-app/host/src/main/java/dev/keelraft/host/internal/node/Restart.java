package dev.keelraft.host.internal.node;

import dev.keelraft.Applied;
import dev.keelraft.RawNode;
import dev.keelraft.Storage;
import dev.keelraft.host.internal.disk.KnownGroups;
import dev.keelraft.host.internal.disk.LostMembers;
import dev.keelraft.host.internal.node.Node.Plan;
import dev.keelraft.host.internal.protocol.ClusterIdentity;
import dev.keelraft.model.Snapshot;
import dev.keelraft.wal.Wal;
import dev.keelraft.wal.WalIdentity;
import java.io.IOException;
import java.lang.System.Logger.Level;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.SortedMap;
import java.util.TreeMap;

/**
 * Decides <b>whether the member in a directory starts again</b>. It does, unless its own cluster proves that it was
 * removed, or that the directory is a copy. Belongs to the thread of the node.
 */
record Restart(
        Node.Surroundings surroundings, CommandLine line, WalIdentity own, ClusterIdentity identity, Notes notes) {

    private enum Verdict {
        MEMBER,
        NEVER_ADDED,
        REMOVED,
        COPY
    }

    /** Returns how to start at an address; empty if the data was set aside. */
    Optional<Plan> decide(Round round, String address) throws IOException {
        Optional<Standing> original = round.own()
                .filter(reply -> reply.isCurrent() && reply.sender().member() == own.memberId())
                .filter(reply -> identity.matches(reply.sender().identity()))
                .findFirst();
        Optional<Standing> without =
                round.current().filter(reply -> reply.member(own.memberId()).isEmpty());
        Optional<Standing> other = round.otherClusterOf(line);
        Verdict verdict = original.or(() -> without).or(() -> other).isEmpty()
                ? Verdict.MEMBER
                : surroundings.withLog(own, wal -> judge(wal, original, without));
        if (verdict == Verdict.COPY) {
            throw new IOException("member " + own.memberId() + " is running at "
                    + original.orElseThrow().sender().greeting().address()
                    + ", so this directory is an outdated copy. To add a member, start with an empty directory");
        }
        // A process that was never added keeps its id, unless it has asked the wrong cluster.
        if (verdict == Verdict.NEVER_ADDED
                && other.filter(reply -> reply.isFor(line)).isEmpty()) {
            return Optional.of(planFor(round, address));
        }
        if (verdict != Verdict.MEMBER) {
            notes.log(
                    Level.INFO,
                    "member " + own.memberId() + " is not in the cluster. This process moves its data to a"
                            + " folder former, and joins as a new member");
            surroundings.setDataAside();
            return Optional.empty();
        }
        without.or(() -> other)
                .ifPresent(
                        reply -> notes.log(
                                Level.WARNING,
                                "the directory has member " + own.memberId() + " of cluster " + own.clusterId()
                                        + " with the identity " + identity + ". The initial members lead to "
                                        + reply.clusterName()
                                        + ", which does not show that it continues this data. The member"
                                        + " keeps its data, which may be the last copy. To join them, move the directory away"));
        return Optional.of(planFor(round, address));
    }

    private Verdict judge(Wal wal, Optional<Standing> original, Optional<Standing> without) throws IOException {
        // After different rescues, the two directories have different histories, and neither is a copy.
        if (original.isPresent()
                && LostMembers.of(wal)
                        .equals(Set.copyOf(original.get().sender().greeting().givenUp()))) {
            KnownGroups.read(wal, Runnable::run).noteCopy(Node.GROUP, own.memberId());
            return Verdict.COPY;
        }
        if (own.memberId() >= EmptyStart.FIRST_DRAWN && wal.storage(Node.GROUP).isNew()) {
            return Verdict.NEVER_ADDED;
        }
        return without.isPresent() && continues(without.get(), wal) ? Verdict.REMOVED : Verdict.MEMBER;
    }

    /** Returns whether a cluster is proven to have a later state of the history in this log. */
    private boolean continues(Standing cluster, Wal wal) throws IOException {
        Storage log = wal.storage(Node.GROUP);
        return cluster.isAfter(log.term(log.lastIndex()), log.hardState().commit(), LostMembers.of(wal))
                && (identity.matches(cluster.sender().identity()) || knowsDirectoryOf(cluster.sender(), wal));
    }

    /* For a member that was removed before its cluster had an identity. */
    private boolean knowsDirectoryOf(Sender other, Wal wal) {
        Storage log = wal.storage(Node.GROUP);
        Snapshot snapshot = wal.recovered(Node.GROUP).snapshot();
        long known = RawNode.membersAt(log.lastIndex(), log, new Applied(snapshot.index(), snapshot.confState()))
                .incarnation(other.member());
        return known != 0 && known == other.greeting().directory();
    }

    /* The list is needed until the bootstrap is complete. If the list has changed, its order no longer gives the ids. */
    private Plan planFor(Round round, String address) {
        SortedMap<Long, String> initial = line.initial();
        boolean isInitial = initial.containsKey(own.memberId())
                && (address.equals(initial.get(own.memberId())) || !initial.containsValue(address));
        Map<Long, String> members = isInitial ? new TreeMap<>(initial) : round.addressesIn(round.own());
        return new Plan(own, ClusterIdentity.NONE, isInitial && !line.clusterExists(), members);
    }
}
