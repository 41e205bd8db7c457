package dev.keelraft.micrometer;

import static java.util.Objects.requireNonNull;

import dev.keelraft.host.RequestFailure;
import dev.keelraft.host.RequestKind;
import io.micrometer.core.instrument.Counter;
import io.micrometer.core.instrument.Timer;
import java.util.EnumMap;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.ConcurrentHashMap;

/** The timers and counters of one group, or of all that are not watched. Any thread. */
final class GroupEvents {
    final Counter leaders;
    final Counter applied;
    final Timer written;
    final Counter installed;
    final Counter differences;
    final Meters meters;

    private record Failure(RequestKind kind, RequestFailure failure) {}

    private final Map<RequestKind, Timer> answered = new EnumMap<>(RequestKind.class);
    private final Map<Failure, Optional<Counter>> failed = new ConcurrentHashMap<>();

    GroupEvents(Meters meters) {
        this.meters = meters;
        leaders = meters.counter("keel.leader.changes");
        applied = meters.counter("keel.entries.applied");
        written = meters.timer("keel.snapshots.written");
        installed = meters.counter("keel.snapshots.installed");
        differences = meters.counter("keel.states.differ");
        for (RequestKind kind : RequestKind.values()) {
            answered.put(kind, meters.timer("keel.requests", "kind", valueOf(kind)));
        }
    }

    /** Returns a constant as the value of a tag. */
    static String valueOf(Enum<?> constant) {
        return constant.name().toLowerCase(Locale.ROOT);
    }

    Timer answered(RequestKind kind) {
        return requireNonNull(answered.get(kind));
    }

    void countFailure(RequestKind kind, RequestFailure failure) {
        failed.computeIfAbsent(
                        new Failure(kind, failure),
                        any -> meters.lateCounter(
                                "keel.requests.failed", "kind", valueOf(kind), "failure", valueOf(failure)))
                .ifPresent(Counter::increment);
    }
}
