package dev.keelraft.multiraft.internal.peers;

import dev.keelraft.multiraft.internal.model.Clock;
import dev.keelraft.multiraft.internal.model.Ids;
import dev.keelraft.multiraft.internal.wire.Packet;
import dev.keelraft.multiraft.internal.wire.Report;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.function.Consumer;
import java.util.function.ObjLongConsumer;
import org.jspecify.annotations.Nullable;

/** Gathers the items of all groups into few packets for each process. It owns the {@link Line} to each one. */
public final class Outbox {
    /** Each start has so many bits for its numbers. */
    public static final int BOOT_SHIFT = Channel.BOOT_SHIFT;

    /** A shorter pause of a copy would only empty its socket. */
    private static final int TURN_TIMEOUTS = 2;

    private final Channel.Sender sender;
    private final Line.Listener listener;
    private final @Nullable Line[] byProcess = new Line[Ids.MAX_PROCESSES];
    private final List<Line> lines = new ArrayList<>();

    /** By store. One stays when its process changes its store, or seems to. */
    private final Map<Long, Sequencer> sequencers = new HashMap<>();

    public Outbox(
            long store,
            long boot,
            Clock clock,
            long maxResultBytes,
            ObjLongConsumer<Packet> network,
            Line.Listener listener) {
        sender = new Channel.Sender(store, boot, clock, maxResultBytes, network);
        this.listener = listener;
    }

    /** Returns the number after which a start counts its packets or requests, so that no answer to another start fits one. */
    public long firstNumber() {
        return Channel.firstNumber(sender.store, sender.boot);
    }

    /** Adds a short item for the process of a member or of a store. It does not wait for the line. */
    public void add(long to, Packet.Item item) {
        lineTo(to).channel.add(item, Items.bytesOf(item));
    }

    /** Adds a message of a kernel. Returns false if its entries are late, so that its group should send no further ones. */
    public boolean add(Packet.Raft raft) {
        if (Items.isSignOfLife(raft)) {
            add(raft.message().to(), raft);
            return true;
        }
        return lineTo(raft.message().to()).addEntries(raft.group(), raft);
    }

    /** Makes the next {@link #flush} send a report, even without items. */
    public void ping(long process, Report report, Packet.Item trailer) {
        lineTo(process).channel.ping(report, trailer);
    }

    public void flush() {
        for (int i = 0; i < lines.size(); i++) {
            lines.get(i).channel.flush();
        }
    }

    public void tick() {
        for (int i = 0; i < lines.size(); i++) {
            lines.get(i).tick();
        }
    }

    /** Returns whether copies should make way, because items wait for a line. If that lasts, they get every other turn. */
    public boolean needsWay() {
        long fullTicks = 0;
        for (int i = 0; i < lines.size(); i++) {
            fullTicks = Math.max(fullTicks, lines.get(i).fullTicks());
        }
        return fullTicks > 1 && fullTicks / ((long) TURN_TIMEOUTS * sender.clock.timeout) % 2 == 0;
    }

    /** Notes the number of a packet. Returns false if a later packet has arrived before it. */
    public boolean receive(Packet packet) {
        return lineTo(packet.from()).channel.receive(packet);
    }

    /** Frees what a packet acknowledges. Returns whether that is news, which shows that the link works both ways. */
    public boolean acknowledge(Packet packet) {
        return lineTo(packet.from()).acknowledge(packet);
    }

    /** Passes on the items of a packet that are due, and those that have waited for it. */
    public void unpack(Packet packet, Consumer<Packet.Item> receiver) {
        Sequencer sequencer = sequencers.computeIfAbsent(packet.from(), store -> new Sequencer());
        sequencer.receive(packet, receiver);
        lineTo(packet.from()).channel.expect(sequencer.expected());
    }

    /** Gives up all items for a process that has failed, and those from it that are incomplete. */
    public void abandon(int process) {
        sequencers.forEach((store, sequencer) -> {
            if (Ids.process(store) == process) {
                sequencer.abandon();
            }
        });
        lineTo(process).abandon();
    }

    public long roundTripTicks(long process) {
        return lineTo(process).channel.roundTripTicks();
    }

    /** Returns the line to the process of a member or of a store. */
    public Line lineTo(long id) {
        Line line = byProcess[Ids.process(id)];
        if (line == null) {
            line = new Line(Ids.process(id), sender, listener);
            byProcess[Ids.process(id)] = line;
            lines.add(line);
        }
        return line;
    }
}
