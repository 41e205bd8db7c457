package dev.keelraft.multiraft.internal.loop;

import java.util.ArrayDeque;
import java.util.Queue;

/**
 * A bulk TCP flow in a bottleneck of the {@link VirtualLines}. Its window doubles in each round trip until a segment finds
 * the queue full. Then it shrinks to 70 %, and grows slowly again.
 */
public final class RivalFlow {
    private static final int SEGMENT_BYTES = 1500;
    private static final int GROWTH_PER_ROUND_TRIP = 12;

    private final long segmentMicros;
    private final long roundTripMicros;
    private final long queueMicros;

    /** When the acknowledgement of each segment in flight arrives. */
    private final Queue<Long> acknowledgements = new ArrayDeque<>();

    private double window = 10;
    private long nowMicros;
    private long lossMicros = Long.MIN_VALUE;
    private long sentBytes;

    public RivalFlow(long nowMillis, int megabits, int roundTripMillis, int queueMillis) {
        nowMicros = 1000 * nowMillis;
        segmentMicros = 8L * SEGMENT_BYTES / megabits;
        roundTripMicros = 1000L * roundTripMillis;
        queueMicros = 1000L * queueMillis;
    }

    /** Sends its segments until a time, into a bottleneck that is free from another time on. Returns when it is free now. */
    long advance(long untilMicros, long freeMicros) {
        long free = freeMicros;
        while (true) {
            while (acknowledgements.size() < (int) window) {
                boolean isLost = free - nowMicros > queueMicros;
                free = isLost ? free : Math.max(free, nowMicros) + segmentMicros;
                sentBytes += isLost ? 0 : SEGMENT_BYTES;
                acknowledgements.add(free + roundTripMicros);
                if (isLost && nowMicros - roundTripMicros - queueMicros > lossMicros) {
                    lossMicros = nowMicros;
                    window = Math.max(2, 0.7 * window);
                }
            }
            if (acknowledgements.element() > untilMicros) {
                return free;
            }
            nowMicros = acknowledgements.remove();
            window += lossMicros == Long.MIN_VALUE ? 1 : GROWTH_PER_ROUND_TRIP / window;
        }
    }

    public long sentBytes() {
        return sentBytes;
    }
}
