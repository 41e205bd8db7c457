package dev.keelraft.host.internal.state;

import static dev.keelraft.host.internal.state.LogEnd.textOf;
import static java.util.Objects.requireNonNull;

import dev.keelraft.host.internal.threads.Ids;
import dev.keelraft.model.ConfChange;
import dev.keelraft.model.ConfChange.Change;
import dev.keelraft.model.ConfChange.ChangeType;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;

/**
 * Decides what a rescue does with one group. It looks only at the reports, so all remaining members decide the same.
 *
 * <p>One member continues its log, in a term above all others, and the rest follow. That log must have each entry that
 * a remaining member knows to be committed: such a member would never give the entry up. The log with the highest term
 * need not have them (figure 8 of the Raft paper).
 */
final class GroupRescue {
    /** What becomes of the group. */
    sealed interface Decision {}

    /** The group needs no rescue, or the remaining members do not belong to it. */
    record Unchanged(String why) implements Decision {}

    /** The group needs a rescue, and no log allows one. */
    record Impossible(String why) implements Decision {}

    /**
     * One member declares its log committed, and appends changes of the members.
     *
     * @param effect what that means, for the operator
     */
    record Rescued(long member, LogEnd log, List<ConfChange> changes, String effect) implements Decision {}

    private final long group;
    private final Set<Long> lost;
    private final Set<Long> reporting;

    /** By the members that have one. */
    private final Map<Long, LogEnd> logs = new TreeMap<>();

    /** Describes a group of which at least one report has a log. */
    GroupRescue(long group, Map<Long, LogEnds> reports, Set<Long> lost) {
        this.group = group;
        this.lost = lost;
        this.reporting = reports.keySet();
        reports.forEach((member, report) ->
                Optional.ofNullable(report.groups().get(group)).ifPresent(log -> logs.put(member, log)));
    }

    /**
     * Decides.
     *
     * @throws IllegalArgumentException if the group needs a rescue, and a report is missing
     */
    Decision decide() {
        if (logs.keySet().stream()
                .noneMatch(member -> log(member).members().all().contains(member))) {
            return new Unchanged("the members " + textOf(logs.keySet()) + " have a log, but do not belong to it");
        }
        List<Long> complete = bestFirst().stream()
                .filter(member -> logs.values().stream().allMatch(log(member)::hasCommitted))
                .toList();
        if (complete.isEmpty()) {
            return new Impossible("the members " + textOf(logs.keySet()) + " have committed different entries, so they"
                    + " have different histories. Name those as lost whose history you give up");
        }
        LogEnd best = log(complete.get(0));
        Optional<LogEnd> continued = canContinue(best)
                ? Optional.of(best)
                : winnerOver(complete.get(0))
                        .filter(complete::contains)
                        .map(this::log)
                        .filter(this::canContinue);
        if (continued.isPresent()) {
            List<Long> gone = goneFrom(continued.get());
            return new Unchanged("it has a majority; nothing changes"
                    + (gone.isEmpty() ? "" : ". Remove " + textOf(gone) + " with RaftGroup.remove"));
        }
        checkReports(best);
        // A sole voter that has lost its state cannot start, so it could not receive the rescue from another member.
        // It must write the rescue into its own log.
        Comparator<Long> strandedFirst = Comparator.comparing(member -> !isOnlyVoterWithoutState(member));
        for (long member : complete.stream().sorted(strandedFirst).toList()) {
            Optional<Long> withState = stateFor(member);
            if (withState.isPresent()) {
                checkReports(log(member));
                List<Long> rivals = rivalsOf(member);
                if (!rivals.isEmpty()) {
                    return new Impossible("a change of the members was in progress, so the members " + textOf(rivals)
                            + " could be elected without member " + Ids.text(member) + ", which has the best log."
                            + " Name " + textOf(rivals) + " as lost too, and replace them afterwards");
                }
                return rescue(member, withState.get());
            }
        }
        List<Long> without =
                logs.keySet().stream().filter(member -> !log(member).hasState()).toList();
        return new Impossible("the members " + textOf(without) + " have lost their state"
                + (without.stream().anyMatch(member -> log(member).differs()) ? ", or have one that differs" : "")
                + (without.size() == logs.size()
                        ? ", and no other member has it. Put a store back, or restore a backup"
                        : ", and the others lack committed entries that no log has any more. Put a store back, or"
                                + " name " + textOf(without) + " as lost, which gives up these entries"));
    }

    /**
     * Returns the voter with the best log, if it can be elected although a member without a vote has a longer one. The
     * end of that log is then overwritten, with any change of the members in it.
     */
    private Optional<Long> winnerOver(long owner) {
        return bestFirst().stream()
                .filter(member -> logs.values().stream()
                        .anyMatch(log -> log.committedMembers().votes(member)))
                .findFirst()
                .filter(rivalsOf(owner)::contains);
    }

    /** Returns the members that could win an election among the voters that they know, and so begin a second history. */
    private List<Long> rivalsOf(long owner) {
        return logs.keySet().stream()
                .filter(member -> member != owner && canWinWithout(owner, member))
                .toList();
    }

    private boolean canWinWithout(long owner, long candidate) {
        LogEnd.Members known = log(candidate).committedMembers();
        return log(candidate).hasState()
                && known.votes(candidate)
                && known.hasMajority(voter -> voter != owner
                        && logs.containsKey(voter)
                        && LogEnd.LENGTH.compare(log(voter), log(candidate)) <= 0);
    }

    private boolean isOnlyVoterWithoutState(long member) {
        return !log(member).hasState() && log(member).members().voters().equals(List.of(member));
    }

    private LogEnd log(long member) {
        return requireNonNull(logs.get(member));
    }

    /* Among equal logs a voter comes first, so that a learner or a replica gets no vote without need. */
    private List<Long> bestFirst() {
        return logs.keySet().stream()
                .sorted(Comparator.comparing(this::log, LogEnd.LENGTH)
                        .thenComparing(member -> log(member).hasState())
                        .thenComparing(member -> log(member).members().voters().contains(member))
                        .reversed())
                .toList();
    }

    /** Returns whether a member is not lost, and has not reported that it has no log: it may have deleted the group. */
    private boolean remains(long member) {
        return !lost.contains(member) && (logs.containsKey(member) || !reporting.contains(member));
    }

    private List<Long> goneFrom(LogEnd log) {
        return log.members().all().stream()
                .filter(member -> lost.contains(member)
                        || (!remains(member) && !log.members().learners().contains(member)))
                .toList();
    }

    /* The group elects with the committed members, and then has those at the end of the log. */
    private boolean canContinue(LogEnd best) {
        return best.members().hasMajority(this::remains)
                && best.committedMembers().hasMajority(this::remains)
                && best.members().voters().stream()
                        .anyMatch(voter -> remains(voter) && (!logs.containsKey(voter) || canServe(voter)));
    }

    /* A member without its state may be the only one that can be elected, and cannot send a snapshot. */
    private boolean canServe(long voter) {
        long first = bestFirst().stream()
                .filter(member -> log(member).members().voters().contains(member))
                .findFirst()
                .orElse(voter);
        return log(voter).hasState() && (log(first).hasState() || log(first).reaches(log(voter)));
    }

    private void checkReports(LogEnd log) {
        List<Long> silent = log.members().all().stream()
                .filter(member -> !lost.contains(member) && !reporting.contains(member))
                .toList();
        if (!silent.isEmpty()) {
            throw new IllegalArgumentException(
                    "group " + group + " needs the Rescue.report of the members " + textOf(silent)
                            + ", to find the best log. Stop them and pass their reports, or name them as lost");
        }
    }

    /** Returns a member that has the state if a log is continued: its owner, or one that this log can reach. */
    private Optional<Long> stateFor(long owner) {
        LogEnd log = log(owner);
        return log.hasState()
                ? Optional.of(owner)
                : bestFirst().stream()
                        .filter(member -> log(member).hasState() && log.reaches(log(member)))
                        .min(Comparator.comparing(
                                member -> !log.members().voters().contains(member)));
    }

    /* The owner of the log may be a learner, or may have been removed. But it must lead, to send its entries. */
    private Rescued rescue(long owner, long withState) {
        LogEnd log = log(owner);
        List<ConfChange> changes = new ArrayList<>();
        if (!log.members().outgoing().isEmpty()) {
            changes.add(ConfChange.leave());
        }
        Set<Long> voters = new TreeSet<>(log.members().voters());
        for (long needed : List.of(owner, withState)) {
            if (voters.add(needed)) {
                changes.add(ConfChange.of(new Change(ChangeType.ADD_VOTER, needed)));
            }
        }
        List<Long> gone = goneFrom(log);
        gone.forEach(voters::remove);
        gone.forEach(member -> changes.add(ConfChange.of(new Change(ChangeType.REMOVE, member))));
        List<Long> withoutLog =
                gone.stream().filter(member -> !lost.contains(member)).toList();
        return new Rescued(
                owner,
                log,
                changes,
                "The voters " + textOf(log.committedMembers().voters()) + " become " + textOf(voters) + ". The last "
                        + (log.last() - log.commit()) + " entries take effect, although they may not be committed;"
                        + " those after entry " + log.last() + " of the log are lost"
                        + (log.members().all().contains(owner)
                                ? ""
                                : ". Member " + Ids.text(owner) + " is not a member in its own log, and becomes one")
                        + (owner == withState
                                ? ""
                                : ". Member " + Ids.text(owner)
                                        + (log.differs()
                                                ? " differs, so replace it afterwards. The state is that of member "
                                                : " has lost its state, and gets that of member ")
                                        + Ids.text(withState))
                        + (withoutLog.isEmpty()
                                ? ""
                                : ". The members " + textOf(withoutLog) + " have no usable log, and are removed"));
    }
}
