package dev.keelraft.example.etcd;

import java.time.Duration;

/**
 * How much of the past the leader keeps when it compacts by itself. Without one of the two it does not, and each member remembers as much as
 * it has room for.
 *
 * @param time keeps what is younger; zero for no limit
 * @param revisions keeps this number of revisions; 0 for no limit
 */
public record Retention(Duration time, long revisions) {
    /** The leader does not compact by itself. */
    public static final Retention UNLIMITED = new Retention(Duration.ZERO, 0);

    /**
     * Checks the values.
     *
     * @param time not negative
     * @param revisions not negative; 0 if there is a time
     */
    public Retention {
        if (time.isNegative() || revisions < 0 || (revisions > 0 && !time.isZero())) {
            throw new IllegalArgumentException("either a time or a number of revisions: " + time + ", " + revisions);
        }
    }
}
