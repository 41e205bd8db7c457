package dev.keelraft.micrometer;

import io.micrometer.core.instrument.Counter;
import io.micrometer.core.instrument.Gauge;
import io.micrometer.core.instrument.Meter;
import io.micrometer.core.instrument.MeterRegistry;
import io.micrometer.core.instrument.Tags;
import io.micrometer.core.instrument.TimeGauge;
import io.micrometer.core.instrument.Timer;
import java.util.ArrayList;
import java.util.IdentityHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.WeakHashMap;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.TimeUnit;
import java.util.function.DoubleBinaryOperator;
import java.util.function.DoubleSupplier;
import java.util.function.Function;

/**
 * Meters that leave their registry together, for example those of a group. Any thread.
 *
 * <p>A registry has only one meter for a name and its tags, so hosts with equal tags share their meters. A shared gauge
 * shows the worst value of its owners, and a shared meter stays until its last owner removes it.
 */
final class Meters {
    /** The owners of the meters of each registry. */
    private static final Map<MeterRegistry, Map<Meter, Owners>> OWNERS = new WeakHashMap<>();

    /** One owner's part in a meter. Timers and counters have no value here. */
    private record Share(Object owner, DoubleSupplier value) {}

    private static final class Owners {
        final List<Share> shares = new CopyOnWriteArrayList<>();

        double value(DoubleBinaryOperator worse) {
            return shares.stream()
                    .mapToDouble(share -> share.value().getAsDouble())
                    .filter(value -> !Double.isNaN(value))
                    .reduce(worse)
                    .orElse(Double.NaN);
        }
    }

    private final MeterRegistry registry;
    private final Tags tags;

    /** Stands for this object in {@link #OWNERS}, where a reference to the registry would keep it on the heap. */
    private final Object identity = new Object();

    // These belong to the monitor of OWNERS.
    private final List<Meter> owned = new ArrayList<>();
    private boolean isReleased;

    /** Gives these tags to each meter. */
    Meters(MeterRegistry registry, Tags tags) {
        this.registry = registry;
        this.tags = tags;
    }

    /** Returns an empty set of meters with one more tag. It is removed separately. */
    Meters and(String key, String value) {
        return new Meters(registry, tags.and(key, value));
    }

    Timer timer(String name, String... more) {
        return add(any -> Timer.builder(name).tags(tags.and(more)).register(registry), () -> Double.NaN);
    }

    Counter counter(String name, String... more) {
        return add(any -> Counter.builder(name).tags(tags.and(more)).register(registry), () -> Double.NaN);
    }

    /** Adds a counter for an event that may come after these meters were released; in that case returns none. */
    Optional<Counter> lateCounter(String name, String... more) {
        synchronized (OWNERS) {
            return isReleased ? Optional.empty() : Optional.of(counter(name, more));
        }
    }

    /** Adds a gauge. If it is shared, {@code worse} chooses between the values of two owners. */
    void gauge(String name, DoubleSupplier value, DoubleBinaryOperator worse, String... more) {
        add(
                owners -> Gauge.builder(name, owners, all -> all.value(worse))
                        .tags(tags.and(more))
                        .register(registry),
                value);
    }

    void bytesGauge(String name, DoubleSupplier bytes) {
        add(
                owners -> Gauge.builder(name, owners, all -> all.value(Math::max))
                        .baseUnit("bytes")
                        .tags(tags)
                        .register(registry),
                bytes);
    }

    void timeGauge(String name, DoubleSupplier millis) {
        add(
                owners -> TimeGauge.builder(name, owners, TimeUnit.MILLISECONDS, all -> all.value(Math::max))
                        .tags(tags)
                        .register(registry),
                millis);
    }

    /* The registry ignores the new owners if it has the meter already. Its filters may have changed name and tags. */
    private <M extends Meter> M add(Function<Owners, M> register, DoubleSupplier value) {
        Share share = new Share(identity, value);
        Owners first = new Owners();
        first.shares.add(share);
        synchronized (OWNERS) {
            M meter = register.apply(first);
            Owners earlier = ownersInRegistry().putIfAbsent(meter, first);
            if (earlier != null) {
                earlier.shares.add(share);
            }
            owned.add(meter);
            return meter;
        }
    }

    private Map<Meter, Owners> ownersInRegistry() {
        return OWNERS.computeIfAbsent(registry, any -> new IdentityHashMap<>());
    }

    /** Returns whether one of these meters has another owner too. */
    boolean isShared() {
        synchronized (OWNERS) {
            return owned.stream()
                    .map(ownersInRegistry()::get)
                    .anyMatch(owners -> owners != null && owners.shares.size() > 1);
        }
    }

    /** Removes the meters that have no other owner from the registry. */
    void remove() {
        synchronized (OWNERS) {
            release().forEach(registry::remove);
        }
    }

    /** Gives up the meters, which stay in the registry. Returns those that have no owner now. */
    @SuppressWarnings("ReferenceEquality")
    List<Meter> release() {
        synchronized (OWNERS) {
            Map<Meter, Owners> all = ownersInRegistry();
            List<Meter> ownerless = new ArrayList<>();
            for (Meter meter : owned) {
                Owners owners = all.get(meter);
                if (owners != null
                        && owners.shares.removeIf(share -> share.owner() == identity)
                        && owners.shares.isEmpty()) {
                    all.remove(meter);
                    ownerless.add(meter);
                }
            }
            owned.clear();
            isReleased = true;
            return ownerless;
        }
    }
}
