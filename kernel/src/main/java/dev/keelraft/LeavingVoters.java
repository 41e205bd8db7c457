package dev.keelraft;

import dev.keelraft.confchange.Changer;
import dev.keelraft.confchange.Membership;
import dev.keelraft.model.ConfChange;
import dev.keelraft.model.ConfChange.Change;
import dev.keelraft.model.ConfChange.ChangeType;
import dev.keelraft.model.Entry;
import dev.keelraft.quorum.VoteAnswer;
import dev.keelraft.quorum.VoteResult;
import java.util.Optional;
import java.util.function.LongFunction;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/**
 * Makes sure that a member may be stopped permanently as soon as it has applied the loss of its own vote
 * ({@link Deviation#LEAVING_VOTER_LEARNS_LAST}). From then on the other members must be able to elect a leader without
 * it, whatever messages were lost and whichever members crash. So a leaving member is the last to learn that the change
 * is committed:
 *
 * <pre>
 *   change committed -&gt; notice appended -&gt; a quorum of the next voters has the notice -&gt; leaving members are told
 * </pre>
 *
 * <p>The notice is an empty entry. The leader appends it after the change is committed, so every append with the notice
 * also says that the change is committed. A member acknowledges the notice only when both are on its disk.
 *
 * <p>Until then, a leader that loses its own vote does not give the change to its host to apply. If this leader steps
 * down in the meantime, or if a leaving member learns about the commit from a vote, the change is held back until a
 * leader tells the member: a vote only proves that some member knows about the commit.
 */
final class LeavingVoters {
    private static final long NO_LIMIT = Long.MAX_VALUE;

    private final Raft raft;
    private final RaftLog log;
    private final boolean active;

    /** What the change does that must be applied next; null if nobody has asked yet. */
    private @Nullable Effect next;

    /**
     * The index of the newest notice, or 0 if there is none. The next fields have the index of the change that it
     * follows, and the term of the leader that appended it.
     */
    private long notice;

    private long noticeOf;
    private long noticeTerm;

    /** The members before and after a change. If the change takes no vote, both are those before it. */
    private record Effect(Entry change, Membership before, Membership after) {
        boolean takesVoteOf(long member) {
            return before.voters().contains(member) && !after.voters().contains(member);
        }

        boolean takesVotes() {
            for (int i = 0; i < before.size(); i++) {
                if (takesVoteOf(before.member(i))) {
                    return true;
                }
            }
            return false;
        }
    }

    LeavingVoters(Raft raft) {
        this.raft = raft;
        this.log = raft.log();
        this.active = raft.config().deviates(Deviation.LEAVING_VOTER_LEARNS_LAST);
    }

    /** Returns the highest index that this rule allows the host to apply. */
    long highestToApply() {
        return isActive() ? indexBeforeHeldBack(log.applying(), this::isHeldBack) : NO_LIMIT;
    }

    /**
     * Returns the highest commit index that the host may store. After a restart a node treats the stored commit index
     * like one that a leader has sent.
     */
    long highestToStore() {
        return isActive() ? indexBeforeHeldBack(log.toldCommit(), this::isHeldBack) : NO_LIMIT;
    }

    /** Returns the highest commit index that a leader may tell a member. */
    long highestToTell(long member) {
        return isActive() ? indexBeforeHeldBack(0, change -> isKeptFrom(member, change)) : NO_LIMIT;
    }

    /** Returns whether a configuration change is committed and not applied. Nearly always there is none. */
    private boolean isActive() {
        return active && log.hasUnappliedConfChange();
    }

    /**
     * Returns the index before the first committed change that is held back. The effect of a change is known only when
     * all changes before it are applied. Until then the change is held back if it could take a vote.
     *
     * @param released up to this index no later change is held back
     * @param isHeldBack decides about the change that must be applied next
     */
    private long indexBeforeHeldBack(long released, Predicate<Entry> isHeldBack) {
        boolean isNext = true;
        for (Entry change : log.unappliedConfChanges()) {
            // A restart can find thousands of released changes, and each Ready asks.
            if (change.index() > log.committed() || (!isNext && released >= log.committed())) {
                break;
            }
            if (isNext ? isHeldBack.test(change) : change.index() > released && mayTakeVote(change)) {
                return change.index() - 1;
            }
            isNext = false;
        }
        return NO_LIMIT;
    }

    /**
     * Returns whether this node may campaign although it has not applied a committed change: the only such change takes
     * the node's own vote, and is held back. The node could also campaign if it did not know that the change is
     * committed. The current voters are those before the change or those after it, and any two majorities of these have
     * a common member.
     */
    boolean isOwnLeaveHeldBack() {
        Entry change = committedChange();
        return change != null
                && isHeldBack(change)
                && log.unappliedConfChanges().size() == 1;
    }

    /**
     * Returns false if this leader holds back the loss of its own vote, and no quorum of the next voters answers. The
     * leader must then step down, even if the present voters are a quorum with it. It applies nothing while it waits,
     * and the members that hear it do not help the next voters to elect another leader.
     */
    boolean canLeave(LongFunction<VoteAnswer> answers) {
        Entry change = committedChange();
        return change == null
                || !isHeldBack(change)
                || effectOf(change).after().voters().voteResult(answers) == VoteResult.WON;
    }

    /** Returns whether this node is a learner whose log has its removal, and does not know that to be committed. */
    boolean isLeavingLearner() {
        return active
                && log.hasConfChangeAhead()
                && raft.membership().isLearner(raft.id())
                && log.hasChangeAhead(
                        log.committed(),
                        log.lastIndex(),
                        change -> change.type() == ChangeType.REMOVE && change.nodeId() == raft.id());
    }

    /** Returns whether this node is the leader and must append a notice. */
    boolean needsNotice() {
        Entry change = committedChange();
        return change != null && !hasNotice(change);
    }

    /** Records the notice for the change that is committed and not applied. */
    void noticeAppended(long index) {
        Entry change = committedChange();
        if (change != null) {
            notice = index;
            noticeOf = change.index();
            noticeTerm = raft.term();
        }
    }

    /** Returns the index of the newest notice of this term, or 0. An earlier one may have been overwritten. */
    long notice() {
        return noticeTerm == raft.term() ? notice : 0;
    }

    private boolean hasNotice(Entry change) {
        return noticeOf == change.index() && noticeTerm == raft.term();
    }

    /** Returns whether this node leads, and a quorum of the next voters has the notice of a change. */
    private boolean isNoticed(Entry change) {
        return raft.role() instanceof Leader leader
                && hasNotice(change)
                && effectOf(change).after().voters().committedIndex(leader.peers()) >= notice;
    }

    /** Returns the committed change that must be applied next, if it takes a member's vote. */
    private @Nullable Entry committedChange() {
        if (!isActive()) {
            return null;
        }
        Entry first = log.unappliedConfChanges().iterator().next();
        return effectOf(first).takesVotes() ? first : null;
    }

    /**
     * Returns whether the first change that is not applied takes this node's vote, and the other members may not know
     * yet that it is committed.
     */
    private boolean isHeldBack(Entry change) {
        if (!effectOf(change).takesVoteOf(raft.id()) || log.toldCommit() >= change.index()) {
            return false;
        }
        if (isNoticed(change)) {
            // This stays true when this node no longer leads.
            log.noteToldCommit(change.index());
            return false;
        }
        return true;
    }

    /** Returns whether a leader must not tell a member yet that the next change is committed. */
    private boolean isKeptFrom(long member, Entry change) {
        return effectOf(change).takesVoteOf(member) && !isNoticed(change);
    }

    @SuppressWarnings("ReferenceEquality") // Both are immutable, and replaced when they change.
    private Effect effectOf(Entry change) {
        Effect known = next;
        Membership before = raft.membership();
        if (known == null || known.change() != change || known.before() != before) {
            known = new Effect(change, before, mayTakeVote(change) ? membersAfter(change) : before);
            next = known;
        }
        return known;
    }

    private Membership membersAfter(Entry change) {
        Membership before = raft.membership();
        return ConfChange.decode(change)
                                .map(decoded -> Changer.change(before, decoded))
                                .orElse(null)
                        instanceof Changer.Changed changed
                ? changed.membership()
                : before;
    }

    /** Forgets the members before the last change, if that change is applied. */
    void changesApplied() {
        if (!log.hasConfChangeAhead()) {
            next = null;
        }
    }

    /** Returns whether a change could take a vote from any member, whatever the current members are. */
    private static boolean mayTakeVote(Entry entry) {
        Optional<ConfChange> change = ConfChange.decode(entry);
        return change.isPresent()
                && !change.get().entersJoint()
                && (change.get().isLeave() || change.get().changes().stream().anyMatch(LeavingVoters::mayTakeVote));
    }

    private static boolean mayTakeVote(Change change) {
        return change.type() == ChangeType.REMOVE || change.type() == ChangeType.ADD_LEARNER;
    }
}
