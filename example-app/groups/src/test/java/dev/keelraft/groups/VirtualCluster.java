package dev.keelraft.groups;

import static org.assertj.core.api.Assertions.assertThat;

import dev.keelraft.RaftConfig;
import dev.keelraft.model.Body;
import dev.keelraft.model.Entry;
import dev.keelraft.model.Snapshot;
import dev.keelraft.testkit.Dice;
import dev.keelraft.wal.WalOptions;
import dev.keelraft.wal.testkit.WalDisk;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;
import java.util.function.Predicate;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import java.util.stream.LongStream;
import java.util.stream.Stream;

/** Three hosts with their real logs in virtual milliseconds. Packets and disk jobs take one millisecond. */
final class VirtualCluster {
    static final int TICK = 100;
    static final int TIMEOUT = 10 * TICK;
    private static final List<Long> IDS = List.of(1L, 2L, 3L);

    final List<Member> members = new ArrayList<>();
    final int groups;
    private final Host.Limits limits;
    private final Dice dice = new Dice(1);
    private final TreeMap<Long, List<Runnable>> events = new TreeMap<>();
    private final long[] written;
    private long now;

    /** Creates the groups, and waits until their leaders have spread. */
    VirtualCluster(int groups, Host.Limits limits) {
        this.groups = groups;
        this.limits = limits;
        written = new long[groups];
        IDS.forEach(id -> members.add(new Member(
                id, new WalDisk(id, new Dice(id), WalOptions.defaults().onItsOwnThread()))));
        members.forEach(
                member -> LongStream.range(0, groups).forEach(group -> member.host.create(group, outcome -> {})));
        pass(10 * TIMEOUT);
    }

    Member member(int id) {
        return members.get(id - 1);
    }

    void losePower(int id) {
        member(id).isUp = false;
        member(id).disk.losePower(dice);
    }

    void start(int id) {
        members.set(id - 1, new Member(id, member(id).disk));
    }

    void pass(long millis) {
        until(millis, () -> false);
    }

    /** Returns whether the condition holds within the time. */
    boolean until(long millis, BooleanSupplier condition) {
        long end = now + millis;
        while (!condition.getAsBoolean()) {
            if (events.firstKey() > end) {
                now = end;
                return false;
            }
            now = events.firstKey();
            events.pollFirstEntry().getValue().forEach(Runnable::run);
        }
        return true;
    }

    String ask(Consumer<Consumer<Outcome>> request) {
        List<Outcome> outcomes = new ArrayList<>();
        request.accept(outcomes::add);
        until(5 * TIMEOUT, () -> !outcomes.isEmpty());
        assertThat(outcomes).hasSize(1);
        return outcomes.get(0).toString();
    }

    /** Adds a number to each group, by asking all members at each tick. Returns the time that this took. */
    long writeAll(int noteBytes) {
        long start = now;
        Set<Integer> open = IntStream.range(0, groups).boxed().collect(Collectors.toCollection(TreeSet::new));
        while (!open.isEmpty()) {
            assertThat(now - start).as("groups %s take no write", open).isLessThan(10 * TIMEOUT);
            for (int group : open) {
                byte[] command = Numbers.add(written[group], "x".repeat(noteBytes));
                running()
                        .forEach(member -> member.host.write(group, command, outcome -> {
                            if (outcome.kind() == Outcome.Kind.OK && open.remove(group)) {
                                written[group]++;
                            }
                        }));
            }
            until(TICK, open::isEmpty);
        }
        return now - start;
    }

    /** Returns whether a member has applied each acknowledged write. This wakes no group. */
    boolean hasAll(int id) {
        return member(id).host.groups.all().stream()
                        .filter(group -> Outcome.ok(group.machine.query(new byte[0]))
                                .toString()
                                .startsWith("ok all below " + written[(int) group.id] + ","))
                        .count()
                == groups;
    }

    Stream<Member> running() {
        return members.stream().filter(member -> member.isUp);
    }

    /** One process, and what it has done. */
    final class Member implements Environment {
        final WalDisk disk;
        final Host host;
        final List<Packet> sent = new ArrayList<>();
        final List<String> warnings = new ArrayList<>();
        final List<Long> saveTimes = new ArrayList<>();
        final Map<Long, Long> maxPayloadInFlight = new HashMap<>();
        long syncs;
        long restores;
        long diskMillis = 1;
        long receiveMillis = 1;
        Predicate<Packet> loses = packet -> false;
        boolean reportsLoss = true;
        private final RaftConfig config;
        private final Map<Long, Long> payloadInFlight = new HashMap<>();
        private boolean isUp = true;

        private Member(long id, WalDisk disk) {
            this.disk = disk;
            config = RaftConfig.builder(id, new Dice(dice.nextLong()))
                    .asyncStorageWrites(true)
                    .build();
            host = new Host(IDS, limits, WalDisk.walOf(disk.open()), this);
            after(dice.nextInt(TICK), this::tick);
        }

        long leads() {
            return host.groups.all().stream().filter(Group::leads).count();
        }

        long sumOfTerms() {
            return host.groups.all().stream()
                    .mapToLong(group -> group.storage.hardState().term())
                    .sum();
        }

        private void tick() {
            host.tick();
            after(TICK, this::tick);
        }

        private void after(long millis, Runnable job) {
            events.computeIfAbsent(now + millis, time -> new ArrayList<>()).add(() -> {
                if (isUp) {
                    job.run();
                }
            });
        }

        @Override
        public RaftConfig config(long group) {
            return config;
        }

        @Override
        public Machine newMachine(long group) {
            return new Numbers();
        }

        @Override
        public void onLoop(Runnable job) {
            after(0, job);
        }

        @Override
        public void onLog(Runnable job) {
            after(diskMillis, job);
        }

        @Override
        public void onFiles(Runnable job) {
            after(diskMillis, job);
        }

        @Override
        public void send(Packet packet, Consumer<Boolean> arrived) {
            sent.add(packet);
            long payload = packet.items().stream()
                    .mapToLong(item ->
                            item instanceof Packet.Raft raft && raft.message().body() instanceof Body.Append append
                                    ? Entry.payloadBytes(append.entries())
                                    : 0)
                    .sum();
            maxPayloadInFlight.merge(packet.to(), payloadInFlight.merge(packet.to(), payload, Long::sum), Math::max);
            Member receiver = member((int) packet.to());
            after(receiver.receiveMillis, () -> {
                payloadInFlight.merge(packet.to(), -payload, Long::sum);
                boolean arrives = receiver.isUp && !loses.test(packet) && !receiver.loses.test(packet);
                if (arrives) {
                    receiver.host.receive(packet);
                }
                arrived.accept(arrives || !reportsLoss);
            });
        }

        @Override
        public void warn(String problem) {
            warnings.add(problem);
        }

        @Override
        public void saves(long group, Snapshot snapshot, long compactTo) {
            saveTimes.add(now);
        }

        @Override
        public void synced() {
            syncs++;
        }

        @Override
        public void restored(long group, Snapshot snapshot) {
            restores++;
        }
    }
}
