package dev.keelraft.loop;

import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.TreeMap;
import java.util.function.BiConsumer;
import java.util.function.Consumer;

/**
 * Carries packets that are too large for the transport, in pieces, to and from one peer. It repeats single pieces: a transport with a
 * short queue would drop a part of each whole attempt.
 */
final class Pieces {
    /** With so many waiting bytes, further packets are dropped. The kernel's default window has half as many. */
    private static final long MAX_WAITING_BYTES = 128 << 20;

    private record Whole(List<Packet.Item> items, byte[] bytes) {}

    /** By the number of their first piece. */
    private final NavigableMap<Long, Whole> waiting = new TreeMap<>();

    private final Window window = new Window();
    private final long stream;
    private final int pieceBytes;
    private long count;
    private long waitingBytes;

    /* What has arrived: the pieces after a gap, and the first ones of the next packet. */
    private final Map<Long, Packet.Piece> held = new HashMap<>();
    private final List<byte[]> begun = new ArrayList<>();
    private long theirStream;
    private long arrived;

    Pieces(long stream, int pieceBytes) {
        this.stream = stream;
        this.pieceBytes = pieceBytes;
    }

    /** Returns whether an append must wait here too. If it overtook an earlier one, the follower would reject it. */
    boolean hasUnsent() {
        return window.sent() < count;
    }

    void add(List<Packet.Item> items, byte[] packet) {
        if (waitingBytes < MAX_WAITING_BYTES) {
            waiting.put(count, new Whole(items, packet));
            waitingBytes += packet.length;
            count += Math.ceilDiv(packet.length, pieceBytes);
        }
    }

    /** Passes on each piece that is due, with the items of its packet. */
    void send(BiConsumer<Packet.Piece, List<Packet.Item>> link) {
        for (long number = window.next(count); number >= 0; number = window.next(count)) {
            Map.Entry<Long, Whole> first = waiting.floorEntry(number);
            byte[] packet = first.getValue().bytes();
            int from = (int) (number - first.getKey()) * pieceBytes;
            int to = (int) Math.min(packet.length, (long) from + pieceBytes);
            byte[] bytes = Arrays.copyOfRange(packet, from, to);
            link.accept(
                    new Packet.Piece(stream, number, window.confirmed(), from == 0, to == packet.length, bytes),
                    first.getValue().items());
        }
    }

    /** Returns whether the receipt confirms further pieces. */
    boolean confirm(Packet.PieceReceipt receipt) {
        if (receipt.stream() != stream || !window.confirm(Math.min(receipt.count(), count), receipt.laterBits())) {
            return false;
        }
        long firstNeeded = window.confirmed() == count ? count : waiting.floorKey(window.confirmed());
        Map<Long, Whole> done = waiting.headMap(firstNeeded);
        done.values().forEach(whole -> waitingBytes -= whole.bytes().length);
        done.clear();
        return true;
    }

    void tick() {
        window.tick();
    }

    /** Passes on the packets that a piece completes. After a restart of the receiver, a packet may lack its beginning, and is lost. */
    void receive(Packet.Piece piece, Consumer<byte[]> packets) {
        if (piece.stream() != theirStream || piece.confirmed() > arrived) {
            theirStream = piece.stream();
            arrived = piece.confirmed();
            held.clear();
            begun.clear();
        }
        if (piece.number() >= arrived) {
            held.put(piece.number(), piece);
        }
        for (Packet.Piece next; (next = held.remove(arrived)) != null; arrived++) {
            if (next.isFirst() || !begun.isEmpty()) {
                begun.add(next.bytes());
            }
            if (next.isLast() && !begun.isEmpty()) {
                byte[] whole =
                        new byte[begun.stream().mapToInt(part -> part.length).sum()];
                begun.forEach(ByteBuffer.wrap(whole)::put);
                begun.clear();
                packets.accept(whole);
            }
        }
    }

    Packet.PieceReceipt receipt() {
        return new Packet.PieceReceipt(theirStream, arrived, Window.bitsOf(ahead -> held.containsKey(arrived + ahead)));
    }
}
