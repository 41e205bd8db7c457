package dev.keelraft.loop;

import dev.keelraft.model.ConfState;
import java.util.Map;
import java.util.Optional;

/**
 * What a probe and a dashboard need of one member: see {@link AsyncLoop#health}.
 *
 * @param leader as far as this member knows, or 0
 * @param term grows with each election
 * @param lastIndex of this member's log
 * @param commitIndex as far as this member knows
 * @param appliedIndex of this member's state
 * @param snapshotIndex of its last snapshot, or 0
 * @param lag how many entries its state is behind the leader's, or behind its own commit index
 * @param followerLags at a leader, how many committed entries each other member has not stored and applied; otherwise empty
 * @param members as of the applied index
 * @param problem why this member cannot serve, for people; empty if it is ready
 */
public record Health(
        long leader,
        long term,
        long lastIndex,
        long commitIndex,
        long appliedIndex,
        long snapshotIndex,
        long lag,
        Map<Long, Long> followerLags,
        ConfState members,
        Optional<String> problem) {

    Health with(String other) {
        return new Health(
                leader,
                term,
                lastIndex,
                commitIndex,
                appliedIndex,
                snapshotIndex,
                lag,
                followerLags,
                members,
                Optional.of(other));
    }
}
