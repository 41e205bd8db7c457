package dev.keelraft.groups;

import dev.keelraft.model.Body;
import dev.keelraft.model.Entry;
import dev.keelraft.model.Message;
import dev.keelraft.model.MessageType;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;

/** Gathers the items of all groups into one packet for each peer, and bounds the bytes that wait for a peer. */
final class Outbox {
    static final long MAX_BYTES = 16 << 20;
    private static final long ITEM_OVERHEAD_BYTES = 128;

    private static final class Lane {
        final List<Packet.Item> items = new ArrayList<>();
        boolean isPingDue;

        /** Includes the packets whose outcome is not known yet. */
        long bytes;

        /** The heartbeats in these bytes. */
        final Set<Packet.Item> heartbeats = new HashSet<>();

        /** Refuses a heartbeat while an equal one is on its way. Copies would keep a slow peer from ever catching up. */
        boolean admit(Packet.Item item) {
            return !isHeartbeat(item) || heartbeats.add(item);
        }
    }

    private final Host host;
    private final Map<Long, Lane> lanes = new TreeMap<>();

    Outbox(Host host) {
        this.host = host;
        host.peers.forEach(peer -> lanes.put(peer, new Lane()));
    }

    void add(long peer, Packet.Item item) {
        Lane lane = lanes.get(peer);
        long bytes = bytesOf(item);
        // Entries and snapshots leave half of the space to heartbeats, votes and acknowledgements.
        long limit = bytes > ITEM_OVERHEAD_BYTES ? MAX_BYTES / 2 : MAX_BYTES;
        if (lane == null || lane.bytes >= limit || host.log.isStuck()) {
            report(item, false);
        } else if (lane.admit(item)) {
            lane.items.add(item);
            lane.bytes += bytes;
        }
    }

    /** Makes the next {@link #flush} send a packet to each peer, even without items. */
    void ping() {
        lanes.values().forEach(lane -> lane.isPingDue = true);
    }

    void flush() {
        lanes.forEach((peer, lane) -> {
            if (lane.isPingDue || !lane.items.isEmpty()) {
                Packet packet = new Packet(host.id, peer, host.wal.recovered().bootCount(), List.copyOf(lane.items));
                lane.items.clear();
                lane.isPingDue = false;
                host.environment.send(packet, arrived -> host.post(() -> sent(lane, packet, arrived)));
            }
        });
    }

    private void sent(Lane lane, Packet packet, boolean arrived) {
        for (Packet.Item item : packet.items()) {
            lane.bytes -= bytesOf(item);
            if (isHeartbeat(item)) {
                lane.heartbeats.remove(item);
            }
            report(item, arrived);
        }
    }

    private void report(Packet.Item item, boolean arrived) {
        if (item instanceof Packet.Raft raft) {
            Message message = raft.message();
            if (message.type() == MessageType.INSTALL_SNAPSHOT) {
                host.groups.call(item.group(), node -> node.reportSnapshot(message.to(), arrived));
            } else if (message.type() == MessageType.APPEND && !arrived) {
                host.groups.call(item.group(), node -> node.reportUnreachable(message.to()));
            }
        } else if (item instanceof Packet.Rest && !arrived) {
            host.groups.find(item.group()).filter(Group::leads).ifPresent(host.quiescence::wake);
        }
    }

    private static boolean isHeartbeat(Packet.Item item) {
        return item instanceof Packet.Raft raft && raft.message().type() == MessageType.HEARTBEAT;
    }

    private static long bytesOf(Packet.Item item) {
        if (!(item instanceof Packet.Raft raft)) {
            return ITEM_OVERHEAD_BYTES;
        }
        return ITEM_OVERHEAD_BYTES
                + (raft.message().body() instanceof Body.Append append
                        ? Entry.wireBytes(append.entries())
                        : raft.state().length);
    }
}
