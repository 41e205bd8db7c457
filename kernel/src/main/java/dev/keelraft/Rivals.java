package dev.keelraft;

import dev.keelraft.model.Body;
import dev.keelraft.quorum.VoteAnswer;
import dev.keelraft.quorum.VoteResult;
import java.util.Set;
import java.util.TreeSet;
import java.util.function.LongFunction;
import java.util.function.LongPredicate;

/**
 * What a candidate knows of the other candidates of its term, and of the voters that run. That tells it without a timeout
 * when the votes are split ({@link Deviation#SPLIT_VOTE_NEEDS_NO_TIMEOUT}). A wrong conclusion can cost one more election.
 */
final class Rivals {
    private final Raft raft;

    /** The voters that have asked or answered since the pre-vote began. The others have had a round trip more to do so. */
    private final Set<Long> running = new TreeSet<>();

    private final Set<Long> candidates = new TreeSet<>();
    private boolean isOutranked;

    Rivals(Raft raft) {
        this.raft = raft;
    }

    /** Returns whether a rival goes before this node: by its log, then by its priority, then by the lower id. */
    boolean outranks(long rival, Body.Vote request) {
        RaftLog log = raft.log();
        if (request.lastIndex() != log.lastIndex() || request.lastTerm() != log.lastTerm()) {
            return log.isUpToDate(request.lastIndex(), request.lastTerm());
        }
        return request.priority() == raft.config().priority()
                ? Long.compareUnsigned(rival, raft.id()) < 0
                : request.priority() > raft.config().priority();
    }

    void heard(long voter) {
        running.add(voter);
    }

    void add(long rival, Body.Vote request) {
        candidates.add(rival);
        isOutranked |= outranks(rival, request);
    }

    /** Returns whether a later message can still show this node that it must try again. */
    boolean mayTryAgainLater(LongFunction<VoteAnswer> answers) {
        return !isOutranked && (candidates.isEmpty() || !haveAllAnswered(answers));
    }

    private boolean haveAllAnswered(LongFunction<VoteAnswer> answers) {
        return running.stream().allMatch(voter -> answers.apply(voter) != VoteAnswer.MISSING);
    }

    /**
     * Returns whether the votes of the voters that run are split, and this node is the best candidate. The worst one never
     * tries again, so such rounds end.
     */
    boolean mustTryAgain(LongFunction<VoteAnswer> answers) {
        if (candidates.isEmpty()
                || isOutranked
                || canWin(raft.id(), voter -> answers.apply(voter) != VoteAnswer.REJECTED)) {
            return false;
        }
        // A refusal does not say which of several rivals has the vote. If one has won, its first append ends the
        // new pre-vote.
        return (candidates.size() > 1 && haveAllAnswered(answers))
                || candidates.stream()
                        .noneMatch(rival -> canWin(rival, voter -> answers.apply(voter) != VoteAnswer.GRANTED));
    }

    private boolean canWin(long candidate, LongPredicate mayVoteForIt) {
        LongFunction<VoteAnswer> atBest = voter -> {
            boolean isFree = running.contains(voter) && voter != raft.id() && !candidates.contains(voter);
            return voter == candidate || (isFree && mayVoteForIt.test(voter))
                    ? VoteAnswer.GRANTED
                    : VoteAnswer.REJECTED;
        };
        return raft.membership().voters().voteResult(atBest) == VoteResult.WON;
    }
}
