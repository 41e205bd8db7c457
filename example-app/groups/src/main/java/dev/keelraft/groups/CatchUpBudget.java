package dev.keelraft.groups;

import java.util.ArrayDeque;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.Queue;

/** Bounds the bytes that are in flight to one peer after its return. Otherwise each group would send it a whole window. */
final class CatchUpBudget {
    private static final int MIN_SHARES = 8;

    /** A group's part of the budget, until the peer has the index. It also ends at the tick, if the peer still has only {@code match}. */
    private record Share(long bytes, long index, long match, long endTick) {}

    private final Host host;
    private final long peer;
    private final Queue<Group> waiting = new ArrayDeque<>();
    private final Map<Group, Share> shares = new LinkedHashMap<>();
    private long sharedBytes;

    CatchUpBudget(Host host, long peer) {
        this.host = host;
        this.peer = peer;
    }

    void add(Group group) {
        if (host.detector.isDown(peer)) {
            limit(group, 0);
        }
    }

    void peerFailed() {
        waiting.clear();
        shares.clear();
        sharedBytes = 0;
        host.groups.all().forEach(group -> limit(group, 0));
    }

    void peerReturned() {
        for (Group group : host.groups.all()) {
            if (group.lacks(peer, group.storage.lastIndex())) {
                waiting.add(group);
            } else {
                limit(group, Long.MAX_VALUE); // also on a follower, which may lead later
            }
        }
    }

    /** Gives the free bytes to the next groups. Each gets about what it needs, so that thousands of small ones fit at once. */
    void share() {
        long budget = host.limits.catchUpBytes();
        while (sharedBytes < budget && !waiting.isEmpty()) {
            Group group = waiting.remove();
            long match = group.match(peer);
            long window = 1 + Math.min(group.bytesAfter(match), budget / MIN_SHARES);
            long bytes = window + (match < group.storage.firstIndex() - 1 ? group.snapshotBytes : 0);
            grant(group, bytes, group.storage.lastIndex());
            sharedBytes += bytes;
            limit(group, window);
        }
    }

    private void grant(Group group, long bytes, long index) {
        shares.put(group, new Share(bytes, index, group.match(peer), host.now() + host.timeouts.electionTicks()));
    }

    /** Ends a share if the peer has caught up. Later entries do not count, or a busy group would never finish. */
    void check(Group group) {
        Share share = shares.get(group);
        if (share != null && !group.lacks(peer, share.index())) {
            end(group, share, Long.MAX_VALUE);
        }
    }

    /** Lets the others go first if a group makes no progress, for instance because the peer does not have that group. */
    void tick() {
        new LinkedHashMap<>(shares).forEach((group, share) -> {
            if (!group.lacks(peer, share.index())) {
                end(group, share, Long.MAX_VALUE);
            } else if (group.match(peer) > share.match()) {
                grant(group, share.bytes(), share.index());
            } else if (host.now() >= share.endTick()) {
                end(group, share, 0);
                waiting.add(group);
            }
        });
    }

    private void end(Group group, Share share, long window) {
        shares.remove(group);
        sharedBytes -= share.bytes();
        limit(group, window);
    }

    private void limit(Group group, long bytes) {
        group.call(node -> node.limitInflightBytes(peer, bytes));
    }
}
