package dev.keelraft;

import dev.keelraft.model.ConfChange;
import dev.keelraft.model.ConfChange.ChangeType;
import dev.keelraft.model.ConfState;
import dev.keelraft.model.Entry;
import dev.keelraft.model.EntryType;
import dev.keelraft.model.NodeId;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.TreeSet;

/** The entries with which the log of a new group begins: one of term 1 for each first voter. */
final class FirstVoters {
    private FirstVoters() {}

    static List<Entry> entries(List<Long> voters) {
        List<Entry> entries = new ArrayList<>();
        for (long voter : voters) {
            ConfChange add = ConfChange.v1(0, ChangeType.ADD_VOTER, voter, new byte[0]);
            entries.add(new Entry(1, entries.size() + 1L, EntryType.CONF_CHANGE, add.encode()));
        }
        return List.copyOf(entries);
    }

    /** Returns the first voter that an entry adds, or {@link NodeId#NONE}. */
    static long addedBy(Entry entry) {
        if (entry.term() != 1 || entry.type() != EntryType.CONF_CHANGE) {
            return NodeId.NONE;
        }
        return ConfChange.decode(entry)
                .map(change -> change.changes().get(0))
                .filter(change -> change.type() == ChangeType.ADD_VOTER && NodeId.isValid(change.nodeId()))
                .map(ConfChange.Change::nodeId)
                .orElse(NodeId.NONE);
    }

    /** Returns the members after these entries; none if the log does not begin with them. */
    static Applied in(CheckedStorage storage) {
        Set<Long> voters = new TreeSet<>();
        for (long index = 1;
                index >= storage.firstIndex() && index <= storage.lastIndex() && storage.term(index) == 1;
                index++) {
            long voter = addedBy(storage.page(index, index + 1, 0).get(0));
            if (voter == NodeId.NONE) {
                return Applied.NOTHING;
            }
            voters.add(voter);
        }
        return new Applied(voters.size(), ConfState.of(List.copyOf(voters)));
    }
}
