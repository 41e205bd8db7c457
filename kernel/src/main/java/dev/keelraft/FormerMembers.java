package dev.keelraft;

import dev.keelraft.confchange.Membership;
import dev.keelraft.model.Body;
import dev.keelraft.model.Entry;
import dev.keelraft.model.MessageType;
import dev.keelraft.tracker.Peers;
import java.util.ArrayList;
import java.util.List;

/**
 * The last messages from a leader to nodes that it has removed from the group, so that these nodes learn about their
 * removal and can be stopped. Part of {@link Leader}; {@link LeavingVoters} says why they learn last.
 */
final class FormerMembers {
    private record LastAppend(long to, Body.Append append) {}

    private final Raft raft;

    /** The last appends for members that have left the group, and must not learn about the commit yet. */
    private final List<LastAppend> waiting = new ArrayList<>();

    FormerMembers(Raft raft) {
        this.raft = raft;
    }

    /**
     * Prepares the last appends for members that leave the group. These appends have the entries that they lack up
     * to the change, and say that the change is committed.
     *
     * @param peers the peers before the change
     * @param next the members after the change
     * @param index the index of the change
     */
    void dismiss(Peers peers, Membership next, long index) {
        if (!raft.config().deviates(Deviation.LEAVING_VOTER_LEARNS_LAST)) {
            return;
        }
        for (int i = 0; i < peers.size(); i++) {
            long id = peers.id(i);
            long match = peers.progress(i).match();
            if (id != raft.id() && !next.contains(id) && raft.log().term(match) != RaftLog.UNKNOWN_TERM) {
                waiting.add(new LastAppend(
                        id,
                        new Body.Append(
                                match,
                                raft.log().term(match),
                                index,
                                entries(match + 1, index, raft.maxInflightBytes(id)))));
            }
        }
    }

    private List<Entry> entries(long from, long to, long maxBytes) {
        if (from > to || maxBytes == 0) {
            return List.of();
        }
        List<Entry> entries =
                raft.log().entriesFrom(from, Math.min(maxBytes, raft.config().maxMessageBytes()));
        return entries.subList(0, (int) Math.min(entries.size(), to - from + 1));
    }

    /** Sends the last appends, when a quorum of the current voters has the notice of {@link LeavingVoters}. */
    void sendIfKnown(Peers peers) {
        if (waiting.isEmpty()
                || raft.membership().voters().committedIndex(peers)
                        < raft.leavingVoters().notice()) {
            return;
        }
        for (LastAppend last : waiting) {
            if (last.append().entries().isEmpty() || raft.maxInflightBytes(last.to()) > 0) {
                raft.outbox().send(MessageType.APPEND, last.to(), last.append());
            }
        }
        waiting.clear();
    }

    /**
     * Answers a candidate that is not a member, and may have missed its own removal. The answer says up to which index
     * the candidate's log is committed. When an entry of this leader's term is committed, a quorum has stored that
     * entry together with all entries that were committed before.
     */
    void answer(long candidate, Body.Vote request) {
        RaftLog log = raft.log();
        if (log.term(log.committed()) != raft.term() || !waiting.isEmpty()) {
            return;
        }
        // A compacted entry was in this log if a later entry here has its term: one leader has written both.
        boolean hasOurLog = log.matches(Math.max(request.lastIndex(), log.firstIndex() - 1), request.lastTerm());
        long index = hasOurLog ? request.lastIndex() : request.commit();
        long term = hasOurLog ? request.lastTerm() : request.commitTerm();
        // Not a heartbeat: a heartbeat refers to entries that a member has acknowledged, and this node has only asked
        // for a vote.
        raft.outbox()
                .send(
                        MessageType.APPEND,
                        candidate,
                        new Body.Append(index, term, Math.min(log.committed(), index), List.of()));
    }
}
