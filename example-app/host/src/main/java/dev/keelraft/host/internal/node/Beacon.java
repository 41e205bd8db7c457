package dev.keelraft.host.internal.node;

import dev.keelraft.host.GroupMember;
import dev.keelraft.host.MemberRemovedException;
import java.lang.System.Logger;
import java.lang.System.Logger.Level;
import java.util.Collection;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.stream.Collectors;

/**
 * Keeps the initial members from bootstrapping while this member runs. It calls each address of the list at which no
 * member is connected, so that an empty process there learns of the cluster, and joins it. Belongs to the thread of the
 * {@link Node}.
 */
final class Beacon {
    /** Half of the time for which empty processes listen before they bootstrap. */
    private static final long PAUSE_MILLIS = 1_000;

    private static final Logger LOG = System.getLogger(Beacon.class.getName());

    private final Node.Surroundings surroundings;
    private final Node.Started member;
    private final Query query;
    private final Collection<String> listed;
    private final int mostVoters;
    private final CompletableFuture<Optional<Throwable>> ended;
    private boolean hadTooManyVoters;

    Beacon(
            Node.Surroundings surroundings,
            Node.Started member,
            CompletableFuture<Optional<Throwable>> ended,
            Query query,
            Collection<String> listed,
            int mostVoters) {
        this.surroundings = surroundings;
        this.member = member;
        this.query = query;
        this.listed = listed;
        this.mostVoters = mostVoters;
        this.ended = ended;
    }

    /** Calls once, and again after each pause. */
    void call() {
        if (ended.getNow(Optional.empty())
                .filter(MemberRemovedException.class::isInstance)
                .isPresent()) {
            return;
        }
        List<GroupMember> members = member.group().status().members();
        Set<String> connected = members.stream()
                .filter(each ->
                        each.id() == query.member() || member.transport().isReachable(each.id()))
                .map(each -> InitialMembers.normal(each.address()))
                .collect(Collectors.toSet());
        for (String address : listed) {
            if (!members.isEmpty() && !connected.contains(address)) {
                var unused = surroundings.ask(address, query);
            }
        }
        warnOf(members.stream().filter(GroupMember::isVoter).count());
        surroundings.later(PAUSE_MILLIS, this::call);
    }

    /* No leader can refuse a start with a list that is too short. */
    private void warnOf(long voters) {
        if (voters > mostVoters && !hadTooManyVoters) {
            LOG.log(
                    Level.WARNING,
                    "the cluster has " + voters + " voters, but only the initial members " + listed
                            + ". If these lose their disks, they can bootstrap a second cluster: restart all processes with a longer list");
        }
        hadTooManyVoters = voters > mostVoters;
    }
}
