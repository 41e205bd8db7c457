package dev.keelraft.multiraft.internal.rescue;

import dev.keelraft.Applied;
import dev.keelraft.ForcedConfiguration;
import dev.keelraft.RawNode;
import dev.keelraft.model.ConfChange;
import dev.keelraft.model.ConfChange.Change;
import dev.keelraft.model.ConfChange.ChangeType;
import dev.keelraft.model.ConfState;
import dev.keelraft.model.Entry;
import dev.keelraft.model.EntryType;
import dev.keelraft.model.HardState;
import dev.keelraft.model.Snapshot;
import dev.keelraft.multiraft.internal.group.State;
import dev.keelraft.multiraft.internal.model.Catalog;
import dev.keelraft.multiraft.internal.model.Goal;
import dev.keelraft.multiraft.internal.model.Ids;
import dev.keelraft.multiraft.internal.model.Members;
import dev.keelraft.wal.Wal;
import dev.keelraft.wal.WalStorage;
import java.io.BufferedInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.nio.file.Files;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Predicate;
import java.util.stream.LongStream;
import java.util.stream.Stream;

/** Reads and extends the log of a member that does not run, for a {@link Rescue}. */
public final class StoppedMember {
    /** As in {@link ForcedConfiguration}: more terms than the lost entries can have had. */
    private static final long TERMS_SKIPPED = 1L << 20;

    /** Likewise for serials. A store can still have a member, or its tombstone, that only lost entries have added. */
    private static final long SERIALS_SKIPPED = 1L << 12;

    private static final long PAGE_BYTES = 1 << 20;

    private final Wal wal;
    private final long group;
    private final long member;
    private final WalStorage storage;
    private final Snapshot snapshot;

    public StoppedMember(Wal wal, long group, long member) {
        this.wal = wal;
        this.group = group;
        this.member = member;
        storage = wal.storage(Ids.key(group, member));
        snapshot = wal.recovered(Ids.key(group, member)).snapshot();
    }

    /** Unless the log is known to be intact, this reads each entry: a damaged log must not replace the other copies. */
    public Survey.Log survey(boolean isIntact) {
        long commit = Math.max(storage.hardState().commit(), snapshot.index());
        List<Entry> changes =
                isIntact ? changes() : entries(entry -> entry.type().isConfChange());
        long highestSerial = changes.stream()
                .flatMap(entry -> ConfChange.decode(entry).stream())
                .flatMap(change -> change.changes().stream())
                .mapToLong(change -> Ids.serial(change.nodeId()))
                .reduce(Math.max(Ids.serial(member), Members.of(snapshot).highestSerial()), Math::max);
        List<Long> terms = LongStream.rangeClosed(commit, storage.lastIndex())
                .mapToObj(storage::term)
                .toList();
        List<Survey.Voters> configurations = Stream.concat(
                        Stream.of(commit), changes.stream().map(Entry::index).filter(index -> index > commit))
                .map(this::membersAt)
                .map(members -> new Survey.Voters(members.voters(), members.votersOutgoing()))
                .toList();
        return new Survey.Log(group, member, highestSerial, commit, terms, configurations);
    }

    /** Returns the groups that exist at the end of this log of the catalog. */
    List<Long> listed() throws IOException {
        Catalog catalog = new Catalog();
        if (!snapshot.isNone()) {
            String name = wal.recovered(Ids.key(group, member)).snapshotFile().name();
            try (InputStream in = new BufferedInputStream(
                    Files.newInputStream(wal.snapshotDirectory().resolve(name)))) {
                catalog.stage(in).install();
            }
        }
        entries(State::isCommand).forEach(entry -> catalog.apply(entry.index(), entry.data()));
        return catalog.groups().boxed().toList();
    }

    private List<Entry> changes() {
        List<Entry> changes = new ArrayList<>();
        for (long next = snapshot.index() + 1; next <= storage.lastIndex(); next++) {
            next = storage.nextConfChange(next);
            if (next <= storage.lastIndex()) {
                changes.addAll(storage.entries(next, next + 1, 0));
            }
        }
        return changes.stream().filter(entry -> entry.type().isConfChange()).toList();
    }

    private List<Entry> entries(Predicate<Entry> isWanted) {
        List<Entry> entries = new ArrayList<>();
        for (long next = snapshot.index() + 1; next <= storage.lastIndex(); ) {
            List<Entry> page = storage.entries(next, storage.lastIndex() + 1, PAGE_BYTES);
            page.stream().filter(isWanted).forEach(entries::add);
            next += page.size();
        }
        return entries;
    }

    /**
     * Commits the whole log, and makes this member the only one, in one durable write. {@link RawNode#forceConfiguration}
     * would refuse a member whose log ends before its addition, or after its removal. Either can be the last copy.
     * The commands follow in the same write.
     */
    public void force(long highestSerial, Goal goal, List<byte[]> commands) {
        long last = storage.lastIndex();
        ConfState members = membersAt(last);
        List<ConfChange> changes = new ArrayList<>();
        if (members.isJoint()) {
            changes.add(ConfChange.leave());
        }
        changes.add(ConfChange.of(new Change(ChangeType.ADD_VOTER, member)));
        // This learner only raises the group's highest serial.
        long serial = Math.min(Ids.MAX_SERIAL, highestSerial + SERIALS_SKIPPED);
        long learner = Ids.member(Ids.lineage(member), serial, Ids.store(member));
        if (learner != member) {
            changes.add(ConfChange.of(new Change(ChangeType.ADD_LEARNER, learner)));
        }
        Stream.of(members.voters(), members.learners(), members.learnersNext(), List.of(learner))
                .flatMap(List::stream)
                .filter(other -> other != member)
                .forEach(other -> changes.add(ConfChange.of(new Change(ChangeType.REMOVE, other))));
        changes.add(ConfChange.of(
                ConfChange.Transition.AUTO, List.of(new Change(ChangeType.UPDATE, member)), goal.encode()));
        long term = Math.max(storage.hardState().term(), storage.term(last)) + TERMS_SKIPPED;
        List<Entry> entries = new ArrayList<>();
        for (ConfChange change : changes) {
            entries.add(new Entry(term, ++last, change.entryType(), change.encode()));
        }
        for (byte[] command : commands) {
            entries.add(new Entry(term, ++last, EntryType.NORMAL, command));
        }
        wal.forceConfiguration(
                Ids.key(group, member),
                new ForcedConfiguration(entries, new HardState(term, 0, last), ConfState.of(List.of(member))));
    }

    private ConfState membersAt(long index) {
        return storage.isNew() ? ConfState.EMPTY : RawNode.membersAt(index, storage, Applied.of(snapshot));
    }
}
