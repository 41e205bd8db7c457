package dev.keelraft.sqlite;

import java.lang.management.ManagementFactory;
import java.sql.SQLException;
import java.util.concurrent.TimeUnit;
import java.util.function.LongSupplier;

/**
 * Ends runaway SQL in a command, or in one statement of a migration. It counts the steps of SQLite, because those are
 * the same on all members.
 *
 * <p>A step can be slow or write much, as when a text grows in an endless recursion. So processor time and written bytes
 * have limits too. Members can disagree about those two: see {@link OwnLimits}.
 */
final class Budget {
    /** The limits. A migration gets more for more data. */
    record Limits(long steps, long processorNanos, long bytes) {
        static final Limits COMMAND = new Limits(250_000_000, TimeUnit.SECONDS.toNanos(30), 2L << 30);
        static final Limits NONE = new Limits(Long.MAX_VALUE / 2, Long.MAX_VALUE, Long.MAX_VALUE);

        /** Returns only the limit that is the same on all members. */
        Limits onSteps() {
            return new Limits(steps, NONE.processorNanos, NONE.bytes);
        }

        /** Returns four times the steps and the time, and more for each row and byte of a database. */
        Limits forData(long rows, long fileBytes) {
            return new Limits(
                    4 * steps + 2_000 * rows,
                    4 * processorNanos + 200_000 * rows + 1_000 * fileBytes,
                    bytes + 4 * fileBytes);
        }
    }

    /** The price of a row that Java reads, and of a function for dates. */
    static final int STEPS_PER_CALL = 200;

    /** The price of SQL and parameters, which limits the {@link Journal}. */
    static final int BYTES_PER_STEP = 8;

    /** By how much a count can be wrong: a cached statement continues to count where an earlier command has left it. */
    static final long TOLERANCE = (Statements.MAX_IDLE + 64L) * Link.STEPS_PER_CHECK;

    /*
     * SQLite reports steps in units, and loses the rest when a statement closes. A report costs nearly as much as a fine
     * unit of steps. So only a command with many statements gets that unit.
     */
    static final int FINE_UNIT = 100;
    private static final int COARSE_UNIT = 1_000;
    private static final int MANY_STATEMENTS = 1_000;

    private static final long MEASURE_NANOS = TimeUnit.MILLISECONDS.toNanos(10);

    private final Limits limits;
    private final OwnLimits own;
    private final long tolerance;
    private final LongSupplier logBytes;
    private final boolean isWhole;
    private long steps;
    private long statements;
    private long measuredNanos = System.nanoTime();
    private boolean isMeasuring;
    private long firstNanos;
    private long firstBytes;
    private long firstWritten;
    private boolean isUsedUp;

    /** The count is exact if no statement is cached. For {@code isWhole}, see {@link Rule#WHOLE_BUDGET}. */
    Budget(Limits limits, OwnLimits own, boolean isExact, boolean isWhole, LongSupplier logBytes) {
        this.isWhole = isWhole;
        this.limits = own.areLifted() ? limits.onSteps() : limits;
        this.own = own;
        this.tolerance = isExact ? 0 : TOLERANCE;
        this.logBytes = logBytes;
    }

    void spend(long more) {
        steps += more;
        if (steps > limits.steps + tolerance) {
            isUsedUp = true;
        } else if (isWhole && System.nanoTime() - measuredNanos > MEASURE_NANOS) {
            measure();
            measuredNanos = System.nanoTime();
        }
    }

    /** Notes that a statement starts, which can change the {@link #unit}. */
    void starts() {
        statements++;
    }

    /** Returns after how many steps SQLite must call {@link #check}. */
    int unit() {
        return !isWhole ? Link.STEPS_PER_CHECK : statements < MANY_STATEMENTS ? COARSE_UNIT : FINE_UNIT;
    }

    /** Counts the steps that SQLite reports, and returns whether the budget is used up. */
    boolean check() {
        spend(unit());
        if (!isWhole) {
            measure();
        }
        return isUsedUp;
    }

    private void measure() {
        long nanos = processorNanos();
        long bytes = logBytes.getAsLong();
        if (!isMeasuring) {
            isMeasuring = true;
            firstNanos = nanos;
            firstBytes = bytes;
            firstWritten = isWhole ? TemporaryFiles.writtenByThread() : 0;
        } else if (!isUsedUp()
                && (nanos - firstNanos > limits.processorNanos
                        || bytes - firstBytes > limits.bytes
                        || hasLargeFiles())) {
            isUsedUp = true;
            own.exceed("its SQL has taken " + TimeUnit.NANOSECONDS.toSeconds(nanos - firstNanos)
                    + " s of processor time, and has written " + (bytes - firstBytes) + " bytes to the log of SQLite");
        }
    }

    /* Neither number is enough: a thread can write one page many times, and the files can be those of queries. */
    private boolean hasLargeFiles() {
        return isWhole
                && TemporaryFiles.writtenByThread() - firstWritten > limits.bytes
                && TemporaryFiles.bytes() > limits.bytes;
    }

    /* A virtual thread has no such clock. */
    private static long processorNanos() {
        try {
            long nanos = ManagementFactory.getThreadMXBean().getCurrentThreadCpuTime();
            return nanos < 0 ? System.nanoTime() : nanos;
        } catch (UnsupportedOperationException e) {
            return System.nanoTime();
        }
    }

    boolean isUsedUp() {
        return isUsedUp;
    }

    /** Returns whether only an exact count can tell if the limit is kept. */
    boolean isUncertain() {
        return !isUsedUp && steps > limits.steps - tolerance;
    }

    /* The text must not depend on which limit a member has met first. */
    SQLException refusal() {
        return new SQLException("the SQL has run for too long, or written too much: the limit is " + limits.steps
                + " steps. Look for an endless recursion, or split the work");
    }
}
