package dev.keelraft.host.internal.state;

import static java.util.stream.Collectors.joining;

import dev.keelraft.Applied;
import dev.keelraft.RawNode;
import dev.keelraft.host.internal.protocol.Report.Condition;
import dev.keelraft.model.ConfState;
import dev.keelraft.model.Snapshot;
import dev.keelraft.wal.Wal;
import dev.keelraft.wal.WalStorage;
import java.io.IOException;
import java.util.Arrays;
import java.util.Collection;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.function.LongPredicate;
import java.util.regex.MatchResult;
import java.util.stream.Stream;

/**
 * All that a rescue needs to know of one member's log of one group.
 *
 * @param released the log has the entries after this index
 * @param terms the terms of the last entries, each by the first index at which it is known
 * @param members after the last entry
 * @param committedMembers after the last committed entry
 * @param condition of the state: {@code NO_STATE} if the member has lost its store, and its log cannot rebuild it
 */
public record LogEnd(
        long released,
        long commit,
        long last,
        NavigableMap<Long, Long> terms,
        Members members,
        Members committedMembers,
        Condition condition) {
    /** The order of Raft's elections. */
    static final Comparator<LogEnd> LENGTH =
            Comparator.comparingLong(LogEnd::lastTerm).thenComparingLong(LogEnd::last);

    private static final String IDS = "\\[([\\d, ]*)\\]";
    private static final String MEMBERS = "voters " + IDS + " outgoing " + IDS + " learners " + IDS;

    /** Matches {@link #toString}. */
    static final String TEXT =
            "released (\\d{1,18}), committed (\\d{1,18}), last (\\d{1,18}), terms \\[([\\d@, ]+)\\], " + MEMBERS
                    + ", committed " + MEMBERS + ", (with|without|with differing) state";

    /** How many terms before that of the commit index are reported. */
    private static final int OLD_TERMS = 8;

    /** A configuration. It is joint if it has outgoing voters. */
    public record Members(List<Long> voters, List<Long> outgoing, List<Long> learners) {
        static Members of(ConfState state) {
            return new Members(state.voters(), state.votersOutgoing(), state.learners());
        }

        Set<Long> all() {
            Set<Long> all = new TreeSet<>(voters);
            all.addAll(outgoing);
            all.addAll(learners);
            return all;
        }

        boolean votes(long member) {
            return voters.contains(member) || outgoing.contains(member);
        }

        boolean hasMajority(LongPredicate counts) {
            return isMajority(voters, counts) && (outgoing.isEmpty() || isMajority(outgoing, counts));
        }

        private static boolean isMajority(List<Long> voters, LongPredicate counts) {
            return 2 * voters.stream().filter(counts::test).count() > voters.size();
        }

        @Override
        public String toString() {
            return "voters " + textOf(voters) + " outgoing " + textOf(outgoing) + " learners " + textOf(learners);
        }
    }

    /** Reads the log of a group that has entries or a snapshot, and that no host uses. */
    static LogEnd of(Wal wal, long group, boolean differs) throws IOException {
        WalStorage storage = wal.storage(group);
        Snapshot snapshot = wal.recovered(group).snapshot();
        Applied applied = new Applied(snapshot.index(), snapshot.confState());
        long commit = Math.max(storage.hardState().commit(), snapshot.index());
        return new LogEnd(
                storage.firstIndex() - 1,
                commit,
                storage.lastIndex(),
                termsOf(storage, commit),
                Members.of(RawNode.membersAt(storage.lastIndex(), storage, applied)),
                Members.of(RawNode.membersAt(commit, storage, applied)),
                differs ? Condition.DIFFERS : LostStore.isLost(wal, group) ? Condition.NO_STATE : Condition.SOUND);
    }

    /* Terms never fall along a log, so a binary search finds where each begins. */
    private static NavigableMap<Long, Long> termsOf(WalStorage storage, long commit) {
        NavigableMap<Long, Long> terms = new TreeMap<>();
        long oldest = Math.max(1, storage.firstIndex() - 1);
        long end = storage.lastIndex();
        while (end >= oldest && terms.headMap(commit, true).size() <= OLD_TERMS) {
            long term = storage.term(end);
            long begin = oldest;
            while (begin < end) {
                long middle = (begin + end) >>> 1;
                if (storage.term(middle) == term) {
                    end = middle;
                } else {
                    begin = middle + 1;
                }
            }
            terms.put(begin, term);
            end = begin - 1;
        }
        return terms;
    }

    /** Reads a match of {@link #TEXT}, which begins with the second group of its pattern. */
    static LogEnd parse(MatchResult found) {
        NavigableMap<Long, Long> terms = new TreeMap<>();
        for (String term : found.group(5).split(",", -1)) {
            int at = term.indexOf('@');
            terms.put(
                    Long.parseLong(term.substring(at + 1).strip()),
                    Long.parseLong(term.substring(0, Math.max(0, at)).strip()));
        }
        return new LogEnd(
                Long.parseLong(found.group(2)),
                Long.parseLong(found.group(3)),
                Long.parseLong(found.group(4)),
                terms,
                new Members(idsIn(found.group(6)), idsIn(found.group(7)), idsIn(found.group(8))),
                new Members(idsIn(found.group(9)), idsIn(found.group(10)), idsIn(found.group(11))),
                switch (found.group(12)) {
                    case "with" -> Condition.SOUND;
                    case "without" -> Condition.NO_STATE;
                    default -> Condition.DIFFERS;
                });
    }

    static List<Long> idsIn(String list) {
        return Arrays.stream(list.split("[, ]+"))
                .filter(id -> !id.isEmpty())
                .map(Long::parseUnsignedLong)
                .toList();
    }

    static String textOf(Collection<Long> ids) {
        return ids.stream().map(Long::toUnsignedString).collect(joining(", ", "[", "]"));
    }

    /** Returns whether the member has a state that can be trusted. */
    public boolean hasState() {
        return condition == Condition.SOUND;
    }

    public boolean differs() {
        return condition == Condition.DIFFERS;
    }

    long lastTerm() {
        return termAt(last);
    }

    /** Returns the term of an entry; 0 if the log has none there, or its term is not reported. */
    private long termAt(long index) {
        Map.Entry<Long, Long> begin = terms.floorEntry(index);
        return begin == null || index > last ? 0 : begin.getValue();
    }

    /** Returns whether this log, or its snapshot, has all entries that another member knows to be committed. */
    boolean hasCommitted(LogEnd other) {
        long term = termAt(other.commit);
        return other.commit == 0 || (term == 0 ? other.commit <= commit : term == other.termAt(other.commit));
    }

    /** Returns whether this log can bring another member up to date without a snapshot. */
    boolean reaches(LogEnd other) {
        return other.commit >= released || (termAt(released) != 0 && termAt(released) == other.termAt(released));
    }

    @Override
    public String toString() {
        return "released " + released + ", committed " + commit + ", last " + last + ", terms "
                + terms.entrySet().stream()
                        .map(begin -> begin.getValue() + "@" + begin.getKey())
                        .collect(joining(", ", "[", "]"))
                + ", " + members + ", committed " + committedMembers
                + (hasState() ? ", with" : differs() ? ", with differing" : ", without") + " state";
    }

    /** Returns the ids of all members that the log names as present or as committed, in ascending order. */
    public List<Long> memberIds() {
        return Stream.of(members, committedMembers)
                .flatMap(each -> Stream.of(each.voters(), each.outgoing(), each.learners()))
                .flatMap(Collection::stream)
                .distinct()
                .sorted()
                .toList();
    }
}
