package dev.keelraft.loop;

/**
 * Decides which of some numbered parts to send, over a transport that may lose them. As in TCP, the window grows with each
 * receipt, and shrinks after a loss. A gap at the receiver repeats the missing part at once, and a pause repeats all.
 */
final class Window {
    static final int MAX_PARTS = 64;

    /** A pause that repeats the parts has at least one whole tick. On a slow link it is longer, up to this limit. */
    private static final int MAX_PAUSE_TICKS = 20;

    private long confirmed;
    private long sent;
    private double size = 1;

    /** Above this size, the window grows by one part in four round trips. */
    private double lastSafeSize = MAX_PARTS;

    /** The last part that was repeated for a gap. */
    private long repeated = -1;

    /** The window shrinks only once for the parts before this number. */
    private long shrunkUntil;

    private boolean mustRepeat;
    private int pauseTicks;
    private int maxPauseTicks = 2;

    /** Returns how many parts the receiver has, without a gap. */
    long confirmed() {
        return confirmed;
    }

    long sent() {
        return sent;
    }

    /** Handles a receipt, and returns whether it confirms further parts. */
    boolean confirm(long count, boolean hasGap) {
        boolean isNews = count > confirmed;
        if (isNews) {
            size = Math.min(MAX_PARTS, size + (count - confirmed) / (size < lastSafeSize ? 1 : 4 * size));
            confirmed = count;
            sent = Math.max(sent, count);
            maxPauseTicks = Math.clamp(Math.max(2L * pauseTicks, maxPauseTicks / 2) + 1, 2, MAX_PAUSE_TICKS);
            pauseTicks = 0;
            mustRepeat = false;
        }
        if (hasGap && count == confirmed && repeated < count && count < sent) {
            repeated = count;
            mustRepeat = true;
            shrink();
        }
        return isNews;
    }

    void tick() {
        if (confirmed < sent && ++pauseTicks >= maxPauseTicks) {
            shrink();
            size = 1;
            sent = confirmed;
            pauseTicks = 0;
            maxPauseTicks = Math.min(2 * maxPauseTicks, MAX_PAUSE_TICKS);
        }
    }

    private void shrink() {
        if (confirmed >= shrunkUntil) {
            shrunkUntil = sent;
            size = Math.max(1, size / 2);
            lastSafeSize = size;
        }
    }

    /** Returns the number of a part to send now, or -1. */
    long next(long parts) {
        if (mustRepeat) {
            mustRepeat = false;
            return confirmed;
        }
        return sent < Math.min(parts, confirmed + (long) size) ? sent++ : -1;
    }
}
