package dev.keelraft.groups.compare;

import static java.util.concurrent.TimeUnit.MILLISECONDS;

import dev.keelraft.RaftConfig;
import dev.keelraft.ReadPolicy;
import dev.keelraft.loop.AsyncLoop;
import dev.keelraft.loop.Machine;
import dev.keelraft.loop.Outcome;
import dev.keelraft.wal.Wal;
import dev.keelraft.wal.WalIdentity;
import dev.keelraft.wal.WalOptions;
import java.io.DataInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.nio.ByteBuffer;
import java.security.SecureRandom;
import java.time.Duration;
import java.util.HashMap;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.ScheduledExecutorService;

/** One process of keel-loop, with the settings and the executors of its manual, and a {@link TcpTransport}. */
final class LoopServer implements Server {
    private static final byte[] QUESTION = {};

    private final ExecutorService thread =
            Executors.newSingleThreadExecutor(Thread.ofPlatform().name("loop").factory());
    private final ExecutorService disk =
            Executors.newFixedThreadPool(3, Thread.ofPlatform().name("disk").factory());
    private final ScheduledExecutorService timer = Executors.newSingleThreadScheduledExecutor();
    private final int id;
    private final boolean forwards;
    private final TcpTransport transport;
    private final AsyncLoop loop;

    LoopServer(Start start) throws IOException {
        id = start.id();
        forwards = Boolean.parseBoolean(start.settings().get("forward"));
        Map<Long, String> founders = new HashMap<>();
        start.ports().forEach(port -> founders.put(founders.size() + 1L, port.toString()));
        transport = new TcpTransport(start.boundPort());
        RaftConfig config = RaftConfig.builder(id, new SecureRandom())
                .asyncStorageWrites(true)
                .applyBeforeSync(true)
                .build();
        Wal wal = Wal.create(
                start.directory(), new WalIdentity(1, id), WalOptions.defaults().onItsOwnThread());
        AsyncLoop.Builder builder = AsyncLoop.builder(config, founders, new Count(), transport);
        loop = (forwards ? builder.forwarding() : builder).start(wal, thread, disk);
        var _ = loop.stopped()
                .whenComplete((_, cause) -> Optional.ofNullable(cause).ifPresent(Member::halt));
        transport.listen(loop::receive);
        var _ = timer.scheduleWithFixedDelay(loop::tick, 100, 100, MILLISECONDS);
    }

    @Override
    public void create(int first, int end) throws IOException {
        while (loop.health().problem().isPresent()) {
            Stopwatch.sleep(Duration.ofMillis(20));
        }
    }

    @Override
    public boolean[] led() {
        return new boolean[] {loop.health().leader() == id};
    }

    @Override
    public boolean forwards() {
        return forwards;
    }

    @Override
    public void write(Call call, byte[] command) {
        answer(call, loop.propose(command));
    }

    @Override
    public void read(Call call) {
        answer(call, loop.read(QUESTION, ReadPolicy.LINEARIZABLE));
    }

    private static void answer(Call call, CompletableFuture<Outcome<byte[]>> request) {
        var _ = request.thenAccept(outcome -> {
            switch (outcome.kind()) {
                case OK -> call.succeed(ByteBuffer.wrap(outcome.result()).getLong());
                case UNKNOWN -> call.fail(outcome);
                case NOT_LEADER, UNAVAILABLE, INVALID -> call.refuse(outcome);
            }
        });
    }

    @Override
    public void close() throws IOException {
        loop.stop();
        loop.stopped().join();
        transport.close();
        timer.close();
        thread.close();
        disk.close();
    }

    /** Does what {@link Counter} does. */
    private static final class Count implements Machine {
        private long commands;

        @Override
        public byte[] apply(long index, byte[] command) {
            commands++;
            return query(QUESTION);
        }

        @Override
        public byte[] query(byte[] question) {
            return ByteBuffer.allocate(Long.BYTES).putLong(commands).array();
        }

        @Override
        public Capture capture() {
            byte[] state = query(QUESTION);
            return out -> out.write(state);
        }

        @Override
        public void clear() {
            commands = 0;
        }

        @Override
        public void restore(InputStream in) throws IOException {
            commands = new DataInputStream(in).readLong();
        }
    }
}
