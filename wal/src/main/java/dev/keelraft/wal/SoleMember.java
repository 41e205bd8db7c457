package dev.keelraft.wal;

import dev.keelraft.Applied;
import dev.keelraft.ForcedConfiguration;
import dev.keelraft.RawNode;
import dev.keelraft.model.ConfChange;
import dev.keelraft.model.ConfState;
import dev.keelraft.model.Entry;
import dev.keelraft.model.HardState;
import dev.keelraft.model.NodeId;
import dev.keelraft.model.Snapshot;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.Stream;

/**
 * Makes the member of a cut log the only member of a group. No other member then depends on the votes and the entries
 * that the cut has dropped.
 */
/*
 * RawNode.forceConfiguration refuses a member that is the only voter, or is not in the group. A cut log can say either,
 * because it may have lost changes of the members.
 */
final class SoleMember {
    /** As in {@link ForcedConfiguration}: more terms than the dropped part of the log can have had. */
    private static final long TERMS_SKIPPED = 1L << 20;

    private SoleMember() {}

    /** Rescues a group, durably. A second call only raises the term again. */
    static void force(Wal wal, long group) {
        WalStorage log = wal.storage(group);
        long last = log.lastIndex();
        if (last == 0) {
            if (!log.isNew()) {
                wal.remove(group);
            }
            return;
        }
        Snapshot snapshot = wal.recovered(group).snapshot();
        ConfState members = RawNode.membersAt(last, log, new Applied(snapshot.index(), snapshot.confState()));
        long self = wal.identity().memberId();
        long term = Math.max(log.hardState().term(), log.term(last)) + TERMS_SKIPPED;
        List<Entry> entries = new ArrayList<>();
        for (ConfChange change : changes(members, self)) {
            entries.add(new Entry(term, ++last, change.entryType(), change.encode()));
        }
        entries.add(Entry.empty(term, ++last));
        wal.forceConfiguration(
                group,
                new ForcedConfiguration(entries, new HardState(term, NodeId.NONE, last), ConfState.of(List.of(self))));
    }

    private static List<ConfChange> changes(ConfState members, long self) {
        List<ConfChange> changes = new ArrayList<>();
        if (members.isJoint()) {
            changes.add(ConfChange.leave());
        }
        if (!members.voters().contains(self)) {
            changes.add(ConfChange.of(new ConfChange.Change(ConfChange.ChangeType.ADD_VOTER, self)));
        }
        Stream.of(members.voters(), members.learners(), members.learnersNext())
                .flatMap(List::stream)
                .filter(id -> id != self)
                .forEach(id -> changes.add(ConfChange.of(new ConfChange.Change(ConfChange.ChangeType.REMOVE, id))));
        return changes;
    }
}
