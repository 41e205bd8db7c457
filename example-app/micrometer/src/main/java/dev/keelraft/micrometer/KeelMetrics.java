package dev.keelraft.micrometer;

import static java.util.Objects.requireNonNull;

import dev.keelraft.host.HostListener;
import dev.keelraft.host.RaftGroup;
import dev.keelraft.host.RaftHost;
import dev.keelraft.host.RequestFailure;
import dev.keelraft.host.RequestKind;
import io.micrometer.core.instrument.Counter;
import io.micrometer.core.instrument.Gauge;
import io.micrometer.core.instrument.Meter;
import io.micrometer.core.instrument.MeterRegistry;
import io.micrometer.core.instrument.Tags;
import io.micrometer.core.instrument.Timer;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.Executors;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;

/**
 * The meters of one host. All names begin with {@code keel.}; the page of operations lists them.
 *
 * <pre>{@code
 * KeelMetrics metrics = new KeelMetrics(registry);
 * RaftHost host = RaftHost.open(directory, CLUSTER, id, transport, HostOptions.builder().listener(metrics).build());
 * metrics.watch(host);
 * metrics.watch(group);
 * }</pre>
 *
 * <p>Only the groups that are watched have meters of their own. The events of all others count under the tag {@code group=other}, so that
 * 100,000 groups do not make a million series.
 */
public final class KeelMetrics implements HostListener, AutoCloseable {
    private static final Duration USUAL_PAUSE = Duration.ofSeconds(2);

    private final MeterRegistry registry;
    private final long pauseNanos;
    private final Timer syncs;
    private final Counter stuckThreads;
    private final GroupEvents others;
    private final Map<Long, GroupEvents> events = new ConcurrentHashMap<>();
    private final Map<Long, GroupGauges> gauges = new ConcurrentHashMap<>();
    private final List<Meter> hostGauges = new ArrayList<>();
    private final ScheduledExecutorService checkups = Executors.newSingleThreadScheduledExecutor(task -> {
        Thread thread = new Thread(task, "keel-metrics");
        thread.setDaemon(true);
        return thread;
    });

    /** Asks the watched groups for their health every two seconds. */
    public KeelMetrics(MeterRegistry registry) {
        this(registry, USUAL_PAUSE);
    }

    /** Asks the watched groups for their health with this pause. */
    public KeelMetrics(MeterRegistry registry, Duration pause) {
        if (requireNonNull(pause, "pause").toMillis() < 1) {
            throw new IllegalArgumentException("the pause must be a millisecond or longer: " + pause);
        }
        this.registry = requireNonNull(registry, "registry");
        this.pauseNanos = pause.toNanos();
        this.syncs = registry.timer("keel.log.syncs");
        this.stuckThreads = registry.counter("keel.threads.stuck");
        this.others = new GroupEvents(registry, Tags.of("group", "other"));
    }

    /** Adds the size of the log. */
    public synchronized void watch(RaftHost host) {
        checkOpen();
        requireNonNull(host, "host");
        hostGauges.forEach(registry::remove);
        hostGauges.clear();
        hostGauges.add(Gauge.builder("keel.log.size", () -> bytesOf(host))
                .baseUnit("bytes")
                .register(registry));
    }

    private static double bytesOf(RaftHost host) {
        try {
            return (double) host.logBytes();
        } catch (IOException e) {
            return Double.NaN;
        }
    }

    /** Gives a group meters of its own. Call it again for a group that was started again. */
    public synchronized void watch(RaftGroup<?> group) {
        checkOpen();
        long id = requireNonNull(group, "group").id();
        Tags tags = Tags.of("group", Long.toString(id));
        events.computeIfAbsent(id, any -> new GroupEvents(registry, tags));
        GroupGauges known = gauges.get(id);
        if (known != null) {
            known.follow(group);
            return;
        }
        GroupGauges added = new GroupGauges(registry, tags, group);
        gauges.put(id, added);
        var unused = checkups.scheduleWithFixedDelay(added::refresh, 0, pauseNanos, TimeUnit.NANOSECONDS);
    }

    private void checkOpen() {
        if (checkups.isShutdown()) {
            throw new IllegalStateException("these metrics are closed");
        }
    }

    /** Ends the questions for the health, and removes the gauges. Timers and counters stay. */
    @Override
    public synchronized void close() {
        checkups.shutdown();
        gauges.values().forEach(GroupGauges::close);
        hostGauges.forEach(registry::remove);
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
        of(group).failed(kind, failure).increment();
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
