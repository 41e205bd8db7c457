package dev.keelraft.simulator;

import dev.keelraft.host.internal.threads.HostFuture;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Semaphore;
import java.util.concurrent.TimeUnit;
import java.util.stream.Stream;

/**
 * One run of a leader's job. The job may block, so it has a thread. But either that thread runs or the simulation does, and they change only
 * where the job waits for a future of the host. So a run stays deterministic.
 */
final class JobThread extends Thread implements HostFuture.SimulatedThread {
    /** The rule that a job breaks if it waits for anything else. */
    static final String BLOCKS = "the leader's job waits in real time";

    private static final int LOOK_MILLIS = 5;
    /** Ten seconds, not counting pauses of the JVM. */
    private static final int MAX_LOOKS = 2_000;
    /** A job with more turns in one virtual millisecond polls, and would let no time pass. */
    private static final int MAX_TURNS = 20_000;

    /** Ends a job whose process has ended. It is an error, so that the job does not catch it. */
    static final class Killed extends Error {
        private static final long serialVersionUID = 1L;
    }

    private final Run<?> run;
    private final Member<?> member;
    private final Runnable task;
    private final Semaphore jobTurn = new Semaphore(0);
    private final Semaphore simulationTurn = new Semaphore(0);

    private volatile boolean isInterruptDue;
    private volatile boolean isKilled;
    private volatile boolean hasEnded;
    private long turnMillis;
    private int turns;

    JobThread(Run<?> run, Member<?> member, Runnable task) {
        super("keel-simulated-job");
        this.run = run;
        this.member = member;
        this.task = task;
        setDaemon(true);
    }

    /** Lets the job begin after the present turn of its host. */
    void begin() {
        start();
        resumeIn(0);
    }

    @Override
    public void run() {
        jobTurn.acquireUninterruptibly();
        try {
            task.run();
        } finally {
            hasEnded = true;
            simulationTurn.release();
        }
    }

    @Override
    public void await(CompletableFuture<?> future, long nanos, boolean isInterruptible) {
        checkAlive();
        long millis = nanos <= 0 ? 0 : TimeUnit.NANOSECONDS.toMillis(nanos - 1) + 1;
        long end = run.network.millis() + millis;
        if (nanos != Long.MAX_VALUE) {
            resumeIn(millis);
        }
        var _ = future.whenComplete((any, failure) -> resumeIn(0));
        while (!future.isDone() && run.network.millis() < end && !(isInterruptible && isInterrupted())) {
            simulationTurn.release();
            jobTurn.acquireUninterruptibly();
            checkAlive();
            if (isInterruptDue) {
                isInterruptDue = false;
                super.interrupt();
            }
        }
    }

    private void checkAlive() {
        if (isKilled) {
            throw new Killed();
        }
    }

    @Override
    public void interrupt() {
        if (equals(currentThread())) {
            super.interrupt();
        } else {
            isInterruptDue = true;
            resumeIn(0);
        }
    }

    private void resumeIn(long millis) {
        run.network.in(millis, () -> {
            if (member.pauseMillis() > 0) {
                resumeIn(member.pauseMillis());
            } else {
                giveTurn();
            }
        });
    }

    private void giveTurn() {
        if (hasEnded) {
            return;
        }
        turns = turnMillis == run.network.millis() ? turns + 1 : 0;
        turnMillis = run.network.millis();
        if (turns == MAX_TURNS) {
            run.found(
                    new Problem("the leader's job polls without a pause", "use awaitChange with a timeout", stack()),
                    member.id);
            isKilled = true;
        }
        jobTurn.release();
        try {
            for (int looks = 0; !simulationTurn.tryAcquire(LOOK_MILLIS, TimeUnit.MILLISECONDS); looks++) {
                if (looks == MAX_LOOKS || isSleeping()) {
                    giveUp();
                    return;
                }
            }
        } catch (InterruptedException e) {
            currentThread().interrupt();
            giveUp();
        }
    }

    private boolean isSleeping() {
        return getState() == State.TIMED_WAITING
                && Stream.of(getStackTrace())
                        .anyMatch(frame -> frame.getClassName().equals(Thread.class.getName())
                                && frame.getMethodName().equals("sleep"));
    }

    private Throwable stack() {
        Throwable stack = new Throwable("the job is here");
        stack.setStackTrace(getStackTrace());
        return stack;
    }

    private void giveUp() {
        run.found(
                new Problem(
                        BLOCKS,
                        "it may wait only for single futures of its group and its Leadership. To pause, use awaitChange with a timeout",
                        stack()),
                member.id);
        isKilled = true;
        hasEnded = true;
        super.interrupt();
        // The job usually ends at the interrupt, and should not touch the hosts while they close.
        try {
            join(TimeUnit.SECONDS.toMillis(1));
        } catch (InterruptedException e) {
            currentThread().interrupt();
        }
    }

    /** Ends the job where it waits. */
    void kill() {
        isKilled = true;
        giveTurn();
    }
}
