package dev.keelraft.micrometer;

import static java.util.Objects.requireNonNull;

import dev.keelraft.host.RequestFailure;
import dev.keelraft.host.RequestKind;
import io.micrometer.core.instrument.Counter;
import io.micrometer.core.instrument.MeterRegistry;
import io.micrometer.core.instrument.Tags;
import io.micrometer.core.instrument.Timer;
import java.util.EnumMap;
import java.util.Locale;
import java.util.Map;

/** The timers and counters of one group, or of all that are not watched. Any thread. */
final class GroupEvents {
    final Counter leaders;
    final Counter applied;
    final Timer written;
    final Counter installed;
    final Counter differences;

    private final MeterRegistry registry;
    private final Tags tags;
    private final Map<RequestKind, Timer> answered = new EnumMap<>(RequestKind.class);

    GroupEvents(MeterRegistry registry, Tags tags) {
        this.registry = registry;
        this.tags = tags;
        leaders = registry.counter("keel.leader.changes", tags);
        applied = registry.counter("keel.entries.applied", tags);
        written = registry.timer("keel.snapshots.written", tags);
        installed = registry.counter("keel.snapshots.installed", tags);
        differences = registry.counter("keel.states.differ", tags);
        for (RequestKind kind : RequestKind.values()) {
            answered.put(kind, registry.timer("keel.requests", tags.and("kind", valueOf(kind))));
        }
    }

    /** Returns a constant as the value of a tag. */
    static String valueOf(Enum<?> constant) {
        return constant.name().toLowerCase(Locale.ROOT);
    }

    Timer answered(RequestKind kind) {
        return requireNonNull(answered.get(kind));
    }

    Counter failed(RequestKind kind, RequestFailure failure) {
        return registry.counter("keel.requests.failed", tags.and("kind", valueOf(kind), "failure", valueOf(failure)));
    }
}
