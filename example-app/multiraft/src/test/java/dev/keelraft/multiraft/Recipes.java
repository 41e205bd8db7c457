package dev.keelraft.multiraft;

import io.micrometer.core.instrument.Gauge;
import io.micrometer.core.instrument.Meter;
import io.micrometer.core.instrument.MeterRegistry;
import io.micrometer.core.instrument.Tag;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.Future;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;
import java.util.function.Function;
import java.util.function.LongFunction;
import java.util.function.Supplier;

/** The code of the manual's pages. {@link RecipesTest} runs it. */
@SuppressWarnings("NullAway") // The pages print these methods for programs without its annotations.
final class Recipes {
    private Recipes() {}

    static byte[] firstSteps(
            Path directory, String address, LongFunction<StateMachine> machines, byte[] command, byte[] query)
            throws IOException {
        Map<Integer, String> founders = Map.of(1, address);
        try (MultiRaft raft = MultiRaft.builder(1, directory, founders).open(machines)) {
            raft.createOn(7, List.of(1)).join().result(); // Each result() throws unless its outcome is OK.
            raft.forwardWrite(7, command).join().result();
            return raft.forwardRead(7, query).join().result();
        }
    }

    static void retire(MultiRaft raft, int process, Runnable destroyMachine) throws InterruptedException {
        raft.retry(Duration.ofHours(1), () -> raft.empty(process)).result();
        destroyMachine.run();
    }

    static int readiness(MultiRaft raft) {
        return raft.problem().isEmpty() ? 200 : 503;
    }

    static int liveness(MultiRaft raft) {
        return raft.closed().isDone() ? 503 : 200;
    }

    static Future<?> bind(MultiRaft raft, MeterRegistry registry, ScheduledExecutorService timer) {
        keepBuckets(registry);
        Map<String, Double> values = new ConcurrentHashMap<>();
        Map<String, Meter> meters = new HashMap<>();
        CompletableFuture<Void> binding = raft.closed().copy();
        Runnable copy = () -> {
            synchronized (meters) {
                Set<String> ended = new HashSet<>(meters.keySet());
                for (Metric metric : binding.isDone() ? List.<Metric>of() : raft.metrics()) {
                    String key = metric.name() + metric.labels();
                    ended.remove(key);
                    values.put(key, metric.value());
                    meters.computeIfAbsent(key, any -> register(metric, () -> values.get(key), registry));
                }
                ended.forEach(key -> registry.remove(meters.remove(key)));
            }
        };
        Future<?> job = timer.scheduleAtFixedRate(copy, 0, 1, TimeUnit.SECONDS);
        var _ = binding.whenComplete((none, failure) -> {
            job.cancel(false);
            copy.run();
        });
        return binding;
    }

    static Meter register(Metric metric, Supplier<Double> value, MeterRegistry registry) {
        List<Tag> tags = new ArrayList<>();
        metric.labels().forEach((name, text) -> tags.add(Tag.of(name, text)));
        // A counter holds its object only weakly, so the function must not need it.
        return metric.name().endsWith("_total")
                ? registry.more().counter(metric.name(), tags, registry, any -> value.get())
                : Gauge.builder(metric.name(), value).tags(tags).register(registry);
    }

    /** The registry for Prometheus would cut "_bucket" from the names. */
    static void keepBuckets(MeterRegistry registry) {
        var usual = registry.config().namingConvention();
        registry.config().namingConvention(new io.micrometer.core.instrument.config.NamingConvention() {
            @Override
            public String name(String name, Meter.Type type, String unit) {
                return name.matches("keel_.*_bucket") ? name : usual.name(name, type, unit);
            }

            @Override
            public String tagKey(String key) {
                return usual.tagKey(key);
            }

            @Override
            public String tagValue(String value) {
                return usual.tagValue(value);
            }
        });
    }

    static void move(MultiRaft raft, long group, List<Integer> processes) throws InterruptedException {
        raft.retry(Duration.ofHours(1), () -> raft.forwardSetVoters(group, processes))
                .result();
    }

    static List<byte[]> backUp(MultiRaft raft, long group, byte[] anyQuery, Function<UUID, List<byte[]>> export)
            throws InterruptedException {
        Optional<UUID> name = raft.status(group).join().flatMap(GroupStatus::stateName);
        // After this read, the state has each acknowledged write.
        raft.retry(Duration.ofMinutes(1), () -> raft.read(group, anyQuery)).result();
        List<byte[]> commands = export.apply(name.orElseThrow());
        if (!name.equals(raft.status(group).join().flatMap(GroupStatus::stateName))) {
            throw new IllegalStateException("the state was replaced or deleted meanwhile: try again");
        }
        return commands;
    }

    static void restore(
            MultiRaft raft, long group, List<Integer> processes, List<byte[]> commands, byte[] size, byte[] zero)
            throws InterruptedException {
        Duration limit = Duration.ofMinutes(1);
        raft.retry(limit, () -> raft.createOn(group, processes)).result();
        if (!Arrays.equals(
                raft.retry(limit, () -> raft.forwardRead(group, size)).result(), zero)) {
            throw new IllegalStateException("group " + group + " has data: restore into an empty or a new group");
        }
        for (byte[] command : commands) {
            // retry repeats no write that is UNKNOWN, but these commands allow that.
            Outcome first = raft.retry(limit, () -> raft.forwardWrite(group, command));
            if (first.kind() != Outcome.Kind.OK) {
                raft.retry(limit, () -> raft.forwardWrite(group, command)).result();
            }
        }
    }
}
