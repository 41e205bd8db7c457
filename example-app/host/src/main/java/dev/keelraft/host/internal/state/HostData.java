package dev.keelraft.host.internal.state;

import dev.keelraft.host.MemberInfo;
import dev.keelraft.host.VersionedStateMachine;
import java.time.Instant;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;

/**
 * What the host replicates in addition to a state machine, as a snapshot or a store has it.
 *
 * @param sessions those of the members' processes
 * @param clients those of their clients
 * @param members what the group knows about its members
 * @param version see {@link VersionedStateMachine}
 * @param format see {@link ReplicatedState#format}
 * @param extraIndexes see {@link ReplicatedState#extraIndexes}
 * @param time see {@link CommandTime#last}
 */
record HostData(
        SessionTable sessions,
        SessionTable clients,
        Map<Long, MemberInfo> members,
        int version,
        int format,
        long extraIndexes,
        MemberHistory history,
        Optional<Instant> time,
        SqlFacts facts) {
    static final int FIRST_VERSION = 1;

    /** Describes a group that has no batches yet. */
    HostData(SessionTable sessions, SessionTable clients, Map<Long, MemberInfo> members, int version) {
        this(
                sessions,
                clients,
                members,
                version,
                ReplicatedState.UNGATED_FORMAT,
                0,
                MemberHistory.NONE,
                Optional.empty(),
                SqlFacts.NONE);
    }

    boolean hasHistory() {
        return format >= ReplicatedState.HISTORY_FORMAT;
    }

    boolean hasFacts() {
        return format >= ReplicatedState.FACTS_FORMAT;
    }

    boolean hasBatches() {
        return format >= Batch.FORMAT;
    }

    /** Returns the data before the first entry. */
    static HostData empty() {
        return new HostData(
                new SessionTable(SessionTable.MAX_PROCESSES),
                new SessionTable(SessionTable.MAX_CLIENTS),
                new TreeMap<>(),
                FIRST_VERSION);
    }
}
