package dev.keelraft.groups.host;

import java.util.ArrayDeque;
import java.util.LinkedHashSet;
import java.util.Optional;
import java.util.Queue;
import java.util.Set;
import java.util.concurrent.Executor;
import java.util.concurrent.RejectedExecutionException;
import org.jspecify.annotations.Nullable;

/**
 * Runs the calls of states on disk off the loop, one job of a member at a time, and bounds the commands in all jobs. The
 * others wait in the log, and so take no heap.
 */
final class StateJobs {
    static final long MAX_BYTES = 16 << 20;

    /** The database counts as slow if no job has ended for so long. */
    private static final long STALL_MICROS = 5_000_000;

    /** The jobs of one member. */
    interface Source {
        /** Returns the next job, or null. */
        @Nullable
        Job next();

        /** Ends the reads whose deadline has passed. */
        default void expire() {}
    }

    /** A job is created and finished on the loop. */
    interface Job {
        /** Returns the size of its commands. */
        default long bytes() {
            return 0;
        }

        /** Calls the state, on another thread. */
        void run() throws Exception;

        void finish(Optional<Exception> failure);
    }

    private final Clock clock;
    private final Delay commands;
    private final Executor threads;
    private final Executor onLoop;
    private final Events events;
    private final Set<Source> ready = new LinkedHashSet<>();
    private final Set<Source> running = new LinkedHashSet<>();
    private final Queue<Runnable> rejected = new ArrayDeque<>();
    private long bytes;
    private boolean hasEndedJob;
    private long nextWarningTick;
    private long progressMicros;

    StateJobs(Clock clock, Delay commands, Executor threads, Executor onLoop, Events events) {
        this.clock = clock;
        this.commands = commands;
        this.threads = threads;
        this.onLoop = onLoop;
        this.events = events;
    }

    /** Asks a member for its next job at the end of the turn, or after its present one. */
    void wake(Source source) {
        if (!running.contains(source)) {
            ready.add(source);
        }
    }

    void flush() {
        while (!ready.isEmpty() && bytes < MAX_BYTES) {
            Source source = ready.iterator().next();
            ready.remove(source);
            Job job = source.next();
            if (job != null) {
                running.add(source);
                bytes += job.bytes();
                submit(() -> run(source, job));
            }
        }
    }

    private void submit(Runnable call) {
        try {
            threads.execute(call);
        } catch (RejectedExecutionException e) {
            rejected.add(call);
            warn("the executor for the database rejects jobs, which are repeated at each tick", e);
        }
    }

    private void run(Source source, Job job) {
        Optional<Exception> failure = attempt(job);
        onLoop.execute(() -> {
            bytes -= job.bytes();
            hasEndedJob = true;
            job.finish(failure);
            running.remove(source);
            ready.add(source);
        });
    }

    private static Optional<Exception> attempt(Job job) {
        try {
            job.run();
            return Optional.empty();
        } catch (Exception e) {
            return Optional.of(e);
        } catch (StackOverflowError e) {
            return Optional.of(new IllegalStateException(e));
        }
    }

    /** Reports a call that has changed nothing, at most once in each election timeout. */
    void warn(String problem, Exception cause) {
        if (clock.now >= nextWarningTick) {
            nextWarningTick = clock.now + clock.timeout;
            events.warn(problem, cause);
        }
    }

    void tick() {
        running.forEach(Source::expire);
        ready.forEach(Source::expire);
        for (int count = rejected.size(); count > 0; count--) {
            submit(rejected.remove());
        }
        long now = clock.micros();
        if (hasEndedJob || bytes == 0) {
            hasEndedJob = false;
            progressMicros = now;
        } else if (now - progressMicros > STALL_MICROS) {
            commands.add(now - progressMicros, 1, now);
        }
    }
}
