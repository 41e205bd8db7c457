package dev.keelraft;

import dev.keelraft.model.NodeId;
import dev.keelraft.tracker.SortedIds;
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

    /** Ascending, unsigned. */
    private long[] nodes = NONE;

    private long[] numbers = NONE;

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
        int position = SortedIds.position(nodes, node);
        if (position >= 0) {
            numbers[position] = Math.max(numbers[position], known);
        } else if (known != 0) {
            insert(node, known);
        }
    }

    private void insert(long node, long number) {
        int position = nodes.length;
        nodes = Arrays.copyOf(nodes, position + 1);
        numbers = Arrays.copyOf(numbers, position + 1);
        for (; position > 0 && NodeId.compare(nodes[position - 1], node) > 0; position--) {
            nodes[position] = nodes[position - 1];
            numbers[position] = numbers[position - 1];
        }
        nodes[position] = node;
        numbers[position] = number;
    }

    void forget(long node) {
        int position = SortedIds.position(nodes, node);
        if (position >= 0) {
            numbers[position] = 0;
        }
    }

    /** Returns the highest number that a voter has answered, or 0. */
    @Override
    public long applyAsLong(long voter) {
        if (voter == self) {
            return newest;
        }
        int position = SortedIds.position(nodes, voter);
        return position < 0 ? 0 : numbers[position];
    }
}
