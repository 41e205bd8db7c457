package dev.keelraft;

import dev.keelraft.quorum.JointConfig;
import java.util.List;

/**
 * Linearizable reads that wait until the leader has made sure that it still leads (thesis 6.4).
 *
 * <p>The leader numbers the reads. Each heartbeat carries the number of the newest waiting read. A node that answers
 * the heartbeat confirms this read and all reads before it. When a quorum of the voters has confirmed a read, the
 * leader answers it. It answers the reads in their order.
 *
 * <p>The leader does not use the host's names for the reads: if a host used a name twice, a late answer to the first
 * use could confirm the second (etcd issue 20418, stale reads). A new leader starts at 1; answers of an earlier term
 * are dropped before they reach this class.
 */
final class ReadOnly {
    private record Pending(long from, byte[] context, long index) {}

    private final Raft raft;
    private final ShortQueue<Pending> pending = new ShortQueue<>();

    /** The number of the newest read, and the highest number that each node has confirmed. */
    private final AckedNumbers numbers;

    /** The number of the newest answered read. */
    private long confirmed;

    ReadOnly(Raft raft) {
        this.raft = raft;
        this.numbers = new AckedNumbers(raft.id());
    }

    /** Adds a read that arrived when the commit index was {@code index}. */
    void add(long from, byte[] context, long index) {
        pending.add(new Pending(from, context, index));
        numbers.ask(numbers.newest() + 1);
    }

    /** Returns the number that heartbeats carry: 0 if no read waits. */
    long newestNumber() {
        return pending.isEmpty() ? 0 : numbers.newest();
    }

    int pendingCount() {
        return pending.size();
    }

    /** Records that a node has answered a heartbeat with this number. */
    void acknowledge(long from, long number) {
        numbers.answer(from, number);
    }

    /** Answers the reads that a quorum of these voters has confirmed. The leader itself confirms every read. */
    void answerConfirmed(JointConfig voters) {
        long quorum = voters.committedIndex(numbers);
        while (confirmed < quorum && !pending.isEmpty()) {
            confirmed++;
            Pending read = pending.remove();
            raft.reads().answer(read.from(), read.context(), read.index());
        }
    }

    /**
     * Removes the reads of this node's own host when the leadership ends, and adds them to {@code failed}. Other nodes
     * notice by themselves that their reads get no answer.
     */
    void fail(List<FailedRead> failed) {
        while (!pending.isEmpty()) {
            Pending read = pending.remove();
            if (read.from() == raft.id()) {
                failed.add(new FailedRead(read.context(), FailedRead.Reason.LEADERSHIP_LOST));
            }
        }
    }
}
