package dev.keelraft.multiraft.internal.leaders;

import dev.keelraft.multiraft.internal.model.Clock;
import dev.keelraft.multiraft.internal.model.Delay;
import dev.keelraft.multiraft.internal.peers.FailureDetector;
import dev.keelraft.multiraft.internal.peers.Outbox;
import dev.keelraft.multiraft.internal.wire.Report;
import java.util.ArrayList;
import java.util.List;
import java.util.function.BooleanSupplier;
import java.util.function.ToLongFunction;

/** Judges by its own delays and by the reports of its peers whether this process should lead. */
public final class Reporter {
    private static final long SYNC_MARGIN_MICROS = 50_000;
    private static final long COMMAND_MARGIN_MICROS = 2_000;
    private static final long ROUND_TRIP_MARGIN_TICKS = 2;

    private final Clock clock;
    private final FailureDetector detector;
    private final Outbox outbox;
    private final Delay syncs;
    private final Delay commands;
    private final BooleanSupplier sendsCopy;
    private final Health disk = new Health(SYNC_MARGIN_MICROS);
    private final Health states = new Health(COMMAND_MARGIN_MICROS);
    private final Health network = new Health(ROUND_TRIP_MARGIN_TICKS);
    private Report.Delays delays = Report.NONE.delays();
    private boolean isStopping;

    public Reporter(
            Clock clock,
            FailureDetector detector,
            Outbox outbox,
            Delay syncs,
            Delay commands,
            BooleanSupplier sendsCopy) {
        this.clock = clock;
        this.detector = detector;
        this.outbox = outbox;
        this.syncs = syncs;
        this.commands = commands;
        this.sendsCopy = sendsCopy;
    }

    public void tick() {
        long now = clock.micros();
        List<Long> running = detector.running();
        delays = new Report.Delays(syncs.micros(now), commands.micros(now), roundTripTicks(running));
        judge(disk, now, running, Report.Delays::syncMicros);
        judge(states, now, running, Report.Delays::commandMicros);
        judge(network, now, running, Report.Delays::roundTripTicks);
    }

    private void judge(Health health, long now, List<Long> peers, ToLongFunction<Report.Delays> figure) {
        List<Long> ofPeers = new ArrayList<>(peers.size());
        peers.forEach(
                peer -> ofPeers.add(figure.applyAsLong(detector.reportOf(peer).delays())));
        health.tick(now, figure.applyAsLong(delays), ofPeers);
    }

    /** Returns the round trip to the faster half of the peers, which a commit needs. The queue of an own copy is no fault of the network. */
    private long roundTripTicks(List<Long> peers) {
        long[] ticks = peers.stream().mapToLong(outbox::roundTripTicks).sorted().toArray();
        return ticks.length == 0 || sendsCopy.getAsBoolean() ? Delay.UNKNOWN : ticks[(ticks.length - 1) / 2];
    }

    public void stop() {
        isStopping = true;
    }

    public Report.Stance stance() {
        if (isStopping) {
            return Report.Stance.STOPPING;
        }
        return disk.isSlow() || states.isSlow() || network.isSlow() ? Report.Stance.SLOW : Report.Stance.WILLING;
    }

    /* Whether it is much slower than its peers in one respect. */

    public boolean hasSlowDisk() {
        return disk.isSlow();
    }

    public boolean hasSlowStates() {
        return states.isSlow();
    }

    public boolean hasSlowNetwork() {
        return network.isSlow();
    }

    public Report.Delays delays() {
        return delays;
    }
}
