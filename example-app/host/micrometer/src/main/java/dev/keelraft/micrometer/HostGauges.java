package dev.keelraft.micrometer;

import dev.keelraft.host.RaftHost;
import java.io.IOException;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;

/** The gauges of one host, without those of its groups. Any thread. */
final class HostGauges {
    private final Meters meters;
    private final RaftHost host;
    private final CompletableFuture<?> ended;

    HostGauges(Meters meters, RaftHost host) {
        this.meters = meters;
        this.host = host;
        this.ended = host.ended();
        meters.bytesGauge("keel.log.size", this::logBytes);
    }

    private double logBytes() {
        try {
            return (double) host.logBytes();
        } catch (IOException e) {
            return Double.NaN;
        }
    }

    boolean hasEnded() {
        return ended.isDone();
    }

    /** Returns the groups that have data on the host; no answer if its log is closed or has failed. */
    Optional<Set<Long>> storedGroups() {
        try {
            return Optional.of(Set.copyOf(host.groups()));
        } catch (RuntimeException e) {
            return Optional.empty();
        }
    }

    /** Removes all gauges. */
    void close() {
        meters.remove();
    }
}
