package dev.keelraft.host.bank;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import dev.keelraft.host.tcp.RaftClient;
import dev.keelraft.host.tcp.RemoteGroup;
import dev.keelraft.testsupport.Await;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.concurrent.TimeUnit;

/**
 * Transfers money all the time, over one {@link RaftClient}. Each customer has one transfer on its way, and moves 1 to
 * an account of its own. So each answer, which is the new balance, shows whether a transfer was lost or doubled.
 */
final class Customers implements AutoCloseable {
    private static final int COUNT = 8;

    /** The pause of a customer after an answer, which leaves the processors to the members. */
    private static final Executor LATER = CompletableFuture.delayedExecutor(50, TimeUnit.MILLISECONDS);

    private static final Executor AT_ONCE = CompletableFuture.delayedExecutor(0, TimeUnit.MILLISECONDS);

    private final long[] balances = new long[COUNT];
    private final List<CompletableFuture<Void>> running = new ArrayList<>();
    private final RaftClient client;
    private volatile boolean mustStop;

    /** Whether the test waits for transfers. The customers make no pause then. */
    private volatile boolean isAwaited;

    // These belong to the monitor of this object, as the balances do.
    private long acknowledged;
    private long lost;
    private long doubled;
    private long lastAnswer;
    private long longestStall;

    /** Opens the accounts, and begins. */
    Customers(RaftClient first) {
        client = first;
        for (int customer = 0; customer < COUNT; customer++) {
            assertThat(propose("open from" + customer + " 100000000 Ada").join())
                    .isEqualTo("ok 100000000");
            assertThat(propose("open to" + customer + " 0 Bob").join()).isEqualTo("ok 0");
        }
        lastAnswer = System.nanoTime();
        begin();
    }

    private RemoteGroup bank() {
        return client.group(BankMember.GROUP).withTimeout(Await.PATIENCE);
    }

    CompletableFuture<String> propose(String command) {
        return bank().propose(command.getBytes(UTF_8)).thenApply(answer -> new String(answer, UTF_8));
    }

    private void begin() {
        mustStop = false;
        running.clear();
        for (int customer = 0; customer < COUNT; customer++) {
            running.add(new CompletableFuture<>());
            transfer(customer, running.get(customer));
        }
    }

    private void transfer(int customer, CompletableFuture<Void> done) {
        if (mustStop) {
            done.complete(null);
            return;
        }
        var _ = propose("transfer from" + customer + " to" + customer + " 1")
                .thenAccept(answer -> answered(customer, Long.parseLong(answer.substring("ok ".length()))))
                .thenRunAsync(() -> transfer(customer, done), isAwaited ? AT_ONCE : LATER)
                .exceptionally(failure -> {
                    done.completeExceptionally(failure);
                    return null;
                });
    }

    private synchronized void answered(int customer, long balance) {
        compare(customer, balance - 1);
        balances[customer] = balance;
        acknowledged++;
        longestStall = Math.max(longestStall, System.nanoTime() - lastAnswer);
        lastAnswer = System.nanoTime();
    }

    /** Counts what a balance lacks, and what it has too much. */
    private synchronized void compare(int customer, long balance) {
        lost += Math.max(0, balances[customer] - balance);
        doubled += Math.max(0, balance - balances[customer]);
        balances[customer] = balance;
    }

    private synchronized long acknowledged() {
        return acknowledged;
    }

    /** Waits for more transfers. */
    void awaitSome() {
        long wanted = acknowledged() + 300;
        isAwaited = true;
        Await.that(
                "transfers", () -> acknowledged() >= wanted || running.stream().anyMatch(CompletableFuture::isDone));
        isAwaited = false;
        running.stream().filter(CompletableFuture::isDone).forEach(CompletableFuture::join);
    }

    /** Ends the transfers, and checks the balances on each member that runs. */
    void check(String runbook, BankProcesses processes) {
        awaitSome();
        mustStop = true;
        running.forEach(CompletableFuture::join);
        for (int member : processes.members()) {
            for (int customer = 0; customer < COUNT; customer++) {
                compare(customer, Long.parseLong(processes.ask(member, "balance to" + customer)));
            }
        }
        synchronized (this) {
            String result =
                    runbook + ": " + acknowledged + " transfers acknowledged, lost " + lost + ", doubled " + doubled;
            System.out.println(result + ", longest stall " + TimeUnit.NANOSECONDS.toMillis(longestStall) + " ms");
            assertThat(result).endsWith("lost 0, doubled 0");
        }
    }

    @Override
    public void close() {
        mustStop = true;
        client.close();
    }
}
