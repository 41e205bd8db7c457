package dev.keelraft.multiraft.internal.peers;

import dev.keelraft.multiraft.internal.model.Clock;
import dev.keelraft.multiraft.internal.wire.Packet;
import java.util.ArrayList;
import java.util.List;

/**
 * Shares the way to one process. What does not fit the {@link Window} waits here, where it can be ordered and refused.
 *
 * <ol>
 *   <li>Signs of life never wait. A small item passes the others, unless its own group has an earlier one.
 *   <li>Entries get half of the line, and requests and results the other half. Within each half, the groups get equal shares.
 *   <li>An item is <i>late</i> if it would wait for over an election timeout. Its sender then refuses it, or sends no more.
 * </ol>
 */
public final class Line {
    /** Bounds the heap while the line is not measured, or has very many groups. */
    static final long MAX_WAITING_BYTES = 48 << 20;

    static final long SMALL_BYTES = 2 << 10;

    /** Gets the items that do not arrive, with the process of their receiver. */
    public interface Listener {
        /** The item may have arrived all the same. */
        void lost(Packet.Item item, int process);

        /** The item has not left, because its receiver has failed, or is far behind. */
        void unsent(Packet.Item item, int process);

        /** The request or result has not left, because it would have arrived too late. The result of a write is not refusable. */
        void late(Packet.Item item, int process, boolean isRefusable);
    }

    final Channel channel;
    private final int process;
    private final Channel.Sender sender;
    private final Clock clock;
    private final Listener listener;
    private final FairQueue entries = new FairQueue(change -> {});
    private final FairQueue calls = new FairQueue(this::countResults);

    /** What this line has of the budget for results. */
    private long resultBytes;

    /** How many bytes the entries have had more than the calls, while both have waited. */
    private long entriesLead;

    /** The last tick at which nothing has waited. */
    private long emptyTick;

    Line(int process, Channel.Sender sender, Listener listener) {
        this.sender = sender;
        this.process = process;
        this.listener = listener;
        clock = sender.clock;
        channel = new Channel(process, sender, item -> listener.lost(item, process), this::countResults);
    }

    /** Adds a message with entries. Returns false if it is late. It leaves all the same, unless too much waits. */
    boolean addEntries(long group, Packet.Item item) {
        long bytes = Items.bytesOf(item);
        if (sendsAtOnce(entries, group, item, bytes)) {
            return true;
        } else if (bytes > SMALL_BYTES && entries.bytes() > MAX_WAITING_BYTES) {
            listener.unsent(item, process);
            return false;
        }
        boolean isLate = bytes > Items.OVERHEAD_BYTES && isLate(entries, entries.bytesBefore(group, bytes));
        enqueue(entries, new FairQueue.Waiting(item, group, bytes, Long.MAX_VALUE, false));
        return !isLate;
    }

    /** Adds a request or a result, which must have left at a tick. Returns false if it is refusable and late, or a result without space. */
    boolean addCall(long group, Packet.Item item, long endTick, boolean isRefusable) {
        long bytes = Items.bytesOf(item);
        boolean lacksSpace = item instanceof Packet.Reply && !hasSpaceForResult();
        if ((!lacksSpace || bytes <= SMALL_BYTES) && sendsAtOnce(calls, ~group, item, bytes)) {
            return true;
        } else if (lacksSpace || (isRefusable && isLate(calls, calls.bytesBefore(~group, bytes)))) {
            return false;
        }
        enqueue(calls, new FairQueue.Waiting(item, ~group, bytes, endTick, isRefusable));
        return true;
    }

    /** A line may take only as much as is still free, so a thin one leaves space for the others. */
    private boolean hasSpaceForResult() {
        return resultBytes < sender.freeResultBytes;
    }

    private void countResults(long change) {
        resultBytes += change;
        sender.freeResultBytes -= change;
    }

    private boolean sendsAtOnce(FairQueue queue, long flow, Packet.Item item, long bytes) {
        if (!hasBacklog() && channel.hasSpace() && bytes <= channel.maxWholeBytes()) {
            channel.add(item, bytes);
            return true;
        }
        return bytes <= SMALL_BYTES && queue.bytesOf(flow) == 0 && channel.pass(item, bytes);
    }

    private void enqueue(FairQueue queue, FairQueue.Waiting waiting) {
        emptyTick = hasBacklog() ? emptyTick : clock.now();
        queue.add(waiting);
        resume();
    }

    /** Fills the window. */
    void resume() {
        channel.setBacklog(waitingBytes());
        while (hasBacklog() && channel.hasSpace()) {
            boolean areRivals = !entries.isEmpty() && !calls.isEmpty();
            boolean takesEntries = areRivals ? entriesLead <= 0 : calls.isEmpty();
            FairQueue.Part part = (takesEntries ? entries : calls).take(channel.packetBytes(), channel.maxWholeBytes());
            entriesLead += areRivals ? (takesEntries ? part.bytes() : -part.bytes()) : 0;
            channel.add(part);
        }
        channel.setBacklog(waitingBytes());
    }

    /** Returns whether any item waits. */
    private boolean hasBacklog() {
        return !entries.isEmpty() || !calls.isEmpty();
    }

    private long waitingBytes() {
        return entries.bytes() + calls.bytes();
    }

    private boolean isLate(FairQueue queue, long bytesBefore) {
        return bytesBefore > MAX_WAITING_BYTES || microsOf(queue, bytesBefore) > clock.timeoutMicros();
    }

    /** A backlog that has just begun may be a burst, or a pause of the receiver. */
    private long microsOf(FairQueue queue, long bytes) {
        boolean isShared = !(queue == entries ? calls : entries).isEmpty();
        return clock.now() - emptyTick < clock.timeout ? 0 : channel.microsOf(isShared ? 2 * bytes : bytes);
    }

    /**
     * Returns whether the result of a further request of a group would be late, if it is like those of the writes that wait.
     * Such a result cannot be refused later, so this does not wait until the line is measured.
     */
    boolean delaysResults(long group) {
        if (calls.isEmpty()) {
            return false;
        }
        long bytes = calls.bytesBefore(~group, calls.usualUnrefusableBytes());
        return !hasSpaceForResult()
                || isLate(calls, bytes)
                || (calls.usualUnrefusableBytes() > 0
                        && 2 * (clock.now() - emptyTick) >= clock.timeout
                        && channel.presentMicrosOf(bytes) > 2 * clock.timeoutMicros());
    }

    boolean hasDelivered() {
        return calls.isEmpty() && channel.hasDelivered();
    }

    /** What an operator sees of a line. {@code fullTicks} says for how long items have waited without a break.
     * It is 0 while either process lacks processor time, because that delays packets just as a queue does. */
    public record Figures(long roundTripMicros, long sentBytes, long waitingBytes, long fullTicks) {}

    public Figures figures() {
        return new Figures(channel.roundTripMicros(), channel.sentBytes(), waitingBytes(), fullTicks());
    }

    long fullTicks() {
        return hasBacklog() && !clock.pace.isBusy() && !channel.pace.isBusy() ? clock.now() - emptyTick : 0;
    }

    /** Returns how many bytes of entries wait. */
    public long entryBytes() {
        return entries.bytes();
    }

    /** Returns whether entries of a group wait. */
    public boolean holdsEntries(long group) {
        return entries.bytesOf(group) > 0;
    }

    /** Returns how many bytes may be in flight. */
    public long windowBytes() {
        return channel.windowBytes();
    }

    /**
     * Returns whether a group stays within an equal share of one window, with further bytes, and among further groups. Beside
     * much larger commands it may have more, or it would get only one command for each of those.
     */
    public boolean isWithinShare(long group, long bytes, int groups) {
        long own = entries.bytesOf(group);
        long all = (own + bytes) * (entries.flows() + groups);
        if (all <= windowBytes()) {
            return true;
        }
        long micros = all <= entries.bytes() - own ? channel.microsOf(all) : 0;
        return micros > 0 && micros <= clock.timeoutMicros() / 4;
    }

    /** Returns whether a command would be late, after so many bytes of its group and of all groups that have not arrived here. */
    public boolean delaysCommand(long commandBytes, long ownBytes, long allBytes, int groups) {
        return microsOf(entries, FairQueue.fairBytes(ownBytes, commandBytes, groups, allBytes)) > clock.timeoutMicros();
    }

    boolean acknowledge(Packet packet) {
        boolean isNews = channel.acknowledge(packet, this::abandon);
        resume();
        return isNews;
    }

    /** Takes back what can no longer arrive in time, for instance because the line has become slower. */
    void tick() {
        channel.tick();
        if (channel.isStuck()) {
            abandon();
        }
        if (calls.isEmpty()) {
            return;
        }
        List<FairQueue.Waiting> late = calls.remove(channel.maxWholeBytes(), this::isTooLate);
        for (FairQueue.Waiting waiting : late) {
            if (waiting.hasBegun()) {
                channel.add(Packet.Piece.end(waiting.flow), Items.OVERHEAD_BYTES);
            }
        }
        late.forEach(waiting -> listener.late(waiting.item, process, waiting.isRefusable));
    }

    /** An estimate can be wrong, for instance while another line takes the uplink. So the only call keeps all its time. */
    private boolean isTooLate(FairQueue.Waiting waiting, long bytes) {
        boolean isAlone = waiting.hasBegun() && !waiting.isRefusable && calls.flows() == 1 && bytes == calls.bytes();
        return (waiting.endTick - clock.now()) * clock.tickMicros <= (isAlone ? 0 : microsOf(calls, bytes));
    }

    /** Gives up all items that wait or are in flight. */
    void abandon() {
        List<FairQueue.Waiting> unsent = new ArrayList<>(entries.remove(0, (waiting, bytes) -> true));
        unsent.addAll(calls.remove(0, (waiting, bytes) -> true));
        channel.abandon();
        unsent.forEach(waiting -> listener.unsent(waiting.item, process));
    }
}
