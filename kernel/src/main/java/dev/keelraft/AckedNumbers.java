package dev.keelraft;

import java.util.Arrays;
import java.util.function.LongUnaryOperator;

/**
 * The highest number that each node, including the leader, has answered to a leader that asks with rising numbers. As a
 * function from a voter to this number, it lets a quorum compute which number a majority has answered.
 */
final class AckedNumbers implements LongUnaryOperator {
    private static final long[] NONE = {};

    private final long self;

    /** The leader's own answer, which is always the newest number. */
    private long newest;

    private long[] nodes = NONE;
    private long[] numbers = NONE;
    private int count;

    AckedNumbers(long self) {
        this.self = self;
    }

    /** Returns the newest number that the leader has asked with. */
    long newest() {
        return newest;
    }

    void ask(long number) {
        newest = number;
    }

    /** Records an answer of a node. An answer with a number that was never asked counts as an answer to the newest. */
    void answer(long node, long number) {
        long known = Math.min(number, newest);
        for (int i = 0; i < count; i++) {
            if (nodes[i] == node) {
                numbers[i] = Math.max(numbers[i], known);
                return;
            }
        }
        if (known == 0) {
            return;
        }
        if (count == nodes.length) {
            nodes = Arrays.copyOf(nodes, Math.max(2, 2 * count));
            numbers = Arrays.copyOf(numbers, nodes.length);
        }
        nodes[count] = node;
        numbers[count] = known;
        count++;
    }

    void forget(long node) {
        for (int i = 0; i < count; i++) {
            if (nodes[i] == node) {
                numbers[i] = 0;
            }
        }
    }

    /** Returns the highest number that a voter has answered, or 0. */
    @Override
    public long applyAsLong(long voter) {
        if (voter == self) {
            return newest;
        }
        for (int i = 0; i < count; i++) {
            if (nodes[i] == voter) {
                return numbers[i];
            }
        }
        return 0;
    }
}
