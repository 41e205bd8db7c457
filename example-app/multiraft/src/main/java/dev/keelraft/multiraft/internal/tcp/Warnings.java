package dev.keelraft.multiraft.internal.tcp;

import java.util.LinkedHashMap;
import java.util.Map;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;

/** Reports a problem once, and again only after it was absent for a minute. */
public final class Warnings {
    private static final long QUIET_NANOS = TimeUnit.MINUTES.toNanos(1);
    private static final int MAX_LINES = 4096;
    private static final int MAX_LINE_CHARS = 500;

    private final Consumer<String> out;
    private final Consumer<String> ends;
    private final Map<String, Long> lastSeen = new LinkedHashMap<>();
    private boolean closed;

    /** Creates a filter for the lines of a log. */
    public Warnings(Consumer<String> out) {
        this(out, out);
    }

    /** Creates a filter that passes the end of a problem to {@code ends}. */
    Warnings(Consumer<String> out, Consumer<String> ends) {
        this.out = out;
        this.ends = ends;
    }

    /** Passes a line on, unless it is a repetition. */
    public synchronized void warn(String problem) {
        // Parts of the text come from the network.
        String line =
                problem.substring(0, Math.min(problem.length(), MAX_LINE_CHARS)).replaceAll("\\p{Cc}", "?");
        long now = System.nanoTime();
        Long last = lastSeen.remove(line);
        lastSeen.put(line, now);
        if (lastSeen.size() > MAX_LINES) {
            lastSeen.remove(lastSeen.keySet().iterator().next());
        }
        if (!closed && (last == null || now - last > QUIET_NANOS)) {
            out.accept(line);
        }
    }

    /** Reports the end of the problems whose lines begin with {@code prefix}. If one returns, it is reported again. */
    synchronized void resolve(String prefix, String line) {
        if (lastSeen.keySet().removeIf(seen -> seen.startsWith(prefix)) && !closed) {
            ends.accept(line);
        }
    }

    synchronized void close() {
        closed = true;
    }
}
