package dev.keelraft;

import dev.keelraft.confchange.Changer;
import dev.keelraft.model.ConfChange;
import dev.keelraft.model.ConfChangeRefusal;
import dev.keelraft.model.Entry;
import dev.keelraft.model.EntryType;
import java.util.List;
import java.util.Optional;

/**
 * Decides which configuration changes a leader appends to its log: only possible changes, and only one at a time. With
 * two changes on their way, there could be two majorities without a common member (thesis 4.1). Part of {@link Leader}.
 *
 * <p>A change is on its way from its append until this leader has applied it. It is not enough that the change is
 * committed. Members adopt a new configuration when they apply it, and no member may be two configurations behind when
 * the next change comes. (A member that stores the later change learns from the same message that the earlier one is
 * committed, and does not campaign before it has applied the earlier one.)
 */
final class ConfChangeValidator {
    private final Raft raft;

    /**
     * As in etcd's library: the newest configuration change in the log is at this index or before it. The index need
     * not be exact. A new leader assumes that its last inherited entry is such a change.
     */
    private long pendingIndex;

    ConfChangeValidator(Raft raft) {
        this.raft = raft;
        this.pendingIndex = raft.log().lastIndex();
    }

    /** Returns whether a change is on its way. */
    boolean isPending(long appliedIndex) {
        return raft.config().deviates(Deviation.CONF_CHANGES_REFUSED_NOT_REWRITTEN)
                ? raft.log().hasConfChangeAhead()
                : appliedIndex < pendingIndex;
    }

    /** Returns whether the only proposed entry is a change that leaves the current joint configuration. */
    boolean leavesJoint(List<Entry> proposed) {
        return raft.config().deviates(Deviation.LEADER_ALWAYS_LEAVES_JOINT)
                && raft.membership().voters().isJoint()
                && proposed.size() == 1
                && proposed.get(0).type().isConfChange()
                && ConfChange.decode(proposed.get(0))
                        .filter(ConfChange::isLeave)
                        .isPresent();
    }

    /** Returns why the leader refuses proposed entries, if it does. */
    Optional<ProposalResult> refusal(List<Entry> proposed) {
        if (!raft.config().validateConfChanges()) {
            return Optional.empty();
        }
        boolean otherIsAhead = raft.log().hasConfChangeAhead();
        for (int i = 0; i < proposed.size(); i++) {
            if (!proposed.get(i).type().isConfChange()) {
                continue;
            }
            if (otherIsAhead) {
                return Optional.of(ProposalResult.refused(ProposalResult.Outcome.CONF_CHANGE_PENDING, raft.lead()));
            }
            otherIsAhead = true;
            Optional<ConfChangeRefusal> refusal = refusalOf(proposed.get(i));
            if (refusal.isPresent()) {
                return Optional.of(ProposalResult.invalid(refusal.get(), raft.lead()));
            }
        }
        return Optional.empty();
    }

    /**
     * Returns why a change is impossible, by the same rules that apply changes. The change is checked against the
     * newest configuration in the log, which is the applied one, because no other change is on its way.
     */
    private Optional<ConfChangeRefusal> refusalOf(Entry entry) {
        Optional<ConfChange> change = ConfChange.decode(entry);
        if (change.isEmpty()) {
            return Optional.of(ConfChangeRefusal.UNDECODABLE);
        }
        return Changer.change(raft.membership(), change.get()) instanceof Changer.Refused refused
                ? Optional.of(refused.reason())
                : Optional.empty();
    }

    /** As in etcd's library: replaces each impossible change by an entry without effect, and accepts that. */
    List<Entry> rewritten(List<Entry> proposed) {
        Entry[] accepted = proposed.toArray(new Entry[0]);
        for (int i = 0; i < accepted.length; i++) {
            if (!accepted[i].type().isConfChange()) {
                continue;
            }
            Optional<ConfChange> change = ConfChange.decode(accepted[i]);
            if (change.isPresent() && passesForProposable(change.get())) {
                pendingIndex = raft.log().lastIndex() + 1 + i;
            } else {
                accepted[i] = new Entry(0, 0, EntryType.NORMAL, new byte[0]);
            }
        }
        return List.of(accepted);
    }

    private boolean passesForProposable(ConfChange change) {
        if (!raft.config().validateConfChanges()) {
            return true;
        }
        boolean otherIsPending = pendingIndex > raft.log().applied();
        boolean leaves = change.changes().isEmpty();
        return !otherIsPending && leaves == raft.membership().voters().isJoint();
    }
}
