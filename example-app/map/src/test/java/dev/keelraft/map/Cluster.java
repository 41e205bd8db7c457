package dev.keelraft.map;

import static org.assertj.core.api.Assertions.assertThat;

import dev.keelraft.RaftConfig;
import dev.keelraft.RawNode;
import dev.keelraft.Status;
import dev.keelraft.model.Message;
import dev.keelraft.model.RaftRole;
import dev.keelraft.wal.VolatileDisk;
import dev.keelraft.wal.Wal;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Queue;
import java.util.Random;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.function.BooleanSupplier;

/** Runs replicas on one thread, with simulated disks and a simulated network. A seed decides everything. */
final class Cluster {
    static final List<Long> VOTERS = List.of(1L, 2L, 3L);

    private record Running(Replica replica, Wal wal, Queue<Runnable> inbox) {}

    final Random random;
    private final long seed;
    private final int entriesPerSnapshot;
    private final Map<Long, VolatileDisk> disks = new TreeMap<>();
    private final Map<Long, Running> running = new TreeMap<>();
    private final List<Packet> network = new ArrayList<>();

    /** The member that is cut off, or 0. */
    long isolated;

    /** The share of packets that are refused, and of those that are lost, repeated and reordered. */
    int faultPercent;

    int installedSnapshots;
    int startsFromSnapshot;
    int interruptedWrites;

    Cluster(long seed, int entriesPerSnapshot) {
        this.seed = seed;
        this.random = new Random(seed);
        this.entriesPerSnapshot = entriesPerSnapshot;
    }

    void start(long id) {
        if (!running.containsKey(id)) {
            start(id, disk(id).open(id));
        }
    }

    void start(long id, Wal wal) {
        RaftConfig config =
                RaftConfig.builder(id, new Random(random.nextLong())).build();
        List<Long> firstVoters = VOTERS.contains(id) ? VOTERS : List.of();
        Replica.Transport transport = packet -> !isFault() && network.add(packet);
        try {
            Replica replica = new Replica(config, firstVoters, wal, transport, entriesPerSnapshot);
            RawNode node = replica.node;
            Queue<Runnable> inbox = new ArrayDeque<>();
            Executor executor = inbox::add;
            wal.storage().readInBackground(executor, () -> inbox.add(node::entriesFetched));
            running.put(id, new Running(replica, wal, inbox));
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
        startsFromSnapshot += wal.recovered().snapshot().isNone() ? 0 : 1;
    }

    void crash(long id) {
        running.remove(id);
        disk(id).crash();
    }

    VolatileDisk disk(long id) {
        return disks.computeIfAbsent(id, unused -> new VolatileDisk(random));
    }

    Wal wal(long id) {
        return Objects.requireNonNull(running.get(id)).wal();
    }

    Status status(long id) {
        return Objects.requireNonNull(running.get(id)).replica().node.status();
    }

    /** Returns the leader with the highest term, or 0. */
    long leader() {
        return running.keySet().stream()
                .filter(id -> status(id).softState().role() == RaftRole.LEADER)
                .max(Comparator.comparingLong(id -> status(id).hardState().term()))
                .orElse(0L);
    }

    CompletableFuture<Long> put(long id, String key, String value) {
        CompletableFuture<Long> result = new CompletableFuture<>();
        on(id, replica -> replica.requests.write(Store.command(key, value), result));
        return result;
    }

    CompletableFuture<Optional<String>> get(long id, String key) {
        CompletableFuture<Optional<String>> result = new CompletableFuture<>();
        on(id, replica -> replica.requests.read(key, result));
        return result;
    }

    /** Gives an input to a member, if it runs. Only a power loss excuses an exception. */
    void on(long id, Member.Input input) {
        Running member = running.get(id);
        if (member == null) {
            return;
        }
        try {
            input.applyTo(member.replica());
        } catch (IOException | RuntimeException e) {
            if (!disk(id).isOff()) {
                throw new AssertionError("member " + id + " has failed, with seed " + seed, e);
            }
        }
        if (disk(id).isOff()) {
            interruptedWrites++;
            crash(id);
        }
    }

    void runUntil(BooleanSupplier condition) {
        for (int ticks = 0; !condition.getAsBoolean(); ticks++) {
            assertThat(ticks).as("ticks, with seed %d", seed).isLessThan(500);
            tick(() -> {});
        }
    }

    /** Runs until all members know the leader, and have applied its whole log. */
    void settle() {
        runUntil(() -> leader() != 0
                && running.keySet().stream()
                        .map(this::status)
                        .allMatch(status -> status.softState().lead() == leader()
                                && status.applied() == status(leader()).lastIndex()));
    }

    /** Ticks each member, and delivers some packets. The other packets stay on their way. */
    void tick(Runnable afterEachPacket) {
        new TreeMap<>(running)
                .forEach((id, member) -> on(id, replica -> {
                    while (!member.inbox().isEmpty()) {
                        member.inbox().remove().run();
                    }
                    replica.tick();
                    replica.handleReadys();
                }));
        for (int left = network.size() + random.nextInt(20); left > 0 && !network.isEmpty(); left--) {
            int position = isFault() ? random.nextInt(network.size()) : 0;
            deliver(isFault() ? network.get(position) : network.remove(position));
            afterEachPacket.run();
        }
    }

    private void deliver(Packet packet) {
        Message message = packet.message();
        long to = message.to();
        boolean arrives = running.containsKey(to) && to != isolated && message.from() != isolated && !isFault();
        if (arrives) {
            on(to, replica -> {
                long lastIndex = status(to).lastIndex();
                replica.receive(packet);
                installedSnapshots += packet.isSnapshot() && status(to).lastIndex() > lastIndex ? 1 : 0;
                if (random.nextInt(4) > 0) { // Otherwise several inputs share a Ready.
                    replica.handleReadys();
                }
            });
        }
        // A sender does not notice every loss.
        if (packet.isSnapshot() || (!arrives && random.nextBoolean())) {
            on(message.from(), replica -> replica.sent(message, arrives));
        }
    }

    private boolean isFault() {
        return random.nextInt(100) < faultPercent;
    }
}
