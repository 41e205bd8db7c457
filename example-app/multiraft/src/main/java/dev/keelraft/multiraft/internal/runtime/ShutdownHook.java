package dev.keelraft.multiraft.internal.runtime;

import java.time.Duration;
import java.util.Arrays;
import java.util.concurrent.CompletableFuture;

/** Closes a process when the JVM ends, and lets the JVM end even if that close hangs. */
public final class ShutdownHook {
    private static final long POLL_NANOS = 10_000_000;

    private ShutdownHook() {}

    /** Adds a hook, which stays until the process has closed. */
    public static void add(Runnable close, CompletableFuture<Void> closed, Duration grace) {
        Thread hook = new Thread(() -> run(close, grace), "keel shutdown");
        Runtime.getRuntime().addShutdownHook(hook);
        var _ = closed.whenComplete((none, failure) -> remove(hook));
    }

    private static void remove(Thread hook) {
        try {
            Runtime.getRuntime().removeShutdownHook(hook);
        } catch (IllegalStateException shutsDown) {
            // The hook has begun, and ends with the close.
        }
    }

    private static void run(Runnable close, Duration grace) {
        Thread closer = new Thread(close, "keel close");
        closer.start();
        Patience patience = new Patience(grace, POLL_NANOS);
        try {
            while (closer.isAlive() && !exits(closer)) {
                if (!patience.pause()) {
                    printCalls(grace);
                    return;
                }
            }
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
        }
    }

    /** A callback of the close may call {@link System#exit}, which waits for this hook. */
    private static boolean exits(Thread closer) {
        return Arrays.stream(closer.getStackTrace())
                .anyMatch(call -> call.getClassName().equals("java.lang.Runtime")
                        && call.getMethodName().equals("exit"));
    }

    /** The JDK's logger has a hook of its own, and has closed by now. */
    @SuppressWarnings("SystemOut")
    private static void printCalls(Duration grace) {
        StringBuilder text = new StringBuilder("keel-multiraft has not closed within " + grace + ". Its threads:");
        Thread.getAllStackTraces().forEach((thread, calls) -> {
            if (Arrays.stream(calls).anyMatch(call -> call.getClassName().startsWith("dev.keelraft.multiraft."))) {
                text.append('\n').append(thread.getName());
                Arrays.stream(calls).forEach(call -> text.append("\n\tat ").append(call));
            }
        });
        System.err.println(text);
    }
}
