package dev.keelraft.loop;

import java.util.concurrent.CompletableFuture;

/**
 * One term in which this member leads: see {@link AsyncLoop.Builder#onLeadership}. Any thread may call each method.
 *
 * <p>A leader that is cut off learns that only after an election timeout or two, and another member may lead by then. So give
 * each effect outside the log the {@link #term} as its fencing token.
 */
public interface Leadership {
    /** Returns the term. Each later leadership in the group has a higher one. */
    long term();

    /**
     * Proposes a command as {@link AsyncLoop#propose} does, but only in this term. So it is applied before any later leadership
     * begins, or never. After the end, the outcome is {@code INVALID}.
     */
    CompletableFuture<Outcome<byte[]>> propose(byte[] command);

    /**
     * Returns a future that completes on the loop's thread when this member steps down or stops, before its next leadership begins.
     * All callers share it, as with {@link AsyncLoop#stopped}.
     */
    CompletableFuture<Void> ended();
}
