package dev.keelraft.loop;

import dev.keelraft.Status;
import dev.keelraft.loop.Packet.Form;
import dev.keelraft.loop.internal.Observer;
import dev.keelraft.model.Body;
import dev.keelraft.model.Entry;
import dev.keelraft.model.Message;
import dev.keelraft.wal.WalIdentity;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.function.Consumer;
import java.util.stream.Stream;

/** Gives the transport packets of a size that it takes, and of a form that each peer knows. It knows when each peer has answered. */
final class Links {
    static final int MAX_PACKET_BYTES = 1 << 20;
    static final int MIN_PACKET_BYTES = 512;

    /** The size of a chunk or a piece, if the transport allows it. The first form needs chunks of this size. */
    static final int PART_BYTES = 64 << 10;

    /** After a silence of so many election timeouts, a member gives up what it sends to a peer, and what it has got of it. */
    static final int MAX_SILENT_TIMEOUTS = 60;

    /** After so many election timeouts, a leader warns of a member that answers, but stores nothing. */
    private static final int MAX_STUCK_TIMEOUTS = 10;

    /** Puts the sender's knowledge around some items. */
    interface Envelope {
        Packet around(List<Packet.Item> items, Form form, long to);
    }

    private final class Link {
        final Pieces pieces = new Pieces(++lastStream, pieceBytes);
        final long createdTick = ticks;
        long heardTick = -1;
        long heardPackets;
        boolean knowsOnlyFirstForm;
        int addressDigest;
        long applied;
        long match;
        int stuckTimeouts;
    }

    private final Map<Long, Link> links = new TreeMap<>();

    /** The members that have sent pieces in this turn, with the sender's address from the last piece. */
    private final Map<Long, String> dueReceipts = new TreeMap<>();

    private final WalIdentity self;
    private final Transport.ByAddress transport;
    private final Addresses addresses;
    private final Envelope envelope;
    private final Jobs jobs;
    private final Observer observer;
    private final int maxPacketBytes;
    private final int pieceBytes;
    private final int electionTicks;
    private long lastStream;
    private long ticks;

    Links(
            AsyncLoop.Builder settings,
            WalIdentity self,
            long process,
            Envelope envelope,
            Addresses addresses,
            Jobs jobs,
            Observer observer) {
        this.addresses = addresses;
        this.self = self;
        this.envelope = envelope;
        this.jobs = jobs;
        this.observer = observer;
        transport = settings.transport;
        maxPacketBytes = Math.min(MAX_PACKET_BYTES, settings.maxPacketBytes.getAsInt());
        int roomBytes =
                maxPacketBytes - PacketCodec.encodedBytes(bare(new Packet.Piece(0, 0, 0, true, true, new byte[0])));
        pieceBytes = Math.min(Math.min(PART_BYTES, maxPacketBytes / 2), roomBytes);
        electionTicks = settings.config.electionTicks();
        lastStream = process;
    }

    private Link link(long member) {
        return links.computeIfAbsent(member, _ -> new Link());
    }

    // What the peers show

    void heard(Packet packet) {
        Link link = link(packet.from());
        link.heardTick = ticks;
        link.heardPackets++;
        link.knowsOnlyFirstForm = packet.form() == Form.FIRST;
        link.applied = link.knowsOnlyFirstForm ? Long.MAX_VALUE : packet.applied();
        link.addressDigest = packet.addresses().digest();
    }

    boolean knowsOnlyFirstForm(long member) {
        return link(member).knowsOnlyFirstForm;
    }

    int addressDigest(long member) {
        return link(member).addressDigest;
    }

    /** Returns the index of a member's state, or 0 if its packets do not tell it. */
    long applied(long member) {
        return knowsOnlyFirstForm(member) ? 0 : link(member).applied;
    }

    long silentTicks(long member) {
        return link(member).heardTick < 0 ? Long.MAX_VALUE : ticks - link(member).heardTick;
    }

    long heardPackets(long member) {
        return link(member).heardPackets;
    }

    /** Returns the index up to which a follower has stored and applied the log. */
    long reached(Status.Peer peer) {
        return Math.min(peer.match(), link(peer.id()).applied);
    }

    /** Notes that a member has stored a further part of something large. */
    void advanced(long member) {
        link(member).stuckTimeouts = 0;
    }

    /** Call this once in each election timeout. */
    void warnOfStuckMembers(Status status) {
        for (Status.Peer peer : status.peers()) {
            Link link = link(peer.id());
            boolean isStuck = silentTicks(peer.id()) < electionTicks
                    && peer.match() == link.match
                    && peer.match() < status.lastIndex();
            link.match = peer.match();
            link.stuckTimeouts = isStuck ? link.stuckTimeouts + 1 : 0;
            if (link.stuckTimeouts >= MAX_STUCK_TIMEOUTS) {
                jobs.warn("hears member " + Long.toUnsignedString(peer.id())
                        + ", but that member stores no further entry."
                        + " Check its disk, its address and its warnings. If the transport drops large packets, state its limit in"
                        + " Transport.maxPacketBytes");
            }
        }
    }

    void tick() {
        ticks++;
        links.values()
                .removeIf(link -> ticks - Math.max(link.heardTick, link.createdTick)
                        > (long) MAX_SILENT_TIMEOUTS * electionTicks);
        links.forEach((member, link) -> {
            link.pieces.tick();
            sendPieces(member, link);
        });
    }

    // Sending

    int chunkBytes(long member) {
        return link(member).knowsOnlyFirstForm ? PART_BYTES : Math.min(PART_BYTES, maxPacketBytes / 2);
    }

    void greet(long member) {
        send(member, envelope.around(List.of(), Form.SECOND, member));
    }

    /** Greets a process that is refused, and so has not changed the address of its member. */
    void greetAt(long member, String address) {
        Packet packet = envelope.around(List.of(), Form.SECOND, member);
        if (PacketCodec.encodedBytes(packet) <= maxPacketBytes) {
            transmit(member, address, encode(packet, member));
        }
    }

    /** A silent peer may have been restarted with any release, so it gets both forms. Its answer to a heartbeat tells. */
    void send(long member, Packet.Item item) {
        Link link = link(member);
        if (!link.knowsOnlyFirstForm) {
            send(member, envelope.around(List.of(item), Form.SECOND, member));
        }
        boolean isOfFirstForm =
                item instanceof Packet.Raft || item instanceof Packet.Chunk || item instanceof Packet.Receipt;
        boolean isSmall = item instanceof Packet.Raft(Message message) && !(message.body() instanceof Body.Append);
        if (link.knowsOnlyFirstForm ? isOfFirstForm : isSmall && silentTicks(member) >= electionTicks) {
            Packet packet = envelope.around(List.of(item), Form.FALLBACK, member);
            int bytes = PacketCodec.encodedBytes(packet);
            if (link.knowsOnlyFirstForm || (packet.hasBegun() && bytes <= maxPacketBytes)) {
                transmit(
                        member,
                        PacketCodec.encode(packet, bytes, self.clusterId(), member),
                        link.knowsOnlyFirstForm ? packet.items() : List.of());
            }
        }
    }

    private void send(long member, Packet packet) {
        Link link = link(member);
        int bytes = PacketCodec.encodedBytes(packet);
        boolean mustWait = bytes > maxPacketBytes;
        if (!packet.items().isEmpty()
                && packet.items().getFirst() instanceof Packet.Raft(Message message)
                && message.body() instanceof Body.Append append) {
            // The kernel counts fewer bytes than the packet has, so with the default settings a full append is a little
            // too large.
            if (mustWait
                    && bytes < 3L * maxPacketBytes / 2
                    && append.entries().size() > 1
                    && maxPacketBytes > PART_BYTES) {
                sendHalves(message, append);
                return;
            }
            mustWait |= link.pieces.hasUnsent();
        }
        byte[] encoded = PacketCodec.encode(packet, bytes, self.clusterId(), member);
        if (mustWait) {
            link.pieces.add(packet.items(), encoded);
            sendPieces(member, link);
        } else {
            transmit(member, encoded, packet.items());
        }
    }

    private void sendHalves(Message message, Body.Append all) {
        List<Entry> first = all.entries().subList(0, all.entries().size() / 2);
        List<Entry> second = all.entries().subList(first.size(), all.entries().size());
        for (Body half : List.of(
                new Body.Append(all.prevIndex(), all.prevTerm(), all.commit(), first),
                new Body.Append(first.getLast().index(), first.getLast().term(), all.commit(), second))) {
            send(
                    message.to(),
                    new Packet.Raft(new Message(
                            message.type(),
                            message.from(),
                            message.to(),
                            message.term(),
                            half,
                            message.incarnation())));
        }
    }

    // Pieces. The joined packet is checked as any other.

    /** A joiner may not know the address of its leader yet. */
    void receive(Packet packet, Packet.Piece piece, Consumer<byte[]> packets) {
        link(packet.from()).pieces.receive(piece, packets);
        dueReceipts.put(packet.from(), packet.addresses().textOf(packet.from()));
    }

    /** The pieces of a turn share one receipt. */
    void sendReceipts() {
        dueReceipts.forEach((member, address) -> transmit(
                member,
                address.isEmpty() ? addresses.of(member) : address,
                encode(bare(link(member).pieces.receipt()), member)));
        dueReceipts.clear();
    }

    void receive(long member, Packet.PieceReceipt receipt) {
        if (link(member).pieces.confirm(receipt)) {
            advanced(member);
        }
        sendPieces(member, link(member));
    }

    private void sendPieces(long member, Link link) {
        if (!link.knowsOnlyFirstForm) {
            link.pieces.send((piece, items) ->
                    transmit(member, encode(bare(piece), member), piece.isLast() ? items : List.of()));
        }
    }

    private Packet bare(Packet.Item item) {
        List<Packet.Item> items =
                Stream.concat(Stream.of(item), addresses.own().stream()).toList();
        return new Packet(Form.SECOND, self.memberId(), true, Directories.NONE, 0, List.of(), items);
    }

    private byte[] encode(Packet packet, long member) {
        return PacketCodec.encode(packet, PacketCodec.encodedBytes(packet), self.clusterId(), member);
    }

    private void transmit(long member, byte[] packet, List<Packet.Item> completed) {
        for (Packet.Item item : completed) {
            if (item instanceof Packet.Raft(Message message)) {
                observer.sends(message);
            } else if (item instanceof Packet.Chunk chunk && chunk.isLast()) {
                observer.sends(chunk.message());
            }
        }
        transmit(member, addresses.of(member), packet);
    }

    private void transmit(long member, String address, byte[] packet) {
        if (addresses.areUsed && address.isEmpty()) {
            jobs.warn("knows no address of member " + Long.toUnsignedString(member) + ": give it to Builder.address");
            return;
        }
        try {
            transport.send(member, address, packet);
        } catch (Throwable e) {
            jobs.warn("cannot send to member " + Long.toUnsignedString(member), e);
        }
    }
}
