package dev.keelraft.example.chaos;

import dev.keelraft.example.etcd.wire.HashKVRequest;
import dev.keelraft.example.etcd.wire.HashKVResponse;
import dev.keelraft.example.server.TestClient;
import dev.keelraft.testsupport.Await;
import io.grpc.StatusRuntimeException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.EnumMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * A cluster of real processes with clients, while one fault after another happens to it. The seed decides on the faults and on
 * what the clients do; the machine decides on the times, so two runs with one seed differ.
 */
final class Chaos {
    /**
     * Many, because an answer takes a quarter of a second while the network of the leader is slow, and because requests that travel together
     * need a third of the processor time of single ones.
     */
    private static final int CLIENTS = 192;

    private static final int TENANTS = 6;

    /**
     * What a run has seen.
     *
     * @param faults what clients have done during the faults of each class
     */
    record Result(
            int operations, int answered, int events, int leases, Map<Fault, Service> faults, List<String> violations) {
        @Override
        public String toString() {
            Service all = faults.values().stream().reduce(Service.NONE, Service::plus);
            return String.format(
                    Locale.ROOT,
                    "%,d operations, %,d answered, %,d events for each of 3 watchers, %,d leases, %s, %d violations%s%s",
                    operations,
                    answered,
                    events,
                    leases,
                    all,
                    violations.size(),
                    lines(violations.stream().limit(10)),
                    lines(faults.entrySet().stream().map(entry -> entry.getKey() + ": " + entry.getValue())));
        }

        private static String lines(Stream<String> lines) {
            return lines.map(line -> "\n  " + line).collect(Collectors.joining());
        }
    }

    /** How many answers clients got during some faults, which have lasted for this time. */
    record Service(int faults, long answers, long nanos) {
        static final Service NONE = new Service(0, 0, 0);

        Service plus(Service other) {
            return new Service(faults + other.faults, answers + other.answers, nanos + other.nanos);
        }

        @Override
        public String toString() {
            double seconds = nanos / 1e9;
            return String.format(
                    Locale.ROOT,
                    "%d faults, %.1f s, %,.0f answers/s",
                    faults,
                    seconds,
                    answers / Math.max(seconds, 1e-9));
        }
    }

    private final Members members;
    private final Nemesis nemesis;
    private final Map<Fault, Service> faults = new EnumMap<>(Fault.class);

    private Chaos(Members members, Nemesis nemesis) {
        this.members = members;
        this.nemesis = nemesis;
    }

    /** Runs a cluster for this time, or longer if the clients need that to get answers around each fault. */
    static Result run(Path directory, long seed, Duration time) throws Exception {
        try (Members members = new Members(directory);
                Disks disks = new Disks(members.all())) {
            members.start();
            members.awaitHealthy();
            return new Chaos(members, new Nemesis(seed, members, disks)).run(seed, time);
        }
    }

    private Result run(long seed, Duration time) throws Exception {
        List<Watcher> watchers = members.clients().stream().map(Watcher::new).toList();
        Load load = new Load(members.clients(), CLIENTS, seed);
        Tenants tenants = new Tenants(members.clients(), TENANTS, seed);
        Await.that("the first answer and lease, with seed " + seed, () -> load.answers() > 0 && tenants.count() > 0);
        long end = System.nanoTime() + time.toNanos();
        while (System.nanoTime() - end < 0) {
            Nemesis.Strike strike = nemesis.next();
            long before = load.answers();
            long start = System.nanoTime();
            nemesis.inflict(strike);
            faults.merge(
                    strike.fault(), new Service(1, load.answers() - before, System.nanoTime() - start), Service::plus);
            nemesis.heal();
            long healed = load.answers();
            Await.that(
                    "answers after " + strike.fault() + ", with seed " + seed,
                    () -> load.answers() >= healed + CLIENTS);
        }
        List<Operation> operations = load.stop();
        tenants.stop();
        List<String> violations = new ArrayList<>();
        List<Event> events = settle(watchers, violations);
        violations.addAll(History.violations(events, operations));
        for (Watcher watcher : watchers) {
            violations.addAll(tenants.violations(watcher.events(), watcher.arrivals()));
            watcher.close();
        }
        return new Result(
                operations.size(),
                (int) operations.stream().filter(Operation::isKnown).count(),
                events.size(),
                tenants.count(),
                faults,
                violations);
    }

    private static String difference(List<Event> one, List<Event> other) {
        int same = 0;
        while (same < one.size() && same < other.size() && one.get(same).equals(other.get(same))) {
            same++;
        }
        return one.subList(same, Math.min(one.size(), same + 3)) + " and "
                + other.subList(same, Math.min(other.size(), same + 3));
    }

    /** Waits until all watchers know everything, and leases have run out. Returns all events, which all watchers must know. */
    private List<Event> settle(List<Watcher> watchers, List<String> violations) {
        TestClient client = members.clients().get(0);
        Await.that(
                "the end of all leases", () -> Tenants.areGone(watchers.get(0).events()));
        long last = Await.value("the last write", () -> {
            try {
                return Optional.of(client.put("end", "end").getHeader().getRevision());
            } catch (StatusRuntimeException e) {
                return Optional.empty();
            }
        });
        for (Watcher watcher : watchers) {
            Await.that(
                    "revision " + last + " at a watcher that has " + watcher.next() + ". " + watcher.problem(),
                    () -> watcher.next() > last);
        }
        // A write without an answer may still come after the last one.
        List<List<Event>> all = watchers.stream()
                .map(watcher -> watcher.events().stream()
                        .filter(event -> event.revision() <= last)
                        .toList())
                .toList();
        List<Event> events = all.get(0);
        for (List<Event> other : all) {
            if (!other.equals(events)) {
                violations.add("the watchers differ: " + difference(events, other));
            }
        }
        Set<Integer> hashes = members.clients().stream()
                .map(each -> each.call(
                                "etcdserverpb.Maintenance/HashKV",
                                HashKVRequest.newBuilder().setRevision(last).build(),
                                HashKVResponse.getDefaultInstance())
                        .getHash())
                .collect(Collectors.toSet());
        if (hashes.size() > 1) {
            violations.add("the members have different data: " + hashes);
        }
        return events;
    }
}
