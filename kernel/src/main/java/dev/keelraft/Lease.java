package dev.keelraft;

import dev.keelraft.quorum.JointConfig;

/**
 * The time for which a leader can be sure that no other node leads (thesis 6.4.1).
 *
 * <p>A node that hears from a leader votes for no other node for an election timeout, counted in its own ticks
 * ({@link Raft#promiseLease}). Each heartbeat carries the tick in which it was made, and each answer returns this tick.
 * So for each voter the leader knows a tick after which the voter's promise began. The lease begins at the latest tick
 * that a quorum has reached: to win an election, a candidate needs the vote of at least one member of this quorum.
 *
 * <pre>
 *   leader's ticks       T        T+1      T+2   ...              T+E-2-drift
 *                        |heartbeat made                          |last read from the lease
 *                         \                                        (over before tick T+E-1-drift)
 *   voter                  heard: E ticks of its own, the first of which may come at once,
 *                          so no less than E-1 whole tick intervals
 * </pre>
 *
 * <p>Members may differ in their election timeouts, so each answer also says how long the promise is. E is the shortest
 * promise of this term, and at most the leader's own election timeout.
 *
 * <p>When the leader tells a member to campaign, the lease ends for the rest of the term: promises do not apply to that
 * campaign, and the message that orders it may arrive at any time.
 */
final class Lease {
    private final int driftTicks;
    private int shortestPromiseTicks;

    /** The leader's ticks, counted from 1, and the latest tick that each node has answered. */
    private final AckedNumbers ticks;

    private boolean ended;

    Lease(long self, RaftConfig config) {
        this.driftTicks = config.leaseDriftTicks();
        this.shortestPromiseTicks = config.electionTicks();
        this.ticks = new AckedNumbers(self);
        ticks.ask(1);
    }

    void tick() {
        pass(1);
    }

    void pass(int count) {
        ticks.ask(ticks.newest() + count);
    }

    /** Returns the tick for a heartbeat that is made now. */
    long now() {
        return ticks.newest();
    }

    /** Records that a node has answered a heartbeat that was made in a tick, and what it has promised. */
    void answered(long node, long tick, int promisedTicks) {
        if (promisedTicks > 0) {
            shortestPromiseTicks = Math.min(shortestPromiseTicks, promisedTicks);
            ticks.answer(node, tick);
        }
    }

    /** Forgets the promise of a node, because another disk has its id now. */
    void forget(long node) {
        ticks.forget(node);
    }

    /** Ends the lease, because this leader has ordered a campaign, and there may be another leader from now on. */
    void end() {
        ended = true;
    }

    boolean isHeld(JointConfig voters) {
        long begun = voters.committedIndex(ticks);
        long length = shortestPromiseTicks - 2L - driftTicks;
        return !ended && begun > 0 && now() - begun <= length;
    }
}
