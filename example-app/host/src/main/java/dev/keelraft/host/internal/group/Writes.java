package dev.keelraft.host.internal.group;

import static java.util.Objects.requireNonNull;

import dev.keelraft.host.CommandName;
import dev.keelraft.host.LeaderJob;
import dev.keelraft.host.RequestFailedException;
import dev.keelraft.host.RequestFailure;
import dev.keelraft.host.internal.member.Timing;
import dev.keelraft.host.internal.state.Batch;
import dev.keelraft.host.internal.state.Execution;
import dev.keelraft.host.internal.state.ReplicatedState;
import dev.keelraft.host.internal.state.SequenceMap;
import dev.keelraft.host.internal.threads.Clock;
import dev.keelraft.host.internal.threads.UserCode;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.random.RandomGenerator;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * The commands of this member's clients, from the moment when the loop takes them until this member has applied them.
 * Belongs to the loop thread.
 *
 * <p>A command is proposed as often as it takes. A proposal can be lost with its leader, and so can the answer to a
 * proposal, and the proposer cannot tell the two apart. So each command has a {@link CommandName}, and the application
 * executes only the first copy. That is why it is safe to propose everything again that is out whenever the leader
 * changes. Commands that leave at the same time share a {@link Batch}, if the group has that format.
 *
 * <p>The {@link Window} limits what is out. The rest {@linkplain WaitingWrites waits}, or is refused.
 *
 * <p>A client gets its answer at its deadline at the latest: the result, when this member has applied the command, or a
 * {@link RequestFailure}, which says whether the command may have been executed.
 *
 * <p>A command waits for short troubles only. An election and a transfer of the leadership end soon, and clients
 * need not know of them. A trouble that lasts longer is an {@link Obstacle}: the commands that wait fail at once, and
 * so do those that arrive, until the trouble ends.
 *
 * <p>A command of a {@link LeaderJob} is bound to a term. It is proposed only while this member leads that term, so it
 * is never forwarded. After that term, the command waits for its result. It fails when this member applies an entry of
 * a later term.
 *
 * <p>The session is opened by a command of its own, the registration, and no other command leaves before that is
 * applied. If the application has forgotten the session, this class opens a new one. The commands that are out then
 * fail with {@link RequestFailure#TIMEOUT}, because an earlier copy may have been executed.
 */
public final class Writes {
    /** How an attempt to propose has ended. */
    enum Attempt {
        /** The command is in the log of the leader, and stays there as long as that member leads. */
        IN_LOG,
        /** The command is not in any log. */
        NOT_ACCEPTED,
        /** The command is not in any log, because the leader has too much to do. */
        LEADER_FULL,
        /** The command may be in the log of the leader. */
        UNKNOWN,
        /** The command is too large for the log. */
        TOO_LARGE
    }

    /** The troubles that last, and keep this member from writing. */
    enum Obstacle {
        /** The group has had no leader for a while. */
        NO_LEADER(RequestFailure.NO_LEADER, Optional.of(RequestFailure.LEADER_FAILED)),
        /** The disk of this member is full. It may have space at any time, and then store what has been sent. */
        DISK_FULL(RequestFailure.NO_SPACE, Optional.empty()),
        /** The disk has been full for so long that this member has given up its leadership. */
        DISK_REMAINS_FULL(RequestFailure.NO_SPACE, Optional.of(RequestFailure.APPLY_STALLED)),
        /** The disk of this member completes no writes, so the member cannot apply a command, nor tell its result. */
        DISK_STALLED(RequestFailure.TOO_MANY_REQUESTS, Optional.of(RequestFailure.APPLY_STALLED)),
        /** The state of this member would give wrong answers. */
        DIFFERS(RequestFailure.NOT_READY, Optional.of(RequestFailure.TIMEOUT));

        private final RequestFailure notExecuted;
        private final Optional<RequestFailure> unknown;

        /**
         * Describes an obstacle.
         *
         * @param notExecuted the failure of a command that has not been executed
         * @param unknown the failure of a command that may have been; empty if such a command should continue to wait
         */
        Obstacle(RequestFailure notExecuted, Optional<RequestFailure> unknown) {
            this.notExecuted = notExecuted;
            this.unknown = unknown;
        }
    }

    /** The way to the leader. */
    interface Proposer {
        /** Proposes, and reports the outcome once, now or later, on the loop thread. */
        void propose(byte[] data, Answer answer);

        /** Returns whether there is a leader to propose to. */
        boolean canPropose();

        /** Returns the trouble that keeps this member from writing, if there is any that lasts. */
        Optional<Obstacle> obstacle();

        /** Returns why commands reach no log although there may be a leader; empty if no reason is known. */
        default Optional<String> reasonToHold() {
            return Optional.empty();
        }

        /** Returns the index up to which this member has applied the log. */
        long appliedIndex();

        /** See {@link ReplicatedState#encodeRegistration}. */
        byte[] encodeRegistration(CommandName name, long appliedIndex);

        /** Returns the term of the last applied entry. */
        long appliedTerm();

        /** Returns whether this member leads a term. */
        boolean leadsIn(long term);

        /** Returns how large a batch may be; 0 if the group has none. */
        default int batchBytes() {
            return 0;
        }

        /** See {@link Backlog#waitNanos}. */
        default long backlogNanos() {
            return 0;
        }

        /** Returns whether other groups need the same log. */
        default boolean sharesLog() {
            return false;
        }

        /** Returns whether the session need not be opened before it is used. */
        default boolean mayRegisterLater() {
            return false;
        }
    }

    /** Receives the outcome of an attempt. */
    interface Answer {
        void attempted(Attempt attempt);
    }

    /** One proposed entry. It counts for those of its commands that have not been proposed again. */
    static final class Sending {
        final List<Write> writes;
        final int bytes;

        /** Null unless the time of this entry says how fast the group is. */
        final Window.@Nullable Load load;

        /** Whether the leader has the entry in its log. */
        boolean isInLog;

        Sending(List<Write> writes, int bytes, Window.@Nullable Load load) {
            this.bytes = bytes;
            this.writes = writes;
            this.load = load;
        }
    }

    private final Proposer proposer;
    private final RandomGenerator random;
    private final Clock clock;
    private final int electionTicks;
    private final Window window;

    /** The commands that have a sequence, and their bytes. */
    private final SequenceMap<Write> out = new SequenceMap<>();

    private long outBytes;

    /** Null if no command waits. */
    private @Nullable WaitingWrites waiting;

    private long session;
    private long registrationIndex;
    private long nextSequence;
    private boolean registered;

    /** No command below this sequence has to be proposed, except after a pause. */
    private long firstUnsent;

    /** No client waits for a command below this sequence. */
    private long acknowledgedBelow;

    /** For how many ticks nothing leaves, because a command has to be proposed again. The others should follow it. */
    private int pauseTicks;

    /** The last pause after a lost proposal; 0 if a proposal has arrived since. */
    private int backoffTicks;

    /** Lower than the usual size if the present leader has refused a batch as too large. */
    private int batchBytes = Batch.MAX_BYTES;

    /**
     * Opens a session.
     *
     * @param random draws the numbers of sessions. It must be unpredictable, as two processes must never draw the same
     *     number
     */
    Writes(Proposer proposer, RandomGenerator random, Clock clock, Timing timing) {
        this.proposer = proposer;
        this.random = random;
        this.clock = clock;
        this.electionTicks = timing.electionTicks();
        this.window = new Window(timing.electionNanos());
        open();
    }

    /* Each number is registered by one command only: see Application.encodeRegistration. */
    private void open() {
        registered = false;
        nextSequence = 1;
        firstUnsent = 1;
        acknowledgedBelow = 1;
        do {
            session = random.nextLong();
        } while (session == 0);
        registrationIndex = proposer.appliedIndex();
        number(new Write(null, 0, 0, 0, new CompletableFuture<>()));
    }

    /** Returns whether nothing waits, and nothing is to be proposed again. */
    boolean isIdle() {
        return waiting == null && (out.isEmpty() || (!registered && proposer.mayRegisterLater()));
    }

    /** Returns whether the commands of this process have a session. */
    boolean hasSession(long number) {
        return session == number;
    }

    /** Returns how many commands wait for their result. */
    int size() {
        return out.size() + (waiting == null ? 0 : waiting.size());
    }

    /** Returns the futures of the commands that wait for their results. */
    Stream<CompletableFuture<Object>> futures() {
        return Stream.concat(out.values().stream(), waiting == null ? Stream.empty() : waiting.all())
                .filter(write -> !write.isRegistration())
                .map(write -> write.future);
    }

    /** Takes a command. It leaves with the next {@link #flush} at the earliest. */
    void add(Write write, long nowNanos) {
        write.deadlineNanos = nowNanos + write.timeoutNanos;
        Optional<Obstacle> obstacle = proposer.obstacle();
        if (obstacle.isPresent()) {
            fail(write, obstacle.get().notExecuted);
        } else if (proposer.backlogNanos() > write.timeoutNanos) {
            write.fail(
                    RequestFailure.TOO_MANY_REQUESTS,
                    "this member is too far behind to complete this command within its timeout");
        } else if (waiting == null && hasRoom()) {
            leaveUnlessLate(write, nowNanos);
        } else {
            waiting = waiting == null ? new WaitingWrites(window) : waiting;
            waiting.admit(write, outBytes);
            dropEmptyWaiting();
        }
    }

    private boolean hasRoom() {
        return registered && window.hasRoom(out.size(), outBytes, proposer.sharesLog());
    }

    private void dropEmptyWaiting() {
        waiting = waiting == null || waiting.size() == 0 ? null : waiting;
    }

    private void leaveUnlessLate(Write write, long nowNanos) {
        if (!out.isEmpty() && WaitingWrites.isLate(write, window, nowNanos)) {
            WaitingWrites.refuse(write);
        } else {
            number(write);
        }
    }

    private void number(Write write) {
        write.sequence = nextSequence++;
        out.put(write.sequence, write);
        outBytes += write.bytes;
    }

    /** Proposes the commands for which there is room. Returns whether it has proposed any. */
    boolean flush() {
        if (waiting != null && hasRoom()) {
            long now = clock.nanos();
            while (waiting != null && hasRoom()) {
                Write next = waiting.next();
                dropEmptyWaiting();
                leaveUnlessLate(next, now);
            }
        }
        boolean hasProposed = false;
        while (firstUnsent < nextSequence && pauseTicks == 0 && mayPropose()) {
            Write first = out.ceiling(firstUnsent);
            firstUnsent = first == null ? nextSequence : first.sequence + 1;
            if (first != null && first.sending == null && isInItsTerm(first)) {
                propose(first);
                hasProposed = true;
            }
        }
        return hasProposed;
    }

    private boolean mayPropose() {
        return proposer.canPropose() && (registered || waiting != null || !proposer.mayRegisterLater());
    }

    /* Fails a command whose term is over, unless it may be in the log of that term. */
    private boolean isInItsTerm(Write write) {
        boolean isInTerm = write.term == 0 || proposer.leadsIn(write.term);
        if (!isInTerm && !write.mayBeExecuted()) {
            end(write, RequestFailure.LEADER_CHANGED);
        }
        return isInTerm;
    }

    /** Proposes a command, and with it the next ones that fit into a batch. */
    private void propose(Write first) {
        CommandName name = new CommandName(session, first.sequence, lowestAwaited());
        List<Write> writes = new ArrayList<>();
        int limit = Math.min(batchBytes, proposer.batchBytes());
        int bytes = Batch.HEAD_BYTES;
        for (Write next = first; next != null && fitsInBatch(next, limit - bytes); next = out.get(next.sequence + 1)) {
            writes.add(next);
            bytes += requireNonNull(next.command).bytesInBatch();
        }
        if (writes.size() > 1) {
            Batch batch = new Batch(name, writes.size(), bytes);
            writes.forEach(write -> requireNonNull(write.command).addTo(batch));
            firstUnsent = first.sequence + writes.size();
            send(writes, batch.data());
        } else {
            encode(first, name).ifPresent(data -> send(List.of(first), data));
        }
    }

    private static boolean fitsInBatch(Write write, int freeBytes) {
        int bytes = write.command == null ? 0 : write.command.bytesInBatch();
        return bytes > 0 && bytes <= freeBytes && write.term == 0 && write.sending == null;
    }

    /* The results of all lower commands are here, or no client waits for them any more. */
    private long lowestAwaited() {
        Write lowest = requireNonNull(out.ceiling(acknowledgedBelow));
        while (lowest.isAbandoned) {
            lowest = requireNonNull(out.ceiling(lowest.sequence + 1));
        }
        acknowledgedBelow = lowest.sequence;
        return acknowledgedBelow;
    }

    private Optional<byte[]> encode(Write write, CommandName name) {
        try {
            return Optional.of(
                    write.command == null
                            ? proposer.encodeRegistration(name, registrationIndex)
                            : write.command.encode(name));
        } catch (Throwable thrown) {
            if (write.isRegistration() || UserCode.isFatal(thrown)) {
                throw thrown;
            }
            remove(write);
            if (write.mayBeExecuted()) {
                write.fail(RequestFailure.TIMEOUT, "the command cannot be encoded again: " + thrown);
            } else {
                write.future.completeExceptionally(thrown);
            }
            return Optional.empty();
        }
    }

    private void send(List<Write> writes, byte[] data) {
        Write first = writes.get(0);
        // The commands after these have not left yet. If a command is a copy, its first one may be applied at any time.
        int commands = Math.max(writes.size(), out.size() - (int) (nextSequence - firstUnsent));
        Window.Load load = new Window.Load(
                clock.nanos(), commands, outBytes / out.size() * commands, first.sequence == out.lowest());
        Sending sending =
                new Sending(writes, data.length, first.isRegistration() || first.mayBeInOtherLog ? null : load);
        writes.forEach(write -> write.sending = sending);
        proposer.propose(data, attempt -> attempted(sending, attempt));
    }

    private void attempted(Sending sending, Attempt attempt) {
        if (attempt == Attempt.IN_LOG) {
            sending.isInLog = true;
            backoffTicks = 0;
            return;
        }
        for (Write write : sending.writes) {
            if (write.sending != sending || out.get(write.sequence) != write) {
                continue;
            }
            if (attempt == Attempt.TOO_LARGE && sending.writes.size() == 1 && write.mayBeInOtherLog) {
                // An earlier leader may have had a higher limit. The command waits for that copy, and holds up no
                // other.
                continue;
            }
            write.sending = null;
            write.mayBeInOtherLog |= attempt == Attempt.UNKNOWN;
            // An earlier leader may have had disk space. Then the command continues to wait.
            boolean canFail = !write.mayBeInOtherLog && !write.isRegistration();
            if (attempt == Attempt.TOO_LARGE && sending.writes.size() > 1) {
                batchBytes = Math.min(batchBytes, sending.bytes / 2);
                pause(false);
            } else if (attempt == Attempt.TOO_LARGE && canFail) {
                end(write, RequestFailure.TOO_LARGE);
            } else if (attempt == Attempt.LEADER_FULL && canFail) {
                end(write, RequestFailure.TOO_MANY_REQUESTS);
            } else {
                // The leader has done nothing with a proposal that it does not accept, as during a transfer.
                pause(attempt != Attempt.NOT_ACCEPTED);
            }
        }
    }

    private void pause(boolean backsOff) {
        if (pauseTicks == 0) {
            backoffTicks = backsOff ? Math.min(Math.max(1, 2 * backoffTicks), electionTicks) : 0;
            pauseTicks = Math.max(1, backoffTicks);
        }
        firstUnsent = 0;
    }

    /** Returns the failure of a command that no log accepts. */
    public static RequestFailedException tooLarge(long bytes, int maxEntryBytes) {
        return new RequestFailedException(
                RequestFailure.TOO_LARGE, "it has " + bytes + " bytes, and the limit for an entry is " + maxEntryBytes);
    }

    /** Lets all commands that are out leave again. What is not in the log of the new leader would otherwise be lost. */
    void leaderChanged() {
        for (Write write : out.values()) {
            write.mayBeInOtherLog = write.mayBeExecuted();
            write.sending = null;
            if (write.isAbandoned) {
                remove(write);
            }
        }
        firstUnsent = 0;
        pauseTicks = 0;
        backoffTicks = 0;
        batchBytes = Batch.MAX_BYTES;
        window.relax();
    }

    /**
     * Notes that a snapshot has replaced the state. It may hold results of commands that are out, which were not
     * applied here one by one. Another copy of each command fetches its result from the session. A command of a past
     * term can have no other copy.
     */
    void installed() {
        for (Write write : out.values()) {
            if (write.term != 0 && write.mayBeExecuted()) {
                end(write, RequestFailure.TIMEOUT);
            }
        }
        leaderChanged();
    }

    /** Lets a tick pass: fails the commands that are late or meet an obstacle. */
    void tick(long nowNanos) {
        pauseTicks = Math.max(0, pauseTicks - 1);
        out.trim();
        if (isIdle()) {
            window.relax();
            return;
        }
        Write oldest = out.ceiling(0);
        if (oldest != null && oldest.sending != null && oldest.sending.load != null) {
            window.stillOut(oldest.sending.load, nowNanos);
        }
        Optional<Obstacle> obstacle = proposer.obstacle();
        for (Write write : out.values()) {
            if (!write.isRegistration() && !write.isAbandoned) {
                tick(write, obstacle, nowNanos);
            }
        }
        if (waiting != null && obstacle.isPresent()) {
            takeWaiting().forEach(write -> fail(write, obstacle.get().notExecuted));
        } else if (waiting != null) {
            List<Write> late = waiting.removeLate(nowNanos);
            dropEmptyWaiting();
            late.forEach(this::giveUpWaiting);
        }
    }

    private void tick(Write write, Optional<Obstacle> obstacle, long nowNanos) {
        Optional<RequestFailure> failure =
                obstacle.flatMap(met -> write.mayBeExecuted() ? met.unknown : Optional.of(met.notExecuted));
        if (failure.isPresent()) {
            end(write, failure.get());
        } else if (write.term != 0 && proposer.appliedTerm() > write.term) {
            end(write, RequestFailure.LEADER_CHANGED);
        } else if (write.deadlineNanos - nowNanos > 0) {
            if (write.sending == null) {
                isInItsTerm(write);
            }
        } else if (write.isInLog()) {
            // The timeout does not take it out of the log, so it keeps its place in the window.
            write.isAbandoned = true;
            write.fail(RequestFailure.TIMEOUT);
        } else if (write.mayBeExecuted()) {
            end(write, RequestFailure.TIMEOUT);
        } else {
            end(write, failureOfUnsent());
        }
    }

    private RequestFailure failureOfUnsent() {
        return proposer.reasonToHold().isPresent() ? RequestFailure.NOT_READY : RequestFailure.NO_LEADER;
    }

    private void giveUpWaiting(Write write) {
        // Before the session is open, only its registration is out.
        Write oldest = out.ceiling(0);
        if (!registered && oldest != null && oldest.isInLog()) {
            write.fail(
                    RequestFailure.NOT_READY,
                    "this member knows a leader, but has applied the log only up to index " + proposer.appliedIndex());
        } else if (registered && proposer.canPropose()) {
            WaitingWrites.refuse(write);
        } else {
            fail(write, failureOfUnsent());
        }
    }

    private List<Write> takeWaiting() {
        List<Write> all = new ArrayList<>();
        while (waiting != null && waiting.size() > 0) {
            all.add(waiting.next());
        }
        waiting = null;
        return all;
    }

    /** Handles a command that this member has applied. */
    void applied(Execution outcome) {
        Write write = outcome.session() == session ? out.get(outcome.sequence()) : null;
        if (write == null) {
            // A copy of a command whose result is here already, or a command of another session.
            return;
        }
        measure(write);
        switch (outcome.kind()) {
            case EXECUTED -> {
                remove(write);
                Object result = outcome.result();
                if (result == null) {
                    write.future.completeExceptionally(new NullPointerException(
                            "Application.apply has executed the command, and returned no result"));
                } else {
                    write.future.complete(copyOf(result));
                }
            }
            case REGISTERED -> {
                remove(write);
                registered = true;
            }
            case UNKNOWN_SESSION -> reopen();
            case SESSION_FULL -> {
                if (write.isAbandoned) {
                    remove(write);
                } else {
                    write.mayBeInOtherLog = true;
                    write.sending = null;
                    pause(false);
                }
            }
            case NOT_EXECUTED -> end(write, RequestFailure.TIMEOUT);
        }
    }

    private void measure(Write write) {
        Sending sending = write.sending;
        if (sending == null || sending.load == null) {
            return;
        }
        boolean isFirst = write == sending.writes.get(0);
        boolean isLast = write == sending.writes.get(sending.writes.size() - 1);
        long now = isFirst || isLast ? clock.nanos() : 0;
        if (isFirst) {
            window.firstAnswered(sending.load, now);
        }
        if (isLast) {
            window.answered(sending.load, now);
        }
    }

    /* The session keeps the result for later copies of the command, and the caller may change its array. */
    private static Object copyOf(Object result) {
        return result instanceof byte[] bytes ? bytes.clone() : result;
    }

    /**
     * Opens a new session, as the application has forgotten the old one, and with it which commands it has executed.
     */
    private void reopen() {
        out.values().forEach(write -> end(write, RequestFailure.TIMEOUT));
        open();
        leaderChanged();
    }

    /** Fails all commands, because the member stops. */
    void stop(RequestFailedException why) {
        List<Write> all = out.values();
        all.forEach(this::remove);
        all.addAll(takeWaiting());
        all.forEach(write -> write.future.completeExceptionally(why));
    }

    private void end(Write write, RequestFailure failure) {
        remove(write);
        fail(write, failure);
    }

    private void fail(Write write, RequestFailure failure) {
        Optional<String> reason = failure == RequestFailure.NOT_READY ? proposer.reasonToHold() : Optional.empty();
        reason.ifPresentOrElse(text -> write.fail(failure, text), () -> write.fail(failure));
    }

    private void remove(Write write) {
        if (out.remove(write.sequence)) {
            outBytes -= write.bytes;
        }
    }
}
