package dev.keelraft;

import dev.keelraft.model.ConfChange;
import dev.keelraft.model.ConfChange.ChangeType;
import dev.keelraft.model.Entry;
import dev.keelraft.model.EntryType;
import java.util.ArrayList;
import java.util.List;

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
}
