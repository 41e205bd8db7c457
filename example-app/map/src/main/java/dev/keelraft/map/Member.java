package dev.keelraft.map;

import static java.util.concurrent.TimeUnit.MILLISECONDS;
import static java.util.concurrent.TimeUnit.NANOSECONDS;
import static java.util.concurrent.TimeUnit.SECONDS;

import dev.keelraft.RaftConfig;
import dev.keelraft.wal.Wal;
import dev.keelraft.wal.WalIdentity;
import dev.keelraft.wal.WalOptions;
import java.io.IOException;
import java.lang.System.Logger.Level;
import java.net.SocketAddress;
import java.nio.channels.ServerSocketChannel;
import java.nio.file.Path;
import java.security.SecureRandom;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.Executor;
import java.util.concurrent.locks.LockSupport;
import java.util.function.Function;
import org.jctools.queues.varhandle.MpscBlockingConsumerVarHandleArrayQueue;

/**
 * A running member: the thread that owns a {@link Replica}, with its inbox and its clock. Any thread may call it.
 *
 * <p>A request that fails with {@code RejectedExecutionException} has no effect. After a {@code TimeoutException}, a
 * write may or may not take effect. Futures complete on the member's thread, so their callbacks must not block.
 */
final class Member implements AutoCloseable {
    /** Work for the member's thread. */
    interface Input {
        void applyTo(Replica replica) throws IOException;
    }

    private static final int MAX_INPUTS = 1024;
    private static final int ENTRIES_PER_SNAPSHOT = 100;
    private static final int REQUEST_TIMEOUT_SECONDS = 5;
    private static final long TICK_NANOS = MILLISECONDS.toNanos(100);

    private final BlockingQueue<Input> inbox = new MpscBlockingConsumerVarHandleArrayQueue<>(MAX_INPUTS);
    private final CompletableFuture<Void> ended;
    private volatile boolean isRunning = true;

    /** Starts or restarts a member, which owns the bound port from now on. {@code group} includes this member. */
    Member(WalIdentity identity, Path data, ServerSocketChannel port, Map<Long, SocketAddress> group) {
        Executor thread = task -> new Thread(task, "member-" + identity.memberId()).start();
        ended = CompletableFuture.runAsync(() -> run(identity, data, port, group), thread);
    }

    /** Writes a value, if this member leads. The result is the index of the write, which is durable on a majority. */
    CompletableFuture<Long> put(String key, String value) {
        byte[] command = Store.command(key, value);
        return ask(result -> replica -> replica.requests.write(command, result));
    }

    /** Reads a value, on any member. The result reflects every write that was acknowledged before this call. */
    CompletableFuture<Optional<String>> get(String key) {
        Objects.requireNonNull(key, "key");
        return ask(result -> replica -> replica.requests.read(key, result));
    }

    private <T> CompletableFuture<T> ask(Function<CompletableFuture<T>, Input> request) {
        CompletableFuture<T> result = new CompletableFuture<>();
        if (!isRunning || !inbox.offer(request.apply(result))) {
            Requests.refuse(result, isRunning ? "the inbox is full" : "the member has stopped");
        }
        return result.orTimeout(REQUEST_TIMEOUT_SECONDS, SECONDS);
    }

    /** Lets a thread of the network wait for space in the inbox: the report on a snapshot must not be lost. */
    private void post(Input input) {
        while (!inbox.offer(input) && !Thread.currentThread().isInterrupted()) {
            LockSupport.parkNanos(TICK_NANOS / 100);
        }
    }

    private void run(WalIdentity identity, Path data, ServerSocketChannel port, Map<Long, SocketAddress> group) {
        WalOptions options = WalOptions.defaults().withSegmentBytes(4 << 20);
        try (port;
                Wal wal = Wal.exists(data) ? Wal.open(data, identity, options) : Wal.create(data, identity, options);
                Network network = new Network(identity.clusterId(), port, group, this::post)) {
            // A new seed at each start, so that the kernel recognises answers to reads from before the restart.
            RaftConfig config =
                    RaftConfig.builder(identity.memberId(), new SecureRandom()).build();
            serve(new Replica(config, List.copyOf(group.keySet()), wal, network, ENTRIES_PER_SNAPSHOT));
        } catch (IOException | InterruptedException | RuntimeException e) {
            System.getLogger(Member.class.getName()).log(Level.ERROR, identity + " has failed", e);
            throw new CompletionException(e);
        } finally {
            isRunning = false;
        }
    }

    private void serve(Replica replica) throws IOException, InterruptedException {
        long nextTick = System.nanoTime();
        while (isRunning) {
            Input input = inbox.poll(nextTick - System.nanoTime(), NANOSECONDS);
            for (int count = 1; input != null; count++) { // These inputs share one sync.
                input.applyTo(replica);
                input = count < MAX_INPUTS ? inbox.poll() : null;
            }
            if (System.nanoTime() - nextTick >= 0) {
                replica.tick();
                nextTick = System.nanoTime() + TICK_NANOS;
            }
            replica.handleReadys();
        }
    }

    /** Stops the member, and waits until its log and its port are closed. Throws its failure, if it has failed. */
    @Override
    public void close() {
        isRunning = false;
        ended.join();
    }
}
