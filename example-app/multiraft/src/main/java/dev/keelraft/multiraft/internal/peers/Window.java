package dev.keelraft.multiraft.internal.peers;

import dev.keelraft.multiraft.internal.model.Clock;

/**
 * Measures the line to one process, and decides how many bytes may be in flight: those that the line delivers in one round
 * trip and a short <i>target</i> time. So the line is full, and its own queue, which nothing can pass, stays short.
 *
 * <p>That queue shows in the delay of a packet, above the {@link BaseDelay} of its direction. A queue in the other direction
 * holds receipts back, and then delivers many at once (ack compression: Zhang, Shenker and Clark, 1991). A sender that waited
 * for them would idle and burst in turns. So what the line has delivered during that wait does not count as in flight.
 *
 * <p>A queue can also be that of other traffic, to which a smaller window would only yield. So while nothing waits here, and
 * the line has no {@link Overload}, the window follows the load.
 */
final class Window {
    /** A line of 20 Mbit/s carries this within the target. */
    static final long FIRST_BYTES = 64 << 10;

    static final long MAX_BYTES = 16 << 20;

    /** Much larger packets need new buffers at both ends, and let the receiver wait. */
    static final long MAX_PACKET_BYTES = 1 << 20;

    private static final long MIN_BYTES = 8 << 10;
    private static final int TARGETS_PER_TIMEOUT = 32;

    /** A busy machine delays packets by so much, also on a line without a queue. */
    private static final long MIN_TARGET_MICROS = 20_000;

    private static final int PERIOD_TIMEOUTS = 2;
    /** For so long after the window has shrunk, the line has gaps, which are no sign that it can carry more than before. */
    private static final int CALM_ROUND_TRIPS = 3;

    /** A queue that ends sooner was a passing delay, and does not show the line's rate. */
    private static final int MEASURED_ROUND_TRIPS = 2;

    private static final long NEVER = Long.MAX_VALUE;

    private final Clock clock;
    private final Overload overload;
    private final Stalls stalls;
    private final long targetMicros;
    private final BaseDelay outward = new BaseDelay();
    private final BaseDelay inward = new BaseDelay();
    private long bytes = FIRST_BYTES;
    private double bytesPerMicro;

    /** False while the window doubles, because the line may then carry much more than it has so far. */
    private boolean isMeasured;

    /** When the window has last followed the load. */
    private long followedMicros = Long.MIN_VALUE;

    /** The queue that the last acknowledged packet has met. */
    private long queuedMicros;

    /** The queue that the peer's last packet has met, up to the target: what leaves meanwhile may fill the own queue. */
    private long inwardQueuedMicros;

    /** When the peer has last filled its direction. */
    private long inwardFilledTick = Long.MIN_VALUE;

    /** Since when each packet has met a queue. */
    private long fullMicros = NEVER;

    /* Since when each packet has met a longer queue than the target, and when that has last limited the window. */
    private long lateMicros = NEVER;
    private long lastLateMicros = Long.MIN_VALUE;

    /* The begin of this period, and the most that it had in flight. */
    private long periodMicros = Long.MIN_VALUE;
    private long usedBytes;

    /** The halved window stays for so many further receipts. */
    private int drainingReceipts;

    private long unhalvedBytes = MAX_BYTES;

    Window(Clock clock, Overload.Uplink uplink) {
        this.clock = clock;
        overload = new Overload(uplink, clock.timeoutMicros());
        stalls = new Stalls(clock.timeoutMicros());
        targetMicros = Math.max(MIN_TARGET_MICROS, clock.timeoutMicros() / TARGETS_PER_TIMEOUT);
    }

    long bytes() {
        return Math.min(MAX_BYTES, bytes + Math.min(bytes, (long) (bytesPerMicro * inwardQueuedMicros)));
    }

    /** Returns the size of a packet that occupies the line for a small part of the target. */
    long packetBytes() {
        long fitting = Math.min((long) (bytesPerMicro * targetMicros), bytes) / 4;
        return Math.min(Math.max(fitting, MIN_BYTES / 2), MAX_PACKET_BYTES);
    }

    long queuedMicros() {
        return queuedMicros;
    }

    /** Returns how long so many bytes take, or 0 if that is not known yet. */
    long microsOf(long count) {
        return isMeasured ? presentMicrosOf(count) : 0;
    }

    /** Returns how long they take at the present rate, which may still grow. */
    long presentMicrosOf(long count) {
        return bytesPerMicro == 0 ? 0 : (long) (count / bytesPerMicro);
    }

    /** Notes the delay of any packet. One that has met no queue of this process also shows that the way has become longer. */
    void noteDelay(long delayMicros, boolean metNoQueue) {
        outward.note(delayMicros);
        if (metNoQueue) {
            outward.raiseTo(delayMicros);
            drainingReceipts = 0; // Nothing is left to drain.
        }
    }

    /** Notes the delay of a packet from the peer. Unless the peer fills its direction, that is no queue, but a longer route. */
    void noteInwardDelay(long delayMicros, boolean isFilled) {
        inward.note(delayMicros);
        inwardFilledTick = isFilled ? clock.now() : inwardFilledTick;
        boolean counts = inwardFilledTick >= clock.now() - clock.timeout;
        inwardQueuedMicros =
                counts ? Math.clamp(inward.queuedMicrosOf(delayMicros) - targetMicros / 4, 0, targetMicros) : 0;
    }

    /** Notes a packet that has not arrived. Beside a long queue, that queue has overflowed, and repetitions would get lost too. */
    void noteLoss(Departure sent) {
        if (queuedMicros >= targetMicros) {
            overload.extend(sent, clock.micros());
            bytes = Math.max(MIN_BYTES, Math.min(bytes, sent.inFlightBytes() / 2));
        }
    }

    /** Adapts the window to the receipt for a packet, after {@link #noteDelay}. */
    void adapt(Departure sent, boolean hasBacklog, long delayMicros, long roundTripMicros, long nowMicros) {
        double roundTrip = Math.max(1, roundTripMicros);
        double rate = sent.inFlightBytes() / roundTrip;
        if (sent.hadBacklog() || rate > bytesPerMicro) {
            bytesPerMicro += (rate - bytesPerMicro) / (isMeasured ? 8 : 1);
        }
        usedBytes = Math.max(usedBytes, sent.inFlightBytes());
        overload.note(sent, stalls.isSlow(sent.micros(), roundTripMicros, nowMicros), hasBacklog, nowMicros);
        if (sent.micros() < periodMicros) {
            return; // It would undo the halving.
        }
        queuedMicros = Math.min(roundTripMicros, outward.queuedMicrosOf(delayMicros));
        if (drainingReceipts == 0) {
            fullMicros = queuedMicros < targetMicros / 4 ? NEVER : Math.min(fullMicros, nowMicros);
        }
        boolean isFull = isMeasured || fullMicros <= nowMicros - MEASURED_ROUND_TRIPS * roundTrip;
        drainingReceipts = Math.max(0, drainingReceipts - 1);
        double emptyTrip = Math.max(0, roundTrip - queuedMicros - Math.min((double) inwardQueuedMicros, roundTrip / 2));
        long fitting = (long) (rate * (emptyTrip + targetMicros) + spareBytes(rate, emptyTrip));
        long doubled = Math.min(2 * sent.inFlightBytes(), MAX_BYTES);
        if (!sent.hadBacklog() && queuedMicros >= targetMicros / 4 && !overload.includes(sent.micros())) {
            lateMicros = NEVER;
            bytes = Math.max(bytes, doubled);
            followedMicros = nowMicros;
            isMeasured = false;
        } else if (queuedMicros < targetMicros) {
            lateMicros = NEVER;
            double calmMicros = sent.micros() - CALM_ROUND_TRIPS * roundTrip;
            boolean doubles = queuedMicros < targetMicros / 4 && calmMicros >= Math.max(lastLateMicros, periodMicros);
            long limit = doubles ? MAX_BYTES : Math.max(fitting, calmMicros < periodMicros ? unhalvedBytes : 0);
            bytes = drainingReceipts > 0 ? bytes : Math.max(bytes, Math.min(doubled, limit));
            boolean recovers = unhalvedBytes < MAX_BYTES && bytes <= 2 * unhalvedBytes;
            isMeasured = sent.hadBacklog() && (bytes == MAX_BYTES || (isFull && (recovers || !doubles)));
        } else {
            lateMicros = Math.min(lateMicros, nowMicros);
            if (nowMicros - lateMicros >= targetMicros) { // One pause of the receiver says nothing about the line.
                lastLateMicros = nowMicros;
                bytes = Math.max(MIN_BYTES, Math.min(fitting, drainingReceipts > 0 ? bytes : doubled));
                isMeasured = sent.hadBacklog() && isFull;
            }
        }
    }

    /**
     * Returns what may be in flight beyond the target. The root gives a smaller window more, so lines that share an uplink
     * approach equal shares. A long round trip may be the queue of other traffic, which varies by more than the target.
     */
    private double spareBytes(double rate, double emptyTripMicros) {
        double varyingMicros = Math.min((emptyTripMicros - 2 * targetMicros) / 3, clock.timeoutMicros() / 10.0);
        return Math.max(32 * Math.sqrt((double) bytes), rate * varyingMicros);
    }

    /**
     * Halves the window at the begin of each period. That drains the queue, which would otherwise become a part of the lowest
     * delay. All lines of a process do so at the same tick, because they may share an uplink. A window that follows the load
     * stays whole: it would only yield to the other traffic, and cause a backlog.
     */
    void tick() {
        if (clock.isEvery((long) PERIOD_TIMEOUTS * clock.timeout)) {
            boolean isIdle = usedBytes < Math.min(bytes, FIRST_BYTES) / 2;
            boolean follows = followedMicros >= clock.micros() - clock.timeoutMicros() / 4;
            boolean drains = !isIdle && (!follows || overload.includes(clock.micros()));
            unhalvedBytes = drains ? bytes : MAX_BYTES;
            bytes = isIdle ? FIRST_BYTES : Math.max(MIN_BYTES, Math.min(drains ? bytes / 2 : bytes, 2 * usedBytes));
            bytesPerMicro = isIdle ? 0 : bytesPerMicro;
            isMeasured &= !isIdle;
            outward.beginPeriod();
            inward.beginPeriod();
            periodMicros = drains ? clock.micros() : periodMicros;
            queuedMicros = isIdle ? 0 : queuedMicros;
            drainingReceipts = drains ? BaseDelay.DELAYS_IN_ROW : 0;
            usedBytes = 0;
        }
    }
}
