package dev.keelraft.host.internal.group;

import dev.keelraft.host.GroupMember;
import dev.keelraft.host.RequestFailedException;
import dev.keelraft.host.RequestFailure;
import dev.keelraft.host.internal.member.GroupContext;
import dev.keelraft.host.internal.protocol.Report;
import dev.keelraft.host.internal.protocol.ReportRequest;
import dev.keelraft.host.internal.state.PlannedRise;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.function.Consumer;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Asks all members for their {@link Report}s on behalf of an operator, and raises the version on request. This works at
 * any member, and a survey needs no leader. Belongs to the loop thread.
 */
public final class Surveys {
    private record Open(long endNanos, Map<Long, Report> reports, Consumer<Survey> done) {}

    /* afterIndex: an earlier failure of a migration is no answer to this request. */
    private record Rise(int version, long afterIndex, long deadlineNanos, CompletableFuture<Integer> done) {}

    private final GroupDriver driver;
    private final GroupContext context;
    private final Reporter reporter;
    private final @Nullable Versions versions;
    private final List<Open> open = new ArrayList<>();
    private final List<Rise> rises = new ArrayList<>();

    Surveys(GroupDriver driver, Reporter reporter, @Nullable Versions versions) {
        this.driver = driver;
        this.context = driver.context();
        this.reporter = reporter;
        this.versions = versions;
    }

    /** Asks the members, and waits for an election timeout at most. */
    public void take(Consumer<Survey> done) {
        open.add(new Open(context.host().clock().nanos() + context.timing().electionNanos(), new TreeMap<>(), done));
        ask();
        finish();
    }

    private Stream<Long> awaitedBy(Open survey) {
        return driver.view().members().stream()
                .map(GroupMember::id)
                .filter(id -> id != context.member()
                        && !survey.reports.containsKey(id)
                        && context.transport().isReachable(id));
    }

    private void ask() {
        open.stream()
                .flatMap(this::awaitedBy)
                .distinct()
                .forEach(id -> context.transport()
                        .send(context.group(), new ReportRequest(context.member(), id, 0, List.of(), 0).encode()));
    }

    void heard(Report report) {
        open.forEach(survey -> survey.reports.put(report.from(), report));
        finish();
    }

    private void finish() {
        long now = context.host().clock().nanos();
        List<Open> complete = open.stream()
                .filter(survey -> driver.hasEnded()
                        || now - survey.endNanos >= 0
                        || awaitedBy(survey).findAny().isEmpty())
                .toList();
        open.removeAll(complete);
        for (Open survey : complete) {
            survey.reports.put(context.member(), reporter.reportTo(context.member(), driver.hasEnded(), 0));
            long commit = survey.reports.values().stream()
                    .mapToLong(Report::appliedIndex)
                    .reduce(driver.view().commit(), Math::max);
            survey.done.accept(new Survey(
                    context.applied().version(), commit, driver.view().members(), survey.reports));
        }
    }

    /** Raises the version, if all members say that they have its code. */
    public void raise(int version, long deadlineNanos, CompletableFuture<Integer> done) {
        Rise rise = new Rise(
                version, Math.max(context.applied().index(), driver.view().commit()), deadlineNanos, done);
        if (versions != null && rises.isEmpty()) {
            versions.rises().forget();
        }
        rises.add(rise);
        attempt(rise);
    }

    private void attempt(Rise rise) {
        take(survey -> {
            PlannedRise.Result last = context.applied().state().lastRise();
            List<Long> lacking = survey.lacking(rise.version);
            if (survey.version() >= rise.version) {
                rise.done.complete(survey.version());
            } else if (last.index() > rise.afterIndex && !last.failure().isEmpty()) {
                refuse(rise, last.failure());
            } else if (!lacking.isEmpty() || versions == null) {
                refuse(
                        rise,
                        "the members " + lacking + " do not answer, or do not have the code for version "
                                + rise.version);
            } else if (!rise.done.isDone()
                    && !driver.hasEnded()
                    && !context.applied().confState().isJoint()) {
                versions.rises().raise(rise.version, survey.reports()).ifPresent(obstacle -> refuse(rise, obstacle));
            }
        });
    }

    private static void refuse(Rise rise, String reason) {
        rise.done.completeExceptionally(new RequestFailedException(RequestFailure.NOT_READY, reason));
    }

    /** Lets a tick pass. A question or a proposal may be lost, so both are repeated. */
    void tick(long nowNanos) {
        ask();
        finish();
        for (Rise rise : List.copyOf(rises)) {
            if (context.applied().version() >= rise.version) {
                rise.done.complete(context.applied().version());
            } else if (nowNanos - rise.deadlineNanos >= 0) {
                rise.done.completeExceptionally(
                        new RequestFailedException(RequestFailure.TIMEOUT, "the new version is not committed yet"));
            } else if (open.isEmpty() && !rise.done.isDone()) {
                attempt(rise);
            }
        }
        rises.removeIf(rise -> rise.done.isDone());
    }

    void stop(RequestFailedException why) {
        rises.forEach(rise -> rise.done.completeExceptionally(why));
        finish();
    }

    boolean isIdle() {
        return open.isEmpty() && rises.isEmpty();
    }
}
