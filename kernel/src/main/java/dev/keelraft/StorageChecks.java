package dev.keelraft;

import dev.keelraft.confchange.Membership;
import dev.keelraft.model.ConfState;
import dev.keelraft.model.Entry;
import dev.keelraft.model.HardState;
import dev.keelraft.model.NodeId;
import dev.keelraft.model.Snapshot;
import java.util.List;

/**
 * Compares the arguments of a host with the contents of a {@link MemoryStorage}. Each check changes nothing, and throws
 * {@link IllegalArgumentException} with both values and the remedy.
 */
final class StorageChecks {
    private static final String STORE_IN_ORDER = "store every Ready of this node once, completely and in order";
    private static final String USE_ENTRY_TERM = "give the snapshot the term of the entry at its index";
    private static final String USE_APPLIED_MEMBERS =
            "give the snapshot the members at its index: those of the last applyConfChange or snapshot up to there";

    private StorageChecks() {}

    /** Checks that a hard state takes nothing back (paper, figure 2). */
    static void checkHardState(HardState stored, HardState next) {
        if (next.term() < stored.term()) {
            throw refusal("the term goes back from " + stored.term() + " to " + next.term(), STORE_IN_ORDER);
        }
        if (next.term() == stored.term() && next.vote() != stored.vote() && stored.vote() != NodeId.NONE) {
            throw refusal(
                    "the vote of term " + next.term() + " changes from " + Long.toUnsignedString(stored.vote()) + " to "
                            + Long.toUnsignedString(next.vote()),
                    STORE_IN_ORDER);
        }
        if (next.commit() < stored.commit()) {
            throw refusal(
                    "the commit index goes back from " + stored.commit() + " to " + next.commit(), STORE_IN_ORDER);
        }
    }

    /** Checks a hard state against the end that the log has with the added entries. */
    static void checkEnd(Storage log, List<Entry> added, HardState next) {
        long index = added.isEmpty() ? log.lastIndex() : last(added).index();
        if (next.commit() > index) {
            throw refusal("the commit index " + next.commit() + " is after the last entry at " + index, STORE_IN_ORDER);
        }
        if (!added.isEmpty() && last(added).term() > next.term()) {
            throw refusal(
                    "the entry at " + index + " has term " + last(added).term() + ", but the hard state has term "
                            + next.term(),
                    STORE_IN_ORDER);
        }
    }

    /** Checks that entries continue the log, and keep its entries up to {@code committed}. */
    static void checkEntries(Storage log, long committed, List<Entry> added) {
        if (added.isEmpty()) {
            return;
        }
        long before = Math.min(added.get(0).index() - 1, log.lastIndex());
        long term = log.term(before);
        for (int i = 0, count = added.size(); i < count; i++) {
            Entry entry = added.get(i);
            if (entry.index() != before + 1 + i || entry.term() < term) {
                throw cannotFollow(entry, before + i, term);
            }
            term = entry.term();
        }
        if (before < committed) {
            checkRepeated(log, committed, added);
        }
    }

    private static IllegalArgumentException cannotFollow(Entry entry, long index, long term) {
        return refusal(
                "entry " + entry.index() + " of term " + entry.term() + " cannot follow entry " + index + " of term "
                        + term,
                STORE_IN_ORDER);
    }

    private static void checkRepeated(Storage log, long committed, List<Entry> added) {
        for (Entry entry : added) {
            if (entry.index() <= committed && !entry.equals(entryAt(entry.index(), log))) {
                throw refusal(
                        entry + " would replace " + entryAt(entry.index(), log) + ", but the log is committed up to "
                                + committed,
                        STORE_IN_ORDER);
            }
        }
        long end = last(added).index();
        if (end < committed) {
            throw refusal("the log would end at " + end + ", but is committed up to " + committed, STORE_IN_ORDER);
        }
    }

    /** Checks a snapshot that replaces the log. */
    static void checkReceived(Storage log, long committed, Snapshot received) {
        checkNotOlder(log, received);
        if (received.index() < committed) {
            throw refusal(
                    "the snapshot at " + received.index() + " would replace a log that is committed up to " + committed,
                    "install only the snapshot of a Ready, and use saveSnapshot for the application's own");
        }
        // For an empty log, a snapshot may only say where the entries begin.
        if (log.lastIndex() > 0) {
            checkMembers(received);
            if (received.index() == committed) {
                checkTerm(log, received);
            }
        }
    }

    /** Checks a snapshot of the application. It may be after the stored commit index, which can lag. */
    static void checkCreated(Storage log, Snapshot created) {
        checkNotOlder(log, created);
        long start = log.firstIndex() - 1;
        if (created.index() < start || created.index() > log.lastIndex()) {
            throw refusal(
                    "the snapshot at " + created.index() + " is outside the log, [" + start + ", " + log.lastIndex()
                            + "]",
                    "take the snapshot at the applied index");
        }
        checkTerm(log, created);
        checkMembers(created);
        StartChecks.contradicting(new CheckedStorage(log), Applied.of(created)).ifPresent(before -> {
            throw refusal(
                    "the snapshot at " + created.index() + " has " + created.confState() + ", but the log at "
                            + before.index() + " has " + before.confState()
                            + ", and no entry between them explains that",
                    USE_APPLIED_MEMBERS);
        });
    }

    private static void checkNotOlder(Storage log, Snapshot snapshot) {
        long newest = log.snapshot().index();
        if (snapshot.index() < newest) {
            throw refusal(
                    "snapshot at " + snapshot.index() + " is older than the one at " + newest, "drop the older one");
        }
    }

    private static void checkTerm(Storage log, Snapshot snapshot) {
        long term = log.term(snapshot.index());
        if (snapshot.term() != term) {
            throw refusal(
                    "the entry at " + snapshot.index() + " has term " + term + ", not " + snapshot.term(),
                    USE_ENTRY_TERM);
        }
    }

    private static void checkMembers(Snapshot snapshot) {
        ConfState members = snapshot.confState();
        if (!Membership.isUsable(members)) {
            String defect = members.voters().isEmpty() ? "no voters" : "an invalid configuration";
            throw refusal(
                    "the snapshot at " + snapshot.index() + " has " + defect + ": " + members, USE_APPLIED_MEMBERS);
        }
    }

    private static Entry entryAt(long index, Storage log) {
        return log.entries(index, index + 1, 0).get(0);
    }

    private static Entry last(List<Entry> entries) {
        return entries.get(entries.size() - 1);
    }

    private static IllegalArgumentException refusal(String contradiction, String remedy) {
        return new IllegalArgumentException(contradiction + "; " + remedy);
    }
}
