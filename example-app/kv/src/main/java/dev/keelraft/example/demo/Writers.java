package dev.keelraft.example.demo;

import com.google.protobuf.ByteString;
import dev.keelraft.example.etcd.EtcdClient;
import dev.keelraft.example.etcd.wire.RangeResponse;
import dev.keelraft.example.etcd.wire.TxnResponse;
import io.grpc.Status;
import io.grpc.StatusRuntimeException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicLong;
import java.util.concurrent.atomic.AtomicReference;
import org.jspecify.annotations.Nullable;

/**
 * The threads that write, several for each member. A writer repeats a write, each time through the next member, until
 * the outcome is known. Only then does it send its next write.
 */
final class Writers {
    /*
     * A failed attempt may have been executed, because perhaps only the answer was lost. It may even be executed later,
     * after the next attempt was answered. The condition of the transaction ensures that all attempts together write
     * only once: one attempt finds no key and puts it, and the others find the value of this write. In both cases the
     * write is done.
     *
     * If already the first attempt finds its own value, the server has executed a write twice. This is recorded as a
     * violation. The conclusion is valid only if the client never repeats calls, and EtcdClient never does.
     */

    /** The pause between two attempts, because a refused connection fails at once. */
    private static final Duration PAUSE = Duration.ofMillis(20);

    private static final int DOUBLINGS_MAX = 4;

    private final Workload workload;
    private final Ledger ledger;
    private final Pace pace;
    private final List<EtcdClient> clients;
    private final Duration attemptTimeout;
    private final List<Thread> threads = new ArrayList<>();
    private final AtomicLong repeated = new AtomicLong();
    private final AtomicLong foundDone = new AtomicLong();
    private final AtomicInteger returns = new AtomicInteger();
    private final AtomicReference<@Nullable Throwable> failure = new AtomicReference<>();
    private final AtomicBoolean stopping = new AtomicBoolean();
    private volatile boolean abandoning;

    /**
     * Creates the writers, without starting them.
     *
     * @param clients one for each member; writer {@code w} starts with client {@code w mod clients}
     * @param attemptTimeout time limit for the first attempts of a write
     */
    Writers(Workload workload, Ledger ledger, Pace pace, List<EtcdClient> clients, Duration attemptTimeout) {
        this.workload = workload;
        this.ledger = ledger;
        this.pace = pace;
        this.clients = List.copyOf(clients);
        this.attemptTimeout = attemptTimeout;
    }

    /** Starts all writers. */
    void start() {
        for (int writer = 0; writer < workload.writers(); writer++) {
            int number = writer;
            Thread thread = new Thread(() -> run(number), "writer-" + number);
            thread.setDaemon(true);
            threads.add(thread);
        }
        threads.forEach(Thread::start);
    }

    /** Lets each writer continue through the member it started with, because a killed member runs again. */
    void returnToFirstMember() {
        returns.incrementAndGet();
    }

    /** Lets each writer end after its current write, and returns whether this is the first such call. */
    boolean finish() {
        return !stopping.getAndSet(true);
    }

    /**
     * Lets each writer finish its current write, and waits for that.
     *
     * @param patience how long to wait; the outcome of an unfinished write then stays unknown
     */
    void stop(Duration patience) throws InterruptedException {
        finish();
        long deadline = System.nanoTime() + patience.toNanos();
        for (Thread thread : threads) {
            TimeUnit.NANOSECONDS.timedJoin(thread, deadline - System.nanoTime());
        }
        abandoning = true;
        for (Thread thread : threads) {
            thread.interrupt();
            thread.join();
        }
    }

    /** Returns the number of attempts that ended without an outcome and were repeated. */
    long repeatedCount() {
        return repeated.get();
    }

    /** Returns the number of repeated attempts that found an earlier attempt executed. */
    long foundDoneCount() {
        return foundDone.get();
    }

    /** Returns the exception that has stopped a writer, or null. */
    @Nullable
    Throwable failure() {
        return failure.get();
    }

    private void run(int writer) {
        try {
            int firstMember = writer % clients.size();
            int member = firstMember;
            int returned = returns.get();
            for (int sequence = 0; !stopping.get(); sequence++) {
                if (returns.get() != returned) {
                    returned = returns.get();
                    member = firstMember;
                }
                member = write(workload.number(writer, sequence), member);
            }
        } catch (InterruptedException e) {
            // The writer was stopped, and the outcome of its write stays unknown.
            Thread.currentThread().interrupt();
        } catch (RuntimeException e) {
            failure.compareAndSet(null, e);
        }
    }

    /** Repeats a write until its outcome is known, and returns the member that answered. */
    private int write(int number, int firstMember) throws InterruptedException {
        long sentNanos = System.nanoTime();
        ledger.sent(number);
        for (int attempt = 0; ; attempt++) {
            int member = (firstMember + attempt) % clients.size();
            try {
                TxnResponse response = clients.get(member).txn(workload.transaction(number), timeoutOf(attempt));
                outcome(number, attempt, response, sentNanos);
                return member;
            } catch (StatusRuntimeException e) {
                if (abandoning || Thread.interrupted()) {
                    throw new InterruptedException();
                }
                if (!mayBeRepeated(e.getStatus())) {
                    throw e;
                }
                repeated.incrementAndGet();
                TimeUnit.NANOSECONDS.sleep(PAUSE.toNanos());
            }
        }
    }

    /** Doubles the time limit after every second round over the members, because on a busy machine each write may need longer. */
    private Duration timeoutOf(int attempt) {
        return attemptTimeout.multipliedBy(1L << Math.min(DOUBLINGS_MAX, attempt / (2 * clients.size())));
    }

    private void outcome(int number, int attempt, TxnResponse response, long sentNanos) {
        if (!response.getSucceeded()) {
            RangeResponse there = response.getResponses(0).getResponseRange();
            ByteString value = there.getKvsCount() == 1 ? there.getKvs(0).getValue() : ByteString.EMPTY;
            String key = workload.key(number).toStringUtf8();
            if (!value.equals(workload.value(number))) {
                ledger.violation(key + " existed already, with the value '" + value.toStringUtf8() + "'");
                return;
            }
            if (attempt == 0) {
                ledger.violation(key + " was sent once and executed twice");
            } else {
                foundDone.incrementAndGet();
            }
        }
        ledger.acknowledged(number);
        pace.acknowledged(sentNanos, System.nanoTime());
    }

    /** Returns whether the member or the connection has failed, and not the request itself. */
    static boolean mayBeRepeated(Status status) {
        return switch (status.getCode()) {
            case UNAVAILABLE, DEADLINE_EXCEEDED, CANCELLED, UNKNOWN, INTERNAL, ABORTED, RESOURCE_EXHAUSTED -> true;
            case OK,
                    INVALID_ARGUMENT,
                    NOT_FOUND,
                    ALREADY_EXISTS,
                    PERMISSION_DENIED,
                    FAILED_PRECONDITION,
                    OUT_OF_RANGE,
                    UNIMPLEMENTED,
                    DATA_LOSS,
                    UNAUTHENTICATED -> false;
        };
    }
}
