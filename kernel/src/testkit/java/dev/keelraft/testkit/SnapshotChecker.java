package dev.keelraft.testkit;

import dev.keelraft.model.Body;
import dev.keelraft.model.Message;
import dev.keelraft.testkit.Violation.Rule;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.IdentityHashMap;
import java.util.List;
import java.util.Map;

/**
 * Checks that leaders do not send too many snapshots, because the file of a snapshot may be large. A leader may send a
 * member the next snapshot only after the last one was installed, was lost, or has taken longer than
 * {@code snapshotTimeoutTicks} allows. It must not repeat the same snapshot to a member that gains nothing from it.
 */
final class SnapshotChecker {
    /**
     * How often a leader may send the same snapshot within an election timeout. Crashes of the receiver can explain
     * two.
     */
    private static final int SAME_SNAPSHOT = 3;

    private final SimulatedCluster cluster;
    private final IdentityHashMap<Message, Sent> byMessage = new IdentityHashMap<>();

    /** By leader and receiver. */
    private final Map<Long, Map<Long, List<Sent>>> byLeader = new HashMap<>();

    /** A snapshot that a leader has sent. */
    private static final class Sent {
        private final long startedAt;
        private final long term;
        private final long index;
        private final long tick;
        private final long at;
        private boolean isOver;
        private boolean isLost;

        /** An election timeout after this tick, the leader may assume that a restart has lost the snapshot. */
        private long returnTick = Long.MAX_VALUE;

        Sent(long startedAt, long term, long index, long tick, long at) {
            this.startedAt = startedAt;
            this.term = term;
            this.index = index;
            this.tick = tick;
            this.at = at;
        }
    }

    SnapshotChecker(SimulatedCluster cluster) {
        this.cluster = cluster;
    }

    /** Checks a snapshot that a leader sends. */
    void sends(SimulatedMember leader, Message message) {
        long joined = cluster.leaderChecker().joined(leader, message.to());
        List<Sent> earlier = earlier(leader.id(), message.to());
        SimulatedMember receiver = cluster.members().get(message.to());
        long restartedAt = receiver == null || !receiver.isUp() ? Long.MAX_VALUE : receiver.startedAt();
        // A leader does not remember snapshots of an earlier term, or to a member that was removed since.
        earlier.removeIf(sent -> sent.startedAt != leader.startedAt()
                || sent.term != message.term()
                || (joined > 0 && sent.tick <= joined));
        long index = ((Body.InstallSnapshot) message.body()).snapshot().index();
        long now = leader.ticks();
        // This is the time that the receiver has to install a snapshot after it has arrived.
        long timeout = leader.config().orElseThrow().snapshotTimeoutTicks() / 2;
        // With a slow disk, such a host sends a snapshot long after the kernel has begun to wait for it.
        // So does a host that reads the file first.
        boolean ageIsKnown = !cluster.setup().choices().sendsAfterSync()
                && !cluster.network().hasTransfer(message)
                && !cluster.packets().areUsed();
        long same = 0;
        for (Sent sent : earlier) {
            // A process that crashed may have received the snapshot without stepping it. It may still be down.
            sent.isLost |= !sent.isOver && sent.at <= restartedAt;
            long age = leader.maxTicksSince(sent.tick);
            boolean mayRetry = age >= timeout || leader.maxTicksSince(sent.returnTick) >= leader.electionTicks();
            if (ageIsKnown && !sent.isOver && !sent.isLost && !mayRetry) {
                throw new Violation(
                        Rule.BOUNDED_FLOW,
                        "node " + leader.id() + " sends node " + message.to() + " the snapshot at index " + index
                                + " although the one at index " + sent.index + ", sent " + age
                                + " ticks ago, is not installed yet");
            }
            boolean isRecent = age < leader.electionTicks();
            same += isRecent && !sent.isLost && sent.index == index ? 1 : 0;
        }
        if (same >= SAME_SNAPSHOT) {
            throw new Violation(
                    Rule.BOUNDED_FLOW,
                    "node " + leader.id() + " sends node " + message.to() + " the snapshot at index " + index
                            + " again; it has sent it " + same + " times within an election timeout");
        }
        Sent sent = new Sent(
                leader.startedAt(), message.term(), index, now, cluster.queue().now());
        earlier.add(sent);
        byMessage.put(message, sent);
    }

    private List<Sent> earlier(long leader, long receiver) {
        return byLeader.computeIfAbsent(leader, id -> new HashMap<>())
                .computeIfAbsent(receiver, id -> new ArrayList<>());
    }

    /**
     * Handles an acknowledgement: the member may have caught up without the snapshot, and may need another one later.
     */
    void acknowledged(SimulatedMember leader, long receiver) {
        earlier(leader.id(), receiver).forEach(sent -> sent.isOver = true);
    }

    /** Handles the end of a long silence. The leader cannot tell it from a restart, and waits only for an election timeout. */
    void answersAfterSilence(SimulatedMember leader, long receiver) {
        earlier(leader.id(), receiver).forEach(sent -> sent.returnTick = Math.min(sent.returnTick, leader.ticks()));
    }

    /**
     * Handles the report of a lost snapshot. The leader cannot know which snapshot is meant, and assumes the newest.
     */
    void reportedLost(SimulatedMember leader, long receiver) {
        earlier(leader.id(), receiver).forEach(sent -> sent.isLost = true);
    }

    /**
     * Records that the receiver has stepped a snapshot, or that it was lost. Only the first of repeated messages
     * counts.
     */
    void ends(Message message, boolean lost) {
        Sent sent = byMessage.remove(message);
        if (sent != null) {
            sent.isOver = true;
            sent.isLost = lost;
        }
    }
}
