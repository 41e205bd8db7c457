package dev.keelraft.host.internal.group;

import static java.util.Objects.requireNonNull;

import dev.keelraft.host.LeaderJob;
import dev.keelraft.host.Leadership;
import dev.keelraft.host.RequestFailedException;
import dev.keelraft.host.RequestFailure;
import dev.keelraft.host.internal.guard.RequestValidator;
import dev.keelraft.host.internal.guard.Watchdog;
import dev.keelraft.host.internal.member.GroupContext;
import dev.keelraft.host.internal.threads.Worker;
import java.lang.System.Logger;
import java.lang.System.Logger.Level;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.concurrent.RejectedExecutionException;
import org.jspecify.annotations.Nullable;

/**
 * Runs one {@link LeaderJob} in each term that this member leads. A run begins when the run before has returned.
 * Belongs to the loop thread, except for {@link #close} and what the job sees.
 */
public final class LeaderWork implements AutoCloseable {
    private static final Logger LOG = System.getLogger(LeaderWork.class.getName());

    /** The way of the job's commands. */
    public interface Proposer {
        /** Proposes a command that only the leader of a term may put into the log. */
        CompletableFuture<byte[]> propose(long term, byte[] command);
    }

    private final GroupContext context;
    private final LeaderJob job;
    private final Proposer proposer;
    private final Executor threads;
    private final RequestValidator validator;

    /** Null unless this member leads. */
    private volatile @Nullable Term term;

    private volatile boolean isClosed;

    /** The term of the run that has not returned; null if there is none. */
    private @Nullable Term running;

    /** Whether the job has yet to run in this term, and after how many ticks. */
    private boolean isDue;

    private int pauseTicks;

    /** Runs nothing before {@link #follow}. */
    public LeaderWork(
            GroupContext context, LeaderJob job, Proposer proposer, Executor threads, RequestValidator validator) {
        this.context = context;
        this.job = job;
        this.proposer = proposer;
        this.threads = threads;
        this.validator = validator;
    }

    /**
     * Ends a term that is over, and begins a run that is due.
     *
     * @param leading the term that this member leads, if it has applied all earlier terms; otherwise 0
     */
    void follow(long leading) {
        Term present = term;
        if (present != null && (present.number != leading || isClosed)) {
            term = null;
            present.end();
            present = null;
        }
        if (present == null && leading != 0 && !isClosed) {
            present = new Term(leading);
            term = present;
            isDue = true;
            pauseTicks = 0;
            Term earlier = running;
            if (earlier != null) {
                context.scheduler().runAfter(context.timing().electionNanos(), () -> earlier.reportIfBlocks(leading));
            }
        }
        if (present != null && isDue && running == null && pauseTicks == 0) {
            begin(present);
        }
    }

    private void begin(Term present) {
        try {
            threads.execute(() -> run(present));
            running = present;
            isDue = false;
        } catch (RejectedExecutionException e) {
            // The host is about to stop.
        }
    }

    /* On a thread of its own. */
    private void run(Term present) {
        // The job may take the whole term, so the watchdog must not count it as stuck.
        Worker.current().waits();
        boolean hasFailed = false;
        try {
            if (present.enter()) {
                job.run(present);
            }
        } catch (Throwable thrown) {
            hasFailed = !present.isOver();
            LOG.log(
                    hasFailed ? Level.ERROR : Level.DEBUG,
                    "group " + context.group() + ": the leader's job has failed; it runs again while this member leads",
                    thrown);
        } finally {
            present.leave();
        }
        boolean runsAgain = hasFailed;
        context.scheduler().runLater(() -> returned(present, runsAgain));
    }

    private void returned(Term from, boolean runsAgain) {
        running = null;
        if (runsAgain && from == term) {
            isDue = true;
            pauseTicks = context.timing().electionTicks();
        }
    }

    /** Lets a tick pass. */
    void tick() {
        pauseTicks = Math.max(0, pauseTicks - 1);
    }

    /** Returns whether the job needs no ticks. */
    boolean isIdle() {
        return pauseTicks == 0;
    }

    boolean isClosed() {
        return isClosed;
    }

    /** Ends the job permanently. Any thread. */
    @Override
    public void close() {
        isClosed = true;
        Term present = term;
        if (present != null) {
            present.end();
        }
    }

    private final class Term implements Leadership {
        private final long number;
        private final CompletableFuture<Void> ended = validator.endlessFuture();
        private volatile boolean hasEnded;

        /** The thread that is in the job. Belongs to the monitor of this object. */
        private @Nullable Thread runner;

        private @Nullable Worker worker;

        Term(long number) {
            this.number = number;
        }

        synchronized boolean enter() {
            runner = Thread.currentThread();
            worker = Worker.current();
            return !isOver();
        }

        /* The thread goes back to its pool without the interrupt. */
        synchronized void leave() {
            runner = null;
            Thread.interrupted();
        }

        synchronized void reportIfBlocks(long next) {
            Term present = term;
            if (runner != null && present != null && present.number == next) {
                LOG.log(
                        Level.WARNING,
                        "group " + context.group() + ": no member runs the leader's job in term " + next
                                + ", because its run of term " + number + " has not returned after an interrupt."
                                + " Transfer the leadership or restart this member, and give the blocked call a timeout",
                        Watchdog.stackOf(runner));
                // From now on the watchdog counts the thread, and notifies the listener if it stays stuck.
                requireNonNull(worker).works();
            }
        }

        void end() {
            synchronized (this) {
                boolean isNews = !hasEnded;
                // Before the interrupt, so that the job sees its reason.
                hasEnded = true;
                if (isNews && runner != null) {
                    runner.interrupt();
                }
            }
            ended.complete(null);
        }

        @Override
        public long fence() {
            return number;
        }

        @Override
        public CompletableFuture<byte[]> propose(byte[] command) {
            requireNonNull(command, "command");
            return isOver()
                    ? CompletableFuture.failedFuture(
                            new RequestFailedException(RequestFailure.LEADER_CHANGED, "the term of this job is over"))
                    : proposer.propose(number, command);
        }

        @Override
        public long nanoTime() {
            return context.host().clock().nanos();
        }

        @Override
        public boolean isOver() {
            return hasEnded || isClosed;
        }

        @Override
        public CompletableFuture<Void> ended() {
            return ended;
        }
    }
}
