package dev.keelraft.wal.testkit;

import dev.keelraft.testkit.Dice;
import java.util.ArrayDeque;
import java.util.Queue;
import java.util.concurrent.Executor;

/** Simulates a background thread of a process: its jobs run at random moments between the operations of the disk. */
final class BackgroundJobs implements Executor {
    private final Queue<Runnable> waiting = new ArrayDeque<>();
    private final Dice dice;
    private final int permille;
    private boolean isRunning;

    /**
     * Creates an executor without jobs.
     *
     * @param permille how many of a thousand calls of {@link #maybeRun} run the jobs
     */
    BackgroundJobs(Dice dice, int permille) {
        this.dice = dice;
        this.permille = permille;
    }

    @Override
    public void execute(Runnable job) {
        if (permille > 0) {
            waiting.add(job);
        }
    }

    /** Runs all waiting jobs or none, as the random numbers decide. */
    void maybeRun() {
        if (isRunning || waiting.isEmpty() || !dice.chance(permille)) {
            return;
        }
        isRunning = true;
        try {
            while (!waiting.isEmpty()) {
                waiting.remove().run();
            }
        } finally {
            isRunning = false;
        }
    }
}
