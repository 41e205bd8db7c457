package dev.keelraft.host.internal.client;

import dev.keelraft.host.RequestFailure;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.concurrent.TimeUnit;
import java.util.stream.IntStream;

/**
 * Decides <b>which connection gets the requests of one group</b>. That is the one to the leader, once an answer has
 * named it. It is the next one if the connection breaks, or if its member fails a request, stays silent, or refuses all
 * requests. Such a member is avoided for a while, even if it leads: the others forward to it. Belongs to the lock of
 * {@link Calls}.
 */
final class Route {
    private static final long SECOND = TimeUnit.SECONDS.toNanos(1);

    /** How long the first member may be silent. The next ones get more time, since the group may only be slow. */
    private static final long SILENT_NANOS = 2 * SECOND;

    /** After this much silence, the client asks whether its requests have arrived at all. */
    private static final long PROBE_NANOS = SECOND;

    /** A line of 2 Mbit/s. */
    private static final long NANOS_PER_BYTE = 4_000;

    /** A member under overload still serves some requests. One that serves none for so long is stuck. */
    private static final long REFUSING_NANOS = SECOND / 2;

    /** How long a member is avoided the first time. A return to a silent one costs the most. */
    private static final long AVOID_FAILED_NANOS = SECOND;

    private static final long AVOID_SILENT_NANOS = 10 * SECOND;

    /** Each of these times doubles when it has not helped, up to so many times. */
    private static final int MOST_DOUBLINGS = 3;

    private record Avoided(long untilNanos, int times) {}

    private final Calls.Wire wire;
    private final Map<Integer, Avoided> avoided = new TreeMap<>();
    private int connection;

    /** Whether the present silence has had its probe, when that was sent, and its id until the receipt comes. */
    private boolean hasProbed;

    private long probedNanos;
    private long probe;

    /** When the group has last answered, or has got a request after a pause. */
    private long heardNanos;

    /** Since the last result: how many members were silent, how many have failed, and how many new connections. */
    private int silences;

    private int failures;
    private int reconnections;
    private long reconnectedNanos;

    /** When the first of those members has failed. */
    private long failingSinceNanos;

    /** Whether the present member has refused all requests since some time. */
    private boolean isRefusing;

    private long refusingSinceNanos;

    Route(Calls.Wire wire) {
        this.wire = wire;
    }

    /** Returns the connection for the next request. */
    int connection(long now) {
        if (wire.memberAt(connection) == 0) {
            moveOn(now);
        }
        return connection;
    }

    /** Returns how many connections are up. */
    int choices() {
        return (int) IntStream.range(0, wire.count())
                .filter(each -> wire.memberAt(each) != 0)
                .count();
    }

    /** Notes that the silence of the group begins now. */
    void heard(long now) {
        heardNanos = now;
        hasProbed = false;
        probe = 0;
    }

    /** Returns whether to send a probe, which follows the requests of the group and returns after their answers. */
    boolean wantsProbe(long now) {
        return !hasProbed && now - heardNanos >= PROBE_NANOS;
    }

    void probed(long id, long now) {
        hasProbed = true;
        probe = id;
        probedNanos = now;
    }

    /** Notes the receipt for a probe. The time on the line is not the member's silence. */
    void received(long id, long now) {
        if (id == probe) {
            probe = 0;
            heardNanos = now - Math.max(0, probedNanos - heardNanos);
        }
    }

    /** Returns whether the requests or their answers may still be on the line. */
    boolean awaitsReceipt() {
        return probe != 0;
    }

    /** Notes that bytes of a request or an answer are still moving over a connection. */
    void progresses(int over, long now) {
        heardNanos = over == connection ? now : heardNanos;
    }

    /** Notes a result, and goes to the leader that it names. */
    void served(int over, long leader, long now) {
        silences = 0;
        failures = 0;
        reconnections = 0;
        isRefusing &= over != connection;
        if (!avoided.isEmpty()) {
            avoided.remove(over);
        }
        for (int other = 0; leader != 0 && wire.memberAt(connection) != leader && other < wire.count(); other++) {
            if (wire.memberAt(other) == leader && !isAvoided(other, now)) {
                use(other, now);
            }
        }
    }

    /** Notes that a member has failed a request. */
    void failed(int over, RequestFailure failure, long now) {
        if (over != connection) {
            return;
        }
        if (failure == RequestFailure.TOO_MANY_REQUESTS) {
            refusingSinceNanos = isRefusing ? refusingSinceNanos : now;
            isRefusing = true;
            // Under overload, each other member would forward the command to the same leader.
            if (now - refusingSinceNanos < REFUSING_NANOS) {
                return;
            }
        }
        countFailure(now);
        leave(AVOID_FAILED_NANOS, now);
    }

    /** Notes that a connection has ended. The next one may lead to another process. */
    void lost(int over) {
        if (over == connection) {
            hasProbed = false;
            probe = 0;
        }
        avoided.remove(over);
    }

    /**
     * Leaves a member that has been silent for too long, and returns whether it has been. Only while requests wait.
     *
     * @param bytes of the oldest request, which may still be crossing a thin line between the members
     */
    boolean leaveIfSilent(long now, int bytes) {
        if (now - heardNanos <= doubled(SILENT_NANOS, silences) + bytes * NANOS_PER_BYTE) {
            return false;
        }
        heard(now);
        // A new connection loses the answers that are still to come, so the only member gets a second chance.
        if (silences++ > 0) {
            countFailure(now);
        }
        leave(AVOID_SILENT_NANOS, now);
        return true;
    }

    /**
     * Returns whether to connect again, because no address leads to a member that serves. Behind a load balancer, the
     * next connection may lead to another member.
     */
    boolean wantsNewConnection(long now) {
        return failures > 0
                && failures >= choices()
                && (reconnections == 0 || now - reconnectedNanos >= doubled(SECOND / 2, reconnections - 1));
    }

    void connectAgain(long now) {
        failures = 0;
        reconnections++;
        reconnectedNanos = now;
        wire.reconnect(connection);
    }

    /** Returns whether members have only failed for so long that the requests on their way are no reason to wait. */
    boolean hasFailedLong(long now) {
        return failures > 0 && now - failingSinceNanos > SILENT_NANOS;
    }

    private void countFailure(long now) {
        failingSinceNanos = failures++ == 0 ? now : failingSinceNanos;
    }

    private void leave(long avoidNanos, long now) {
        Avoided before = avoided.get(connection);
        int times = before == null ? 0 : before.times + 1;
        avoided.put(connection, new Avoided(now + doubled(avoidNanos, times), times));
        moveOn(now);
    }

    private static long doubled(long nanos, int times) {
        return nanos << Math.min(times, MOST_DOUBLINGS);
    }

    private boolean isAvoided(int which, long now) {
        Avoided since = avoided.get(which);
        return since != null && since.untilNanos - now > 0;
    }

    private void moveOn(long now) {
        List<Integer> others = IntStream.range(1, wire.count())
                .mapToObj(step -> (connection + step) % wire.count())
                .filter(next -> wire.memberAt(next) != 0)
                .toList();
        others.stream()
                .filter(next -> !isAvoided(next, now))
                .findFirst()
                .or(() -> others.stream().findFirst())
                .ifPresent(next -> use(next, now));
    }

    private void use(int next, long now) {
        connection = next;
        heard(now);
        isRefusing = false;
    }
}
