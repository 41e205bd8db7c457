package dev.keelraft.groups;

import com.sun.net.httpserver.HttpServer;
import dev.keelraft.RaftConfig;
import dev.keelraft.map.Endpoint;
import dev.keelraft.map.Flags;
import dev.keelraft.map.Links;
import dev.keelraft.wal.Wal;
import dev.keelraft.wal.WalOptions;
import java.security.SecureRandom;
import java.util.List;
import java.util.Objects;
import java.util.SplittableRandom;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;

/** Gives a {@link Host} its threads, its clock, its log and the map's transport. */
final class Server implements Environment, Links.Sender<Server.Outgoing>, AutoCloseable {
    static final long TICK_MILLIS = 100;
    static final int SEGMENT_BYTES = 16 << 20;

    record Outgoing(Packet packet, Consumer<Boolean> arrived) {}

    /** Completes with the first exception of a thread. The process must then end. */
    final CompletableFuture<Throwable> failure = new CompletableFuture<>();

    private final Flags flags;
    private final RaftConfig config;
    private final Wal wal;
    private final Links<Outgoing> links;
    private final Endpoint endpoint;
    private final Worker loop = new Worker("kernels", failure::complete);
    private final Worker log = new Worker("log", failure::complete);
    private final Worker files = new Worker("files", failure::complete);
    private final Executor nextTick = CompletableFuture.delayedExecutor(TICK_MILLIS, TimeUnit.MILLISECONDS, loop);

    Server(Flags flags, HttpServer port) {
        this.flags = flags;
        config = RaftConfig.builder(flags.id(), new SplittableRandom(new SecureRandom().nextLong()))
                .asyncStorageWrites(true)
                .build();
        WalOptions options = WalOptions.defaults().onItsOwnThread().withSegmentBytes(SEGMENT_BYTES);
        wal = Wal.exists(flags.data())
                ? Wal.open(flags.data(), flags.identity(), options)
                : Wal.create(flags.data(), flags.identity(), options);
        links = new Links<>(flags.cluster(), this, this::warn);
        List<Long> members = List.copyOf(flags.founders().keySet());
        Host host = CompletableFuture.supplyAsync(() -> new Host(members, Host.Limits.DEFAULT, wal, this), loop)
                .join();
        endpoint = new Endpoint(port, flags.cluster(), new Api(host));
        endpoint.start();
        loop.execute(() -> tick(host));
    }

    /** Leaves out the ticks that a busy loop has missed. So load delays elections, and does not cause them. */
    private void tick(Host host) {
        host.tick();
        nextTick.execute(() -> tick(host));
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
        loop.execute(job);
    }

    @Override
    public void onLog(Runnable job) {
        log.execute(job);
    }

    @Override
    public void onFiles(Runnable job) {
        files.execute(job);
    }

    @Override
    public void send(Packet packet, Consumer<Boolean> arrived) {
        String address = Objects.requireNonNull(flags.founders().get(packet.to()));
        if (!links.offer(packet.to(), address, new Outgoing(packet, arrived))) {
            arrived.accept(false);
        }
    }

    @Override
    public byte[] encode(Outgoing outgoing) {
        return outgoing.packet().encode();
    }

    @Override
    public void sent(List<Outgoing> packets, boolean arrived) {
        packets.forEach(outgoing -> outgoing.arrived().accept(arrived));
    }

    @Override
    public void warn(String problem) {
        System.err.println("member " + flags.id() + ": " + problem);
    }

    @Override
    public void close() {
        endpoint.close();
        List.of(loop, log, files).forEach(Worker::close);
        links.close();
        wal.close();
    }
}
