package dev.keelraft.host.internal.group;

import dev.keelraft.host.internal.member.Clocks;
import dev.keelraft.host.internal.member.GroupContext;
import dev.keelraft.host.internal.protocol.ReportRequest;
import java.lang.System.Logger.Level;
import java.time.Duration;
import java.util.Arrays;
import java.util.List;
import java.util.Optional;
import java.util.OptionalLong;

/**
 * Decides <b>which time a leader writes into entries</b>: its own, unless the clocks of a majority of the voters are all
 * ahead of it, or all behind. Then it is the median. Belongs to the loop thread.
 *
 * <p>Followers read the clocks too. So a new leader need not wait, and knows the clock of the leader that has failed.
 */
final class GroupTime {
    /** Without the clocks of all voters, the median is only known to lie between two others. So far they may be apart. */
    private static final long MAX_DOUBT_MILLIS = 60_000;

    private static final long WARNING_MILLIS = 10_000;

    /** For how many election timeouts a reading counts, if its member could give a newer one. */
    private static final int FRESH_TIMEOUTS = 10;

    /** How far the median is ahead of the own clock: between these two, in either order. */
    private record Median(long low, long high) {
        long doubtMillis() {
            return low - high;
        }

        long nearestToOwn() {
            return Math.max(Math.min(low, high), Math.min(0, Math.max(low, high)));
        }
    }

    private final GroupContext context;
    private final Clocks clocks;
    private boolean hasAskedInTick;

    GroupTime(GroupContext context) {
        this.context = context;
        this.clocks = context.loop().clocks();
    }

    /** Returns the time in milliseconds since 1970. Returns empty, and asks the voters, if the clocks do not give one. */
    OptionalLong now() {
        long own = context.host().clock().epochMillis();
        Optional<Median> median = median(own).filter(found -> found.doubtMillis() <= MAX_DOUBT_MILLIS);
        if (median.isPresent()) {
            long ahead = median.get().nearestToOwn();
            return OptionalLong.of(Math.abs(ahead) <= Clocks.TOLERANCE_MILLIS ? own : own + ahead);
        }
        if (!hasAskedInTick) {
            hasAskedInTick = true;
            ask(0);
        }
        return OptionalLong.empty();
    }

    private Optional<Median> median(long ownMillis) {
        List<Long> voters = context.applied().confState().voters();
        long now = context.host().clock().nanos();
        long[] least = new long[voters.size()];
        long[] most = new long[voters.size()];
        int known = voters.contains(context.member()) ? 1 : 0;
        for (long voter : voters) {
            Clocks.Reading reading = voter == context.member() ? null : clocks.of(voter, now, ownMillis);
            if (reading != null
                    && (now - reading.heardNanos()
                                    < FRESH_TIMEOUTS * context.timing().electionNanos()
                            || !context.transport().isReachable(voter))) {
                least[known] = reading.leastMillis();
                most[known++] = reading.mostMillis();
            }
        }
        int majority = voters.size() / 2 + 1;
        if (known < majority) {
            return Optional.empty();
        }
        Arrays.sort(least, 0, known);
        Arrays.sort(most, 0, known);
        return Optional.of(new Median(least[majority - 1], most[known - majority]));
    }

    /** Says that the clocks differ too much to give a time; empty if they do not. */
    Optional<String> disagreement() {
        return median(context.host().clock().epochMillis())
                .filter(median -> median.doubtMillis() > MAX_DOUBT_MILLIS)
                .map(median -> "the clocks of the voters are " + textOf(median.doubtMillis())
                        + " apart, and no majority shows which is right, so commands get no time."
                        + " Correct the clocks, or start the other voters");
    }

    private static String textOf(long millis) {
        return Duration.ofMillis(Math.abs(millis)).toSeconds() + " s";
    }

    /** Lets a tick pass. */
    void tick(long nowNanos) {
        hasAskedInTick = false;
        ask(context.timing().electionNanos());
        median(context.host().clock().epochMillis())
                .filter(median ->
                        Math.abs(median.nearestToOwn()) > WARNING_MILLIS || median.doubtMillis() > MAX_DOUBT_MILLIS)
                .filter(median -> clocks.takeTurnToWarn(nowNanos))
                .ifPresent(median -> context.log(Level.WARNING, disagreement().orElseGet(() -> outvoted(median))));
    }

    private static String outvoted(Median median) {
        long ahead = median.nearestToOwn();
        return "the clock of this member is " + textOf(ahead) + (ahead < 0 ? " ahead of" : " behind")
                + " that of the majority, whose time the commands get: correct it";
    }

    private void ask(long pauseNanos) {
        long now = context.host().clock().nanos();
        for (long voter : context.applied().confState().voters()) {
            if (voter != context.member()
                    && context.transport().isReachable(voter)
                    && clocks.takeTurnToAsk(voter, now, pauseNanos)) {
                context.transport()
                        .send(context.group(), new ReportRequest(context.member(), voter, 0, List.of(), now).encode());
            }
        }
    }
}
