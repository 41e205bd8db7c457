package dev.keelraft.testkit;

import dev.keelraft.Status;
import dev.keelraft.model.Message;
import dev.keelraft.model.MessageType;
import dev.keelraft.model.ProgressState;
import java.util.EnumMap;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;

/**
 * Notes what each process has put into its packets for each peer. Like {@link Omissions}, this checks no rule, but explains
 * why a member does not catch up.
 */
final class Lanes {
    /** A leader that runs for so many election timeouts has had a reason to send. */
    private static final long SILENT_TIMEOUTS = 3;

    private record Key(long from, long startedAt, long to) {}

    private static final class Lane {
        private final Map<MessageType, Long> lastAt = new EnumMap<>(MessageType.class);
        private long lostPackets;
    }

    private final Map<Key, Lane> lanes = new HashMap<>();

    /** Notes a packet whose outcome its sender is told. */
    void ended(long from, long startedAt, long to, List<Message> messages, boolean arrived, long now) {
        Lane lane = lanes.computeIfAbsent(new Key(from, startedAt, to), any -> new Lane());
        messages.forEach(message -> lane.lastAt.put(message.type(), now));
        lane.lostPackets += arrived ? 0 : 1;
    }

    /** Returns which messages between the leader and a member that lags have stopped after a loss, with the duty. */
    Optional<String> describeStuck(SimulatedCluster cluster) {
        return cluster.leader()
                .flatMap(leader -> leader.status().stream()
                        .flatMap(status -> status.peers().stream()
                                .filter(peer -> peer.id() != leader.id())
                                .flatMap(peer -> describe(cluster, leader, status, peer).stream()))
                        .findFirst());
    }

    private Optional<String> describe(
            SimulatedCluster cluster, SimulatedMember leader, Status status, Status.Peer peer) {
        SimulatedMember follower = cluster.members().get(peer.id());
        if (follower == null || follower.status().isEmpty()) {
            return Optional.empty();
        }
        Status own = follower.status().orElseThrow();
        boolean lacksEntries = peer.match() < status.lastIndex();
        if (!lacksEntries
                && own.softState().lead() == leader.id()
                && own.hardState().commit() == status.hardState().commit()) {
            return Optional.empty();
        }
        // Each of these messages is the answer to the one before it, so the first that is missing is the cause.
        return silence(cluster, leader, follower, MessageType.HEARTBEAT)
                .or(() -> silence(cluster, follower, leader, MessageType.HEARTBEAT_RESPONSE))
                .or(() -> lacksEntries && peer.state() != ProgressState.SNAPSHOT && peer.next() >= status.firstIndex()
                        ? silence(cluster, leader, follower, MessageType.APPEND)
                        : Optional.empty());
    }

    private Optional<String> silence(
            SimulatedCluster cluster, SimulatedMember from, SimulatedMember to, MessageType type) {
        Lane lane = lanes.getOrDefault(new Key(from.id(), from.startedAt(), to.id()), new Lane());
        long now = cluster.queue().now();
        long millis = now - lane.lastAt.getOrDefault(type, now);
        if (lane.lostPackets == 0 || millis < SILENT_TIMEOUTS * cluster.setup().timeoutMillis()) {
            return Optional.empty();
        }
        return Optional.of(
                "The host of node " + from.id() + " has put no " + type + " of this group into a packet for node "
                        + to.id() + " for " + millis + " ms. Earlier it has, and " + lane.lostPackets
                        + " of its packets for that node were lost. " + Duty.RELEASE_LOST_PACKETS.text()
                        + (type == MessageType.HEARTBEAT
                                ? ". It must also resume the ticks of a quiescent leader when a peer lags"
                                : ""));
    }
}
