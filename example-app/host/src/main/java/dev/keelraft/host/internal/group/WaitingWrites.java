package dev.keelraft.host.internal.group;

import dev.keelraft.host.RequestFailure;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;

/**
 * The commands for which the {@link Window} has no room yet. None is in a log, so each can still be refused. This class
 * decides <b>which one leaves next, and which one cannot be answered in its time</b>. Belongs to the loop thread.
 *
 * <p>Each client has its own line, and the lines take turns. So a greedy client makes only itself wait.
 */
final class WaitingWrites {
    /** How much may wait. One command alone may have more bytes. */
    static final int MAX_COMMANDS = 65_536;

    static final long MAX_BYTES = 64L << 20;

    /** Clients with a short line may exceed these limits by one part in so many. */
    private static final int PARTS = 8;

    private static final class Line {
        final long client;
        final ArrayDeque<Write> writes = new ArrayDeque<>(2);
        long bytes;

        /**
         * Whether the client offers more than the group can do. Its line stays short then, and soon ends with the load.
         */
        boolean hasOverflowed;

        Line(long client) {
            this.client = client;
        }
    }

    private final Window window;
    private final Map<Long, Line> lines = new HashMap<>();
    private final ArrayDeque<Line> turns = new ArrayDeque<>(2);
    private int size;
    private long bytes;

    WaitingWrites(Window window) {
        this.window = window;
    }

    int size() {
        return size;
    }

    Stream<Write> all() {
        return turns.stream().flatMap(line -> line.writes.stream());
    }

    /**
     * Adds a command, or fails it at once.
     *
     * @param outBytes the bytes of the commands that have left, which take memory too
     */
    void admit(Write write, long outBytes) {
        Line line = lines.get(write.client);
        line = line == null ? new Line(write.client) : line;
        long wait = waitNanos(line.writes.size(), line.bytes);
        if (isFullFor(line, write, outBytes)) {
            line.hasOverflowed = true;
            write.fail(RequestFailure.TOO_MANY_REQUESTS);
        } else if (isLate(wait, write.timeoutNanos)
                || (line.hasOverflowed && line.writes.size() > 1 && wait > window.targetNanos())) {
            line.hasOverflowed = true;
            refuse(write);
        } else {
            if (line.writes.isEmpty()) {
                lines.put(line.client, line);
                turns.add(line);
            }
            line.writes.add(write);
            count(line, 1, write.bytes);
        }
    }

    private void count(Line line, int commands, long more) {
        size += commands;
        bytes += more;
        line.bytes += more;
    }

    private boolean isFullFor(Line line, Write write, long outBytes) {
        boolean isShort = (line.writes.size() + 1L) * (lines.size() + 1) <= MAX_COMMANDS / PARTS
                && (line.bytes + write.bytes) * (lines.size() + 1) <= MAX_BYTES / PARTS;
        int parts = isShort || (line.writes.isEmpty() && write.bytes <= MAX_BYTES / MAX_COMMANDS) ? PARTS + 1 : PARTS;
        return size >= MAX_COMMANDS / PARTS * parts
                || (bytes + outBytes > 0 && bytes + outBytes + write.bytes > MAX_BYTES / PARTS * parts);
    }

    /** Returns how long a command waits here that has so much before it in its own line. */
    private long waitNanos(int commands, long ownBytes) {
        if (!window.isAtLimit() || size == 0) {
            return 0;
        }
        long before = Math.min(size, (commands + 1L) * lines.size());
        return window.nanosFor(before, Math.max(ownBytes, bytes / size * before));
    }

    /* With a margin: a refusal is better than a command that is executed after its time. */
    private boolean isLate(long waitNanos, long leftNanos) {
        return window.isAtLimit() && waitNanos + waitNanos / 4 + window.latencyNanos() * 3 / 2 > leftNanos;
    }

    /** Returns whether a command that leaves now would be answered too late. */
    static boolean isLate(Write write, Window window, long nowNanos) {
        return window.isAtLimit() && window.latencyNanos() > write.deadlineNanos - nowNanos;
    }

    static void refuse(Write write) {
        write.fail(RequestFailure.TOO_MANY_REQUESTS, "this command would not complete within its timeout");
    }

    /** Removes the command whose turn it is. There must be one. */
    Write next() {
        Line line = turns.remove();
        Write write = line.writes.remove();
        count(line, -1, -write.bytes);
        if (line.writes.isEmpty()) {
            lines.remove(line.client);
        } else {
            turns.add(line);
        }
        return write;
    }

    /** Removes and returns the commands whose time is over, or will be before their answer. */
    List<Write> removeLate(long nowNanos) {
        List<Write> late = new ArrayList<>();
        for (Line line : turns) {
            int kept = 0;
            long keptBytes = 0;
            for (int left = line.writes.size(); left > 0; left--) {
                Write write = line.writes.remove();
                long leftNanos = write.deadlineNanos - nowNanos;
                if (leftNanos <= 0
                        || (window.isAtLimit() && waitNanos(kept, keptBytes) + window.latencyNanos() > leftNanos)) {
                    line.hasOverflowed |= window.isAtLimit();
                    count(line, -1, -write.bytes);
                    late.add(write);
                } else {
                    kept++;
                    keptBytes += write.bytes;
                    line.writes.add(write);
                }
            }
        }
        turns.removeIf(line -> line.writes.isEmpty());
        lines.values().removeIf(line -> line.writes.isEmpty());
        return late;
    }
}
