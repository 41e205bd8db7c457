package dev.keelraft.multiraft.internal.tcp;

import java.io.IOException;
import java.util.Deque;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ConcurrentLinkedDeque;
import java.util.concurrent.TimeUnit;

/**
 * Both ends of the connections of calls. A connection carries further calls, because a TLS handshake costs more than the
 * transfer of a small snapshot. Each end limits its age, so that each checks the other's certificate again.
 */
final class CallConnections {
    /** The caller sends this byte before each further call, and the receiver repeats it. So no call begins on a dead connection. */
    private static final int FURTHER_CALL = 'N';

    /** The caller's side of one call. */
    interface Ask<R> {
        R run(Connection connection) throws IOException;
    }

    /** The receiver's side of one call. It returns whether a further call may follow. */
    interface Answer {
        boolean run() throws IOException;
    }

    private record Kept(Connection connection, long openedNanos, long usedNanos) {}

    private final Handshake handshake;
    private final SocketLimits limits;

    /** The last used connection to each process comes first, so that the unneeded ones expire. */
    private final Map<Long, Deque<Kept>> idle = new ConcurrentHashMap<>();

    CallConnections(Handshake handshake, SocketLimits limits) {
        this.handshake = handshake;
        this.limits = limits;
    }

    <R> R call(long to, Ask<R> ask) throws IOException {
        Deque<Kept> kept = idle.computeIfAbsent(to, _ -> new ConcurrentLinkedDeque<>());
        Kept used = takeOrOpen(to, kept);
        Connection connection = used.connection();
        try {
            R result = ask.run(connection);
            kept.push(new Kept(connection, used.openedNanos(), System.nanoTime()));
            return result;
        } catch (Throwable e) {
            connection.close();
            throw e;
        }
    }

    private Kept takeOrOpen(long to, Deque<Kept> kept) throws IOException {
        for (Kept next = kept.poll(); next != null; next = kept.poll()) {
            if (!hasExpired(next) && takesFurtherCall(next.connection())) {
                return next;
            }
            next.connection().close();
        }
        long nowNanos = System.nanoTime();
        return new Kept(handshake.open(to, Greeting.CALL, limits.callMillis(), _ -> {}), nowNanos, nowNanos);
    }

    private boolean takesFurtherCall(Connection connection) {
        try {
            connection.setTimeout(idleMillis());
            connection.out.write(FURTHER_CALL);
            connection.out.flush();
            boolean agrees = connection.in.read() == FURTHER_CALL;
            connection.setTimeout(limits.callMillis());
            return agrees;
        } catch (IOException _) {
            return false; // A new connection names the cause, if that lasts.
        }
    }

    /** Closes the connections that no call has needed lately. */
    void closeExpired() {
        for (Deque<Kept> kept : idle.values()) {
            for (Kept each : List.copyOf(kept)) {
                if (hasExpired(each) && kept.remove(each)) {
                    each.connection().close();
                }
            }
        }
    }

    private boolean hasExpired(Kept kept) {
        return isTooOld(kept.openedNanos()) || millisSince(kept.usedNanos()) >= idleMillis();
    }

    /** Answers the calls of an accepted connection. */
    void serve(Connection connection, Answer answer) throws IOException {
        long openedNanos = System.nanoTime();
        connection.setTimeout(limits.callMillis());
        while (true) {
            boolean allowsFurther = answer.run();
            connection.out.flush();
            if (!allowsFurther || connection.in.read() != FURTHER_CALL || isTooOld(openedNanos)) {
                return;
            }
            connection.out.write(FURTHER_CALL);
            connection.out.flush();
        }
    }

    private boolean isTooOld(long openedNanos) {
        return millisSince(openedNanos) >= limits.keptMillis();
    }

    private int idleMillis() {
        return limits.silenceMillis() / 5;
    }

    private static long millisSince(long nanos) {
        return TimeUnit.NANOSECONDS.toMillis(System.nanoTime() - nanos);
    }
}
