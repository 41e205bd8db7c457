package dev.keelraft.map;

import java.util.List;
import java.util.function.Consumer;

/** Sends the packets of a replica over {@link Links}, and reports the outcomes to its inbox. */
final class Network implements Replica.Transport, Links.Sender<Packet>, AutoCloseable {
    private final String cluster;
    private final Consumer<Member.Input> inbox;
    private final Links<Packet> links;

    Network(String cluster, Consumer<Member.Input> inbox, Consumer<String> log) {
        this.cluster = cluster;
        this.inbox = inbox;
        links = new Links<>(cluster, this, log);
    }

    @Override
    public boolean offer(String address, Packet packet) {
        return links.offer(packet.to(), address, packet);
    }

    @Override
    public byte[] encode(Packet packet) {
        return packet.encode();
    }

    @Override
    public void sent(List<Packet> packets, boolean arrived) {
        inbox.accept(replica -> packets.forEach(packet -> replica.sent(packet, arrived)));
    }

    @Override
    public void refused(Refusal refusal) {
        inbox.accept(replica -> replica.refused(refusal));
    }

    /** Passes a client's request to the leader. Any thread may call this. */
    Endpoint.Answer forward(String method, String target, byte[] body) {
        return Links.forward(cluster, method, target, body);
    }

    @Override
    public void close() {
        links.close();
    }
}
