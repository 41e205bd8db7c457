package dev.keelraft.multiraft.internal.peers;

import dev.keelraft.multiraft.internal.wire.Packet;
import dev.keelraft.multiraft.internal.wire.PacketCodec;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Iterator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Queue;
import java.util.function.LongConsumer;
import org.jspecify.annotations.Nullable;

/**
 * Holds items that wait for a line. Each <i>flow</i> keeps its order, and the flows take turns with equal bytes (deficit round
 * robin, Shreedhar and Varghese, 1995). A large item leaves in pieces, so it takes many turns.
 */
final class FairQueue {
    /** An item, and what is left of it. */
    static final class Waiting {
        final Packet.Item item;
        final long flow;

        /** The item is of no use if it has not left by then. */
        final long endTick;

        /** True if its sender can still refuse the request that it belongs to. */
        final boolean isRefusable;

        private long bytes;
        private byte @Nullable [] encoded;
        private int offset;

        Waiting(Packet.Item item, long flow, long bytes, long endTick, boolean isRefusable) {
            this.item = item;
            this.flow = flow;
            this.bytes = bytes;
            this.endTick = endTick;
            this.isRefusable = isRefusable;
        }

        boolean hasBegun() {
            return offset > 0;
        }

        private Packet.Piece cut(long maxBytes) {
            byte[] whole = encoded == null ? PacketCodec.encode(item, (int) bytes) : encoded;
            int begin = offset;
            encoded = whole;
            offset = (int) Math.min(whole.length, begin + maxBytes);
            return new Packet.Piece(flow, whole.length, begin, Arrays.copyOfRange(whole, begin, offset));
        }
    }

    /** What leaves next: an item, or a piece of it. */
    record Part(Packet.Item content, long bytes, Packet.Item item, boolean isLast) {}

    /** Decides about an item, from the bytes that must leave until its end. */
    interface Judge {
        boolean isLate(Waiting waiting, long bytes);
    }

    private static final class Flow {
        final Queue<Waiting> items = new ArrayDeque<>(2);
        long bytes;

        /** What it has sent in its present turn. A large item can use up further turns. */
        long spentBytes;
    }

    /** The first one has its turn. */
    private final Map<Long, Flow> flows = new LinkedHashMap<>();

    private final LongConsumer resultBytes;
    private long bytes;
    private long unrefusableBytes;
    private int unrefusableItems;

    /** Creates a queue that reports each change of the bytes of its results. */
    FairQueue(LongConsumer resultBytes) {
        this.resultBytes = resultBytes;
    }

    boolean isEmpty() {
        return flows.isEmpty();
    }

    int flows() {
        return flows.size();
    }

    long bytes() {
        return bytes;
    }

    /** Returns the mean size of the items that cannot be refused. */
    long usualUnrefusableBytes() {
        return unrefusableBytes / Math.max(1, unrefusableItems);
    }

    long bytesOf(long flow) {
        Flow found = flows.isEmpty() ? null : flows.get(flow);
        return found == null ? 0 : found.bytes;
    }

    /** Returns how many bytes leave before the end of a further item, without its own. */
    long bytesBefore(long flow, long itemBytes) {
        long own = bytesOf(flow);
        return fairBytes(own, itemBytes, flows.size() + (own == 0 ? 1 : 0), bytes);
    }

    /** Returns the same for an item after so many bytes of its flow, among so many flows with so many other bytes. */
    static long fairBytes(long ownBytes, long itemBytes, long flows, long allBytes) {
        return Math.min(allBytes, (ownBytes + itemBytes) * flows - itemBytes);
    }

    void add(Waiting waiting) {
        Flow flow = flows.computeIfAbsent(waiting.flow, key -> new Flow());
        flow.items.add(waiting);
        unrefusableItems += waiting.isRefusable ? 0 : 1;
        count(flow, waiting, waiting.bytes);
    }

    private void count(Flow flow, Waiting waiting, long change) {
        flow.bytes += change;
        bytes += change;
        unrefusableBytes += waiting.isRefusable ? 0 : change;
        if (waiting.item instanceof Packet.Reply) {
            resultBytes.accept(change);
        }
    }

    /** Takes the next part. An item of more than {@code maxWholeBytes} leaves in pieces of one turn. */
    Part take(long turnBytes, long maxWholeBytes) {
        Flow flow = flows.values().iterator().next();
        while (flow.spentBytes >= turnBytes) {
            long key = flow.items.element().flow;
            flow.spentBytes -= turnBytes;
            flows.remove(key);
            flows.put(key, flow);
            flow = flows.values().iterator().next();
        }
        Waiting next = flow.items.element();
        Part part = new Part(next.item, next.bytes, next.item, true);
        if (next.hasBegun() || next.bytes > maxWholeBytes) {
            Packet.Piece piece = next.cut(turnBytes);
            long left = (long) piece.itemBytes() - next.offset;
            part = new Part(piece, piece.content().length, next.item, left == 0);
            count(flow, next, left - next.bytes);
            next.bytes = left;
        } else {
            count(flow, next, -next.bytes);
        }
        flow.spentBytes += part.bytes();
        if (part.isLast()) {
            unrefusableItems -= next.isRefusable ? 0 : 1;
            flow.items.remove();
            if (flow.items.isEmpty()) {
                flows.remove(next.flow);
            }
        }
        return part;
    }

    /** Removes and returns the late items. Each one that goes lets the remaining ones leave earlier. */
    List<Waiting> remove(long maxWholeBytes, Judge judge) {
        List<Waiting> removed = new ArrayList<>();
        int earlierFlows = 0;
        for (Iterator<Flow> each = flows.values().iterator(); each.hasNext(); ) {
            Flow flow = each.next();
            long keptBytes = 0;
            for (int left = flow.items.size(); left > 0; left--) {
                Waiting next = flow.items.remove();
                // A whole item leaves in one turn, so the flows after its own do not precede it again.
                long turns = next.bytes > maxWholeBytes ? flows.size() : earlierFlows + 1;
                if (judge.isLate(next, Math.min(bytes, keptBytes * flows.size() + next.bytes * turns))) {
                    count(flow, next, -next.bytes);
                    unrefusableItems -= next.isRefusable ? 0 : 1;
                    removed.add(next);
                } else {
                    keptBytes += next.bytes;
                    flow.items.add(next);
                }
            }
            if (flow.items.isEmpty()) {
                each.remove();
            } else {
                earlierFlows++;
            }
        }
        return removed;
    }
}
