package dev.keelraft.host.internal.client;

import static java.util.Objects.requireNonNull;

import dev.keelraft.host.RequestFailedException;
import dev.keelraft.host.RequestFailure;
import dev.keelraft.host.internal.guard.RequestValidator;
import dev.keelraft.host.internal.threads.Clock;
import java.nio.ByteBuffer;
import java.time.Duration;
import java.util.Arrays;
import java.util.HashMap;
import java.util.Iterator;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.OptionalInt;
import java.util.OptionalLong;
import java.util.Set;
import java.util.TreeSet;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * The reads of one client that wait for a change. Belongs to the lock of {@link Calls}.
 *
 * <p>Each <i>attempt</i> is a usual request until a member answers {@link Answer#WAITING}. From then on only this class knows it, so it holds back no
 * acknowledgement, and is no silence. An attempt that fails, or brings the known result, is repeated after a tick: that is how a client polls a port
 * that has too many waits. At the timeout, the last attempt takes any result.
 */
final class Waits {
    static final int MAX_WAITS = 16_384;

    /** How many attempts of a group may be on their way, and how many polls may begin in a tick. Commands must get through too. */
    private static final int MAX_ATTEMPTS = 256;

    private static final long LAST_READ_NANOS = TimeUnit.SECONDS.toNanos(5);

    /** What {@link Calls} does for this class. */
    interface Requests {
        /** Begins a request, and returns its id. */
        long begin(long group, Request.Kind kind, int queryBytes, byte[] data, long timeoutNanos);

        /** Forgets a request that has no answer yet. */
        void abandon(long id);

        /** Returns why a request has no answer yet. */
        RequestFailedException whyLate(long id);

        /** Runs something when the lock is free. */
        void later(Runnable completion);
    }

    /** One call of the user. */
    static final class Wait {
        private final long group;
        /** The query, and then the known result. */
        private final byte[] data;

        private final int queryBytes;
        private final boolean knowsResult;
        private final CompletableFuture<byte[]> future;

        private long number;
        private long deadlineNanos;
        private boolean isLastRead;
        private boolean isExtended;
        /** The id of the attempt; 0 between two attempts. */
        private long attempt;
        /** Where a member waits; empty until one has said so. */
        private OptionalInt connection = OptionalInt.empty();

        Wait(long group, byte[] query, byte @Nullable [] known, CompletableFuture<byte[]> future) {
            this.group = group;
            this.knowsResult = known != null;
            this.data = known == null
                    ? query.clone()
                    : ByteBuffer.allocate(query.length + known.length)
                            .put(query)
                            .put(known)
                            .array();
            this.queryBytes = query.length;
            this.future = future;
        }

        private boolean takesAnyResult() {
            return isLastRead || !knowsResult;
        }
    }

    /** The waits of one group that need an attempt, and how many attempts are on their way. */
    private static final class Line {
        final Set<Wait> due = new LinkedHashSet<>();
        int attempts;
    }

    private final Requests requests;
    private final Calls.Wire wire;
    private final Clock clock;
    private final long maxBytes;

    private final TreeSet<Wait> all = new TreeSet<>((a, b) -> a.deadlineNanos == b.deadlineNanos
            ? Long.compare(a.number, b.number)
            : Long.signum(a.deadlineNanos - b.deadlineNanos));
    private final Map<Long, Wait> byAttempt = new LinkedHashMap<>();
    private final Map<Long, Line> lines = new HashMap<>();
    private final Set<Long> dueGroups = new LinkedHashSet<>();
    private final Set<Wait> polling = new LinkedHashSet<>();
    private final Set<Wait> failed = new LinkedHashSet<>();
    private long count;
    private long bytes;

    Waits(Requests requests, Calls.Wire wire, Clock clock, long maxBytes) {
        this.requests = requests;
        this.wire = wire;
        this.clock = clock;
        this.maxBytes = maxBytes;
    }

    void add(Wait wait, Duration timeout) {
        wait.number = ++count;
        wait.deadlineNanos = clock.nanos() + RequestValidator.nanosOf(timeout);
        if (all.size() == MAX_WAITS || (bytes > 0 && bytes + wait.data.length > maxBytes)) {
            fail(
                    wait,
                    new RequestFailedException(
                            RequestFailure.TOO_MANY_REQUESTS,
                            all.size() + " reads with " + bytes + " bytes wait for a change in this client"));
        } else {
            all.add(wait);
            bytes += wait.data.length;
            queue(wait);
        }
    }

    private Line lineOf(long group) {
        return lines.computeIfAbsent(group, any -> new Line());
    }

    private void queue(Wait wait) {
        withdraw(wait);
        lineOf(wait.group).due.add(wait);
        dueGroups.add(wait.group);
    }

    /** Begins the attempts that are due. */
    void proceed() {
        if (dueGroups.isEmpty()) {
            return;
        }
        for (long group : dueGroups) {
            Line line = lineOf(group);
            for (Iterator<Wait> due = line.due.iterator();
                    due.hasNext() && line.attempts < MAX_ATTEMPTS;
                    line.attempts++) {
                begin(due.next());
                due.remove();
            }
        }
        dueGroups.clear();
    }

    private void begin(Wait wait) {
        long leftNanos = wait.deadlineNanos - clock.nanos() + (wait.isLastRead ? 0 : LAST_READ_NANOS);
        wait.attempt = wait.takesAnyResult()
                ? requests.begin(
                        wait.group,
                        Request.Kind.AWAIT,
                        Request.NOTHING_KNOWN,
                        Arrays.copyOf(wait.data, wait.queryBytes),
                        leftNanos)
                : requests.begin(wait.group, Request.Kind.AWAIT, wait.queryBytes, wait.data, leftNanos);
        byAttempt.put(wait.attempt, wait);
    }

    /** Takes the result of an attempt, or any answer to a request that {@link Calls} no longer has. */
    void answered(int connection, Answer answer) {
        Wait wait = byAttempt.get(answer.id());
        if (wait == null || wait.connection.orElse(connection) != connection) {
            if (answer.status() == Answer.WAITING) {
                cancel(connection, answer.id());
            }
            return;
        }
        if (wait.connection.isEmpty()) {
            arrived(wait);
            wait.connection = OptionalInt.of(connection);
        }
        switch (answer.status()) {
            case Answer.DONE -> take(wait, answer.data());
            case Answer.FAILED -> {
                withdraw(wait);
                failed.add(wait);
            }
            case Answer.REJECTED -> fail(wait, new IllegalStateException(answer.text()));
            default -> {}
        }
    }

    private void arrived(Wait wait) {
        lineOf(wait.group).attempts--;
        dueGroups.add(wait.group);
    }

    private void take(Wait wait, byte[] result) {
        forgetAttempt(wait);
        if (wait.takesAnyResult()
                || !Arrays.equals(result, 0, result.length, wait.data, wait.queryBytes, wait.data.length)) {
            remove(wait);
            requests.later(() -> wait.future.complete(result));
        } else {
            polling.add(wait);
        }
    }

    /** Returns the group of an attempt that waits at a connection. */
    OptionalLong groupOf(long id, int connection) {
        Wait wait = byAttempt.get(id);
        return wait != null && wait.connection.equals(OptionalInt.of(connection))
                ? OptionalLong.of(wait.group)
                : OptionalLong.empty();
    }

    /** Notes that {@link Calls} has given an attempt up. */
    void ended(long id, Exception why) {
        fail(requireNonNull(byAttempt.get(id)), why);
    }

    void lost(int connection) {
        for (Wait wait : List.copyOf(byAttempt.values())) {
            if (wait.connection.equals(OptionalInt.of(connection))) {
                forgetAttempt(wait);
                queue(wait);
            }
        }
    }

    void tick(long now) {
        while (!all.isEmpty() && all.first().deadlineNanos - now <= 0) {
            Wait wait = all.first();
            if (wait.isLastRead && wait.connection.isPresent() && !wait.isExtended) {
                // The last read may have queued here, and a busy member then needs most of its time again.
                all.remove(wait);
                wait.isExtended = true;
                wait.deadlineNanos = now + LAST_READ_NANOS;
                all.add(wait);
            } else if (wait.isLastRead) {
                fail(
                        wait,
                        wait.attempt != 0 && wait.connection.isEmpty()
                                ? requests.whyLate(wait.attempt)
                                : new RequestFailedException(
                                        RequestFailure.TIMEOUT,
                                        "no member has answered the last read of a wait" + wire.troubles()));
            } else {
                all.remove(wait);
                wait.isLastRead = true;
                wait.deadlineNanos = now + LAST_READ_NANOS;
                all.add(wait);
                queue(wait);
            }
        }
        Stream.concat(failed.stream(), polling.stream().limit(MAX_ATTEMPTS))
                .toList()
                .forEach(this::queue);
    }

    void stop(RequestFailedException why) {
        List.copyOf(all).forEach(wait -> fail(wait, why));
    }

    private void fail(Wait wait, Exception why) {
        remove(wait);
        requests.later(() -> wait.future.completeExceptionally(why));
    }

    /** Forgets a wait, here and at its member. */
    void remove(Wait wait) {
        if (all.remove(wait)) {
            bytes -= wait.data.length;
            withdraw(wait);
        }
    }

    private void withdraw(Wait wait) {
        if (wait.connection.isPresent()) {
            cancel(wait.connection.getAsInt(), wait.attempt);
        } else if (wait.attempt != 0) {
            requests.abandon(wait.attempt);
            arrived(wait);
        }
        forgetAttempt(wait);
        lineOf(wait.group).due.remove(wait);
        polling.remove(wait);
        failed.remove(wait);
    }

    private void forgetAttempt(Wait wait) {
        byAttempt.remove(wait.attempt);
        wait.attempt = 0;
        wait.connection = OptionalInt.empty();
    }

    private void cancel(int connection, long id) {
        wire.send(connection, new Request(id, Request.Kind.CANCEL, 0, 0, 0, new byte[0]));
    }
}
