package locks;

import static java.nio.charset.StandardCharsets.UTF_8;

import dev.keelraft.host.RequestFailedException;
import dev.keelraft.host.RequestFailure;
import dev.keelraft.host.tcp.RemoteGroup;
import java.time.Duration;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;

/** One acquisition of a lock of {@link Locks}. A claim that cannot be released expires by itself. */
public final class Lease implements AutoCloseable {
    private static final long RETRY_MILLIS = 100;

    private final RemoteGroup locks;
    private final String name;
    private final Duration duration;
    private final String owner = UUID.randomUUID().toString();

    private CompletableFuture<byte[]> taking = new CompletableFuture<>();
    private String token = "";
    private volatile long endNanos;
    private volatile boolean isClosed;

    private Lease(RemoteGroup locks, String name, Duration duration) {
        this.locks = locks;
        this.name = name;
        this.duration = duration;
    }

    /** Waits until all earlier callers have had the lock. The duration must be between a second and a year. */
    public static Lease acquire(RemoteGroup locks, String name, Duration duration)
            throws InterruptedException, ExecutionException {
        if (duration.toSeconds() < 1 || duration.toDays() > 366) {
            throw new IllegalArgumentException("a lease lasts between a second and a year: " + duration);
        }
        Lease lease = new Lease(locks, name, duration);
        try {
            // A waiter renews its claim too, so that a dead one leaves the queue.
            while (!lease.take()) {
                lease.awaitGrant();
            }
            return lease;
        } catch (InterruptedException | ExecutionException e) {
            // Commands in flight are executed in any order.
            var _ = lease.taking.handle((any, failure) -> true).thenCompose(any -> lease.propose(locks, "release"));
            throw e;
        }
    }

    private void awaitGrant() throws InterruptedException, ExecutionException {
        try {
            locks.withTimeout(duration.dividedBy(3))
                    .awaitChange((owner + " " + name).getBytes(UTF_8), Locks.WAITING.getBytes(UTF_8))
                    .get();
        } catch (ExecutionException e) {
            // The next take reports a lasting outage.
            if (!(e.getCause() instanceof RequestFailedException)) {
                throw e;
            }
        }
    }

    private boolean take() throws InterruptedException, ExecutionException {
        endNanos = nextEnd();
        taking = propose(locks, "take");
        token = new String(taking.get(), UTF_8);
        if (token.startsWith("refused")) {
            throw new IllegalArgumentException(token);
        }
        return !token.equals(Locks.WAITING) && isHeld();
    }

    /**
     * Extends the lease, and returns whether the group has confirmed that; false is final. Call it about three times in
     * each duration.
     */
    public boolean renew() throws InterruptedException {
        while (isHeld()) {
            long end = nextEnd();
            try {
                boolean isRenewed =
                        token.equals(new String(propose(untilEnd(), "renew").get(), UTF_8));
                endNanos = isRenewed && isHeld() ? end : System.nanoTime();
                return isHeld();
            } catch (ExecutionException e) {
                if (isTransient(e)) {
                    Thread.sleep(RETRY_MILLIS);
                } else {
                    // A restored cluster refuses this client, and may have given the lock to another one.
                    endNanos = System.nanoTime();
                }
            }
        }
        return false;
    }

    /* The client itself repeats a command after the other failures that can pass. */
    private static boolean isTransient(ExecutionException thrown) {
        return thrown.getCause() instanceof RequestFailedException e
                && (e.failure() == RequestFailure.SESSION_EXPIRED || e.failure() == RequestFailure.TOO_MANY_REQUESTS);
    }

    private RemoteGroup untilEnd() {
        return locks.withTimeout(Duration.ofNanos(Math.max(1, endNanos - System.nanoTime())));
    }

    /* Counts from before the request, and allows for a leader whose clock runs 1 % faster. */
    private long nextEnd() {
        return System.nanoTime() + duration.toNanos() / 100 * 99;
    }

    private CompletableFuture<byte[]> propose(RemoteGroup group, String verb) {
        // Each command is safe to repeat, so an expired session needs no inspection.
        group.renewSession();
        return group.propose((verb + " " + owner + " " + duration.toNanos() + " " + name).getBytes(UTF_8));
    }

    /** Returns whether no other owner can have the lock yet. The process may be paused right after the answer: see {@link #token}. */
    public boolean isHeld() {
        return !isClosed && endNanos - System.nanoTime() > 0;
    }

    /** Returns the fencing token, which sorts after that of each earlier owner. Let the protected resource reject earlier tokens. */
    public String token() {
        return token;
    }

    /** Releases the lock, or gives up after five seconds. */
    @Override
    public void close() {
        isClosed = true;
        propose(locks.withTimeout(Duration.ofSeconds(5)), "release")
                .handle((any, failure) -> true)
                .join();
    }
}
