package dev.keelraft.simulator;

import dev.keelraft.host.RaftGroup;
import java.time.Duration;

/** A client that follows the number of executed commands at one process, with reads that wait for a change. */
final class Watcher {
    private static final int PAUSE_MILLIS = 200;

    /** Longer than any run, so that no timeout makes up for a lost wakeup. */
    private static final Duration TIMEOUT = Duration.ofDays(1);

    private final Run<?> run;
    private final RaftGroup<? extends Watched<?>> group;
    private int known;
    private boolean isStopped;

    Watcher(Run<?> run, RaftGroup<? extends Watched<?>> group) {
        this.run = run;
        this.group = group.withTimeout(TIMEOUT);
    }

    void watch() {
        if (isStopped) {
            return;
        }
        int least = Math.max(known + 1, run.reference.size());
        var _ = group.awaitChange(Watched::query, known).whenComplete((count, failure) -> {
            if (failure == null) {
                known = count;
                if (count < least) {
                    run.found(new Problem("a waiting read misses commands", "it has " + count + " of " + least), 0);
                }
            }
            run.network.in(PAUSE_MILLIS, this::watch);
        });
    }

    int known() {
        return known;
    }

    void stop() {
        isStopped = true;
    }
}
