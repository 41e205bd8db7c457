package dev.keelraft.multiraft;

import io.micrometer.core.instrument.MeterRegistry;
import io.micrometer.core.instrument.Tag;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.Future;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.function.Function;
import java.util.function.LongFunction;
import java.util.function.Supplier;
import java.util.function.ToDoubleFunction;

/** The code of the manual's pages. {@link RecipesTest} runs it. */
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

    /** Repeats a request that is safe to repeat, until it is OK. Throws with the reason if it is wrong, or takes too long. */
    static byte[] insist(Duration limit, Supplier<CompletableFuture<Outcome>> request) throws InterruptedException {
        long end = System.nanoTime() + limit.toNanos();
        while (true) {
            Outcome outcome = request.get().join();
            if (outcome.kind() == Outcome.Kind.OK
                    || outcome.kind() == Outcome.Kind.INVALID
                    || System.nanoTime() - end > 0) {
                return outcome.result();
            }
            Thread.sleep(200);
        }
    }

    static void retire(MultiRaft raft, int process, Runnable destroyMachine) throws InterruptedException {
        insist(Duration.ofHours(1), () -> raft.empty(process));
        destroyMachine.run();
    }

    static boolean closeWhenSafe(MultiRaft raft, Duration limit) throws InterruptedException {
        long end = System.nanoTime() + limit.toNanos();
        while (!raft.status().join().isSafeToStop()) {
            if (System.nanoTime() - end > 0) {
                return false; // Stop the rollout: another process is down or behind.
            }
            Thread.sleep(200);
        }
        raft.close();
        return true;
    }

    static int readiness(MultiRaft raft) {
        return raft.status().join().problem().isEmpty() ? 200 : 503;
    }

    static int liveness(MultiRaft raft) {
        return raft.closed().isDone() ? 503 : 200;
    }

    static Future<?> bind(MultiRaft raft, MeterRegistry registry, ScheduledExecutorService timer) {
        Map<String, Double> values = new ConcurrentHashMap<>();
        Runnable copy = () -> {
            Set<String> ended = new HashSet<>(values.keySet());
            for (Metric metric : raft.metrics()) {
                String key = metric.name() + metric.labels();
                ended.remove(key);
                if (values.put(key, metric.value()) == null) {
                    List<Tag> tags = new ArrayList<>();
                    metric.labels().forEach((name, value) -> tags.add(Tag.of(name, value)));
                    ToDoubleFunction<Map<String, Double>> value = all -> all.getOrDefault(key, Double.NaN);
                    if (metric.name().endsWith("_total")) {
                        registry.more().counter(metric.name(), tags, values, value);
                    } else {
                        registry.gauge(metric.name(), tags, values, value);
                    }
                }
            }
            ended.forEach(key -> values.put(key, Double.NaN)); // A retired peer must raise no alert.
        };
        return timer.scheduleAtFixedRate(copy, 0, 1, TimeUnit.SECONDS);
    }

    static void move(MultiRaft raft, long group, List<Integer> processes) throws InterruptedException {
        insist(Duration.ofHours(1), () -> raft.forwardSetVoters(group, processes));
    }

    static void closeAtShutdown(MultiRaft raft, Duration grace) {
        Runtime.getRuntime().addShutdownHook(new Thread(() -> {
            try {
                CompletableFuture.runAsync(raft::close, job -> new Thread(job).start())
                        .get(grace.toMillis(), TimeUnit.MILLISECONDS);
            } catch (InterruptedException | ExecutionException | TimeoutException e) {
                Thread.getAllStackTraces()
                        .forEach((thread, calls) -> System.err.println(thread + " " + List.of(calls)));
            }
        }));
    }

    static List<byte[]> backUp(MultiRaft raft, long group, byte[] anyQuery, Function<UUID, List<byte[]>> export)
            throws InterruptedException {
        Optional<UUID> name = raft.status(group).join().flatMap(GroupStatus::stateName);
        insist(Duration.ofMinutes(1), () -> raft.read(group, anyQuery)); // This state now has each acknowledged write.
        List<byte[]> commands = export.apply(name.orElseThrow());
        if (!name.equals(raft.status(group).join().flatMap(GroupStatus::stateName))) {
            throw new IllegalStateException("the state was replaced or deleted meanwhile: try again");
        }
        return commands;
    }

    static void restore(
            MultiRaft raft, long group, List<Integer> processes, List<byte[]> commands, byte[] size, byte[] zero)
            throws InterruptedException {
        insist(Duration.ofMinutes(1), () -> raft.createOn(group, processes));
        if (!Arrays.equals(insist(Duration.ofMinutes(1), () -> raft.forwardRead(group, size)), zero)) {
            throw new IllegalStateException("group " + group + " has data: restore into an empty or a new group");
        }
        for (byte[] command : commands) {
            insist(Duration.ofMinutes(1), () -> raft.forwardWrite(group, command));
        }
    }
}
