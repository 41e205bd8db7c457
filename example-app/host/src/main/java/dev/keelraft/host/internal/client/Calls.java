package dev.keelraft.host.internal.client;

import static java.util.Objects.requireNonNull;

import dev.keelraft.host.RequestFailedException;
import dev.keelraft.host.RequestFailure;
import dev.keelraft.host.internal.guard.RequestValidator;
import dev.keelraft.host.internal.threads.Clock;
import java.nio.ByteBuffer;
import java.time.Duration;
import java.time.temporal.ChronoUnit;
import java.util.ArrayList;
import java.util.Collection;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/**
 * The requests of one client, from the call until the answer. Any thread may call any method. Futures complete outside
 * of the lock.
 *
 * <p>A request is sent again and again, to whichever member, until it has a result or its time is over. That is safe
 * because each copy of a command has the same session and number. <b>No command moves to another session</b>: the group
 * may have executed it in the old one.
 *
 * <p>The {@link Route} of a group chooses the member. A request that has failed goes to the next member at once. When
 * all have failed it, it waits, and longer each time. A request is not repeated while it is on a line that carries other requests, nor while its member runs the query.
 */
public final class Calls {
    /** How many requests may wait. A member takes twice as many commands for one group. */
    public static final int MAX_CALLS = 4096;

    /** The pause of a request after its first round of failures is a tick. It grows by this, and doubles. */
    private static final long PAUSE_NANOS = TimeUnit.MILLISECONDS.toNanos(100);

    private static final int MOST_DOUBLINGS = 3;

    /** A connection that has brought a result within this time is not closed for another group. */
    private static final long USEFUL_NANOS = TimeUnit.SECONDS.toNanos(2);

    private static final int NOWHERE = -1;

    /** The connections, numbered from 0. No method blocks, or calls back. */
    public interface Wire {
        int count();

        /** Returns the member at the other end; 0 if there is no connection. */
        long memberAt(int connection);

        /** Returns false if the request certainly does not leave. */
        boolean send(int connection, Request request);

        /** Notes that a connection has brought a result of a group. */
        default void served(int connection, long group) {}

        /** Closes a connection, and opens another one to the same address. {@link Calls#lost} follows. */
        void reconnect(int connection);

        /** Returns why there are no connections, for people. */
        String troubles();

        /** Returns whether each member has refused this client at the last attempt. */
        boolean isRefused();
    }

    /** The requests to one group, and their session. */
    private static final class Group {
        final long id;
        final Route route;
        final Pace pace = new Pace();

        /** In ascending order of their ids. */
        final LinkedHashMap<Long, Call> calls = new LinkedHashMap<>();

        /** 0 until the session is open. */
        long session;

        @Nullable
        Call opening;

        boolean hasExpired;

        Group(long id, Route route) {
            this.id = id;
            this.route = route;
        }

        /** Returns the oldest request, but a running query only if there is no other: it says nothing about the group. */
        Call oldest() {
            for (Call call : calls.values()) {
                if (!call.isRunning) {
                    return call;
                }
            }
            return calls.values().iterator().next();
        }
    }

    private static final class Call {
        final Group group;

        /** Without the session of a command, which may not be open yet. */
        final Request request;

        final long beginNanos;
        final long deadlineNanos;
        final CompletableFuture<byte[]> future;

        /** Where the last copy waits for its answer. */
        int connection = NOWHERE;

        /** Whether the member there has said that it runs the query. */
        boolean isRunning;
        /** Whether this is an attempt of {@link Waits}, which has its own limits, and gets the outcome in place of the future. */
        boolean isAttempt;

        /** How many copies were sent, and not refused without an effect. */
        int copies;

        /** How many members have failed it in this round, how many rounds are over, and when the next one begins. */
        int failures;

        int rounds;
        long nextRoundNanos;

        @Nullable
        RequestFailedException lastFailure;

        Call(Group group, Request request, long now, Duration timeout, CompletableFuture<byte[]> future) {
            this.group = group;
            this.request = request;
            this.beginNanos = now;
            this.deadlineNanos = now + RequestValidator.nanosOf(timeout);
            this.nextRoundNanos = now;
            this.future = future;
        }

        void withdraw() {
            connection = NOWHERE;
            isRunning = false;
        }

        boolean isCommand() {
            return request.kind() == Request.Kind.COMMAND;
        }
    }

    private final Wire wire;
    private final Clock clock;
    private final long maxBytes;
    private final Map<Long, Group> groups = new TreeMap<>();
    private final Map<Long, Call> calls = new LinkedHashMap<>();

    /** What completes futures when the lock is free. */
    private List<Runnable> completions = new ArrayList<>();

    /** When each connection has last brought a result. */
    private final Map<Integer, Long> servedNanos = new HashMap<>();

    private final Waits waits;
    private int attempts;

    private long lastId;
    private long lastProbe;
    private long bytes;
    private boolean isStopped;

    /**
     * Begins without requests.
     *
     * @param maxBytes how many bytes the requests that wait may have. One alone may have more
     */
    public Calls(Wire wire, Clock clock, long maxBytes) {
        this.wire = wire;
        this.clock = clock;
        this.maxBytes = maxBytes;
        this.waits = new Waits(new Attempts(), wire, clock, maxBytes);
    }

    private void locked(Runnable change) {
        List<Runnable> due = List.of();
        synchronized (this) {
            change.run();
            waits.proceed();
            if (!completions.isEmpty()) {
                due = completions;
                completions = new ArrayList<>();
            }
        }
        due.forEach(Runnable::run);
    }

    private Group groupOf(long id) {
        return groups.computeIfAbsent(id, any -> new Group(id, new Route(wire)));
    }

    /** Adds a command or a read. The data belongs to this object from now on. */
    public void add(long id, Request.Kind kind, byte[] data, Duration timeout, CompletableFuture<byte[]> future) {
        locked(() -> {
            Group group = groupOf(id);
            if (isStopped) {
                fail(future, stopped());
            } else if (kind == Request.Kind.COMMAND && group.hasExpired) {
                fail(future, expired());
            } else if (calls.size() - attempts >= MAX_CALLS || (bytes > 0 && bytes + data.length > maxBytes)) {
                fail(
                        future,
                        new RequestFailedException(
                                RequestFailure.TOO_MANY_REQUESTS,
                                calls.size() + " requests with " + bytes + " bytes wait in this client"));
            } else if (kind == Request.Kind.COMMAND && backlogNanos(group) > RequestValidator.nanosOf(timeout)) {
                fail(
                        future,
                        new RequestFailedException(
                                RequestFailure.TOO_MANY_REQUESTS,
                                "this command would not complete within its timeout: " + group.calls.size()
                                        + " requests wait in this client"));
            } else {
                begin(group, kind, 0, data, timeout, future);
            }
        });
    }

    /** Adds a read that waits for a change. Copies both arrays. */
    public void awaitChange(
            long group, byte[] query, byte @Nullable [] known, Duration timeout, CompletableFuture<byte[]> future) {
        Waits.Wait wait = new Waits.Wait(group, query, known, future);
        locked(() -> {
            if (isStopped) {
                fail(future, stopped());
            } else {
                waits.add(wait, timeout);
            }
        });
        var _ = future.whenComplete((any, failure) -> locked(() -> waits.remove(wait)));
    }

    /* The members do not know the timeouts of this client. The margin is that of the members. */
    private long backlogNanos(Group group) {
        return group.calls.isEmpty()
                ? 0
                : group.pace.nanosFor(group.calls.size(), clock.nanos() - group.oldest().beginNanos) / 4 * 5;
    }

    private Call begin(
            Group group,
            Request.Kind kind,
            long session,
            byte[] data,
            Duration timeout,
            CompletableFuture<byte[]> future) {
        long now = clock.nanos();
        Call call = new Call(group, new Request(++lastId, kind, group.id, session, 0, data), now, timeout, future);
        if (group.calls.isEmpty()) {
            group.route.heard(now);
            group.pace.begin(now);
        }
        group.calls.put(lastId, call);
        calls.put(lastId, call);
        bytes += data.length;
        send(call);
        return call;
    }

    private void send(Call call) {
        Group group = call.group;
        if (call.isCommand() && group.session == 0) {
            if (group.opening == null) {
                group.opening = begin(
                        group,
                        Request.Kind.OPEN,
                        0,
                        new byte[0],
                        ChronoUnit.FOREVER.getDuration(),
                        new CompletableFuture<>());
            }
            return;
        }
        int connection = group.route.connection(clock.nanos());
        Request request = call.request;
        if (call.isCommand()) {
            // Each request with a lower id has its answer, or no caller waits for it.
            long lowest = group.oldest().request.id();
            request = new Request(request.id(), request.kind(), group.id, group.session, lowest, request.data());
        } else if (request.kind() == Request.Kind.READ || request.kind() == Request.Kind.AWAIT) {
            long leftNanos = call.deadlineNanos - clock.nanos();
            if (leftNanos <= 0 && call.copies > 0) {
                return;
            }
            // Rounded up, so that the member does not give up before this client does.
            long millis = Math.max(0, TimeUnit.NANOSECONDS.toMillis(leftNanos)) + 1;
            request = new Request(request.id(), request.kind(), group.id, request.session(), millis, request.data());
        }
        if (wire.send(connection, request)) {
            call.connection = connection;
            call.copies++;
        }
    }

    private void sendWaiting(Collection<Call> some) {
        long now = clock.nanos();
        some.stream()
                .filter(call -> call.connection == NOWHERE && now - call.nextRoundNanos >= 0)
                .toList()
                .forEach(this::send);
    }

    /** Takes an answer that has come over a connection. */
    public void answered(int connection, Answer answer) {
        locked(() -> {
            long now = clock.nanos();
            // A port that is overloaded may refuse a probe, which proves its arrival too.
            if (answer.id() < 0) {
                groups.values().forEach(group -> group.route.received(answer.id(), now));
                return;
            }
            Call call = calls.get(answer.id());
            if (call == null) {
                if (answer.status() == Answer.FAILED) {
                    waits.groupOf(answer.id(), connection)
                            .ifPresent(id -> groupOf(id)
                                    .route
                                    .failed(connection, answer.failure().failure(), now));
                }
                waits.answered(connection, answer);
                return;
            }
            if (answer.status() == Answer.RUNNING) {
                call.isRunning |= call.connection == connection;
                return;
            }
            call.group.route.heard(now);
            if (answer.status() == Answer.DONE || (call.isAttempt && answer.status() == Answer.WAITING)) {
                servedNanos.put(connection, now);
                wire.served(connection, call.group.id);
                if (call != call.group.opening) {
                    call.group.pace.served();
                }
                call.group.route.served(connection, answer.leader(), now);
                done(call, answer.data());
                if (call.isAttempt) {
                    waits.answered(connection, answer);
                }
            } else if (answer.status() == Answer.FAILED) {
                failed(call, connection, answer.failure());
            } else {
                end(call, new IllegalStateException(answer.text()));
            }
        });
    }

    /** Notes that the bytes of a large request or answer are still moving over a connection. */
    public synchronized void progresses(int connection) {
        long now = clock.nanos();
        groups.values().forEach(group -> group.route.progresses(connection, now));
    }

    private void done(Call call, byte[] result) {
        boolean opens = call == call.group.opening;
        remove(call);
        completions.add(() -> call.future.complete(result));
        if (opens && result.length == Long.BYTES) {
            call.group.session = ByteBuffer.wrap(result).getLong();
            sendWaiting(call.group.calls.values());
        }
    }

    private void failed(Call call, int connection, RequestFailedException why) {
        RequestFailure failure = why.failure();
        call.copies -= failure.mayBeExecuted() ? 0 : 1;
        call.lastFailure = why;
        if (failure == RequestFailure.SESSION_EXPIRED && call.isCommand()) {
            call.group.hasExpired = true;
            endCommands(call.group, expired());
        } else if (failure == RequestFailure.TOO_LARGE && call.copies == 0) {
            end(call, why);
        } else if (call.connection == connection) {
            call.withdraw();
            repeat(call, connection, failure);
        }
    }

    private void repeat(Call call, int failedAt, RequestFailure failure) {
        long now = clock.nanos();
        Route route = call.group.route;
        route.failed(failedAt, failure, now);
        if (route.connection(now) != failedAt && ++call.failures < route.choices()) {
            send(call);
        } else {
            call.failures = 0;
            call.nextRoundNanos = now + (PAUSE_NANOS << Math.min(call.rounds++, MOST_DOUBLINGS)) - PAUSE_NANOS;
        }
    }

    /** Notes that a connection has begun. Requests may have gone over it already. */
    public void connected() {
        locked(() -> sendWaiting(calls.values()));
    }

    /** Notes that a connection has ended. No answer comes to what was sent over it. */
    public void lost(int connection) {
        locked(() -> {
            servedNanos.remove(connection);
            groups.values().forEach(group -> group.route.lost(connection));
            calls.values().stream()
                    .filter(call -> call.connection == connection)
                    .forEach(Call::withdraw);
            sendWaiting(calls.values());
            waits.lost(connection);
        });
    }

    /** Fails the requests that are late, and repeats those that have failed. Call it about ten times a second. */
    public void tick() {
        locked(() -> {
            long now = clock.nanos();
            waits.tick(now);
            boolean isRefused = !calls.isEmpty() && wire.isRefused();
            for (Call call : List.copyOf(calls.values())) {
                // Only a command that has left may have had an effect, and so keeps waiting for its result.
                boolean isHopeless = isRefused && (call.copies == 0 || !call.isCommand());
                boolean isOver = call.deadlineNanos - now <= 0 || call.future.isDone() || isHopeless;
                if (isOver && call != call.group.opening) {
                    end(call, whyLate(call));
                }
            }
            groups.values().forEach(group -> tick(group, now));
            sendWaiting(calls.values());
        });
    }

    private void tick(Group group, long now) {
        if (group.opening != null && group.calls.values().stream().noneMatch(Call::isCommand)) {
            remove(group.opening);
        }
        if (group.calls.isEmpty()) {
            return;
        }
        group.pace.tick(now);
        if (group.oldest().isRunning) {
            group.route.heard(now);
        }
        boolean wasSilent = !isOnItsWay(group, now)
                && group.route.leaveIfSilent(now, group.oldest().request.data().length);
        int connection = group.route.connection(now);
        if (wasSilent) {
            group.calls.values().stream()
                    .filter(call -> call.connection != connection && !call.isRunning)
                    .forEach(Call::withdraw);
        }
        if (group.route.wantsNewConnection(now)
                && !isUseful(connection, wasSilent || group.route.hasFailedLong(now), now)) {
            group.route.connectAgain(now);
        }
    }

    /** Returns whether a group is silent only because the line is busy with other groups. Sends a probe to find out. */
    private boolean isOnItsWay(Group group, long now) {
        int connection = group.route.connection(now);
        if (groups.size() == 1 || !hasServedLately(connection, now)) {
            return false;
        }
        // Negative, so that a probe takes no number from the commands.
        if (group.route.wantsProbe(now)
                && wire.send(connection, new Request(--lastProbe, Request.Kind.PROBE, group.id, 0, 0, new byte[0]))) {
            group.route.probed(lastProbe, now);
        }
        return group.route.awaitsReceipt();
    }

    private boolean hasServedLately(int connection, long now) {
        Long last = servedNanos.get(connection);
        return last != null && now - last < USEFUL_NANOS;
    }

    /* A command that loses its connection may have been executed, even if the member was about to refuse it. */
    private boolean isUseful(int connection, boolean isHopeless, long now) {
        return hasServedLately(connection, now)
                || calls.values().stream()
                        .anyMatch(call -> call.connection == connection && (call.isRunning || !isHopeless));
    }

    private RequestFailedException whyLate(Call call) {
        if (wire.isRefused() && !call.isCommand()) {
            return new RequestFailedException(
                    RequestFailure.NOT_READY, "all members refuse this client" + wire.troubles());
        }
        Call opening = call.group.opening;
        RequestFailedException last =
                call.lastFailure == null && opening != null ? opening.lastFailure : call.lastFailure;
        if (call.copies == 0 && last != null && !last.failure().mayBeExecuted()) {
            return last;
        }
        String detail = last != null
                ? "the last failure was: " + last.getMessage()
                : (wire.isRefused() ? "all members refuse this client" : "no member has answered") + wire.troubles();
        return new RequestFailedException(call.copies > 0 ? RequestFailure.TIMEOUT : RequestFailure.NOT_READY, detail);
    }

    /** Lets the next command of a group open another session, if the present one has expired. */
    public synchronized void renewSession(long id) {
        Group group = groups.get(id);
        if (group != null && group.hasExpired) {
            group.hasExpired = false;
            group.session = 0;
        }
    }

    /** Gives the session of a group up, with the commands that wait. The next command opens another one. */
    public void closeSession(long id, Duration timeout, CompletableFuture<byte[]> future) {
        locked(() -> {
            Group group = groupOf(id);
            endCommands(group, new RequestFailedException(RequestFailure.SESSION_EXPIRED, "the client has closed it"));
            if (group.session == 0 || group.hasExpired || isStopped) {
                completions.add(() -> future.complete(new byte[0]));
            } else {
                begin(group, Request.Kind.CLOSE, group.session, new byte[0], timeout, future);
            }
            group.session = 0;
            group.hasExpired = false;
        });
    }

    /** Returns the groups that have had a request. */
    public synchronized List<Long> groups() {
        return List.copyOf(groups.keySet());
    }

    /** Fails all requests, and those that are added later. */
    public void stop() {
        locked(() -> {
            isStopped = true;
            waits.stop(stopped());
            List.copyOf(calls.values()).forEach(call -> end(call, stopped()));
        });
    }

    private static RequestFailedException stopped() {
        return new RequestFailedException(RequestFailure.STOPPED, "this client is closed");
    }

    private static RequestFailedException expired() {
        return new RequestFailedException(
                RequestFailure.SESSION_EXPIRED,
                "check whether the commands without a result were executed; after RemoteGroup.renewSession, the next command opens a new session");
    }

    private void endCommands(Group group, RequestFailedException why) {
        group.calls.values().stream().filter(Call::isCommand).toList().forEach(call -> end(call, why));
    }

    private void end(Call call, Exception why) {
        if (call.isAttempt) {
            waits.ended(call.request.id(), why);
        } else {
            remove(call);
            fail(call.future, why);
        }
    }

    private void fail(CompletableFuture<?> future, Exception why) {
        completions.add(() -> future.completeExceptionally(why));
    }

    private void remove(Call call) {
        calls.remove(call.request.id());
        call.group.calls.remove(call.request.id());
        bytes -= call.isAttempt ? 0 : call.request.data().length;
        attempts -= call.isAttempt ? 1 : 0;
        if (call == call.group.opening) {
            call.group.opening = null;
        }
    }

    private final class Attempts implements Waits.Requests {
        @Override
        public long begin(long group, Request.Kind kind, int queryBytes, byte[] data, long timeoutNanos) {
            Call call = Calls.this.begin(
                    groupOf(group), kind, queryBytes, data, Duration.ofNanos(timeoutNanos), new CompletableFuture<>());
            call.isAttempt = true;
            attempts++;
            bytes -= data.length;
            return call.request.id();
        }

        @Override
        public void abandon(long id) {
            remove(requireNonNull(calls.get(id)));
        }

        @Override
        public RequestFailedException whyLate(long id) {
            return Calls.this.whyLate(requireNonNull(calls.get(id)));
        }

        @Override
        public void later(Runnable completion) {
            completions.add(completion);
        }
    }
}
