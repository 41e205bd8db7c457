package dev.keelraft.example.etcd;

import dev.keelraft.example.kv.KeyValueState;
import dev.keelraft.example.kv.Lease;
import dev.keelraft.example.kv.wire.Command;
import dev.keelraft.example.kv.wire.LeaseExpiry;
import java.util.Comparator;
import java.util.HashMap;
import java.util.Map;
import java.util.PriorityQueue;
import java.util.function.LongSupplier;

/**
 * Knows when leases end. Any thread may use it.
 *
 * <p>The state machine has no clock. Each member notes when it applies a grant or a renewal. When the leader has seen none for the time to
 * live, it proposes the end of the lease. It names the grant and the number of renewals that it has seen: if another grant or renewal comes
 * first, the lease goes on. A new leader waits for the whole time again, since it may have been away.
 */
public final class LeaseClock {
    private static final int MAX_BATCH = 1000;

    /** After this time the end of a lease is proposed again. */
    private static final long RETRY_MILLIS = 1000;

    /** The times of one lease. A renewal leaves it at its place in the queue, until it comes out there. */
    private static final class Timer {
        private final long id;
        private long endsAt;
        private long dueAt;

        Timer(long id, long endsAt) {
            this.id = id;
            this.endsAt = endsAt;
            this.dueAt = endsAt;
        }
    }

    private final LongSupplier nanoTime;
    private final Map<Long, Timer> timers = new HashMap<>();
    private final PriorityQueue<Timer> queue = new PriorityQueue<>(Comparator.comparingLong(timer -> timer.dueAt));

    /** The leases of the newest state. */
    private Map<Long, Lease> leases = Map.of();

    private long term;

    /**
     * Creates a clock without leases.
     *
     * @param nanoTime as {@link System#nanoTime}
     */
    public LeaseClock(LongSupplier nanoTime) {
        this.nanoTime = nanoTime;
    }

    /** Begins again with the state of a snapshot. */
    public synchronized void replace(KeyValueState state) {
        leases = state.leases();
        restartAll();
    }

    private void restartAll() {
        timers.clear();
        queue.clear();
        leases.keySet().forEach(this::start);
    }

    /** Hears of a command, before anybody can read the state after it. */
    @SuppressWarnings("ReferenceEquality") // states share the map until a lease changes
    public synchronized void applied(Command command, KeyValueState before, KeyValueState after) {
        if (before.leases() != leases) {
            // The first command after the start. A member always has one: its registration.
            replace(before);
        }
        leases = after.leases();
        if (command.hasLeaseGrant()
                && !before.leases().containsKey(command.getLeaseGrant().getID())) {
            start(command.getLeaseGrant().getID());
            dropEnded();
        } else if (command.hasLeaseRenewal()) {
            command.getLeaseRenewal().getIdsList().forEach(this::renew);
        }
    }

    private void start(long id) {
        Lease lease = leases.get(id);
        if (lease != null) {
            Timer timer = new Timer(id, endOf(lease));
            timers.put(id, timer);
            queue.add(timer);
        }
    }

    private void renew(long id) {
        Lease lease = leases.get(id);
        Timer timer = timers.get(id);
        if (lease != null && timer != null) {
            timer.endsAt = endOf(lease);
        }
    }

    /* A lease that was revoked keeps its timer, until most timers are of such leases. */
    private void dropEnded() {
        if (queue.size() > 2 * leases.size() + MAX_BATCH) {
            timers.keySet().removeIf(id -> !leases.containsKey(id));
            queue.removeIf(timer -> timers.get(timer.id) != timer);
        }
    }

    private long now() {
        return Math.floorDiv(nanoTime.getAsLong(), 1_000_000);
    }

    private long endOf(Lease lease) {
        return now() + 1000 * lease.ttl();
    }

    /** Returns leases that have had no renewal for their time to live, for a member that leads in this term. */
    synchronized LeaseExpiry ended(long leaderTerm) {
        if (term != leaderTerm) {
            term = leaderTerm;
            restartAll();
        }
        LeaseExpiry.Builder ended = LeaseExpiry.newBuilder();
        long now = now();
        while (!queue.isEmpty() && queue.element().dueAt < now && ended.getLeasesCount() < MAX_BATCH) {
            Timer timer = queue.remove();
            Lease lease = leases.get(timer.id);
            if (lease == null || timers.get(timer.id) != timer) {
                timers.remove(timer.id, timer);
                continue;
            }
            if (timer.endsAt < now) {
                ended.addLeases(LeaseExpiry.Expired.newBuilder()
                        .setId(lease.id())
                        .setGrant(lease.grant())
                        .setRenewals(lease.renewals()));
            }
            timer.dueAt = timer.endsAt < now ? now + RETRY_MILLIS : timer.endsAt;
            queue.add(timer);
        }
        return ended.build();
    }

    /** Returns for how many whole seconds a lease lasts without another renewal. */
    synchronized long secondsLeft(Lease lease) {
        Timer timer = timers.get(lease.id());
        return timer == null ? lease.ttl() : Math.max(0, Math.min(lease.ttl(), (timer.endsAt - now()) / 1000));
    }
}
