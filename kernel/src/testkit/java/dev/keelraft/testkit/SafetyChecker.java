package dev.keelraft.testkit;

import dev.keelraft.Applied;
import dev.keelraft.Ready;
import dev.keelraft.Status;
import dev.keelraft.Storage;
import dev.keelraft.model.Body;
import dev.keelraft.model.ConfChange;
import dev.keelraft.model.ConfState;
import dev.keelraft.model.Entry;
import dev.keelraft.model.Message;
import dev.keelraft.model.MessageType;
import dev.keelraft.model.NodeId;
import dev.keelraft.model.Snapshot;
import dev.keelraft.testkit.Violation.Rule;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;

/**
 * Checks the safety rules of Raft (paper, figure 3) at every step, over the whole history of a group. It observes what
 * hosts send, store and apply, and does not rely on what nodes report about themselves.
 */
final class SafetyChecker {
    /** Also the members that have left. A leader that has not applied their removal still counts their acknowledgements. */
    private final Set<SimulatedMember> everyMember = new HashSet<>();

    private final SimulatedCluster cluster;

    /** The leader of each term: the member that has sent something as its leader. */
    private final Map<Long, Long> leaders = new HashMap<>();

    private long newestTerm;

    /** The entries of each term, ordered by index, without gaps: a single leader has written them. */
    private final Map<Long, TermLog> terms = new HashMap<>();

    /** The committed entries, from index 1 on, and the term in which each commit was first seen. */
    private final List<Entry> decided = new ArrayList<>();

    private final List<Long> decidedIn = new ArrayList<>();

    private final ConfigurationHistory configurations;

    /** The highest commit index that any member has stated, even if the entry was not seen yet. */
    private long claimed;

    private final Map<Long, Progress> progress = new HashMap<>();
    private final Map<Long, byte[]> snapshots = new HashMap<>();
    private final ConfState founding;
    private final int founders;
    private long elections;
    private final ElectionChecker electionChecker;
    private final ReadChecker readChecker;

    private record TermLog(long first, long termBefore, List<Entry> entries) {
        long end() {
            return first + entries.size();
        }
    }

    /** The observations of one member's host. */
    final class Progress {
        /** The log was compared with {@link #decided} up to this index. */
        private long compared;

        private long committed;
        private long applied;
        private long restored;
        private long knownSnapshot;
        private ConfState members = ConfState.EMPTY;

        /** The previous configuration: an entry that was committed under it may be observed only now. */
        private ConfState before = ConfState.EMPTY;

        /** The index and the term of the newest configuration change that the member has sent as a leader. */
        private long newestChange;

        private long newestChangeTerm;

        /**
         * The last index when the member, as a leader, applied its own removal. In this term it may add nothing after
         * this index, except a change that leaves a joint configuration.
         */
        private long closedAt = Long.MAX_VALUE;

        private long closedTerm;

        /** Returns the index of the last snapshot that the member has restored, or 0. */
        long restored() {
            return restored;
        }

        long applied() {
            return applied;
        }

        /**
         * Returns the configuration that the host knows, and the previous one, which its node may have used a moment
         * ago.
         */
        List<ConfState> known() {
            return List.of(members.isEmpty() ? founding : members, before.isEmpty() ? founding : before);
        }
    }

    SafetyChecker(SimulatedCluster cluster, ConfState founders) {
        this.cluster = cluster;
        this.electionChecker = new ElectionChecker(cluster);
        this.readChecker = new ReadChecker(cluster);
        this.founders = cluster.setup().bootstrapEntries();
        this.founding = founders;
        this.configurations = new ConfigurationHistory(cluster, founders);
        // The founders start with the entries that add them, which are committed from the start.
        this.claimed = this.founders;
    }

    long elections() {
        return elections;
    }

    long newestTerm() {
        return newestTerm;
    }

    long decidedIndex() {
        return decided.size();
    }

    /** Returns the committed entry at an index. */
    Entry decided(long index) {
        return decided.get((int) index - 1);
    }

    ReadChecker readChecker() {
        return readChecker;
    }

    long leaderOf(long term) {
        return leaders.getOrDefault(term, NodeId.NONE);
    }

    ConfState newestConfiguration() {
        return configurations.newest();
    }

    ConfigurationHistory configurations() {
        return configurations;
    }

    /** Returns what was observed of a member. */
    Progress progress(SimulatedMember member) {
        Progress known = progress.get(member.id());
        return known != null ? known : progress.computeIfAbsent(member.id(), id -> new Progress());
    }

    // ---------------------------------------------------------------- messages

    /** Records a message that a node is about to receive. */
    void hears(SimulatedMember member, Message message) {
        electionChecker.hears(member, message, progress(member));
    }

    void leaves(SimulatedMember member, Message message) {
        MessageType type = message.type();
        if (type == MessageType.APPEND || type == MessageType.HEARTBEAT || type == MessageType.INSTALL_SNAPSHOT) {
            leads(member, message.term());
            long commit = 0;
            if (message.body() instanceof Body.Append append) {
                commit = append.commit();
                checkTermOfCommit(member, message, append);
                checkChanges(member, message, append);
            } else if (message.body() instanceof Body.Heartbeat heartbeat) {
                commit = heartbeat.commit();
            }
            commits(member, commit, message.term());
            if (type == MessageType.INSTALL_SNAPSHOT) {
                cluster.snapshotChecker().sends(member, message);
            }
        } else if (type == MessageType.TIMEOUT_NOW) {
            cluster.coverage().count(Coverage.Seen.TRANSFER_STARTED);
        } else if (message.body() instanceof Body.Vote request) {
            claimed = Math.max(claimed, request.commit());
        } else if (message.body() instanceof Body.VoteResponse answer) {
            claimed = Math.max(claimed, answer.commit());
        }
        electionChecker.leaves(member, message, progress(member));
        cluster.commitChecker().leaves(member, message);
        readChecker.leaves(member, message);
        cluster.trace().sent(message);
    }

    /*
     * The member that first states a commit index has counted the acknowledgements itself, and may count only for
     * entries of its own term (paper, figure 8).
     */
    private void checkTermOfCommit(SimulatedMember member, Message message, Body.Append append) {
        Storage log = member.expectedLog().written();
        if (append.commit() > claimed
                && append.commit() <= log.lastIndex()
                && append.commit() >= log.firstIndex()
                && log.term(append.commit()) != message.term()
                && !countedFurther(member, append.commit(), message.term())) {
            throw new Violation(
                    Rule.COMMITTED_ON_A_QUORUM,
                    "node " + member.id() + ", the leader of term " + message.term()
                            + ", commits an entry of another term by counting: "
                            + MemoryLogs.entry(log, append.commit()));
        }
    }

    /* To a member that loses its vote, a leader sends a lower commit index than its own. */
    private boolean countedFurther(SimulatedMember member, long told, long term) {
        Optional<Status> status = member.status();
        if (status.isEmpty()) {
            return true; // Its host has queued the question.
        }
        long counted = status.get().hardState().commit();
        // The followers can be a quorum before the leader has written the entry.
        TermLog written = terms.get(term);
        return counted > told && written != null && counted >= written.first() && counted < written.end();
    }

    /*
     * A leader may append a configuration change only after it has applied all earlier ones. A removed leader may
     * append only a change that leaves a joint configuration.
     */
    private void checkChanges(SimulatedMember member, Message message, Body.Append append) {
        Progress of = progress(member);
        for (Entry entry : append.entries()) {
            if (entry.term() != message.term()) {
                continue;
            }
            if (of.closedTerm == entry.term() && entry.index() > of.closedAt && !leavesJoint(entry)) {
                throw new Violation(
                        Rule.MEMBERSHIP,
                        "node " + member.id() + " was removed and still leads, and has added " + entry + " after index "
                                + of.closedAt);
            }
            boolean isNew = of.newestChangeTerm != entry.term() || entry.index() > of.newestChange;
            if (entry.type().isConfChange() && isNew) {
                checkNoPendingChange(member, entry);
                of.newestChange = entry.index();
                of.newestChangeTerm = entry.term();
            }
        }
    }

    /** Returns whether an entry leaves a joint configuration: a removed leader may add only this. */
    private static boolean leavesJoint(Entry entry) {
        return entry.type().isConfChange()
                && ConfChange.decode(entry).filter(ConfChange::isLeave).isPresent();
    }

    private void checkNoPendingChange(SimulatedMember member, Entry change) {
        Progress of = progress(member);
        Storage log = member.expectedLog().written();
        boolean isOwnPending = of.newestChangeTerm == change.term() && of.newestChange > of.applied;
        boolean isPending = isOwnPending;
        for (long i = Math.max(log.firstIndex(), of.applied + 1); i <= log.lastIndex() && i < change.index(); i++) {
            isPending |= MemoryLogs.entry(log, i).type().isConfChange();
        }
        if (isPending) {
            throw new Violation(
                    Rule.MEMBERSHIP,
                    "node " + member.id() + " has proposed " + change
                            + " before it applied an earlier change; applied index " + of.applied);
        }
    }

    private void leads(SimulatedMember member, long term) {
        Long known = leaders.putIfAbsent(term, member.id());
        if (known != null && known != member.id()) {
            throw new Violation(
                    Rule.ELECTION_SAFETY, "nodes " + known + " and " + member.id() + " both lead term " + term);
        }
        if (known != null) {
            if (term < newestTerm) {
                cluster.coverage().count(Coverage.Seen.TWO_LEADERS);
            }
            return;
        }
        electionChecker.leads(member, term, progress(member));
        elections++;
        cluster.coverage().count(Coverage.Seen.ELECTION);
        cluster.trace().leads(member.id(), term);
        if (term > newestTerm + 1 && newestTerm > 0) {
            cluster.coverage().count(Coverage.Seen.TERM_WITHOUT_LEADER);
        }
        newestTerm = Math.max(newestTerm, term);
        cluster.queue().in(0, () -> cluster.operator().doubt(member.id()));
        cluster.aimedFaults().elected(member);
        Storage log = member.expectedLog().written();
        for (int i = decided.size() - 1; i >= 0 && i + 1 >= log.firstIndex(); i--) {
            if (decidedIn.get(i) < term && !MemoryLogs.holds(log, decided.get(i))) {
                throw new Violation(
                        Rule.LEADER_COMPLETENESS,
                        "node " + member.id() + " leads term " + term + ", but lacks " + named(decided.get(i))
                                + ", which was committed in term " + decidedIn.get(i));
            }
        }
    }

    /** Also gives an entry the name that it has in the picture of the logs. */
    private String named(Entry entry) {
        String name = MessageText.of(
                entry,
                cluster.serviceChecker().hasRegisters(),
                cluster.options().names());
        return name.isEmpty() ? entry.toString() : name + " (" + entry + ")";
    }

    // ---------------------------------------------------------------- logs

    /** Checks a Ready that a member is about to append. */
    void appends(SimulatedMember member, Ready ready) {
        electionChecker.stores(member, ready.hardState(), progress(member));
        Snapshot snapshot = ready.snapshot();
        Storage log = member.expectedLog().written();
        if (snapshot.index() > log.snapshot().index()
                && snapshot.index() <= log.lastIndex()
                && log.term(snapshot.index()) == snapshot.term()) {
            throw new Violation(
                    Rule.LEADER_COMPLETENESS,
                    "node " + member.id() + " installs " + snapshot
                            + ", which matches its log, and loses the later entries up to index " + log.lastIndex());
        }
        if (!ready.entries().isEmpty()) {
            long first = ready.entries().get(0).index();
            if (first <= member.expectedLog().written().lastIndex()) {
                cluster.coverage().count(Coverage.Seen.CONFLICT);
            }
            Progress of = progress(member);
            of.compared = Math.min(of.compared, first - 1);
        }
    }

    /** Checks a Ready that a member has appended. */
    void stored(SimulatedMember member, Ready ready) {
        List<Entry> entries = ready.entries();
        Snapshot snapshot = ready.snapshot();
        Storage log = member.expectedLog().written();
        if (!snapshot.isNone()) {
            installed(member, snapshot);
        }
        for (int i = 0; i < entries.size(); i++) {
            Entry entry = entries.get(i);
            long termBefore = i > 0 ? entries.get(i - 1).term() : log.term(entry.index() - 1);
            matches(member, entry, termBefore);
        }
        if (!ready.hardState().isEmpty()) {
            if (ready.hardState().commit() > log.lastIndex()) {
                throw new Violation(
                        Rule.DURABLE_BEFORE_PROMISED,
                        "node " + member.id() + " stores commit index "
                                + ready.hardState().commit() + ", but its log ends at " + log.lastIndex(),
                        Duty.STORE_IN_ORDER);
            }
            cluster.commitChecker().stores(member, ready.hardState());
            commits(
                    member,
                    ready.hardState().commit(),
                    Math.max(ready.hardState().term(), newestTermOf(entries)));
        } else {
            commits(member, 0, log.hardState().term());
        }
    }

    private static long newestTermOf(List<Entry> entries) {
        return entries.isEmpty() ? 0 : entries.get(entries.size() - 1).term();
    }

    private void matches(SimulatedMember member, Entry entry, long termBefore) {
        TermLog known =
                terms.computeIfAbsent(entry.term(), term -> new TermLog(entry.index(), termBefore, new ArrayList<>()));
        int place = (int) (entry.index() - known.first);
        if (place == known.entries.size()) {
            known.entries.add(entry);
        } else if (place < 0 || place > known.entries.size()) {
            throw new Violation(
                    Rule.LOG_MATCHING,
                    "node " + member.id() + " has " + entry + ", but the entries of this term have the indexes "
                            + known.first + " to " + (known.end() - 1));
        }
        Entry same = known.entries.get(place);
        long sameBefore = place == 0 ? known.termBefore : entry.term();
        if (!same.equals(entry) || sameBefore != termBefore) {
            throw new Violation(
                    Rule.LOG_MATCHING,
                    "node " + member.id() + " has " + entry + " after an entry of term " + termBefore
                            + ", but other nodes have " + same + " after an entry of term " + sameBefore);
        }
    }

    private void installed(SimulatedMember member, Snapshot snapshot) {
        cluster.coverage().count(Coverage.Seen.SNAPSHOT_INSTALLED);
        Progress of = progress(member);
        if (snapshot.index() > decided.size()) {
            throw new Violation(
                    Rule.STATE_MACHINE_SAFETY,
                    "node " + member.id() + " installs a snapshot of uncommitted entries: " + snapshot);
        }
        if (member.expectedLog().durable().lastIndex() > of.committed) {
            cluster.coverage().count(Coverage.Seen.SNAPSHOT_OVER_CONFLICT);
        }
        of.compared = Math.max(of.compared, snapshot.index());
    }

    // ---------------------------------------------------------------- commits

    /** Records the commit index of a member, and compares the entries up to it with those of the others. */
    private void commits(SimulatedMember member, long index, long term) {
        Progress of = progress(member);
        of.committed = Math.max(of.committed, index);
        claimed = Math.max(claimed, index);
        Storage log = member.expectedLog().written();
        long end = Math.min(of.committed, log.lastIndex());
        of.compared = Math.max(of.compared, log.firstIndex() - 1);
        boolean isNews = end > decided.size();
        while (of.compared < end) {
            long next = of.compared + 1;
            decide(member, MemoryLogs.entry(log, next), term);
            of.compared = next;
        }
        if (isNews) {
            checkQuorum(member, decided.get(decided.size() - 1));
        }
    }

    private void decide(SimulatedMember member, Entry entry, long term) {
        if (entry.index() > decided.size()) {
            decided.add(entry);
            decidedIn.add(term);
            cluster.trace().committed(member.id(), entry.index());
        } else if (!decided(entry.index()).equals(entry)) {
            throw new Violation(
                    Rule.STATE_MACHINE_SAFETY,
                    "node " + member.id() + " has committed " + entry + ", but other nodes have committed "
                            + decided(entry.index()));
        }
    }

    /* The member that first shows a commit has counted it, under the configuration that it has applied. */
    private void checkQuorum(SimulatedMember member, Entry newest) {
        if (!mayCount(member, newest)) {
            throw new Violation(
                    Rule.COMMITTED_ON_A_QUORUM,
                    "node " + member.id() + " has committed " + newest + ", which is not durable on a majority of "
                            + progress(member).members,
                    Duty.KEEP_WHAT_IS_DURABLE);
        }
    }

    private boolean mayCount(SimulatedMember member, Entry entry) {
        return entry.index() <= founders
                || progress(member).known().stream().anyMatch(members -> isOnQuorum(members, entry))
                || configurations.holdsOfRecent(members -> isOnQuorum(members, entry));
    }

    private boolean isOnQuorum(ConfState members, Entry entry) {
        Set<Long> holders = new HashSet<>();
        everyMember.addAll(cluster.members().values());
        for (SimulatedMember member : everyMember) {
            if (member.expectedLog().isDurableOnAnyDisk(entry)) {
                holders.add(member.id());
            }
        }
        return Members.isQuorum(members, holders);
    }

    /** Records a sync in the trace; there is nothing to check. */
    void synced(SimulatedMember member) {
        // A host may restore its state beside the further writes. Its node then already acts on the snapshot's members.
        Snapshot snapshot = member.expectedLog().written().snapshot();
        if (!member.hasPlainLoop() && snapshot.index() > progress(member).applied) {
            knownFrom(progress(member), snapshot);
        }
        cluster.trace().synced(member.id(), member.expectedLog().durable().lastIndex());
    }

    // ---------------------------------------------------------------- state machines

    void applied(SimulatedMember member, Entry entry) {
        Progress of = progress(member);
        if (entry.index() != of.applied + 1) {
            throw new Violation(
                    Rule.STATE_MACHINE_SAFETY,
                    "node " + member.id() + " applies " + entry + " after index " + of.applied,
                    Duty.APPLY_ONCE);
        }
        if (entry.index() > decided.size() || !decided(entry.index()).equals(entry)) {
            // The node may return a committed entry before its Ready is written; then the entry must equal the one that
            // will be written.
            if (entry.index() <= decided.size()) {
                Entry committed = decided(entry.index());
                String text = "node " + member.id() + " applies " + entry + ", but the committed entry is " + committed;
                // A later leader has replaced this entry, and the node has still read it from its log.
                throw entry.term() < committed.term()
                        ? new Violation(Rule.STATE_MACHINE_SAFETY, text, Duty.TRUNCATE_SUFFIX)
                        : new Violation(Rule.STATE_MACHINE_SAFETY, text);
            }
            of.committed = Math.max(of.committed, entry.index());
            commits(
                    member,
                    entry.index(),
                    member.expectedLog().written().hardState().term());
            if (entry.index() == decided.size() + 1
                    && leaderOf(entry.term()) == member.id()
                    && mayCount(member, entry)) {
                // With applyBeforeSync, a leader applies what only its followers have written.
                decide(member, entry, entry.term());
                cluster.coverage().count(Situation.APPLIED_BEFORE_OWN_WRITE);
            }
            if (entry.index() > decided.size()) {
                throw new Violation(
                        Rule.STATE_MACHINE_SAFETY,
                        "node " + member.id() + " applies " + entry + ", which is not committed",
                        Duty.APPLY_ONLY_COMMITTED);
            }
        }
        of.applied = entry.index();
        cluster.trace().applied(member.id(), entry.index());
    }

    void restored(SimulatedMember member, Snapshot snapshot) {
        Progress of = progress(member);
        of.applied = snapshot.index();
        of.restored = snapshot.index();
        knownFrom(of, snapshot);
        configurations.check(member, snapshot);
    }

    private static void knownFrom(Progress of, Snapshot snapshot) {
        if (of.knownSnapshot != snapshot.index()) {
            of.knownSnapshot = snapshot.index();
            known(of, snapshot.confState());
        }
    }

    /** Resets what was observed of a member that starts. */
    void started(SimulatedMember member) {
        Progress of = progress(member);
        Applied start =
                cluster.unloggedFounders().appliedAtStart(member.expectedLog().written());
        of.applied = start.index();
        of.compared = 0;
        of.knownSnapshot = 0;
        of.committed = 0;
        of.members = start.confState();
        of.before = of.members;
        of.newestChange = 0;
        of.closedTerm = 0;
        readChecker.restarted(member);
        electionChecker.started(member);
        cluster.commitChecker().started(member, founding.voters().contains(member.id()) ? founders : 0);
    }

    /** Checks that all snapshots at the same index are equal. */
    void snapshot(Snapshot snapshot) {
        SimulationOptions options = cluster.options();
        if (options.hasOwnHosts()
                || options.service().isPresent()
                || options.machines().isPresent()) {
            return; // A user's snapshots may have any format.
        }
        if (snapshot.index() < founders) {
            // The data may list the members. A founder knows them all at once, but one by one after a restart.
            return;
        }
        byte[] known = snapshots.putIfAbsent(snapshot.index(), snapshot.data());
        if (known != null && !Arrays.equals(known, snapshot.data())) {
            throw new Violation(
                    Rule.STATE_MACHINE_SAFETY,
                    "the state machines of two members differ at index " + snapshot.index(),
                    Duty.CAPTURE_AT_INDEX);
        }
    }

    // ---------------------------------------------------------------- members

    /** Records that a leader has applied its own removal and continues to lead, as configured. */
    void closed(SimulatedMember member, long term, long lastIndex) {
        Progress of = progress(member);
        of.closedTerm = term;
        of.closedAt = lastIndex;
    }

    void configured(SimulatedMember member, long index, ConfState members) {
        Progress of = progress(member);
        known(of, members);
        cluster.leaderChecker().configured(member, of.before, members);
        member.flowChecker().configured(index, of.before, members);
        cluster.removals().configured(member, members);
        if (index <= founders) {
            // The first entries add the founders one by one. A founder that restarts with an empty disk applies them
            // again.
            return;
        }
        configurations.follow(member, index, members);
    }

    private static void known(Progress of, ConfState members) {
        of.before = of.members.isEmpty() ? members : of.members;
        of.members = members;
    }
}
