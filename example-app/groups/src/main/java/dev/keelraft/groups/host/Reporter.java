package dev.keelraft.groups.host;

import java.util.Arrays;
import java.util.Collection;
import java.util.List;
import java.util.function.Function;
import java.util.function.LongSupplier;

/** Judges this process by its own figures and by the reports of its peers: whether it should lead, and whether it may stop. */
final class Reporter {
    private static final int MAX_NAMED = 10;

    private final FailureDetector detector;
    private final Outbox outbox;
    private final LongSupplier syncTicks;
    private final LongSupplier unsettled;
    private final Health disk;
    private final Health network;
    private boolean isStopping;

    /** Creates a reporter. {@link Report} explains the two figures. */
    Reporter(Clock clock, FailureDetector detector, Outbox outbox, LongSupplier syncTicks, LongSupplier unsettled) {
        this.detector = detector;
        this.outbox = outbox;
        this.syncTicks = syncTicks;
        this.unsettled = unsettled;
        disk = new Health(clock.timeout);
        network = new Health(clock.timeout);
    }

    void tick() {
        disk.tick(syncTicks.getAsLong(), reported(Report::syncTicks));
        network.tick(roundTripTicks(), reported(Report::roundTripTicks));
    }

    void stop() {
        isStopping = true;
    }

    Report.Stance stance() {
        if (isStopping) {
            return Report.Stance.STOPPING;
        }
        return disk.isSlow() || network.isSlow() ? Report.Stance.SLOW : Report.Stance.WILLING;
    }

    Report report(List<Report.Order> orders) {
        return new Report(
                stance(), detector.running(), syncTicks.getAsLong(), roundTripTicks(), unsettled.getAsLong(), orders);
    }

    String status(Collection<Group> groups) {
        return "peers=" + detector.running().toString().replace(" ", "") + " unsettled=" + unsettled.getAsLong()
                + " leaderless="
                + groups.stream()
                        .filter(group -> group.leader == 0)
                        .limit(MAX_NAMED)
                        .map(group -> group.id)
                        .toList()
                        .toString()
                        .replace(" ", "")
                + " slow=" + (stance() == Report.Stance.SLOW) + " safeToStop=" + isSafeToStop(groups);
    }

    /** Returns whether each of these groups has three voters or more, which all run and have caught up. */
    private boolean isSafeToStop(Collection<Group> groups) {
        List<Long> running = detector.running();
        boolean isSettled = unsettled.getAsLong() == 0
                && reported(Report::unsettled).stream().allMatch(count -> count == 0);
        return groups.stream()
                .allMatch(group -> isSettled
                        && group.leader != 0
                        && group.members.state().voters().size() > 2
                        && Arrays.stream(group.peers).allMatch(peer -> running.contains(Ids.store(peer))));
    }

    /** Returns the round trip to the faster half of the peers, which a commit needs. */
    private long roundTripTicks() {
        List<Long> ticks =
                detector.running().stream().map(outbox::roundTripTicks).sorted().toList();
        return ticks.isEmpty() ? Report.UNKNOWN : ticks.get((ticks.size() - 1) / 2);
    }

    private List<Long> reported(Function<Report, Long> figure) {
        return detector.running().stream().map(detector::reportOf).map(figure).toList();
    }
}
