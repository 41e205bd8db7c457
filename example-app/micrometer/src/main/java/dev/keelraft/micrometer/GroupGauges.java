package dev.keelraft.micrometer;

import dev.keelraft.host.Health;
import dev.keelraft.host.RaftGroup;
import io.micrometer.core.instrument.Gauge;
import io.micrometer.core.instrument.Meter;
import io.micrometer.core.instrument.MeterRegistry;
import io.micrometer.core.instrument.Tags;
import io.micrometer.core.instrument.TimeGauge;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.function.Supplier;
import java.util.function.ToDoubleFunction;
import java.util.stream.Collectors;

/** The gauges of one group, from its last {@link Health}. So a scrape never waits for a group. Any thread. */
final class GroupGauges {
    private static final Health UNKNOWN = new Health(Health.State.JOINING, Duration.ZERO, 0, 0, 0, List.of());

    private final MeterRegistry registry;
    private final Tags tags;
    private volatile RaftGroup<?> group;
    private volatile Health health = UNKNOWN;

    // These belong to the monitor of this object.
    private final List<Meter> meters = new ArrayList<>();
    private final Map<Long, List<Meter>> followers = new HashMap<>();
    private CompletableFuture<?> checkup = CompletableFuture.completedFuture(true);
    private boolean isClosed;

    GroupGauges(MeterRegistry registry, Tags tags, RaftGroup<?> first) {
        this.registry = registry;
        this.tags = tags;
        this.group = first;
        for (Health.State state : Health.State.values()) {
            meters.add(gauge(
                    "keel.health",
                    tags.and("state", GroupEvents.valueOf(state)),
                    () -> health.state() == state ? 1 : 0));
        }
        meters.add(gauge("keel.leader", tags, () -> group.status().leader()));
        meters.add(gauge("keel.lag", tags, () -> health.lag()));
        meters.add(gauge("keel.log.entries", tags, () -> health.logEntries()));
        meters.add(gauge("keel.sessions", tags, () -> health.sessions()));
        meters.add(TimeGauge.builder(
                        "keel.leader.silence", () -> health.sinceLeader().toMillis(), TimeUnit.MILLISECONDS)
                .tags(tags)
                .register(registry));
    }

    private Meter gauge(String name, Tags own, Supplier<Number> value) {
        return Gauge.builder(name, value).tags(own).register(registry);
    }

    /** Shows a later run of the group. */
    void follow(RaftGroup<?> next) {
        group = next;
    }

    /** Asks the group, unless the last question has no answer yet. The gauges of other members follow one call later. */
    synchronized void refresh() {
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

    private List<Meter> gaugesOf(long id) {
        Tags own = tags.and("member", Long.toUnsignedString(id));
        return List.of(
                gauge("keel.follower.lag", own, () -> follower(id, other -> (double) other.lag())),
                gauge("keel.follower.reachable", own, () -> follower(id, other -> other.isReachable() ? 1 : 0)));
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
                own.forEach(registry::remove);
            }
        });
        followers.keySet().retainAll(kept);
    }

    /** Removes all gauges. */
    synchronized void close() {
        isClosed = true;
        meters.forEach(registry::remove);
        removeFollowersBut(Set.of());
    }
}
