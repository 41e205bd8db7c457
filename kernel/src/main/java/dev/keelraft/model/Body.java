package dev.keelraft.model;

import java.util.Arrays;
import java.util.List;
import java.util.Objects;

/** The contents of a {@link Message}. Lists are immutable. Arrays belong to the body: only read them. */
public sealed interface Body {

    /**
     * Entries to append after a given entry of the log (paper, AppendEntries).
     *
     * @param prevIndex the index just before the first entry
     * @param prevTerm the term of the leader's entry at {@code prevIndex}
     * @param commit the leader's commit index
     * @param entries the entries from {@code prevIndex + 1} on, without gaps; may be empty
     */
    record Append(long prevIndex, long prevTerm, long commit, List<Entry> entries) implements Body {
        /**
         * Copies the list, unless it is already immutable.
         *
         * @param prevIndex at least 0
         * @param prevTerm at least 0
         * @param commit at least 0
         * @param entries see above
         */
        public Append {
            notNegative(prevIndex, prevTerm);
            notNegative(commit, 0);
            entries = List.copyOf(entries);
        }
    }

    /**
     * The answer to {@link Append} and {@link InstallSnapshot}.
     *
     * @param index the last index that is known to match the leader's log; if rejected, the {@code prevIndex} that did
     *     not match
     * @param rejected whether the follower's log has no entry with the leader's {@code prevIndex} and {@code prevTerm}
     * @param rejectHint if rejected: the highest index up to which the two logs may still be the same
     * @param hintTerm if rejected: the follower's term at {@code rejectHint}, or 0 if the follower does not know it
     */
    record AppendResponse(long index, boolean rejected, long rejectHint, long hintTerm) implements Body {
        /**
         * Checks the numbers.
         *
         * @param index at least 0
         * @param rejected see above
         * @param rejectHint at least 0
         * @param hintTerm at least 0
         */
        public AppendResponse {
            notNegative(index, rejectHint);
            notNegative(hintTerm, 0);
        }

        /** Returns the answer that the follower's log now matches the leader's log up to an index. */
        public static AppendResponse accepted(long index) {
            return new AppendResponse(index, false, 0, 0);
        }
    }

    /**
     * A request for a vote or a pre-vote (paper, RequestVote).
     *
     * @param lastIndex the index of the candidate's last entry
     * @param lastTerm the term of the candidate's last entry
     * @param transfer whether the leader itself has ordered this election, so that voters need not protect the leader
     *     (thesis 4.2.3)
     * @param commit the candidate's commit index; 0 if the candidate does not send it
     * @param commitTerm the term of the candidate's entry at {@code commit}
     * @param priority the candidate's election priority, see {@code RaftConfig}; 0 if the candidate does not send it
     */
    record Vote(long lastIndex, long lastTerm, boolean transfer, long commit, long commitTerm, long priority)
            implements Body {
        /**
         * Checks the numbers.
         *
         * @param lastIndex at least 0
         * @param lastTerm at least 0
         * @param transfer see above
         * @param commit at least 0
         * @param commitTerm at least 0
         * @param priority at least 0
         */
        public Vote {
            notNegative(lastIndex, lastTerm);
            notNegative(commit, commitTerm);
            if (priority < 0) {
                throw new IllegalArgumentException("negative priority: " + priority);
            }
        }

        /** Creates a request without a commit index and without a priority, as members with etcd's library send it. */
        public Vote(long lastIndex, long lastTerm, boolean transfer) {
            this(lastIndex, lastTerm, transfer, 0, 0, 0);
        }
    }

    /**
     * The answer to {@link Vote}.
     *
     * @param rejected whether the voter refuses its vote
     * @param commit if rejected: the voter's commit index; 0 if the voter does not send it
     * @param commitTerm if rejected: the term of the voter's entry at {@code commit}
     */
    record VoteResponse(boolean rejected, long commit, long commitTerm) implements Body {
        /** The voter grants its vote or pre-vote. */
        public static final VoteResponse GRANTED = new VoteResponse(false);

        /**
         * Checks the numbers.
         *
         * @param rejected see above
         * @param commit at least 0; 0 in a grant
         * @param commitTerm at least 0; 0 in a grant
         */
        public VoteResponse {
            notNegative(commit, commitTerm);
            if (!rejected && (commit | commitTerm) != 0) {
                throw new IllegalArgumentException("a granted vote must not have a commit index: " + commit);
            }
        }

        /** Creates an answer without a commit index, as members with etcd's library send it. */
        public VoteResponse(boolean rejected) {
            this(rejected, 0, 0);
        }
    }

    /**
     * A heartbeat: the leader tells a follower that it still leads.
     *
     * @param commit the highest index that the leader knows to be committed <em>and</em> to be in the follower's log
     * @param commitTerm the term of the leader's entry at {@code commit}; 0 if the leader does not send it
     * @param context bytes that the follower returns unchanged; empty, or the leader's count of reads that this round
     *     confirms
     */
    record Heartbeat(long commit, long commitTerm, byte[] context) implements Body {
        /**
         * Checks the numbers.
         *
         * @param commit at least 0
         * @param commitTerm at least 0
         * @param context see above
         */
        public Heartbeat {
            notNegative(commit, commitTerm);
            Objects.requireNonNull(context, "context");
        }

        /**
         * Creates a heartbeat without the term of the entry at the commit index, as members with etcd's library send
         * it.
         */
        public Heartbeat(long commit, byte[] context) {
            this(commit, 0, context);
        }

        @Override
        public boolean equals(Object other) {
            return other instanceof Heartbeat that
                    && commit == that.commit
                    && commitTerm == that.commitTerm
                    && Arrays.equals(context, that.context);
        }

        @Override
        public int hashCode() {
            return 31 * (31 * Long.hashCode(commit) + Long.hashCode(commitTerm)) + Arrays.hashCode(context);
        }

        @Override
        public String toString() {
            return "Heartbeat[commit=" + commit + ", commitTerm=" + commitTerm + ", context=" + context.length + " B]";
        }
    }

    /**
     * The answer to {@link Heartbeat}.
     *
     * @param context the context of the heartbeat
     */
    record HeartbeatResponse(byte[] context) implements Body {
        /** Checks that there is a context. */
        public HeartbeatResponse {
            Objects.requireNonNull(context, "context");
        }

        @Override
        public boolean equals(Object other) {
            return other instanceof HeartbeatResponse that && Arrays.equals(context, that.context);
        }

        @Override
        public int hashCode() {
            return Arrays.hashCode(context);
        }

        @Override
        public String toString() {
            return "HeartbeatResponse[context=" + context.length + " B]";
        }
    }

    /**
     * A snapshot to install (paper, InstallSnapshot). The host transfers the application's data separately, see
     * {@link Snapshot}.
     *
     * @param snapshot the snapshot
     */
    record InstallSnapshot(Snapshot snapshot) implements Body {
        /** Checks that there is a snapshot. */
        public InstallSnapshot {
            Objects.requireNonNull(snapshot, "snapshot");
        }
    }

    /**
     * A linearizable read that a follower forwards to the leader (thesis 6.4).
     *
     * @param context the name under which the follower forwards the read
     */
    record ReadIndex(byte[] context) implements Body {
        /** Checks that there is a context. */
        public ReadIndex {
            Objects.requireNonNull(context, "context");
        }

        @Override
        public boolean equals(Object other) {
            return other instanceof ReadIndex that && Arrays.equals(context, that.context);
        }

        @Override
        public int hashCode() {
            return Arrays.hashCode(context);
        }

        @Override
        public String toString() {
            return "ReadIndex[context=" + context.length + " B]";
        }
    }

    /**
     * The answer to {@link ReadIndex}.
     *
     * @param index the host may serve the read when the state machine has applied this index
     * @param context the context of the request
     */
    record ReadIndexResponse(long index, byte[] context) implements Body {
        /**
         * Checks the number.
         *
         * @param index at least 0
         * @param context see above
         */
        public ReadIndexResponse {
            notNegative(index, 0);
            Objects.requireNonNull(context, "context");
        }

        @Override
        public boolean equals(Object other) {
            return other instanceof ReadIndexResponse that
                    && index == that.index
                    && Arrays.equals(context, that.context);
        }

        @Override
        public int hashCode() {
            return 31 * Long.hashCode(index) + Arrays.hashCode(context);
        }

        @Override
        public String toString() {
            return "ReadIndexResponse[index=" + index + ", context=" + context.length + " B]";
        }
    }

    /**
     * Proposals that a follower forwards to the leader. They reach the leader once, twice or not at all, and get no
     * answer.
     *
     * @param entries the proposed entries, without term and index
     */
    record Propose(List<Entry> entries) implements Body {
        /**
         * Copies the list, unless it is immutable already.
         *
         * @param entries see above
         */
        public Propose {
            entries = List.copyOf(entries);
        }
    }

    /** The leader's order to campaign at once. */
    record TimeoutNow() implements Body {}

    /** A request to transfer leadership to the member in the message's {@code from}. */
    record TransferLeader() implements Body {}

    private static void notNegative(long a, long b) {
        if ((a | b) < 0) {
            throw new IllegalArgumentException("negative term or index: " + Math.min(a, b));
        }
    }
}
