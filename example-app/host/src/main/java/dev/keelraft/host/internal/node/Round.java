package dev.keelraft.host.internal.node;

import dev.keelraft.host.GroupMember;
import java.util.Collection;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.Consumer;
import java.util.function.Predicate;
import java.util.stream.Stream;

/** The replies to one query, and the reasons why others are missing, by address. Belongs to the thread of the node. */
record Round(Query query, Map<String, Standing> replies, Map<String, String> problems) {
    /** Asks some addresses, and continues when all have answered or failed, or when the replies are enough. */
    static void ask(
            Node.Surroundings surroundings,
            Set<String> addresses,
            Query query,
            Predicate<Round> isEnough,
            Consumer<Round> done) {
        Round round = new Round(query, new TreeMap<>(), new TreeMap<>());
        int asked = addresses.size();
        AtomicBoolean isOver = new AtomicBoolean();
        for (String address : addresses) {
            var _ = surroundings
                    .ask(address, query)
                    .whenComplete((reply, failure) -> surroundings.later(0, () -> {
                        if (reply == null) {
                            round.problems.put(address, String.valueOf(failure.getMessage()));
                        } else {
                            round.replies.put(address, reply);
                        }
                        boolean isComplete = round.replies.size() + round.problems.size() == asked;
                        if ((isComplete || isEnough.test(round)) && !isOver.getAndSet(true)) {
                            done.accept(round);
                        }
                    }));
        }
    }

    /** Returns the replies from some addresses. */
    Stream<Standing> at(Collection<String> addresses) {
        return addresses.stream().map(replies::get).filter(Objects::nonNull);
    }

    /** Returns the replies that may be from the cluster of the member that has asked. */
    Stream<Standing> own() {
        return replies.values().stream().filter(query::accepts);
    }

    /** Returns those whose members a leader has just confirmed. */
    Stream<Standing> current() {
        return own().filter(Standing::isCurrent);
    }

    /** Returns the member that has asked, if one of those has it. */
    Optional<GroupMember> confirmed() {
        return current().flatMap(reply -> reply.member(query.member()).stream()).findFirst();
    }

    /** Returns whether the process that has asked has answered at an address. */
    boolean isOwnAddress(String address) {
        return at(List.of(address))
                .anyMatch(reply -> reply.process() == query.sender().greeting().process());
    }

    /** Returns the reply that knows the most of the cluster that a process has, or may join. */
    Optional<Standing> latestOf(CommandLine line) {
        return (query.member() == 0 ? replies.values().stream().filter(reply -> reply.isFor(line)) : own())
                .filter(reply -> !reply.members().isEmpty())
                .max(Comparator.comparingLong(Standing::commit));
    }

    /** Returns a member that has an address in that reply. */
    Optional<GroupMember> memberAt(String address, CommandLine line) {
        return latestOf(line).stream()
                .flatMap(reply -> reply.members().stream())
                .filter(member -> InitialMembers.normal(member.address()).equals(address))
                .findFirst();
    }

    /** Returns a cluster that the list leads to, if it does not lead to that of the member that has asked. */
    Optional<Standing> otherClusterOf(CommandLine line) {
        List<Standing> listed = at(line.initial().values())
                .filter(reply -> reply.isWitness()
                        && reply.process() != query.sender().greeting().process())
                .toList();
        return listed.stream().anyMatch(query::accepts)
                ? Optional.empty()
                : listed.stream().findFirst();
    }

    /** Returns the addresses that some replies have for the members, without the own address. */
    Map<Long, String> addressesIn(Stream<Standing> some) {
        Map<Long, String> members = new TreeMap<>();
        some.flatMap(reply -> reply.members().stream())
                .filter(member ->
                        !member.address().isEmpty() && !member.address().equals(query.address()))
                .forEach(member -> members.put(member.id(), member.address()));
        return members;
    }
}
