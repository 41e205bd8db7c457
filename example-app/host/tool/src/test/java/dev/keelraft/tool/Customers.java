package dev.keelraft.tool;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import dev.keelraft.host.tcp.RaftClient;
import dev.keelraft.host.tcp.RaftNode;
import dev.keelraft.host.tcp.RemoteGroup;
import dev.keelraft.host.tcp.TcpOptions;
import dev.keelraft.testsupport.Await;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLongArray;
import java.util.stream.IntStream;
import java.util.stream.Stream;

/**
 * Transfers money all the time. Each customer has one transfer on its way, and moves 1 to an account of its own. So each
 * answer, which is the new balance, shows whether a transfer was lost or doubled.
 */
final class Customers implements AutoCloseable {
    private static final int COUNT = 4;
    private static final Executor LATER = CompletableFuture.delayedExecutor(40, TimeUnit.MILLISECONDS);

    /** While the test waits for a JVM to start, the customers leave it the processors: each pauses up to this long. */
    private static final int START_PAUSE_MILLIS = 500;

    private final AtomicLongArray balances = new AtomicLongArray(COUNT);
    private final StatefulSet set;
    private final List<String> addresses;
    private List<CompletableFuture<Void>> running = List.of();
    private RaftClient client;
    private volatile boolean mustStop;

    /** Begins with a client that knows the addresses of so many pods. */
    Customers(StatefulSet set, int pods) {
        this.set = set;
        addresses = IntStream.range(0, pods).mapToObj(set::forClients).toList();
        client = RaftClient.connect(StatefulSet.CLUSTER, addresses, TcpOptions.defaults());
        for (int customer = 0; customer < COUNT; customer++) {
            assertThat(propose("open to" + customer + " 0 Ada").join()).isEqualTo("ok 0");
        }
        begin();
    }

    private RemoteGroup bank() {
        return client.group(RaftNode.GROUP).withTimeout(Await.PATIENCE);
    }

    private CompletableFuture<String> propose(String command) {
        return bank().propose(command.getBytes(UTF_8)).thenApply(answer -> new String(answer, UTF_8));
    }

    private void begin() {
        mustStop = false;
        running = Stream.generate(CompletableFuture<Void>::new).limit(COUNT).toList();
        IntStream.range(0, COUNT).forEach(customer -> transfer(customer, running.get(customer)));
    }

    private void transfer(int customer, CompletableFuture<Void> done) {
        if (mustStop) {
            done.complete(null);
            return;
        }
        var _ = propose("transfer cash to" + customer + " 1")
                .thenAccept(answer -> assertThat(answer)
                        .as("the balance of customer %d", customer)
                        .isEqualTo("ok " + balances.incrementAndGet(customer)))
                .thenCompose(
                        any -> set.endOfStart().completeOnTimeout(false, START_PAUSE_MILLIS, TimeUnit.MILLISECONDS))
                .thenRunAsync(() -> transfer(customer, done), LATER)
                .exceptionally(failure -> {
                    done.completeExceptionally(failure);
                    return null;
                });
    }

    long transfers() {
        return IntStream.range(0, COUNT).mapToLong(balances::get).sum();
    }

    /** Waits for more transfers, and throws if an answer was wrong. */
    void awaitSome() {
        await(5 * COUNT);
    }

    /** Waits for this many more transfers, and throws if an answer was wrong. */
    void await(int count) {
        long wanted = transfers() + count;
        Await.that(
                "transfers",
                StatefulSet.POLL_PAUSE,
                () -> transfers() >= wanted || running.stream().anyMatch(CompletableFuture::isDone));
        running.stream().filter(CompletableFuture::isDone).forEach(CompletableFuture::join);
    }

    /** Waits for the answers to the last transfers. */
    void pause() {
        mustStop = true;
        running.forEach(CompletableFuture::join);
    }

    /** Continues after a pause, with any cluster that must have all answered transfers. */
    void continueWith(long cluster) {
        client.close();
        client = RaftClient.connect(cluster, addresses, TcpOptions.defaults());
        begin();
    }

    @Override
    public void close() {
        mustStop = true;
        client.close();
    }
}
