package dev.keelraft.map;

import static java.nio.charset.StandardCharsets.UTF_8;

import java.io.OutputStream;
import java.io.PrintStream;

/** Ends a process that has failed, and prints the cause. A supervisor can restart a process, but not one of its threads. */
public final class Exit {
    private static final byte[] FAILED = "the process ends after a failure: ".getBytes(UTF_8);
    private static final byte[] NO_HEAP = "java.lang.OutOfMemoryError: the heap is full\n".getBytes(UTF_8);

    /** Heap for printing a stack trace. G1 reuses only whole regions, which have up to a thousandth of the heap. */
    private static final byte[][] RESERVE = new byte[1][];

    private Exit() {}

    /** Lets each uncaught exception or error call {@link #fail}, on any thread. Call this first in {@code main}. */
    public static void onUncaught() {
        RESERVE[0] = new byte
                [(int) Math.min(32 << 20, (1 << 20) + Runtime.getRuntime().maxMemory() / 1024)];
        // These three calls only initialize the classes that print and halt.
        // A class whose initializer fails on a full heap stays unusable.
        new Throwable().printStackTrace(new PrintStream(OutputStream.nullOutputStream()));
        System.err.write(FAILED, 0, 0);
        Runtime.getRuntime().removeShutdownHook(Thread.currentThread());
        Thread.setDefaultUncaughtExceptionHandler((thread, cause) -> fail(cause));
    }

    /** Prints the cause, and exits with 1. Runs no shutdown hook: it could wait for the thread that has failed. */
    public static synchronized void fail(Throwable cause) {
        RESERVE[0] = FAILED; // frees the reserve
        try {
            System.err.write(FAILED, 0, FAILED.length);
            cause.printStackTrace();
        } catch (OutOfMemoryError e) { // Another thread has taken the reserve.
            System.err.write(NO_HEAP, 0, NO_HEAP.length);
        } finally {
            Runtime.getRuntime().halt(1);
        }
    }

    /** Returns a job whose failure counts as uncaught. A scheduled executor would only store it in a future. */
    public static Runnable reporting(Runnable job) {
        return () -> {
            try {
                job.run();
            } catch (Throwable e) {
                Thread.currentThread().getUncaughtExceptionHandler().uncaughtException(Thread.currentThread(), e);
            }
        };
    }
}
