package dev.keelraft.host.tcp;

import java.time.Duration;
import java.util.Comparator;
import java.util.HashMap;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.TimeUnit;

/**
 * The connections of a port that are not admitted yet. Each has a thread and a file descriptor, so they are few. If
 * more arrive, the one that has kept the port waiting the longest is closed: otherwise a few silent connections would
 * keep all members and clients out. Any thread.
 */
final class Handshakes {
    private final int max;
    private final long timeoutNanos;
    private final Map<Wire, Long> arrivalNanos = new HashMap<>();
    private final Set<Wire> wires = arrivalNanos.keySet();

    Handshakes(int max, Duration connectTimeout) {
        this.max = max;
        this.timeoutNanos = connectTimeout.toNanos();
    }

    /** Returns whether the port may accept a connection. If not, it should ask again soon. */
    synchronized boolean makeSpace() {
        if (wires.size() < max) {
            return true;
        }
        // A TLS handshake that is under way is more likely that of a member, so it goes only if most are such.
        boolean sparesHandshakes = wires.stream().filter(Wire::expectsReply).count() <= max / 2;
        Optional<Wire> slowest = wires.stream()
                .filter(wire -> !(sparesHandshakes && wire.expectsReply()) && overdueNanos(wire) > 0)
                .max(Comparator.comparingLong(this::overdueNanos));
        slowest.ifPresent(Wire::close);
        return slowest.filter(wires::remove).isPresent();
    }

    /* A process sends its first bytes at once. Only its reply in a TLS handshake needs a round trip. */
    private long overdueNanos(Wire wire) {
        return wire.waitedNanos() - timeoutNanos / (wire.expectsReply() ? 4 : 100);
    }

    synchronized void add(Wire wire) {
        arrivalNanos.put(wire, System.nanoTime());
    }

    synchronized void remove(Wire wire) {
        wires.remove(wire);
    }

    /** Returns whether a connection that is not admitted yet has arrived within this time. */
    synchronized boolean hasRecent(long millis) {
        long now = System.nanoTime();
        return arrivalNanos.values().stream()
                .anyMatch(arrival -> now - arrival < TimeUnit.MILLISECONDS.toNanos(millis));
    }
}
