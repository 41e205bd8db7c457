package dev.keelraft;

import dev.keelraft.model.Body;
import dev.keelraft.model.Entry;
import dev.keelraft.model.Message;
import dev.keelraft.model.MessageType;
import dev.keelraft.model.NodeId;
import dev.keelraft.model.RaftRole;
import dev.keelraft.quorum.VoteAnswer;
import java.util.Arrays;
import java.util.List;
import java.util.function.LongFunction;
import org.jspecify.annotations.Nullable;

/**
 * A candidate (paper, figure 2) or a pre-candidate (thesis 9.6). Both count votes, and become followers when another
 * node leads the term; a pre-candidate does so without a new term. Each round has its own object.
 */
final class Candidate extends Role implements LongFunction<VoteAnswer> {
    private final boolean pre;

    /** The voters that have answered in this round; {@code answers} has their answers. */
    private long[] voters = new long[4];

    private VoteAnswer[] answers = new VoteAnswer[4];
    private int count;

    /** True if a voter knows a commit index that is after the end of this node's log. */
    private boolean lacksCommitted;

    /** Null if no pre-vote has shown which voters run. */
    private @Nullable Rivals rivals;

    /** Whether this pre-vote follows a split vote at once. */
    private boolean followsSplit;

    Candidate(Raft raft, boolean pre) {
        super(raft);
        this.pre = pre;
        this.rivals = pre && raft.config().deviates(Deviation.SPLIT_VOTE_NEEDS_NO_TIMEOUT) ? new Rivals(raft) : null;
    }

    @Override
    RaftRole kind() {
        return pre ? RaftRole.PRE_CANDIDATE : RaftRole.CANDIDATE;
    }

    @Override
    void tick() {
        tickTowardsElection();
    }

    @Override
    StepResult step(Message message) {
        return switch (message.type()) {
            // Another node leads this term, so no other candidate can win it (paper, 5.2).
            case APPEND, HEARTBEAT, INSTALL_SNAPSHOT -> {
                raft.becomeFollower(message.term(), message.from());
                yield raft.role().step(message);
            }
            // An answer of the other type belongs to an earlier round.
            case PRE_VOTE_RESPONSE -> pre ? count(message) : noteRunning(message.from());
            case VOTE_RESPONSE -> pre ? StepResult.UNEXPECTED : count(message);
            case PROPOSE -> StepResult.PROPOSAL_REFUSED;
            case READ_INDEX, TRANSFER_LEADER -> StepResult.NO_LEADER;
            case APPEND_RESPONSE, HEARTBEAT_RESPONSE, READ_INDEX_RESPONSE, TIMEOUT_NOW -> StepResult.UNEXPECTED;
            case VOTE, PRE_VOTE -> throw raft.unreachable(message);
        };
    }

    private StepResult noteRunning(long voter) {
        if (rivals == null) {
            return StepResult.UNEXPECTED;
        }
        rivals.heard(voter);
        return StepResult.HANDLED;
    }

    private StepResult count(Message message) {
        noteRunning(message.from());
        Body.VoteResponse answer = (Body.VoteResponse) message.body();
        raft.learnCommit(answer.commit(), answer.commitTerm());
        if (raft.role() != this) {
            return StepResult.HANDLED;
        }
        // Grants have the next term, so this is a refusal. It may belong to the pre-vote before the split, and
        // would then hide the voter's grant, since only the first answer counts.
        if (followsSplit && message.term() == raft.term()) {
            return StepResult.HANDLED;
        }
        lacksCommitted |= answer.commit() > raft.log().lastIndex();
        record(message.from(), answer.rejected() ? VoteAnswer.REJECTED : VoteAnswer.GRANTED);
        if (triesAgain()) {
            return StepResult.HANDLED;
        }
        switch (raft.membership().voters().voteResult(this)) {
            case WON -> {
                if (pre) {
                    raft.startCampaign(Raft.Campaign.ELECTION);
                    ((Candidate) raft.role()).rivals = rivals;
                } else {
                    raft.becomeLeader();
                }
            }
            // A pre-candidate is still in its old term. A candidate stays in its new term and waits for the candidate
            // that wins it.
            case LOST -> {
                if (awaitsRival()) {
                    return StepResult.HANDLED;
                }
                raft.becomeFollower(raft.term(), NodeId.NONE);
                if (lacksCommitted && raft.config().deviates(Deviation.COMMIT_BY_VOTE)) {
                    raft.timer().giveWay();
                }
            }
            case PENDING -> {}
        }
        return StepResult.HANDLED;
    }

    /** Notes the request of another node for a vote or a pre-vote, after this node has answered it. */
    void meet(Message message) {
        if (rivals == null || !raft.membership().voters().contains(message.from())) {
            return;
        }
        Body.Vote request = (Body.Vote) message.body();
        rivals.heard(message.from());
        if (pre && message.term() > raft.term() && rivals.outranks(message.from(), request)) {
            raft.giveWayOnce();
        } else if (!pre && message.type() == MessageType.VOTE) {
            rivals.add(message.from(), request);
            triesAgain();
        }
    }

    /* Refusals can overtake the request of a rival, which may leave the next try to this node. */
    private boolean awaitsRival() {
        return !pre && !lacksCommitted && rivals != null && rivals.mayTryAgainLater(this);
    }

    private boolean triesAgain() {
        boolean tries = rivals != null
                && rivals.mustTryAgain(this)
                && raft.campaign(Raft.Campaign.PRE_ELECTION) == CampaignResult.STARTED;
        if (tries) {
            ((Candidate) raft.role()).followsSplit = true;
        }
        return tries;
    }

    /** Records a voter's first answer. A message that arrives twice must not count twice, and must not change a vote. */
    private void record(long voter, VoteAnswer answer) {
        if (apply(voter) != VoteAnswer.MISSING) {
            return;
        }
        if (count == voters.length) {
            voters = Arrays.copyOf(voters, 2 * count);
            answers = Arrays.copyOf(answers, 2 * count);
        }
        voters[count] = voter;
        answers[count] = answer;
        count++;
    }

    /** Returns a voter's answer in this round. */
    @Override
    public VoteAnswer apply(long voter) {
        for (int i = 0; i < count; i++) {
            if (voters[i] == voter) {
                return answers[i];
            }
        }
        return VoteAnswer.MISSING;
    }

    /**
     * Asks every voter for its vote, in ascending order, including this node and, in a joint configuration, the voters
     * of both halves.
     */
    void askForVotes(Raft.Campaign campaign) {
        long term = pre ? raft.term() + 1 : raft.term();
        MessageType request = pre ? MessageType.PRE_VOTE : MessageType.VOTE;
        MessageType answer = pre ? MessageType.PRE_VOTE_RESPONSE : MessageType.VOTE_RESPONSE;
        Body.Vote body = raft.voteRequest(campaign);
        for (int i = 0; i < raft.membership().size(); i++) {
            long member = raft.membership().member(i);
            if (member == raft.id()) {
                // The node's own vote counts when it is durable, like any other vote (etcd issue 14370).
                raft.outbox().sendAt(term, answer, member, Body.VoteResponse.GRANTED);
            } else if (raft.membership().voters().contains(member)) {
                raft.outbox().sendAt(term, request, member, body);
            }
        }
    }

    @Override
    ProposalResult propose(long from, List<Entry> entries) {
        return ProposalResult.refused(ProposalResult.Outcome.NO_LEADER, NodeId.NONE);
    }

    @Override
    ReadResult readIndex(long from, byte[] context, ReadPolicy policy) {
        return ReadResult.NO_LEADER;
    }

    @Override
    TransferResult transferLeadership(long target) {
        return TransferResult.NO_LEADER;
    }
}
