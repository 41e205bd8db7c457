package dev.keelraft.multiraft.internal.loop;

import com.google.protobuf.CodedOutputStream;
import dev.keelraft.multiraft.internal.model.Ids;
import dev.keelraft.multiraft.internal.wire.Packet;
import dev.keelraft.multiraft.internal.wire.PacketCodec;
import dev.keelraft.testkit.Dice;
import java.io.IOException;
import java.io.OutputStream;
import java.io.UncheckedIOException;
import java.util.HashMap;
import java.util.Map;
import java.util.function.BiFunction;
import java.util.function.LongSupplier;
import java.util.function.ToLongBiFunction;

/** The rates and delays between the processes of a {@link VirtualCluster}. */
public final class VirtualLines {
    /** The frame or the envelope of a packet, and the token of its sender. */
    private static final int FRAME_BYTES = 28;

    /** Returns the megabits a second from one process to another, or 0 for no limit. */
    public ToLongBiFunction<Long, Long> megabits = (from, to) -> 0;

    public ToLongBiFunction<Long, Long> roundTripMillis = (from, to) -> 0;

    /** Lines with equal names share one rate. */
    public BiFunction<Long, Long, Object> bottleneck = (from, to) -> from + " " + to;

    /** Gives each packet a further delay, in milliseconds. The packets of a line keep their order. */
    public LongSupplier extraMillis = () -> 0;

    /** The flow that shares a bottleneck, by the name of that. */
    public final Map<Object, RivalFlow> rivals = new HashMap<>();

    public int lostPerThousand;

    /** A bottleneck drops a packet that would wait for longer. */
    public long queueLimitMillis = Integer.MAX_VALUE;

    /** The longest time that a packet has waited in a bottleneck. */
    public long maxQueueMillis;

    private final Map<Object, Long> freeMicros = new HashMap<>();
    private final Map<Long, Long> lastArrivals = new HashMap<>();

    /** Gives all lines one rate and one round trip. */
    public void shape(long rate, long millis) {
        megabits = (from, to) -> rate;
        roundTripMillis = (from, to) -> millis;
    }

    public void shareUplinks() {
        bottleneck = (from, to) -> from;
    }

    boolean overflows(Packet packet, long now) {
        return !freeMicros.isEmpty()
                && freeMicros.getOrDefault(bottleneck.apply((long) Ids.process(packet.from()), packet.to()), 0L) / 1000
                                - now
                        > queueLimitMillis;
    }

    /** Returns after how many milliseconds a packet arrives that leaves now. */
    long carry(Packet packet, long now) {
        long extra = extraMillis.getAsLong();
        long arrival = now + plainMillis(packet, now) + extra;
        if (extra == 0 && lastArrivals.isEmpty()) {
            return arrival - now;
        }
        return lastArrivals.merge(
                        (long) Ids.process(packet.from()) * Ids.MAX_PROCESSES + packet.to(), arrival, Math::max)
                - now;
    }

    private long plainMillis(Packet packet, long now) {
        long from = Ids.process(packet.from());
        long rate = megabits.applyAsLong(from, packet.to());
        long delay = roundTripMillis.applyAsLong(from, packet.to()) / 2;
        if (rate == 0 && freeMicros.isEmpty()) {
            return delay;
        }
        Object name = bottleneck.apply(from, packet.to());
        long free = freeMicros.getOrDefault(name, 0L);
        RivalFlow rival = rivals.get(name);
        long begin = Math.max(1000 * now, rival == null ? free : rival.advance(1000 * now, free));
        long end = begin + (rate == 0 ? 0 : 8 * bytesOf(packet) / rate);
        freeMicros.put(name, end);
        maxQueueMillis = Math.max(maxQueueMillis, begin / 1000 - now);
        return end / 1000 - now + delay;
    }

    boolean loses(Dice dice) {
        return lostPerThousand > 0 && dice.nextInt(1000) < lostPerThousand;
    }

    static long bytesOf(Packet packet) {
        CodedOutputStream out = CodedOutputStream.newInstance(OutputStream.nullOutputStream(), 256);
        try {
            PacketCodec.encode(packet, out);
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
        return (long) FRAME_BYTES + out.getTotalBytesWritten();
    }
}
