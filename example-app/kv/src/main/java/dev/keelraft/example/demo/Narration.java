package dev.keelraft.example.demo;

import java.io.PrintWriter;
import java.util.Locale;

/** Prints the progress of the demo: one line for each event, with the seconds since the start. */
public final class Narration {
    private final PrintWriter out;
    private final long startNanos;
    private boolean muted;

    /** Starts the clock. */
    public Narration(PrintWriter out) {
        this.out = out;
        startNanos = System.nanoTime();
    }

    /** Prints an event with the current time. */
    public synchronized void event(String format, Object... arguments) {
        if (!muted) {
            out.printf(Locale.ROOT, "%7.2f s  ", (System.nanoTime() - startNanos) / 1e9);
            line(format, arguments);
        }
    }

    /** Prints a line without a time. */
    public synchronized void line(String format, Object... arguments) {
        if (!muted) {
            out.printf(Locale.ROOT, format, arguments);
            out.println();
            out.flush();
        }
    }

    /** Prints nothing from now on. */
    synchronized void mute() {
        muted = true;
    }
}
