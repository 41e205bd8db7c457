package dev.keelraft.quorum;

import dev.keelraft.model.NodeId;
import java.util.Arrays;
import java.util.List;
import java.util.function.LongFunction;
import java.util.function.LongUnaryOperator;

/**
 * A set of voters that decide by majority. Immutable.
 *
 * <p>The empty set is the outgoing half of a configuration that is not joint. It agrees to everything, so that
 * {@link JointConfig} needs no special case for it.
 */
public final class MajorityConfig {
    /** No voters. */
    public static final MajorityConfig EMPTY = new MajorityConfig(new long[0]);

    /** Up to so many voters, counting costs little, and makes no garbage. */
    private static final int MAX_COUNTED = 7;

    /** Ascending, unsigned, without duplicates. */
    private final long[] ids;

    private MajorityConfig(long[] ids) {
        this.ids = ids;
    }

    /** Returns the set of these voters. They must be sorted and without duplicates, like those of a {@code ConfState}. */
    public static MajorityConfig of(List<Long> voters) {
        if (voters.isEmpty()) {
            return EMPTY;
        }
        long[] ids = new long[voters.size()];
        for (int i = 0; i < ids.length; i++) {
            ids[i] = voters.get(i);
            if (i > 0 && NodeId.compare(ids[i - 1], ids[i]) >= 0) {
                throw new IllegalArgumentException("not sorted: " + voters);
            }
        }
        return new MajorityConfig(ids);
    }

    /** Returns the number of voters. */
    public int size() {
        return ids.length;
    }

    /** Returns the voter at a position of the ascending order. */
    public long id(int place) {
        return ids[place];
    }

    /** Returns whether a node is one of the voters. */
    public boolean contains(long id) {
        for (long voter : ids) {
            if (voter == id) {
                return true;
            }
        }
        return false;
    }

    /**
     * Returns the highest index that a majority has acknowledged. If the acknowledged indexes are in descending order,
     * this is the one at the position that equals the size of a quorum.
     *
     * <p>For a group of a usual size, the call allocates no memory. For a larger one, it asks once for each voter.
     *
     * @param acked returns the index that a voter has acknowledged; 0 if none
     * @return {@link Long#MAX_VALUE} for the empty set
     */
    public long committedIndex(LongUnaryOperator acked) {
        if (ids.length == 0) {
            return Long.MAX_VALUE;
        }
        if (ids.length == 3) {
            // The most usual group needs three look-ups in this way, and up to twelve by counting.
            return median(acked.applyAsLong(ids[0]), acked.applyAsLong(ids[1]), acked.applyAsLong(ids[2]));
        }
        return ids.length <= MAX_COUNTED ? byCounting(acked) : bySorting(acked);
    }

    private long byCounting(LongUnaryOperator acked) {
        long committed = 0;
        for (long candidate : ids) {
            long index = acked.applyAsLong(candidate);
            if (index > committed && isAckedByMajority(index, acked)) {
                committed = index;
            }
        }
        return committed;
    }

    private long bySorting(LongUnaryOperator acked) {
        long[] indexes = new long[ids.length];
        for (int i = 0; i < ids.length; i++) {
            indexes[i] = acked.applyAsLong(ids[i]);
        }
        Arrays.sort(indexes);
        return indexes[ids.length - quorum()];
    }

    private static long median(long a, long b, long c) {
        return Math.max(Math.min(a, b), Math.min(Math.max(a, b), c));
    }

    private boolean isAckedByMajority(long index, LongUnaryOperator acked) {
        int count = 0;
        for (long voter : ids) {
            if (acked.applyAsLong(voter) >= index) {
                count++;
            }
        }
        return count >= quorum();
    }

    /**
     * Returns the state of an election among these voters.
     *
     * @param answers returns a voter's answer
     * @return {@link VoteResult#WON} for the empty set
     */
    public VoteResult voteResult(LongFunction<VoteAnswer> answers) {
        if (ids.length == 0) {
            return VoteResult.WON;
        }
        int granted = 0;
        int missing = 0;
        for (long voter : ids) {
            switch (answers.apply(voter)) {
                case GRANTED -> granted++;
                case MISSING -> missing++;
                case REJECTED -> {}
            }
        }
        if (granted >= quorum()) {
            return VoteResult.WON;
        }
        return granted + missing >= quorum() ? VoteResult.PENDING : VoteResult.LOST;
    }

    /**
     * Returns the size of a quorum: the smallest number such that any two groups of this many voters have a common
     * member.
     */
    private int quorum() {
        return ids.length / 2 + 1;
    }

    @Override
    public boolean equals(Object other) {
        return other instanceof MajorityConfig that && Arrays.equals(ids, that.ids);
    }

    @Override
    public int hashCode() {
        return Arrays.hashCode(ids);
    }

    /** Returns the ids in parentheses: {@code (1 2 3)}. */
    @Override
    public String toString() {
        StringBuilder text = new StringBuilder("(");
        for (int i = 0; i < ids.length; i++) {
            text.append(i == 0 ? "" : " ").append(Long.toUnsignedString(ids[i]));
        }
        return text.append(')').toString();
    }
}
