package dev.keelraft.groups;

import java.util.Map;
import java.util.Objects;
import java.util.TreeMap;

/** Decides for all groups together which processes run. Any packet shows that its sender does. */
final class FailureDetector {
    private static final class Peer {
        long boot;
        long heardTick;
        long upSinceTick;
        boolean isDown;
    }

    private final Host host;
    private final Map<Long, Peer> peers = new TreeMap<>();

    FailureDetector(Host host) {
        this.host = host;
        host.peers.forEach(id -> peers.put(id, new Peer()));
    }

    void tick() {
        if (host.now() % Math.max(1, host.timeouts.electionTicks() / 5) == 0 && !host.log.isStuck()) {
            host.outbox.ping();
        }
        peers.forEach((id, peer) -> {
            if (silentTicks(id) >= host.timeouts.electionTicks()) {
                markDown(id, peer);
            }
        });
    }

    /** Notes a packet. Returns false if its sender has started again since. */
    boolean heard(Packet packet) {
        Peer peer = Objects.requireNonNull(peers.get(packet.from()));
        // A lower count is believed after a silence: the higher one may have come from a start in a wrong directory.
        if (packet.boot() < peer.boot && !peer.isDown) {
            return false;
        }
        if (packet.boot() > peer.boot && peer.boot > 0) {
            markDown(packet.from(), peer); // A restart can be shorter than any timeout.
        }
        peer.boot = packet.boot();
        peer.heardTick = host.now();
        if (peer.isDown) {
            peer.isDown = false;
            peer.upSinceTick = host.now();
            host.peerReturned(packet.from());
        }
        return true;
    }

    private void markDown(long id, Peer peer) {
        if (!peer.isDown) {
            peer.isDown = true;
            host.peerFailed(id);
        }
    }

    boolean isDown(long id) {
        return peers.containsKey(id) && peers.get(id).isDown;
    }

    long silentTicks(long id) {
        return peers.containsKey(id) ? host.now() - peers.get(id).heardTick : 0;
    }

    long upTicks(long id) {
        return peers.containsKey(id) && !isDown(id) ? host.now() - peers.get(id).upSinceTick : 0;
    }

    /** Returns for how long this process has not heard a majority. It counts itself. */
    long quorumSilentTicks() {
        return host.members.stream().mapToLong(this::silentTicks).sorted().toArray()[host.members.size() / 2];
    }
}
