package dev.keelraft.testkit;

import java.util.List;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/** Thrown when a run violates a rule of Raft, of the kernel's contract, or of what clients may see. */
public final class Violation extends RuntimeException {
    private static final long serialVersionUID = 1L;

    /** The duties that are named because an answer differs from that of a replay. A clock has the same effect. */
    private static final List<Duty> JUDGED_BY_ANSWERS =
            List.of(Duty.WHOLE_SNAPSHOT, Duty.READ_AT_INDEX, Duty.ANSWER_WHEN_APPLIED);

    private final Rule rule;
    private @Nullable Duty duty;
    private String promise = "";

    /** The checked rules. */
    public enum Rule {
        /**
         * A term has at most one leader (paper, figure 3): a voter, elected by a majority whose logs are not more up to
         * date than its own.
         */
        ELECTION_SAFETY,
        /** If two logs contain an entry with the same index and term, they are equal up to this entry. */
        LOG_MATCHING,
        /** Every leader of a later term has all committed entries. */
        LEADER_COMPLETENESS,
        /** All members apply the same entry at each index, once and in order. Their state machines agree with a replay of the log. */
        STATE_MACHINE_SAFETY,
        /** A committed entry is durable on a majority, and an entry of the leader's own term has committed it. */
        COMMITTED_ON_A_QUORUM,
        /** Terms, votes and commit indexes never go back, even through restarts. */
        MONOTONY,
        /** Votes, vote requests and acknowledgements are sent only when the state that they guarantee is durable. */
        DURABLE_BEFORE_PROMISED,
        /** After a crash a log contains what was synced, perhaps some of what was appended later, and nothing else. */
        LOG_RECOVERY,
        /** All members have the same sequence of configurations, and each shares a majority with the next. */
        MEMBERSHIP,
        /** A node does not fail unless its disk was replaced or damaged. */
        NO_FAILURE,
        /**
         * What a leader sends is bounded by what a follower lacks, and by the limits of its host. A leader's view of its
         * peers is consistent.
         */
        BOUNDED_FLOW,
        /**
         * Clients see one register for each key, and each command takes effect once; the answers of a user's service fit a
         * replay of the log. Reads are answered only by a valid
         * leader, and see everything that was committed when they were requested.
         */
        LINEARIZABILITY,
        /**
         * While a majority is healthy, the group commits and answers reads. When all faults are over, the group also
         * brings all members up to date, finishes all open work, and does what it is told. A leader steps down when no
         * majority answers it, and only then.
         */
        LIVENESS,
        /** A host keeps its own promises. The message names the one that it has reported with {@link Site#violated}. */
        HOST_PROMISE
    }

    Violation(Rule rule, String text) {
        this(rule, text, (Throwable) null);
    }

    Violation(Rule rule, String text, Duty duty) {
        this(rule, text + ". " + duty.text());
        this.duty = duty;
    }

    Violation(Rule rule, String text, @Nullable Throwable cause) {
        super(rule + ": " + text, cause);
        this.rule = rule;
    }

    static Violation ofPromise(String promise, String text) {
        Violation violation = new Violation(Rule.HOST_PROMISE, promise + ": " + text);
        violation.promise = promise;
        return violation;
    }

    boolean namesDuty() {
        return duty != null;
    }

    /** Returns whether another violation has the same rule, and names the same duty or promise. */
    boolean isLike(Violation other) {
        return rule == other.rule && duty == other.duty && promise.equals(other.promise);
    }

    /** Returns this violation with its likely cause, before the lines with the members' states. */
    Violation explained(String explanation) {
        String text = String.valueOf(getMessage()).substring((rule + ": ").length());
        int end = (text + System.lineSeparator()).indexOf(System.lineSeparator());
        Violation explained =
                new Violation(rule, text.substring(0, end) + ". " + explanation + text.substring(end), getCause());
        explained.setStackTrace(getStackTrace());
        return explained;
    }

    /** Returns whether the same run has ended alike. Only answers must have equal texts: others can name an object's hash. */
    boolean isRepeatedBy(Violation other) {
        return duty == null || !JUDGED_BY_ANSWERS.contains(duty) || Objects.equals(getMessage(), other.getMessage());
    }

    /** Returns this violation for calls that have given another result later. A wrong answer then proves no other fault. */
    Violation unrepeatable() {
        String text = String.valueOf(getMessage()).substring((rule + ": ").length());
        String cause = "The same calls gave another result later. " + Duty.DETERMINISM.text();
        for (Duty blamed : JUDGED_BY_ANSWERS) {
            if (duty == null || duty == blamed) {
                text = text.replace(blamed.text(), cause);
            }
        }
        return new Violation(rule, text, getCause());
    }

    /** Returns the violated rule. */
    public Rule rule() {
        return rule;
    }
}
