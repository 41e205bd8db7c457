package dev.keelraft.host.internal.node;

import dev.keelraft.host.GroupMember;
import dev.keelraft.host.GroupStatus;
import java.lang.System.Logger;
import java.lang.System.Logger.Level;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;
import java.util.concurrent.CompletableFuture;

/**
 * Calls each known address at which no member is connected, while this member runs. An empty process there does not
 * bootstrap then. A member there has moved, or the name is stale. Both tell each other their configured addresses, and
 * the group stores only those. Belongs to the thread of the {@link Node}.
 */
final class Beacon {
    /** Half of the time for which empty processes listen before they bootstrap. */
    private static final long PAUSE_MILLIS = 1_000;

    private static final Logger LOG = System.getLogger(Beacon.class.getName());

    private final Node.Surroundings surroundings;
    private final CommandLine line;
    private final RunningMember own;

    /** The addresses that other members have named since the last calls. */
    private final Set<String> named = new TreeSet<>();

    private CompletableFuture<?> storing = CompletableFuture.completedFuture(true);
    private volatile boolean hasStoredOwnAddress;
    private boolean hadTooManyVoters;

    Beacon(Node.Surroundings surroundings, CommandLine line, RunningMember own) {
        this.surroundings = surroundings;
        this.line = line;
        this.own = own;
    }

    /** Calls once, and again after each pause. */
    void call() {
        if (own.isRemoved()) {
            return;
        }
        GroupStatus status = own.group.status();
        Query query = own.query(false, own.handle.wasMember());
        for (String address : addressesToCall(status)) {
            var _ = surroundings
                    .ask(address, query)
                    .thenAccept(reply -> surroundings.later(0, () -> {
                        if (query.accepts(reply)) {
                            own.parts
                                    .greetings()
                                    .answered(
                                            reply.sender().member(),
                                            reply.sender().greeting(),
                                            address);
                            reply.members().forEach(member -> named.add(member.address()));
                        }
                    }));
        }
        if (storing.isDone() && status.leader() != 0) {
            storeAddresses(status);
        }
        warnOf(status.members().stream().filter(GroupMember::isVoter).count());
        surroundings.later(PAUSE_MILLIS, this::call);
    }

    /* Without a leader, even a connected member may know where the others are. */
    private Set<String> addressesToCall(GroupStatus status) {
        Set<String> addresses = new TreeSet<>(line.initial().values());
        if (status.leader() == 0) {
            addresses.addAll(named);
            status.members().forEach(member -> addresses.add(member.address()));
        } else {
            status.members().stream()
                    .filter(member -> own.parts.transport().isReachable(member.id()))
                    .forEach(member -> addresses.remove(InitialMembers.normal(member.address())));
        }
        named.clear();
        addresses.remove(own.address);
        addresses.remove("");
        return addresses;
    }

    /* A quiescent group stores no address by itself, and a replacement is found by the stored one. */
    private void storeAddresses(GroupStatus status) {
        for (GroupMember member : status.members()) {
            Optional<String> moved = own.newAddressOf(member.id());
            if (moved.isPresent() && !moved.get().equals(member.address())) {
                storing = own.group.move(member.id(), moved.get());
            }
            // The bootstrap stores no address. A new one is for the other members to check, if there are any.
            if (member.id() == own.id()
                    && !hasStoredOwnAddress
                    && (member.address().equals(own.address) || status.members().size() == 1)) {
                storing = own.group.move(own.id(), own.address).thenRun(() -> hasStoredOwnAddress = true);
            }
        }
    }

    /* No leader can refuse a start with a list that is too short. */
    private void warnOf(long voters) {
        if (voters > line.maxVoters() && !hadTooManyVoters) {
            LOG.log(
                    Level.WARNING,
                    "the cluster has " + voters + " voters, but only the initial members " + line.list()
                            + ". If these lose their disks, they can bootstrap a second cluster: restart all processes"
                            + " with clusterExists, or with a longer list");
        }
        hadTooManyVoters = voters > line.maxVoters();
    }
}
