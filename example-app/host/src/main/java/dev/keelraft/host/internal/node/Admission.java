package dev.keelraft.host.internal.node;

import static java.util.Objects.requireNonNull;

import dev.keelraft.host.GroupMember;
import dev.keelraft.host.RaftGroup;
import dev.keelraft.host.Transport;
import dev.keelraft.host.internal.member.Greetings;
import dev.keelraft.host.internal.member.HostParts;
import dev.keelraft.host.internal.protocol.Hindrance;
import java.lang.System.Logger;
import java.lang.System.Logger.Level;
import java.time.Duration;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.ConcurrentHashMap;
import java.util.stream.Stream;

/**
 * Adds a process that asks to join, on the leader. It removes only a member whose address another process has taken
 * over. Any thread.
 */
final class Admission {
    /** A process that needs longer asks again, and the change continues where it has stopped. */
    private static final Duration TIMEOUT = Duration.ofSeconds(20);

    private static final Logger LOG = System.getLogger(Admission.class.getName());

    private final RaftGroup<?> group;
    private final Transport transport;
    private final Greetings greetings;
    private final CommandLine line;

    /** The processes whose change is under way. */
    private final Set<Long> admitted = ConcurrentHashMap.newKeySet();

    /** The processes that are known to have been members. A late query, or one of release 0.4.0, does not say so. */
    private final Set<List<Long>> added = ConcurrentHashMap.newKeySet();

    /** The last process that has asked to join, by its member. */
    private final Map<Long, Long> asking = new ConcurrentHashMap<>();

    Admission(RaftGroup<?> group, HostParts parts, CommandLine line) {
        this.line = line;
        this.group = group.withTimeout(TIMEOUT);
        this.transport = parts.transport();
        this.greetings = parts.greetings();
    }

    /** Notes a query, also on a follower: it may lead when the process asks again. */
    void heard(Query query) {
        if (query.joins()) {
            asking.put(query.member(), query.sender().greeting().process());
        }
    }

    /** Notes a removal. The process of that member may never have heard that it was added. */
    void removed(long member) {
        Long process = asking.remove(member);
        if (process != null) {
            added.add(List.of(member, process));
        }
    }

    /** Begins or continues to add a process. Returns the reason for a refusal, or an empty text. */
    CompletableFuture<String> admit(Query query) {
        long member = query.member();
        String address = query.address();
        List<Long> process = List.of(member, query.sender().greeting().process());
        Optional<GroupMember> present = group.status().members().stream()
                .filter(each -> each.id() == member)
                .findFirst();
        if (present.isPresent()) {
            added.add(process);
        } else if (query.wasAdded() || added.contains(process)) {
            return CompletableFuture.completedFuture("it was removed while it joined. Its next start joins again");
        }
        if (InitialMembers.isWildcard(address)) {
            return CompletableFuture.completedFuture("no other machine can reach it at " + address);
        }
        // A change for a voter could only take back a removal that the operator is making just now.
        if (admitted.contains(member) || present.filter(GroupMember::isVoter).isPresent()) {
            return CompletableFuture.completedFuture("");
        }
        return transport.probe(member, address).thenCombine(takenOver(member, address), (answers, taken) -> {
            if (!answers) {
                return "the leader does not reach this process at " + address
                        + "; another process may have that address";
            }
            // A learner at this address is what an earlier process has left, and goes first.
            Optional<GroupMember> old = group.status().members().stream()
                    .filter(taken::contains)
                    .min(Comparator.comparing(GroupMember::isVoter))
                    .or(() -> displaced(member, address));
            if (old.isPresent() && !taken.contains(old.get()) && !admitted.isEmpty()) {
                // Another process may be replacing the same member.
                return "";
            }
            if (old.isPresent() && isConnected(old.get())) {
                return "member " + old.get().id() + " has the address " + address + " too, and is still connected";
            }
            if (old.isEmpty() && present.isEmpty() && isFull()) {
                return new Hindrance(Hindrance.Reason.TOO_MANY_VOTERS, member).toString();
            }
            if (admitted.add(member)) {
                LOG.log(
                        Level.INFO,
                        "member " + member + " joins at " + address
                                + old.map(other -> ", in place of member " + other.id())
                                        .orElse(""));
                var change = added.contains(process) ? resume(member, address, old) : change(member, address, old);
                var unused = change.whenComplete((members, failure) -> {
                    admitted.remove(member);
                    LOG.log(Level.INFO, failure == null ? describe(members) : describe(member, failure));
                });
            }
            return "";
        });
    }

    private static String describe(List<GroupMember> members) {
        return "the members are now "
                + members.stream()
                        .map(each -> each.id() + " at " + each.address())
                        .toList();
    }

    private static String describe(long member, Throwable failure) {
        Throwable cause = failure instanceof CompletionException ? requireNonNull(failure.getCause()) : failure;
        return "member " + member + " has not joined yet: " + cause.getMessage();
    }

    /** Returns the members whose address leads to a new process. It may spell the address in another way. */
    private CompletableFuture<List<GroupMember>> takenOver(long member, String address) {
        List<GroupMember> others = group.status().members().stream()
                .filter(other -> other.id() != member)
                .toList();
        Map<Long, CompletableFuture<Boolean>> probes = new TreeMap<>();
        for (GroupMember other : others) {
            boolean isSame = InitialMembers.normal(other.address()).equals(address);
            probes.put(
                    other.id(),
                    isSame || isConnected(other)
                            ? CompletableFuture.completedFuture(isSame)
                            : transport.probe(member, other.address()));
        }
        return CompletableFuture.allOf(probes.values().toArray(CompletableFuture<?>[]::new))
                .thenApply(all -> others.stream()
                        .filter(other -> requireNonNull(probes.get(other.id())).join())
                        .toList());
    }

    /**
     * Returns an absent member whose address a connected member has now, as when addresses rotate. It could be on its way
     * to another address with its data, unless the joining process takes the last free address of the list.
     */
    private Optional<GroupMember> displaced(long joining, String address) {
        List<GroupMember> members = group.status().members().stream()
                .filter(member -> member.id() != joining)
                .toList();
        List<String> used = members.stream()
                .filter(this::isConnected)
                .map(member -> greetings.of(member.id()).address())
                .filter(known -> !known.isEmpty())
                .map(InitialMembers::normal)
                .toList();
        List<String> free = line.initial().values().stream()
                .filter(listed -> !used.contains(listed))
                .toList();
        List<GroupMember> absent =
                members.stream().filter(member -> !isConnected(member)).toList();
        return free.equals(List.of(address)) && absent.size() == 1
                ? Optional.of(absent.get(0)).filter(member -> used.contains(InitialMembers.normal(member.address())))
                : Optional.empty();
    }

    private boolean isConnected(GroupMember other) {
        return transport.isReachable(other.id()) || other.id() == group.status().leader();
    }

    /* The leader would refuse the vote anyway. But a learner is ready, and would hide the problem from the operator. */
    private boolean isFull() {
        Stream<Long> members = group.status().members().stream().map(GroupMember::id);
        return Stream.concat(members, admitted.stream()).distinct().count() >= line.maxVoters();
    }

    /* A removal may come first. Neither a move nor a change without an address adds the member again. */
    private CompletableFuture<List<GroupMember>> resume(long member, String address, Optional<GroupMember> old) {
        return group.move(member, address).thenCompose(moved -> change(member, "", old));
    }

    private CompletableFuture<List<GroupMember>> change(long member, String address, Optional<GroupMember> old) {
        if (old.isEmpty()) {
            return group.add(member, address);
        }
        return old.get().isVoter()
                ? group.replace(old.get().id(), member, address)
                : group.remove(old.get().id());
    }
}
