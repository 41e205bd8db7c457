package dev.keelraft.multiraft.internal.runtime;

import dev.keelraft.RaftConfig;
import dev.keelraft.multiraft.Database;
import dev.keelraft.multiraft.Leader;
import dev.keelraft.multiraft.StateMachine;
import dev.keelraft.multiraft.internal.loop.Environment;
import dev.keelraft.multiraft.internal.model.Ids;
import dev.keelraft.multiraft.internal.snapshots.SnapshotReceiver;
import dev.keelraft.multiraft.internal.tcp.Warnings;
import dev.keelraft.multiraft.internal.wire.Offer;
import dev.keelraft.multiraft.internal.wire.Packet;
import java.io.IOException;
import java.io.InputStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.SecureRandom;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.SplittableRandom;
import java.util.function.BiFunction;
import java.util.function.Consumer;
import java.util.function.LongFunction;
import java.util.function.Supplier;

/** The real threads, clock and network of a host. */
final class SystemEnvironment implements Environment {
    static final int ELECTION_TICKS = 10;

    /** A follower whose state is far behind stores so much more, after it has stopped acknowledging. */
    private static final long MAX_INFLIGHT_BYTES = 16 << 20;

    /** Members with equal ids share their settings. Each move gives a new id. */
    private static final int MAX_CONFIGS = 1024;

    private final Threads threads;
    private final Supplier<PeerNetwork> wire;
    private final Supplier<Map<Long, Long>> tokens;
    private final Leaders leaders;
    private final Optional<BiFunction<Long, List<Integer>, Integer>> preferredLeader;
    private final LongFunction<? extends StateMachine> machines;
    private final Optional<Database> database;
    private final Settings.Log log;
    private final Warnings repeated = new Warnings(this::warn);
    private final CopyBrake brake = new CopyBrake();
    private final int maxOpenRequests;
    private final long tickMicros;
    private final SplittableRandom random = new SplittableRandom(new SecureRandom().nextLong());
    private final Map<Long, RaftConfig> configs = new HashMap<>();
    private final long startMicros = 1000 * System.currentTimeMillis() - System.nanoTime() / 1000;

    SystemEnvironment(
            Settings settings,
            Threads threads,
            Supplier<PeerNetwork> wire,
            Supplier<Map<Long, Long>> tokens,
            Leaders leaders,
            LongFunction<? extends StateMachine> machines,
            Optional<Database> database) {
        this.threads = threads;
        this.wire = wire;
        this.tokens = tokens;
        this.leaders = leaders;
        preferredLeader = settings.preferredLeader;
        this.machines = machines;
        this.database = database;
        log = settings.log;
        maxOpenRequests = settings.maxOpenRequests;
        tickMicros = settings.electionTimeout.toNanos() / 1000 / ELECTION_TICKS;
    }

    @Override
    public RaftConfig config(long member) {
        if (configs.size() >= MAX_CONFIGS) {
            configs.clear();
        }
        return configs.computeIfAbsent(
                member,
                id -> RaftConfig.builder(id, random)
                        .electionTicks(ELECTION_TICKS)
                        .asyncStorageWrites(true)
                        .announceCommits(false)
                        .maxInflightBytes(MAX_INFLIGHT_BYTES)
                        .applyBeforeSync(database.isEmpty())
                        .build());
    }

    @Override
    public long tickMicros() {
        return tickMicros;
    }

    @Override
    public int maxOpenRequests() {
        return maxOpenRequests;
    }

    @Override
    public long maxResultBytes() {
        return Math.min(Environment.super.maxResultBytes(), Runtime.getRuntime().maxMemory() / 4);
    }

    @Override
    public long micros() {
        return startMicros + System.nanoTime() / 1000;
    }

    @Override
    public StateMachine newState(long group) {
        return machines.apply(group);
    }

    @Override
    public Optional<Database> database() {
        return database;
    }

    @Override
    public Optional<BiFunction<Long, List<Integer>, Integer>> preferredLeader() {
        return preferredLeader;
    }

    @Override
    public void leaderChanged(long group, Optional<Leader> leader) {
        leaders.set(group, leader);
    }

    @Override
    public Map<Long, Long> tokens() {
        return tokens.get();
    }

    @Override
    public List<Long> peers() {
        return wire.get().peers();
    }

    @Override
    public void onLoop(Runnable job) {
        threads.loop.execute(job);
    }

    @Override
    public void onLog(Runnable job) {
        threads.log.execute(job);
    }

    @Override
    public void onDisk(Runnable job) {
        threads.disk.execute(job);
    }

    @Override
    public void onStates(Runnable job) {
        threads.states.execute(job);
    }

    @Override
    public void onDatabase(Runnable job) {
        threads.onDatabase(job);
    }

    @Override
    public void onCopy(Runnable job) {
        threads.onOwnThread(job);
    }

    @Override
    public void send(Packet packet, long bytes) {
        wire.get().send(packet, bytes);
    }

    @Override
    public void reconnect(long process) {
        wire.get().reconnect(process);
    }

    @Override
    public void stream(Offer offer, Path file, Consumer<Offer.Result> done) {
        threads.onNetwork(() -> {
            Offer.Result result = Offer.Result.FAILED;
            try (InputStream content = Files.newInputStream(file)) {
                result = wire.get().stream(
                        offer, offer.bytes() > SnapshotReceiver.SMALL_BYTES ? brake.slow(content) : content);
            } catch (IOException e) {
                if (!threads.isStopped()) {
                    repeated.warn("cannot send the snapshot of " + Ids.nameOf(offer.group()) + ": " + e);
                }
            }
            done.accept(result);
        });
    }

    @Override
    public void pauseCopies(boolean pauses) {
        brake.set(pauses);
    }

    @Override
    public void warn(String problem) {
        log.write(System.Logger.Level.WARNING, problem, null);
    }

    @Override
    public void warn(String problem, Throwable cause) {
        log.write(System.Logger.Level.WARNING, problem + ": " + cause, cause);
    }

    @Override
    public void problemBegins(String line) {
        warn(line);
    }

    @Override
    public void inform(String line) {
        log.write(System.Logger.Level.INFO, line, null);
    }
}
