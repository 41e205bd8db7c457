package dev.keelraft.micrometer;

import static java.util.Objects.requireNonNull;

import dev.keelraft.host.HostListener;
import dev.keelraft.host.RaftGroup;
import dev.keelraft.host.RaftHost;
import dev.keelraft.host.RequestFailure;
import dev.keelraft.host.RequestKind;
import io.micrometer.core.instrument.Counter;
import io.micrometer.core.instrument.MeterRegistry;
import io.micrometer.core.instrument.Tag;
import io.micrometer.core.instrument.Tags;
import io.micrometer.core.instrument.Timer;
import java.lang.System.Logger;
import java.lang.System.Logger.Level;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.Executors;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * Publishes the metrics of one host to a Micrometer registry. All meter names begin with {@code keel.}, and the
 * documentation of keel-host lists them. Register this object as the listener of the host, and then watch the host and
 * the groups:
 *
 * <pre>{@code
 * KeelMetrics metrics = new KeelMetrics(registry);
 * HostOptions options = HostOptions.builder().listener(metrics).build();
 * RaftHost host = RaftHost.open(directory, CLUSTER, id, transport, options);
 * metrics.watch(host);
 * metrics.watch(group);
 * }</pre>
 *
 * <p>Only watched groups have their own meters. The events of all other groups are counted under the tag
 * {@code group=other}, so that 100,000 groups do not create a million time series. The meters of a group remain until
 * the group is deleted, so a group that has failed or stopped still triggers its alert.
 *
 * <p>If a process has several hosts, give each host its own {@code KeelMetrics} with its own tags. Hosts with equal
 * tags share their meters: timers and counters add up, and a gauge shows the worst value.
 */
public final class KeelMetrics implements HostListener, AutoCloseable {
    private static final Logger LOG = System.getLogger(KeelMetrics.class.getName());
    private static final Duration USUAL_PAUSE = Duration.ofSeconds(2);
    private static final List<String> OWN_KEYS = List.of("group", "state", "member", "kind", "failure");

    private final MeterRegistry registry;
    private final Tags tags;
    private final long pauseNanos;
    private final Meters hostEvents;
    private final Timer syncs;
    private final Counter stuckThreads;
    private final GroupEvents others;
    private final Map<Long, GroupEvents> events = new ConcurrentHashMap<>();
    private final ScheduledExecutorService checkups = Executors.newSingleThreadScheduledExecutor(task -> {
        Thread thread = new Thread(task, "keel-metrics");
        thread.setDaemon(true);
        return thread;
    });

    // These belong to the monitor of this object.
    private final Map<Long, GroupGauges> gauges = new HashMap<>();
    private @Nullable HostGauges watchedHost;
    private boolean hasBegun;

    /** Creates metrics without additional tags, which poll the health of the watched groups every two seconds. */
    public KeelMetrics(MeterRegistry registry) {
        this(registry, USUAL_PAUSE);
    }

    /** Creates metrics without additional tags, which poll the health of the watched groups at the given interval. */
    public KeelMetrics(MeterRegistry registry, Duration pause) {
        this(registry, pause, Tags.empty());
    }

    /**
     * Creates metrics like {@link #KeelMetrics(MeterRegistry, Duration, Iterable)}, with a polling interval of two
     * seconds.
     */
    public KeelMetrics(MeterRegistry registry, Iterable<Tag> tags) {
        this(registry, USUAL_PAUSE, tags);
    }

    /**
     * Creates metrics that add the given tags to all meters, and poll the health of the watched groups at the given
     * interval.
     *
     * @param pause the polling interval; at least one millisecond
     * @param tags distinguish this host from other hosts in the registry, for example
     *     {@code Tags.of("cluster", "orders")}. All hosts of a registry need the same tag keys, because Prometheus
     *     drops meters with different keys
     * @throws IllegalArgumentException if another host in the registry has other keys, or if a key is {@code group},
     *     {@code state}, {@code member}, {@code kind} or {@code failure}
     */
    public KeelMetrics(MeterRegistry registry, Duration pause, Iterable<Tag> tags) {
        if (requireNonNull(pause, "pause").toMillis() < 1) {
            throw new IllegalArgumentException(
                    "the pause between health checks must be a millisecond or longer: " + pause);
        }
        this.registry = requireNonNull(registry, "registry");
        this.tags = Tags.of(requireNonNull(tags, "tags"));
        for (Tag tag : this.tags) {
            if (OWN_KEYS.contains(tag.getKey())) {
                throw new IllegalArgumentException("Keel's meters use the tag " + tag.getKey()
                        + " themselves; choose a key that is not one of " + OWN_KEYS);
            }
        }
        this.pauseNanos = pause.toNanos();
        this.hostEvents = new Meters(registry, this.tags);
        this.syncs = hostEvents.timer("keel.log.syncs");
        compareWithOtherHosts();
        this.stuckThreads = hostEvents.counter("keel.threads.stuck");
        this.others = new GroupEvents(hostEvents.and("group", "other"));
    }

    /* Compares registered meters, because the filters of the registry may add tags. */
    private void compareWithOtherHosts() {
        if (hostEvents.isShared()) {
            LOG.log(
                    Level.WARNING,
                    "two hosts share their meters, because both have the tags " + tags
                            + "; give each KeelMetrics its own tags, or close the earlier one");
        }
        for (Timer other : registry.find(syncs.getId().getName()).timers()) {
            if (!keysOf(other).equals(keysOf(syncs))) {
                String problem = "this host has the tag keys " + keysOf(syncs)
                        + ", and another host in the registry has " + keysOf(other)
                        + "; give all hosts the same keys, or Prometheus drops the meters of one";
                if (hasTags()) {
                    hostEvents.remove();
                    throw new IllegalArgumentException(problem);
                }
                // A host without tags is accepted, for example if the registry got common tags between two hosts.
                LOG.log(Level.WARNING, problem);
                return;
            }
        }
    }

    private static List<String> keysOf(Timer timer) {
        return timer.getId().getTags().stream().map(Tag::getKey).toList();
    }

    private boolean hasTags() {
        return tags.iterator().hasNext();
    }

    /**
     * Publishes the size of the host's log, until the host stops. Watching the host also reveals which groups are
     * deleted. Without this call, the meters of a group are removed when this member is removed from the group, and the
     * meters of a failed group remain until {@link #close}.
     */
    public synchronized void watch(RaftHost host) {
        checkOpen();
        requireNonNull(host, "host");
        forgetHost();
        watchedHost = new HostGauges(new Meters(registry, tags), host);
        begin();
    }

    /**
     * Publishes separate meters for a group, until the group is deleted. If the group is started again, call this
     * method again.
     */
    public synchronized void watch(RaftGroup<?> group) {
        checkOpen();
        long id = requireNonNull(group, "group").id();
        GroupGauges known = gauges.get(id);
        if (known != null) {
            known.follow(group);
            return;
        }
        events.put(id, new GroupEvents(hostEvents.and("group", Long.toString(id))));
        GroupGauges added = new GroupGauges(hostEvents.and("group", Long.toString(id)), group);
        gauges.put(id, added);
        added.refreshOn(checkups, pauseNanos);
        begin();
    }

    private void checkOpen() {
        if (checkups.isShutdown()) {
            throw new IllegalStateException("these metrics are closed");
        }
    }

    private void begin() {
        if (!hasBegun) {
            hasBegun = true;
            var _ = checkups.scheduleWithFixedDelay(
                    this::removeWhatIsGone, pauseNanos, pauseNanos, TimeUnit.NANOSECONDS);
        }
    }

    private synchronized void removeWhatIsGone() {
        if (watchedHost != null && watchedHost.hasEnded()) {
            forgetHost();
        }
        List<Long> ended = gauges.keySet().stream()
                .filter(id -> requireNonNull(gauges.get(id)).hasEnded())
                .toList();
        if (ended.isEmpty()) {
            return;
        }
        Optional<Set<Long>> stored = watchedHost == null ? Optional.empty() : watchedHost.storedGroups();
        for (long id : ended) {
            if (requireNonNull(gauges.get(id)).isDeleted(stored)) {
                requireNonNull(gauges.remove(id)).close();
                requireNonNull(events.remove(id)).meters.remove();
            }
        }
    }

    private void forgetHost() {
        if (watchedHost != null) {
            watchedHost.close();
            watchedHost = null;
        }
    }

    /**
     * Stops polling the health of the groups, and removes the gauges. If this object has no tags of its own, its timers
     * and counters remain, so that the next host continues them. Otherwise they are removed too, because the next host
     * may have other tags.
     */
    @Override
    public synchronized void close() {
        checkups.shutdown();
        gauges.values().forEach(GroupGauges::close);
        gauges.clear();
        forgetHost();
        Consumer<Meters> end = hasTags() ? Meters::remove : Meters::release;
        events.values().forEach(group -> end.accept(group.meters));
        end.accept(others.meters);
        end.accept(hostEvents);
    }

    private GroupEvents of(long group) {
        return events.getOrDefault(group, others);
    }

    @Override
    public void synced(int groups, long nanos) {
        syncs.record(nanos, TimeUnit.NANOSECONDS);
    }

    @Override
    public void threadStuck(Thread thread, List<StackTraceElement> stack) {
        stuckThreads.increment();
    }

    @Override
    public void requestAnswered(long group, RequestKind kind, long nanos) {
        of(group).answered(kind).record(nanos, TimeUnit.NANOSECONDS);
    }

    @Override
    public void requestFailed(long group, RequestKind kind, RequestFailure failure) {
        of(group).countFailure(kind, failure);
    }

    @Override
    public void leaderChanged(long group, long term, long leader) {
        if (leader != 0) {
            of(group).leaders.increment();
        }
    }

    @Override
    public void applied(long group, int entries) {
        of(group).applied.increment(entries);
    }

    @Override
    public void snapshotWritten(long group, long bytes, long nanos) {
        of(group).written.record(nanos, TimeUnit.NANOSECONDS);
    }

    @Override
    public void snapshotInstalled(long group, long bytes) {
        of(group).installed.increment();
    }

    @Override
    public void statesDiffer(long group, long index, long member) {
        of(group).differences.increment();
    }
}
