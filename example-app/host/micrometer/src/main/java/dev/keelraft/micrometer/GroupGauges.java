package dev.keelraft.micrometer;

import dev.keelraft.host.Health;
import dev.keelraft.host.MemberRemovedException;
import dev.keelraft.host.RaftGroup;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Future;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;
import java.util.function.ToDoubleFunction;
import java.util.stream.Collectors;

/** The gauges of one group, from its last {@link Health}. So a scrape never waits for a group. Any thread. */
final class GroupGauges {
    private static final Health UNKNOWN = new Health(Health.State.JOINING, Duration.ZERO, 0, 0, 0, List.of());

    private final Meters meters;
    private volatile RaftGroup<?> group;
    private volatile Health health = UNKNOWN;

    // These belong to the monitor of this object.
    private final Map<Long, Meters> followers = new HashMap<>();
    private CompletableFuture<Optional<Throwable>> ended;
    private CompletableFuture<?> checkup = CompletableFuture.completedFuture(true);
    private Future<?> refreshing = CompletableFuture.completedFuture(true);
    private boolean isClosed;

    GroupGauges(Meters meters, RaftGroup<?> first) {
        this.meters = meters;
        this.group = first;
        this.ended = first.ended();
        for (Health.State state : Health.State.values()) {
            meters.gauge(
                    "keel.health",
                    () -> health.state() == state ? 1 : 0,
                    state == Health.State.READY ? Math::min : Math::max,
                    "state",
                    GroupEvents.valueOf(state));
        }
        meters.gauge("keel.differs", () -> group.differs() ? 1 : 0, Math::max);
        meters.gauge("keel.leader", () -> (double) group.status().leader(), Math::min);
        meters.gauge("keel.version", () -> group.version(), Math::min);
        meters.gauge("keel.lag", () -> (double) health.lag(), Math::max);
        meters.gauge("keel.log.entries", () -> (double) health.logEntries(), Math::max);
        meters.gauge("keel.sessions", () -> health.sessions(), Math::max);
        meters.timeGauge(
                "keel.leader.silence", () -> (double) health.sinceLeader().toMillis());
    }

    /** Shows a later run of the group. */
    synchronized void follow(RaftGroup<?> next) {
        group = next;
        ended = next.ended();
    }

    /** Asks the group for its health now and after each pause, until {@link #close}. */
    synchronized void refreshOn(ScheduledExecutorService executor, long pauseNanos) {
        refreshing = executor.scheduleWithFixedDelay(this::refresh, 0, pauseNanos, TimeUnit.NANOSECONDS);
    }

    /**
     * Asks the group, unless the last question has no answer yet. The gauges of other members follow one call later.
     */
    private synchronized void refresh() {
        if (isClosed) {
            return;
        }
        if (checkup.isDone()) {
            checkup = group.health().thenAccept(answer -> health = answer);
        }
        Set<Long> present = health.followers().stream().map(Health.Follower::id).collect(Collectors.toSet());
        removeFollowersBut(present);
        present.forEach(id -> followers.computeIfAbsent(id, this::gaugesOf));
    }

    private Meters gaugesOf(long id) {
        Meters own = meters.and("member", Long.toUnsignedString(id));
        own.gauge("keel.follower.lag", () -> follower(id, other -> (double) other.lag()), Math::max);
        own.gauge("keel.follower.reachable", () -> follower(id, other -> other.isReachable() ? 1 : 0), Math::min);
        return own;
    }

    private double follower(long id, ToDoubleFunction<Health.Follower> value) {
        return health.followers().stream()
                .filter(other -> other.id() == id)
                .mapToDouble(value)
                .findFirst()
                .orElse(Double.NaN);
    }

    private void removeFollowersBut(Set<Long> kept) {
        followers.forEach((id, own) -> {
            if (!kept.contains(id)) {
                own.remove();
            }
        });
        followers.keySet().retainAll(kept);
    }

    synchronized boolean hasEnded() {
        return ended.isDone();
    }

    /**
     * Returns whether the group, which has ended, is deleted. A deletion ends a running group as a removal does, and
     * does not change the end of any other group. So only the host can tell these cases apart.
     *
     * @param stored the groups that have data on the host, if that is known
     */
    synchronized boolean isDeleted(Optional<Set<Long>> stored) {
        boolean wasRemoved = ended.getNow(Optional.empty()).orElse(null) instanceof MemberRemovedException;
        if (stored.isEmpty()) {
            return wasRemoved;
        }
        // A group can fail before it has any data, for example on a wiped disk. Its alert must stay.
        return !stored.get().contains(group.id())
                && (wasRemoved || group.status().appliedIndex() > 0);
    }

    /** Removes all gauges. */
    synchronized void close() {
        isClosed = true;
        refreshing.cancel(false);
        meters.remove();
        removeFollowersBut(Set.of());
    }
}
