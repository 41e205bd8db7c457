package dev.keelraft.testkit;

import java.util.ArrayList;
import java.util.List;

/**
 * Counts how often each fault and each interesting state occurred. What never occurred was not tested, even if no run
 * failed.
 */
/* Ordinals are stable within one run, which is enough for counters. */
@SuppressWarnings("EnumOrdinal")
public final class Coverage {
    /** States that long simulations should reach. */
    public enum Seen {
        /** A leader was elected. */
        ELECTION,
        /** A term ended without a leader: votes were split or lost. */
        TERM_WITHOUT_LEADER,
        /** A new leader was elected while the previous one still acted as leader. */
        TWO_LEADERS,
        /** A message was lost. */
        LOST,
        /** A message arrived twice. */
        DUPLICATED,
        /** A message overtook an earlier message on the same link. */
        OVERTAKEN,
        /** An old message was repeated. */
        REPLAYED,
        /** A message arrived after its receiver had restarted. */
        ARRIVED_IN_A_LATER_LIFE,
        /** An append was rejected. */
        APPEND_REJECTED,
        /** Entries of a log were replaced. */
        CONFLICT,
        /** A snapshot was sent. */
        SNAPSHOT_SENT,
        /** A snapshot was installed. */
        SNAPSHOT_INSTALLED,
        /** A snapshot was installed over entries that conflicted with the leader's log. */
        SNAPSHOT_OVER_CONFLICT,
        /** A member saved a snapshot of its own state machine. */
        SNAPSHOT_SAVED,
        /** A crash lost Readys that were appended but not synced. */
        UNSYNCED_LOST,
        /** Readys that were appended but not synced survived a crash. */
        UNSYNCED_SURVIVED,
        /** A member crashed between an append and its sync. */
        CRASH_BETWEEN_APPEND_AND_SYNC,
        /** Power was lost during a disk operation. */
        POWER_LOST_IN_OPERATION,
        /** A log failed because its disk did. */
        LOG_FAILED,
        /** A Ready or a snapshot had to wait because the disk was full. */
        NO_ROOM,
        /** A leader crashed. */
        LEADER_CRASHED,
        /** A leader was paused. */
        LEADER_PAUSED,
        /** The disk of a leader stalled. */
        LEADER_STALLED,
        /** A candidate crashed. */
        CANDIDATE_CRASHED,
        /** A joint configuration was entered. */
        JOINT_ENTERED,
        /** A joint configuration was left. */
        JOINT_LEFT,
        /** A crash or a partition occurred in a joint configuration. */
        FAULT_WHILE_JOINT,
        /** A leader was removed. */
        LEADER_REMOVED,
        /** A leader was removed through a joint configuration. */
        LEADER_REMOVED_IN_JOINT,
        /** A learner became a voter. */
        PROMOTED,
        /** A voter became a learner. */
        DEMOTED,
        /** A new member joined. */
        JOINED,
        /** A configuration change was refused. */
        CHANGE_REFUSED,
        /** A leadership transfer was started. */
        TRANSFER_STARTED,
        /** A leadership transfer was requested and did not succeed. */
        TRANSFER_LOST,
        /** A member with another disk was added to the group again. */
        NEW_INCARNATION,
        /** A node stopped because its log lacks acknowledged entries; its disk had been replaced. */
        LOSS_NOTICED,
        /** A client retried a command. */
        RETRIED,
        /** A client operation was answered. */
        READ,
        /** The group had a single voter. */
        SINGLE_VOTER
    }

    private final long[] faults = new long[Fault.Kind.values().length];
    private final long[] seen = new long[Seen.values().length];
    private final long[] situations = new long[Situation.values().length];

    void count(Situation situation) {
        situations[situation.ordinal()]++;
    }

    void count(Fault.Kind kind) {
        faults[kind.ordinal()]++;
    }

    void count(Seen state) {
        seen[state.ordinal()]++;
    }

    void count(Seen state, long times) {
        seen[state.ordinal()] += times;
    }

    /** Returns how often a fault occurred. */
    public long of(Fault.Kind kind) {
        return faults[kind.ordinal()];
    }

    /** Returns how often a state occurred. */
    public long of(Seen state) {
        return seen[state.ordinal()];
    }

    /** Returns the number of crashes, partitions, disk stalls, pauses and clock changes. */
    public long hardFaults() {
        long sum = 0;
        for (Fault.Kind kind : Fault.Kind.values()) {
            sum += kind.isHard() ? of(kind) : 0;
        }
        return sum;
    }

    /** Adds the counts of another run. */
    public void add(Coverage other) {
        for (int i = 0; i < faults.length; i++) {
            faults[i] += other.faults[i];
        }
        for (int i = 0; i < seen.length; i++) {
            seen[i] += other.seen[i];
        }
        for (int i = 0; i < situations.length; i++) {
            situations[i] += other.situations[i];
        }
    }

    /** Returns the names of all faults and states that never occurred. */
    public List<String> gaps() {
        List<String> gaps = new ArrayList<>();
        for (Fault.Kind kind : Fault.Kind.values()) {
            if (of(kind) == 0) {
                gaps.add(kind.name());
            }
        }
        for (Seen state : Seen.values()) {
            if (of(state) == 0) {
                gaps.add(state.name());
            }
        }
        return gaps;
    }

    /** Returns a table with one line for each fault, each state, and each situation that tries the kernel. */
    @Override
    public String toString() {
        StringBuilder table = new StringBuilder();
        for (Fault.Kind kind : Fault.Kind.values()) {
            line(table, "fault", kind.name(), of(kind));
        }
        for (Seen state : Seen.values()) {
            line(table, "state", state.name(), of(state));
        }
        for (Situation situation : Situation.values()) {
            line(table, "kernel", situation.name(), situations[situation.ordinal()]);
        }
        return table.toString();
    }

    private static void line(StringBuilder table, String what, String name, long count) {
        table.append(String.format("%-6s %-32s %,12d%s%n", what, name, count, count == 0 ? "   <- never" : ""));
    }
}
