package dev.keelraft.groups;

import java.util.concurrent.BlockingQueue;
import java.util.concurrent.Executor;
import java.util.concurrent.RejectedExecutionException;
import java.util.function.Consumer;
import org.jctools.queues.varhandle.MpscBlockingConsumerVarHandleArrayQueue;

/** A thread with a bounded queue of jobs. */
final class Worker implements Executor, AutoCloseable {
    /** Above all that can wait: the host bounds requests, packets and files, and a group has few reads at a time. */
    private static final int MAX_JOBS = 1 << 18;

    private final BlockingQueue<Runnable> jobs = new MpscBlockingConsumerVarHandleArrayQueue<>(MAX_JOBS);
    private final Thread thread;

    /** Starts the thread. It ends with the first exception of a job, and reports that exception. */
    Worker(String name, Consumer<Throwable> failed) {
        thread = new Thread(this::run, name);
        thread.setUncaughtExceptionHandler((ended, thrown) -> failed.accept(thrown));
        thread.start();
    }

    @Override
    public void execute(Runnable job) {
        if (!jobs.offer(job)) {
            throw new RejectedExecutionException(MAX_JOBS + " jobs wait for the thread " + thread.getName());
        }
    }

    private void run() {
        try {
            while (!Thread.currentThread().isInterrupted()) {
                jobs.take().run();
            }
        } catch (InterruptedException closed) {
            Thread.currentThread().interrupt();
        }
    }

    @Override
    public void close() {
        thread.interrupt();
    }
}
