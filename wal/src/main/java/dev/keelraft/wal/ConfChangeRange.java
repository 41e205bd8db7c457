package dev.keelraft.wal;

import dev.keelraft.Applied;
import dev.keelraft.model.ConfChange;
import dev.keelraft.model.ConfChange.ChangeType;
import dev.keelraft.model.ConfState;
import dev.keelraft.model.Entry;
import dev.keelraft.model.EntryType;
import dev.keelraft.model.NodeId;
import java.util.ArrayList;
import java.util.List;

/**
 * A range of indexes with all configuration changes after the newest snapshot of a group. The range may be too wide: it
 * keeps changes that were replaced, and it includes all entries that a replay has found. The entries of a bootstrap
 * are kept apart, because they alone give the members before the first snapshot.
 */
final class ConfChangeRange {
    private long first = Long.MAX_VALUE;
    private long last;

    private Applied firstVoters = Applied.NOTHING;

    /** Notes a configuration change that is appended. */
    void add(Entry entry) {
        List<Long> voters = new ArrayList<>(firstVoters.confState().voters());
        if (entry.term() == 1 && entry.index() == voters.size() + 1L && entry.type() == EntryType.CONF_CHANGE) {
            ConfChange.decode(entry)
                    .map(change -> change.changes().get(0))
                    .filter(change -> change.type() == ChangeType.ADD_VOTER)
                    .map(ConfChange.Change::nodeId)
                    .filter(voter -> NodeId.isValid(voter) && !voters.contains(voter))
                    .ifPresent(voters::add);
        }
        if (voters.size() > firstVoters.index()) {
            firstVoters = new Applied(voters.size(), ConfState.of(voters));
        } else {
            add(entry.index());
        }
    }

    /** Returns the members after the bootstrap, if this process has appended it, and no snapshot since. */
    Applied firstVoters() {
        return firstVoters;
    }

    /** Widens the range so that it includes an index. */
    void add(long index) {
        first = Math.min(first, index);
        last = Math.max(last, index);
    }

    /** Empties the range if a snapshot covers all of it. */
    void coverThrough(long index) {
        if (index < firstVoters.index()) {
            add(index + 1);
            add(firstVoters.index());
        }
        firstVoters = Applied.NOTHING;
        if (last <= index) {
            first = Long.MAX_VALUE;
            last = 0;
        }
    }

    /** Returns whether an entry in {@code (after, through]} may be a configuration change. */
    boolean mayBeBetween(long after, long through) {
        return Math.max(first, after + 1) <= Math.min(last, through);
    }
}
