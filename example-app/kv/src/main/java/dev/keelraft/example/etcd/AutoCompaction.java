package dev.keelraft.example.etcd;

import dev.keelraft.example.etcd.wire.CompactionRequest;
import dev.keelraft.example.kv.KeyValueState;
import dev.keelraft.example.kv.wire.Command;
import java.util.ArrayDeque;

/** Forgets the past from time to time while this member leads, as etcd does with the same settings. */
final class AutoCompaction {
    /** As in etcd. */
    private static final int SECONDS_BETWEEN_COUNTS = 300;

    /** A compaction may come late by this part of the time that is kept. */
    private static final int STEPS = 10;

    /** The revision that was the newest at a second. */
    private record Sample(long second, long revision) {}

    private final EtcdServices services;
    private final Retention retention;
    private final ArrayDeque<Sample> samples = new ArrayDeque<>();
    private long now;

    AutoCompaction(EtcdServices services, Retention retention) {
        this.services = services;
        this.retention = retention;
    }

    /** Lets a second pass. */
    synchronized void tick() {
        now++;
        KeyValueState state = services.backend().currentState();
        if (retention.revisions() > 0) {
            if (now % SECONDS_BETWEEN_COUNTS == 0) {
                compact(state, state.revision() - retention.revisions());
            }
            return;
        }
        long kept = retention.time().toSeconds();
        if (kept == 0 || now % Math.max(1, kept / STEPS) != 0) {
            return;
        }
        samples.add(new Sample(now, state.revision()));
        long reached = 0;
        while (samples.element().second + kept <= now) {
            reached = samples.remove().revision;
        }
        compact(state, reached);
    }

    private void compact(KeyValueState state, long revision) {
        ServerStatus status = services.backend().status();
        if (revision > Math.max(1, state.compacted()) && status.leader() == status.memberId()) {
            // If it fails, the next one reaches further.
            var _ = services.backend()
                    .write(
                            Command.newBuilder()
                                    .setCompaction(
                                            CompactionRequest.newBuilder().setRevision(revision)),
                            services.deadline());
        }
    }
}
