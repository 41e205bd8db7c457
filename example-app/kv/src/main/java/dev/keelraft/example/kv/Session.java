package dev.keelraft.example.kv;

import dev.keelraft.example.kv.wire.Result;
import java.util.Comparator;
import java.util.Iterator;
import java.util.Map;
import org.jspecify.annotations.Nullable;
import org.pcollections.TreePMap;

/**
 * The results that are kept for one server process, so that each of its commands is executed once (thesis, section
 * 6.3).
 *
 * @param id random number, chosen by the process
 * @param acknowledgedBelow the process has the results of all commands with lower sequences; these commands are never
 *     executed again
 * @param lastUsed index of the last command that was executed for this session
 * @param results of the executed commands from {@code acknowledgedBelow} on, by sequence
 * @param resultBytes approximate memory of the results
 */
public record Session(
        long id, long acknowledgedBelow, long lastUsed, TreePMap<Long, Result> results, long resultBytes) {
    /** Sequences, and ids of sessions and members, are unsigned. */
    static final Comparator<Long> ORDER = Long::compareUnsigned;

    /** The maximum number of results in a session. */
    static final int MAX_RESULTS = 16_384;

    /** The maximum memory of the results in a session. */
    static final long MAX_RESULT_BYTES = 64L << 20;

    /**
     * The memory of a result without its bytes: a node of the map, its key, and the objects of the smallest response.
     */
    private static final long RESULT_OVERHEAD_BYTES = 200;

    /** Returns a new session, without results. */
    static Session open(long id, long acknowledgedBelow) {
        return new Session(id, acknowledgedBelow, 0, TreePMap.empty(ORDER), 0);
    }

    /** Returns the approximate memory of a result. */
    static long bytesOf(Result result) {
        return RESULT_OVERHEAD_BYTES + result.getSerializedSize();
    }

    /** Returns the session without the results below this sequence. Ignores a sequence that is lower than before. */
    Session acknowledge(long below) {
        if (ORDER.compare(below, acknowledgedBelow) <= 0) {
            return this;
        }
        TreePMap<Long, Result> kept = results;
        long bytes = resultBytes;
        Iterator<Map.Entry<Long, Result>> entries = results.entrySet().iterator();
        while (entries.hasNext()) {
            Map.Entry<Long, Result> entry = entries.next();
            if (ORDER.compare(entry.getKey(), below) >= 0) {
                break;
            }
            kept = kept.minus(entry.getKey());
            bytes -= bytesOf(entry.getValue());
        }
        return new Session(id, below, lastUsed, kept, bytes);
    }

    boolean isAcknowledged(long sequence) {
        return ORDER.compare(sequence, acknowledgedBelow) < 0;
    }

    /** Returns the result of a command, or null if it was not executed or the result was acknowledged. */
    @Nullable
    Result result(long sequence) {
        return results.get(sequence);
    }

    /**
     * Returns whether there is room for a result. There is always room for the command at {@code acknowledgedBelow}:
     * the process can only acknowledge later results after this one, so without it the session would stay full.
     */
    boolean hasRoomFor(long sequence, Result result) {
        return sequence == acknowledgedBelow
                || (results.size() < MAX_RESULTS && resultBytes + bytesOf(result) <= MAX_RESULT_BYTES);
    }

    /** Returns the session with the result of a command that was just executed. */
    Session keep(long sequence, Result result, long index) {
        return new Session(id, acknowledgedBelow, index, results.plus(sequence, result), resultBytes + bytesOf(result));
    }
}
