package dev.keelraft.simulator;

import dev.keelraft.Storage;
import dev.keelraft.host.GroupMember;
import dev.keelraft.host.GroupStatus;
import dev.keelraft.model.Body;
import dev.keelraft.model.ConfState;
import dev.keelraft.model.HardState;
import dev.keelraft.model.Message;
import dev.keelraft.model.RaftRole;
import dev.keelraft.model.SoftState;
import dev.keelraft.simulator.internal.VirtualNetwork;
import dev.keelraft.testkit.RunPage;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.stream.Collectors;

/** Tells a page of the playground what happens in a {@link Run}, without influence on the run. */
final class Recorder {
    private record Place(long index, long term) {}

    private final RunPage page;

    /** The numbers of the commands in the entries that were sent. */
    private final Map<Place, Integer> commands = new HashMap<>();

    private final Map<Long, RunPage.Look> looks = new HashMap<>();

    Recorder(RunPage page) {
        this.page = page;
    }

    void step(long at, long member, String text) {
        page.action(at, member, text);
    }

    void violation(long at, long member, String text) {
        page.violation(at, member, text);
    }

    void gone(long at, long member) {
        page.gone(at, member);
    }

    void sent(long at, long arrival, Message message) {
        page.sent(at, arrival, message);
        if (message.body() instanceof Body.Append append) {
            append.entries()
                    .forEach(entry ->
                            commands.put(new Place(entry.index(), entry.term()), Clients.numberOf(entry.data())));
        }
    }

    /** Records what has changed. */
    void look(VirtualNetwork network, List<? extends Member<?>> members) {
        long at = network.millis();
        page.links(at, members.stream().map(member -> member.id).toList(), (from, to) -> !network.isOpen(from, to));
        for (Member<?> member : members) {
            RunPage.Look last = looks.get(member.id);
            if (member.log().isPresent()) {
                Storage log = member.log().get();
                page.log(at, member.id, log, index -> {
                    int number = commands.getOrDefault(new Place(index, log.term(index)), 0);
                    return number == 0 ? "" : "#" + number;
                });
                RunPage.Look look =
                        lookOf(member.id, member.group().orElseThrow().status(), log);
                looks.put(member.id, look);
                page.state(at, member.id, look);
            } else if (last != null) {
                page.state(
                        at,
                        member.id,
                        new RunPage.Look(
                                last.hardState(),
                                last.softState(),
                                last.applied(),
                                last.durable(),
                                "DOWN",
                                last.members()));
            }
        }
    }

    private static RunPage.Look lookOf(long id, GroupStatus status, Storage log) {
        Map<Boolean, List<Long>> ids = status.members().stream()
                .collect(Collectors.partitioningBy(
                        GroupMember::isVoter, Collectors.mapping(GroupMember::id, Collectors.toList())));
        // The status counts each command of a batch, and the page shows entries.
        long commit = log.hardState().commit();
        return new RunPage.Look(
                new HardState(status.term(), log.hardState().vote(), commit),
                new SoftState(status.leader(), status.leader() == id ? RaftRole.LEADER : RaftRole.FOLLOWER),
                Math.max(0, commit - (status.commitIndex() - status.appliedIndex())),
                log.lastIndex(),
                "UP",
                ConfState.of(ids.getOrDefault(true, List.of()), ids.getOrDefault(false, List.of())));
    }
}
