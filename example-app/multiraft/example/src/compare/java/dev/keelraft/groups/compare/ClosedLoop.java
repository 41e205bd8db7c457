package dev.keelraft.groups.compare;

import java.util.concurrent.BlockingQueue;
import java.util.concurrent.LinkedBlockingQueue;

/** Runs a load at full speed: each answer is followed by a new request. {@code load.go} does the same: change both. */
final class ClosedLoop {
    private final Load load;
    private final Tally tally = new Tally();

    /** The calls that their callback has not sent again. */
    private final BlockingQueue<Call> returned = new LinkedBlockingQueue<>();

    private final long beginNanos = System.nanoTime();
    private final long lengthNanos;

    private ClosedLoop(Load load, long millis) {
        this.load = load;
        lengthNanos = millis * 1_000_000;
    }

    /** Sends requests for so long, and then waits for the open ones. Returns the answer to the order {@code load}. */
    static String run(Load load, long millis) throws InterruptedException {
        return new ClosedLoop(load, millis).run();
    }

    private String run() throws InterruptedException {
        for (int i = 0; i < load.inFlight; i++) {
            load.send(new Call(this::answered), System.nanoTime());
        }
        for (int open = load.inFlight; open > 0; ) {
            open -= sendUntilEnd(returned.take(), System.nanoTime()) ? 0 : 1;
        }
        return tally.answer(System.nanoTime() - beginNanos);
    }

    private void answered(Call call) {
        long now = System.nanoTime();
        tally.add(call, now);
        // A refusal can be immediate, so its callback must not repeat it.
        if (!call.isDone || !sendUntilEnd(call, now)) {
            returned.add(call);
        }
    }

    private boolean sendUntilEnd(Call call, long now) {
        boolean continues = now - beginNanos < lengthNanos;
        if (continues) {
            load.send(call, now);
        }
        return continues;
    }
}
