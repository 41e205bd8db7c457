package dev.keelraft.host.internal.state;

import java.time.Instant;

/**
 * The ranges of terms and indexes after a rescue and after a restore. Both cut off the end of a history, whose numbers
 * clients may still have. So the group continues far ahead, where no group comes by itself.
 */
public final class Epochs {
    /** The lowest term after a rescue or a restore. */
    static final long FIRST = 1L << 41;

    /**
     * An epoch begins four million entries further for each second. No group executes that many commands, so each epoch
     * passes all earlier ones.
     */
    private static final int BITS_PER_SECOND = 22;

    private static final long BEGIN = Instant.parse("2026-01-01T00:00:00Z").getEpochSecond();

    private Epochs() {}

    /** Returns the second of a time, as this class counts. */
    static long secondOf(Instant time) {
        return Math.max(0, time.getEpochSecond() - BEGIN);
    }

    /** Returns the first second whose epoch passes an index or a term. */
    static long secondAfter(long place) {
        return Math.max(0, (place - FIRST) >> BITS_PER_SECOND) + 1;
    }

    /** Returns the index and the term at which the epoch of a second begins. */
    static long placeOf(long second) {
        return FIRST + (second << BITS_PER_SECOND);
    }
}
