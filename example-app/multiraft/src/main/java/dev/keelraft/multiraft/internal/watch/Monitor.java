package dev.keelraft.multiraft.internal.watch;

import dev.keelraft.multiraft.Metric;
import dev.keelraft.multiraft.internal.disk.LogWriter;
import dev.keelraft.multiraft.internal.group.Groups;
import dev.keelraft.multiraft.internal.model.Alarm;
import dev.keelraft.multiraft.internal.model.Clock;
import dev.keelraft.multiraft.internal.model.Delay;
import dev.keelraft.multiraft.internal.model.Events;
import dev.keelraft.multiraft.internal.model.Histogram;
import dev.keelraft.multiraft.internal.model.Samples;
import java.util.List;
import java.util.Optional;

/** Keeps the metrics of a host, so that any thread can read them while the loop or the disk hangs. */
public final class Monitor {
    /** After its own disk has failed, a process needs so long to hear the others and to count its groups again. */
    private static final int RETURN_TIMEOUTS = 3;

    public final Histogram turns = new Histogram();

    private final Clock clock;
    private final LogWriter log;
    private final Delay commands;
    private final OwnWatch own;
    private final PeerWatch peers;
    private final GroupWatch groups;
    private final Elections elections;
    private final Copies copies;
    private final Alarm catalog;
    private long deafEndTick;
    private volatile List<Metric> checked = List.of();
    private volatile Optional<String> problem = Optional.of("the process is starting");

    public Monitor(
            Clock clock,
            LogWriter log,
            Delay commands,
            OwnWatch own,
            PeerWatch peers,
            GroupWatch groups,
            Elections elections,
            Copies copies,
            Events events) {
        catalog = new Alarm(events);
        this.clock = clock;
        this.log = log;
        this.commands = commands;
        this.own = own;
        this.peers = peers;
        this.groups = groups;
        this.elections = elections;
        this.copies = copies;
    }

    /** Looks at all conditions, on the loop. */
    public void check(Groups members, Optional<String> catalogProblem, boolean isDamaged) {
        Samples samples = new Samples();
        own.check(samples);
        deafEndTick = log.isFailing() ? clock.now() + (long) RETURN_TIMEOUTS * clock.timeout : deafEndTick;
        peers.check(samples, clock.now() < deafEndTick);
        groups.check(samples, members, clock.now() < deafEndTick);
        elections.check(samples);
        catalog.update(
                clock.micros(),
                catalogProblem.isPresent() && (catalog.isRaised() || clock.now() >= deafEndTick),
                () -> "it can create and remove no group, because " + catalogProblem.orElseThrow(),
                () -> "the catalog of the groups serves again");
        samples.addFlag("catalog_unavailable", catalogProblem.isPresent());
        samples.addFlag("damaged", isDamaged);
        checked = samples.toList();
    }

    public void noteProblem(Optional<String> present) {
        problem = present;
    }

    public Optional<String> problem() {
        return problem;
    }

    /** Adds the metrics. A process that is closed has no groups and no peers, so only their counters remain. */
    public void addTo(Samples samples, boolean isClosed) {
        samples.addAll(checked.stream()
                .filter(metric -> !isClosed || metric.name().endsWith("_total"))
                .toList());
        copies.addTo(samples);
        log.syncs.histogram.addTo(samples, "sync_seconds");
        samples.addSeconds("sync_pending_seconds", log.pendingMicros());
        commands.histogram.addTo(samples, "batch_seconds");
        turns.addTo(samples, "turn_seconds");
    }
}
