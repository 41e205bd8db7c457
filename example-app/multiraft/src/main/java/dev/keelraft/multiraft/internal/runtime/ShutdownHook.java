package dev.keelraft.multiraft.internal.runtime;

import java.time.Duration;
import java.util.Arrays;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;

/** Closes a process when the JVM ends, and lets the JVM end even if that close hangs. */
public final class ShutdownHook {
    private ShutdownHook() {}

    /** Adds a hook, which stays until the process has closed. */
    public static void add(Runnable close, CompletableFuture<Void> closed, Duration grace) {
        Thread hook = new Thread(() -> run(close, grace), "keel shutdown");
        Runtime.getRuntime().addShutdownHook(hook);
        var unused = closed.whenComplete((none, failure) -> remove(hook));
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
        try {
            TimeUnit.NANOSECONDS.timedJoin(closer, TimeUnit.NANOSECONDS.convert(grace));
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
        }
        if (closer.isAlive()) {
            printCalls(grace);
        }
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
