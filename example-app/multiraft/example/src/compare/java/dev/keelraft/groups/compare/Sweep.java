package dev.keelraft.groups.compare;

import java.io.IOException;
import java.util.Comparator;
import java.util.PriorityQueue;
import java.util.Queue;
import java.util.SplittableRandom;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.TimeUnit;

/** Sends one request to each group, all at once. {@code load.go} does the same: change both. */
final class Sweep {
    private static final long FIRST_PAUSE_NANOS = 20_000_000;
    private static final int MAX_DOUBLINGS = 4;

    private Sweep() {}

    /**
     * Writes to each group that this member leads. If {@code bytes} is 0, reads all groups instead, and repeats a read until it
     * succeeds. Returns the answer to the order {@code sweep}.
     */
    static String run(Server server, int bytes) throws IOException, InterruptedException {
        byte[] command = new byte[bytes];
        new SplittableRandom(1).nextBytes(command);
        BlockingQueue<Call> answered = new LinkedBlockingQueue<>();
        boolean[] led = server.led();
        int open = 0;
        for (int group = 0; group < led.length; group++) {
            if (bytes == 0 || led[group]) {
                Call call = new Call(answered::add);
                call.group = group;
                call.send(server, command);
                open++;
            }
        }
        Queue<Call> paused = new PriorityQueue<>(Comparator.comparingLong(call -> call.nanos));
        long done = 0;
        long failed = 0;
        long counts = 0;
        while (done + (bytes == 0 ? 0 : failed) < open) {
            while (!paused.isEmpty() && paused.element().nanos <= System.nanoTime()) {
                paused.remove().send(server, command);
            }
            Call call = answered.poll(5, TimeUnit.MILLISECONDS);
            if (call != null && call.isDone) {
                done++;
                counts += call.count;
            } else if (call != null) {
                failed++;
                if (bytes == 0) {
                    call.nanos = System.nanoTime() + (FIRST_PAUSE_NANOS << Math.min(MAX_DOUBLINGS, call.failures++));
                    paused.add(call);
                }
            }
        }
        return done + " " + failed + " " + counts;
    }
}
