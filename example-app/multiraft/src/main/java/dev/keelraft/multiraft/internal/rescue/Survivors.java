package dev.keelraft.multiraft.internal.rescue;

import dev.keelraft.multiraft.internal.model.Ids;
import dev.keelraft.multiraft.internal.rescue.Survey.Log;
import dev.keelraft.multiraft.internal.rescue.Survey.Voters;
import java.util.Comparator;
import java.util.List;
import java.util.Set;

/**
 * The remaining members of one group, and the rules of {@code kernel/docs/rescue.md} for them.
 *
 * @param stores all remaining stores, also those without a member of this group
 */
public record Survivors(List<Log> logs, Set<Long> stores) {
    private static final Comparator<Log> UP_TO_DATE =
            Comparator.comparingLong(Log::lastTerm).thenComparingLong(Log::lastIndex);

    /** Returns whether a member can win an election, and then commit its whole log. */
    public boolean haveMajority() {
        return logs.stream().anyMatch(this::canLead) || isBeingCreated();
    }

    /** Returns whether the group has had no leader, and the stores of a majority remain. They may still create their members. */
    private boolean isBeingCreated() {
        return logs.stream()
                .allMatch(log -> log.lastTerm() == 1
                        && log.configurations().get(0).haveQuorum(voter -> stores.contains(Ids.store(voter))));
    }

    private boolean canLead(Log candidate) {
        // A change in a log proves that the change before it is committed.
        List<Voters> all = candidate.configurations();
        Voters committed = all.get(Math.max(0, all.size() - 2));
        return committed.contains(candidate.member())
                && committed.haveQuorum(voter ->
                        logs.stream().anyMatch(log -> log.member() == voter && UP_TO_DATE.compare(log, candidate) <= 0))
                && all.get(all.size() - 1).haveQuorum(voter -> logs.stream().anyMatch(log -> log.member() == voter));
    }

    /**
     * Refuses a majority that lacks a committed entry, which only older copies of directories can. It could elect a leader
     * with another history. The entries of the first term need no majority: they create the group.
     */
    void refuseForgetfulMajority() {
        for (Log knowing : logs) {
            List<Long> lacking = logs.stream()
                    .filter(log -> log.commit() <= knowing.commit() && !log.hasCommitOf(knowing))
                    .map(Log::member)
                    .toList();
            if (knowing.commitTerm() > 1 && knowing.configurations().getFirst().haveQuorum(lacking::contains)) {
                throw new IllegalArgumentException("the processes "
                        + lacking.stream().map(Ids::process).sorted().toList() + " are a majority of group "
                        + knowing.group() + ", but lack writes that process " + Ids.process(knowing.member())
                        + " has committed. So their directories are older copies. Begin again with an empty folder. Name them"
                        + " as lost, which gives up each group that only they have. Or name that process as lost, which"
                        + " gives up its writes");
            }
        }
    }

    /** Returns the log to continue. A log can have the highest last term, and lack a committed entry (paper, figure 8). */
    public Log best() {
        Log mostCommitted = logs.stream()
                .max(Comparator.comparingLong(Log::commitTerm).thenComparingLong(Log::commit))
                .orElseThrow();
        return logs.stream()
                .filter(log -> log.hasCommitOf(mostCommitted))
                .max(UP_TO_DATE.thenComparing(log -> rivalsOf(log).isEmpty()).thenComparingLong(log -> -log.member()))
                .orElseThrow();
    }

    /**
     * Returns the processes whose members could be elected without the chosen one. A voter that its store lacks counts
     * too, because a candidate's request starts it.
     */
    public List<Integer> rivalsOf(Log chosen) {
        return logs.stream()
                .filter(log -> log.member() != chosen.member())
                .filter(log -> log.configurations().stream()
                        .filter(voters -> voters.contains(log.member()))
                        .anyMatch(voters -> voters.haveQuorum(
                                voter -> voter != chosen.member() && stores.contains(Ids.store(voter)))))
                .map(log -> Ids.process(log.member()))
                .sorted()
                .toList();
    }

    public long highestSerial() {
        return logs.stream().mapToLong(Log::highestSerial).max().orElseThrow();
    }
}
