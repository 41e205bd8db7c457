package dev.keelraft;

import dev.keelraft.model.ConfState;
import dev.keelraft.model.HardState;
import dev.keelraft.model.NodeId;
import dev.keelraft.model.ProgressState;
import dev.keelraft.model.SoftState;
import dev.keelraft.tracker.Progress;
import java.util.ArrayList;
import java.util.Collections;
import java.util.EnumMap;
import java.util.List;
import java.util.Map;

/**
 * The state of a node at one moment, for operators and tests. It is a copy, and never changes.
 *
 * @param id the node
 * @param hardState the current term, vote and commit index, durable or not. Store only that of a {@link Ready}: this one
 *     never has the mark of a joiner
 * @param softState the leader and the node's role
 * @param applied the index up to which the host has applied the log
 * @param firstIndex the index of the first entry of the log
 * @param lastIndex the index of the last entry of the log, durable or not
 * @param transferTarget the member to which this leader is transferring leadership, or 0
 * @param confState the members
 * @param pendingReads how many reads wait for an answer, on a leader or from it
 * @param diskStallTicks the number of ticks for which the host has had unconfirmed Readys without any of them becoming
 *     durable; see {@link RaftConfig.Builder#diskStallTicks}
 * @param peers what a leader knows about each member, including itself, by ascending id; empty on other nodes
 * @param dropped how many messages were dropped, by reason. Reasons that never occurred are left out
 */
public record Status(
        long id,
        HardState hardState,
        SoftState softState,
        long applied,
        long firstIndex,
        long lastIndex,
        long transferTarget,
        ConfState confState,
        int pendingReads,
        long diskStallTicks,
        List<Peer> peers,
        Map<StepResult, Long> dropped) {

    /**
     * The leader's view of a member.
     *
     * @param id the member
     * @param match the highest index up to which the member's log is known to be durable and the same as the leader's
     * @param next the index of the next entry to send
     * @param state how the leader currently sends entries to the member
     * @param paused whether the leader sends nothing until the member answers
     * @param recentlyActive whether the member has answered since the last check of the quorum
     * @param pendingSnapshot the index of the snapshot that was sent to the member, or 0
     * @param inflightMessages how many appends are in flight
     * @param inflightBytes how many bytes of payload are in flight
     * @param inflightFull whether one of these two numbers has reached its limit
     * @param learner whether the member receives the log without voting
     * @param maxInflightBytes the limit for {@code inflightBytes}: the setting, or that of {@link RawNode#limitInflightBytes}
     */
    public record Peer(
            long id,
            long match,
            long next,
            ProgressState state,
            boolean paused,
            boolean recentlyActive,
            long pendingSnapshot,
            int inflightMessages,
            long inflightBytes,
            boolean inflightFull,
            boolean learner,
            long maxInflightBytes) {
        /** Creates a view without a limit for the bytes in flight. */
        public Peer(
                long id,
                long match,
                long next,
                ProgressState state,
                boolean paused,
                boolean recentlyActive,
                long pendingSnapshot,
                int inflightMessages,
                long inflightBytes,
                boolean inflightFull,
                boolean learner) {
            this(
                    id,
                    match,
                    next,
                    state,
                    paused,
                    recentlyActive,
                    pendingSnapshot,
                    inflightMessages,
                    inflightBytes,
                    inflightFull,
                    learner,
                    Long.MAX_VALUE);
        }

        static Peer of(long id, Progress progress, boolean learner) {
            return new Peer(
                    id,
                    progress.match(),
                    progress.next(),
                    progress.state(),
                    progress.isPaused(),
                    progress.isRecentlyActive(),
                    progress.pendingSnapshot(),
                    progress.inflights().count(),
                    progress.inflights().bytes(),
                    progress.inflights().isFull(),
                    learner,
                    progress.inflights().maxBytes());
        }
    }

    static Status of(Raft raft, long[] dropped, long diskStallTicks) {
        long transferTarget = NodeId.NONE;
        List<Peer> peers = new ArrayList<>();
        if (raft.role() instanceof Leader leader) {
            transferTarget = leader.transferTarget();
            for (int i = 0; i < leader.peers().size(); i++) {
                long id = leader.peers().id(i);
                peers.add(Peer.of(
                        id, leader.peers().progress(i), raft.membership().isLearner(id)));
            }
        }
        Map<StepResult, Long> drops = new EnumMap<>(StepResult.class);
        for (StepResult cause : StepResult.values()) {
            if (dropped.length > 0 && dropped[RawNode.place(cause)] > 0) {
                drops.put(cause, dropped[RawNode.place(cause)]);
            }
        }
        return new Status(
                raft.id(),
                raft.hardState(),
                new SoftState(raft.lead(), raft.role().kind()),
                raft.log().applied(),
                raft.log().firstIndex(),
                raft.log().lastIndex(),
                transferTarget,
                raft.membership().confState(),
                raft.reads().pendingCount(),
                diskStallTicks,
                List.copyOf(peers),
                Collections.unmodifiableMap(drops));
    }
}
