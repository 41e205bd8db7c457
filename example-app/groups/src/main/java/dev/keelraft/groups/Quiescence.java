package dev.keelraft.groups;

import dev.keelraft.RawNode;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeSet;

/** Ticks the groups that have work. An idle group stops its ticks and heartbeats, and relies on the {@link FailureDetector}. */
final class Quiescence {
    /** More elections at once would delay those for which a client waits. */
    static final int MAX_ORPHANS_PER_TICK = 100;

    private final Host host;
    private final Set<Group> awake = new LinkedHashSet<>();

    /** The quiescent leaders that wait for the agreement of some followers. */
    private final Map<Group, Set<Long>> asking = new LinkedHashMap<>();

    /** The followers that were asked, and have not agreed yet. */
    private final Map<Group, Packet.Rest> asked = new HashMap<>();

    /** The followers whose leader's process has failed, until they wake. */
    private final Set<Group> orphans = new LinkedHashSet<>();

    Quiescence(Host host) {
        this.host = host;
    }

    int awakeCount() {
        return awake.size();
    }

    void add(Group group) {
        awake.add(group);
    }

    void remove(Group group) {
        wake(group);
        awake.remove(group);
        host.peers.forEach(peer -> host.outbox.add(peer, new Packet.Wake(group.id)));
    }

    void tick() {
        orphans.stream().limit(MAX_ORPHANS_PER_TICK).toList().forEach(this::wakeWithLeader);
        new LinkedHashMap<>(asking).forEach(this::awaitAgreement);
        boolean hasQuorum = hasQuorum();
        for (Group group : List.copyOf(awake)) {
            boolean isIdleLeader = group.leads() && host.now() - group.wakeTick > host.timeouts.heartbeatTicks();
            if (!(isIdleLeader && hasQuorum && ask(group)) && !isAboutToAgree(group)) {
                group.call(RawNode::tick);
            }
        }
    }

    private void awaitAgreement(Group leader, Set<Long> missing) {
        long ticks = host.now() - leader.restTick;
        if (ticks >= 2L * host.timeouts.electionTicks()) {
            wake(leader); // A follower that has not agreed may lack entries, or the commit index.
        } else if (ticks == host.timeouts.electionTicks() / 2) {
            missing.forEach(peer -> host.outbox.add(peer, positionOf(leader)));
        }
    }

    private boolean hasQuorum() {
        return host.detector.quorumSilentTicks() < host.timeouts.electionTicks();
    }

    private boolean ask(Group leader) {
        host.peers.stream().filter(host.detector::isDown).forEach(leader.node::reportUnreachable);
        if (!rest(leader)) {
            return false;
        }
        for (long peer : host.peers) {
            if (!host.detector.isDown(peer) && !awake.contains(leader)) { // A full outbox wakes it.
                asking.computeIfAbsent(leader, group -> new TreeSet<>()).add(peer);
                host.outbox.add(peer, positionOf(leader));
            }
        }
        return true;
    }

    private boolean rest(Group group) {
        if (!group.node.rest()) {
            return false;
        }
        awake.remove(group);
        group.restTick = host.now();
        group.storage.trim();
        return true;
    }

    private static Packet.Rest positionOf(Group group) {
        return new Packet.Rest(group.id, group.storage.hardState().term(), group.storage.lastIndex());
    }

    void receive(Group group, long from, Packet.Rest rest) {
        Set<Long> missing = asking.get(group);
        if (missing == null) {
            asked.put(group, rest);
            host.touch(group);
        } else if (rest.equals(positionOf(group)) && missing.remove(from) && missing.isEmpty()) {
            asking.remove(group);
        }
    }

    /** Wakes a node to which any call has given work, such as a report or a transfer. */
    void beforeReadys(Group group) {
        if (!awake.contains(group) && !group.node.rest()) {
            wake(group);
        }
    }

    /** Lets a follower agree, as soon as it has stored and applied all that its leader has. One that lags or reads refuses. */
    void afterReadys(Group group) {
        boolean agrees = isAboutToAgree(group);
        if (agrees && rest(group)) {
            asked.remove(group);
            host.outbox.add(group.leader, positionOf(group));
        } else if (!agrees && asked.remove(group) != null && !group.leads()) {
            host.outbox.add(group.leader, new Packet.Wake(group.id));
        }
    }

    /** Such a follower gets no ticks, because its leader sends no heartbeats. */
    private boolean isAboutToAgree(Group group) {
        return asked.containsKey(group)
                && asked.get(group).equals(positionOf(group))
                && host.peers.contains(group.leader)
                && !host.detector.isDown(group.leader)
                && !group.requests.hasReads();
    }

    /** Resumes the ticks of a node, before it gets an input. Returns whether it was quiescent. */
    boolean wake(Group group) {
        group.wakeTick = host.now();
        orphans.remove(group);
        asked.remove(group);
        if (!awake.add(group)) {
            return false;
        }
        asking.remove(group);
        long silentTicks = group.leads() ? host.detector.quorumSilentTicks() : host.detector.silentTicks(group.leader);
        long restedTicks = host.now() - group.restTick + (group.leads() ? 1 : 0); // A leader rests in place of a tick.
        int missedTicks = (int) Math.min(silentTicks, restedTicks);
        group.call(node -> node.passTicks(missedTicks));
        return true;
    }

    /** Wakes a node for an input that does not come from its leader. A follower then needs heartbeats again. */
    void wakeWithLeader(Group group) {
        boolean wasAsked = asked.containsKey(group);
        if ((wake(group) || wasAsked) && !group.leads()) {
            host.outbox.add(group.leader, new Packet.Wake(group.id));
        }
    }

    void peerFailed(long peer) {
        boolean hasQuorum = hasQuorum();
        for (Group group : host.groups.all()) {
            if (group.leader == peer) {
                orphans.add(group);
            } else if (group.leads() && !hasQuorum) {
                wake(group);
            }
        }
    }

    /** Wakes all leaders: the peer may lack entries, and after a restart it knows no leader. */
    void peerReturned() {
        host.groups.all().stream().filter(Group::leads).forEach(this::wake);
    }
}
