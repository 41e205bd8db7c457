package dev.keelraft.map;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import dev.keelraft.RawNode;
import dev.keelraft.Status;
import dev.keelraft.model.RaftRole;
import dev.keelraft.wal.Wal;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Path;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Queue;
import java.util.Random;
import java.util.Set;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.function.BooleanSupplier;
import java.util.function.Predicate;
import java.util.function.Supplier;

/** Runs replicas on one thread, with simulated disks and a simulated network. A seed decides everything. */
final class Cluster {
    static final List<Long> VOTERS = List.of(1L, 2L, 3L);

    private record Running(Replica replica, Wal wal, Queue<Runnable> inbox) {}

    private record Sent(String address, Packet packet) {}

    final Random random;
    private final long seed;
    private final int entriesPerSnapshot;
    private final Map<Long, VolatileDisk> disks = new TreeMap<>();
    private final Map<Long, Running> running = new TreeMap<>();
    private final List<Sent> network = new ArrayList<>();
    private final List<Sent> delayed = new ArrayList<>();
    private final Map<Long, Integer> moves = new TreeMap<>();

    /** The members that have learned of their removal. They do not start again. */
    final Set<Long> ended = new TreeSet<>();

    /** Makes the state machine of each start. */
    Supplier<Machine> machines = Store::new;

    /** The member that is cut off, or 0. */
    long isolated;

    /** The share of packets that are refused, and of those that are lost, repeated and reordered. */
    int faultPercent;

    /** Chooses the packets that wait for {@link #deliverDelayed}. */
    Predicate<Packet> isDelayed = packet -> false;

    /** For later starts. By default the logs are short, so that members often need a snapshot. */
    long minKeptBytes;

    int installedSnapshots;
    int startsFromSnapshot;
    int interruptedWrites;

    Cluster(long seed, int entriesPerSnapshot) {
        this.seed = seed;
        this.random = new Random(seed);
        this.entriesPerSnapshot = entriesPerSnapshot;
    }

    void start(long id) {
        if (!running.containsKey(id) && !ended.contains(id)) {
            start(id, disk(id).open());
        }
    }

    void start(long id, Wal wal) {
        SortedMap<Long, String> founders = new TreeMap<>();
        VOTERS.forEach(founder -> founders.put(founder, "host" + founder + ":0"));
        Path data = wal.snapshotDirectory().resolve("../..").normalize(); // on the disk of the log
        Flags flags = new Flags(id, data, address(id), founders, false, false, Optional.empty());
        Replica.Transport transport = (address, packet) ->
                !isFault() && (isDelayed.test(packet) ? delayed : network).add(new Sent(address, packet));
        Compaction compaction = new Compaction(entriesPerSnapshot, minKeptBytes);
        try {
            Replica replica = new Replica(
                    flags, new Random(random.nextLong()), wal, machines.get(), transport, compaction, line -> {});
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

    void wipe(long id) {
        running.remove(id);
        disks.remove(id);
    }

    /** Gives a stopped member another address. */
    void move(long id) {
        moves.merge(id, 1, Integer::sum);
    }

    String address(long id) {
        return "host" + id + ":" + moves.getOrDefault(id, 0);
    }

    void snapshot(long id) {
        if (wal(id).storage().snapshot().index() < status(id).applied()) {
            on(id, Replica::saveSnapshot);
        }
    }

    Replica replica(long id) {
        return Objects.requireNonNull(running.get(id)).replica();
    }

    /** Returns the members in the view of a running member. */
    List<Long> members(long id) {
        return replica(id).roster.members().stream().map(Peer::id).toList();
    }

    VolatileDisk disk(long id) {
        return disks.computeIfAbsent(id, _ -> new VolatileDisk(id, random));
    }

    Wal wal(long id) {
        return Objects.requireNonNull(running.get(id)).wal();
    }

    Status status(long id) {
        return replica(id).node.status();
    }

    /** Returns the leader with the highest term, or 0. */
    long leader() {
        return running.keySet().stream()
                .filter(id -> status(id).softState().role() == RaftRole.LEADER)
                .max(Comparator.comparingLong(id -> status(id).hardState().term()))
                .orElse(0L);
    }

    CompletableFuture<Requests.Written> write(long id, byte[] command) {
        return ask(id, (replica, result) -> replica.requests.write(command, result));
    }

    CompletableFuture<byte[]> read(long id, byte[] question) {
        return ask(id, (replica, result) -> replica.requests.read(question, result));
    }

    CompletableFuture<Long> put(long id, String key, String value) {
        return write(id, Store.command(key.getBytes(UTF_8), value.getBytes(UTF_8)))
                .thenApply(written -> {
                    Keys.checkStored(written.result());
                    return written.index();
                });
    }

    CompletableFuture<Optional<String>> get(long id, String key) {
        return read(id, key.getBytes(UTF_8))
                .thenApply(value -> Optional.of(new String(value, UTF_8)).filter(text -> !text.isEmpty()));
    }

    CompletableFuture<Requests.Written> add(long id, long added, String address) {
        return ask(id, (replica, result) -> replica.requests.add(added, address, result));
    }

    CompletableFuture<Requests.Written> remove(long id, long removed) {
        return ask(id, (replica, result) -> replica.requests.remove(removed, result));
    }

    private <T> CompletableFuture<T> ask(long id, Member.Request<T> request) {
        CompletableFuture<T> result = new CompletableFuture<>();
        on(id, request.answering(result));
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
        } else if (member.replica().isRemoved()) {
            ended.add(id);
            crash(id);
        }
    }

    void runUntil(BooleanSupplier condition) {
        for (int ticks = 0; !condition.getAsBoolean(); ticks++) {
            assertThat(ticks).as("ticks, with seed %d", seed).isLessThan(500);
            tick(() -> {});
        }
    }

    /** Runs until all running members are recorded, answer the leader, and have applied its whole log. */
    void settle() {
        runUntil(() -> leader() != 0
                && status(leader()).peers().stream()
                        .filter(peer -> running.containsKey(peer.id()))
                        .allMatch(this::isSettled));
    }

    private boolean isSettled(Status.Peer peer) {
        Status status = status(peer.id());
        return replica(peer.id()).roster.hasSelf()
                && (peer.id() == leader() || peer.recentlyActive())
                && status.softState().lead() == leader()
                && status.applied() == status(leader()).lastIndex();
    }

    void pass(int ticks) {
        for (int tick = 0; tick < ticks; tick++) {
            tick(() -> {});
        }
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

    /** Delivers the oldest delayed packet, if there is one. */
    void deliverDelayed() {
        if (!delayed.isEmpty()) {
            deliver(delayed.remove(0));
        }
    }

    private void deliver(Sent sent) {
        Packet packet = sent.packet();
        long from = packet.sender().id();
        long to = packet.to();
        boolean listens = running.containsKey(to) && sent.address().equals(address(to));
        boolean arrives = listens && to != isolated && from != isolated && !isFault();
        List<Refusal> refusals = new ArrayList<>();
        if (arrives) {
            on(to, replica -> {
                long lastIndex = status(to).lastIndex();
                try {
                    replica.receive(packet);
                } catch (Refusal refusal) {
                    refusals.add(refusal);
                }
                installedSnapshots += packet.isSnapshot() && status(to).lastIndex() > lastIndex ? 1 : 0;
                if (random.nextInt(4) > 0) { // Otherwise several inputs share a Ready.
                    replica.handleReadys();
                }
            });
        }
        refusals.forEach(refusal -> on(from, replica -> replica.refused(refusal)));
        // A sender does not notice every loss.
        if (packet.isSnapshot() || packet.message().isEmpty() || (!arrives && random.nextBoolean())) {
            on(from, replica -> replica.sent(packet, arrives && refusals.isEmpty()));
        }
    }

    private boolean isFault() {
        return random.nextInt(100) < faultPercent;
    }
}
