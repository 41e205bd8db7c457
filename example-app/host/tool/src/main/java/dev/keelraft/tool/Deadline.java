package dev.keelraft.tool;

import java.util.concurrent.Callable;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.FutureTask;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.function.BooleanSupplier;

/**
 * Limits the time of a command that uses local files. Nothing interrupts a call to a disk or a mount that hangs, so the
 * tool exits without waiting for the command. For the files, that is a crash.
 */
final class Deadline {
    /** The default for the commands that read or transfer a whole state. */
    static final long LONG_SECONDS = 3600;

    private Deadline() {}

    /** Returns the value of {@code --timeout}, or throws a {@link Failure}. */
    static long checked(long seconds) {
        if (seconds < 1) {
            throw new Failure(Failure.USAGE, "--timeout must be at least 1: " + seconds);
        }
        return seconds;
    }

    /**
     * Runs a command, and returns its exit code.
     *
     * @param isPaused returns whether the last second does not count
     */
    static int run(long seconds, BooleanSupplier isPaused, Callable<Integer> command) throws Exception {
        FutureTask<Integer> task = new FutureTask<>(command);
        startDaemon(task);
        long left = seconds;
        while (left > 0) {
            try {
                return task.get(1, TimeUnit.SECONDS);
            } catch (TimeoutException e) {
                left -= isPaused.getAsBoolean() ? 0 : 1;
            } catch (ExecutionException e) {
                throw e.getCause() instanceof Exception cause ? cause : e;
            }
        }
        throw new Failure(
                Failure.FAILED,
                "the time of --timeout is over, and the work on the local files is unfinished. Check the disk, and repeat the command");
    }

    /** Starts a task that does not delay the exit of the tool. */
    static void startDaemon(Runnable task) {
        Thread thread = new Thread(task, "keel-tool");
        thread.setDaemon(true);
        thread.start();
    }
}
