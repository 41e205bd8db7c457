package dev.keelraft.host.internal.guard;

import static java.util.Objects.requireNonNull;

import dev.keelraft.host.Transport;
import dev.keelraft.host.internal.member.NodeMembers;
import dev.keelraft.host.internal.protocol.PeerHeartbeat;
import dev.keelraft.host.internal.threads.Clock;
import dev.keelraft.host.internal.threads.EndFutures;
import dev.keelraft.host.internal.threads.HostFuture;
import dev.keelraft.host.internal.threads.HostThreads;
import dev.keelraft.model.NodeId;
import java.time.Duration;
import java.util.Map;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.function.Consumer;

/**
 * Checks the arguments of requests before the host sees them, and makes their futures. Any thread may call all methods.
 */
public final class RequestValidator {
    /** Far more than a list of host names needs, and less than a snapshot can hold. */
    private static final int MAX_ADDRESS_CHARS = 4096;

    /** A longer timeout counts as this one, so that no sum overflows. */
    private static final Duration FOREVER = Duration.ofDays(36_500);

    private final HostThreads threads;
    private final Deadlines deadlines;
    private final Transport transport;
    private final Clock clock;
    private final long graceNanos;

    /**
     * Serves all groups of a host.
     *
     * @param grace how long after its timeout a request is overdue. Until then, the thread of its group can give a more
     *     exact answer
     */
    public RequestValidator(
            HostThreads threads, Deadlines deadlines, Transport transport, Clock clock, Duration grace) {
        this.threads = threads;
        this.deadlines = deadlines;
        this.transport = transport;
        this.clock = clock;
        this.graceNanos = grace.toNanos();
    }

    /** Returns when a timeout is over. One of zero or less is over now, as the rest of a deadline may be. */
    public long deadline(Duration timeout) {
        return clock.nanos() + nanosOf(requireNonNull(timeout, "timeout"));
    }

    /** Returns the nanoseconds of any timeout. */
    public static long nanosOf(Duration timeout) {
        return timeout.isNegative() ? 0 : timeout.compareTo(FOREVER) > 0 ? FOREVER.toNanos() : timeout.toNanos();
    }

    /** Returns the future of a request, which completes soon after its deadline at the latest. */
    public <T> CompletableFuture<T> future(long deadlineNanos) {
        HostFuture<T> future = new HostFuture<>(threads);
        deadlines.add(future, deadlineNanos + graceNanos);
        return future;
    }

    /** As {@link #future}, for a request that usually waits for long. */
    public <T> CompletableFuture<T> lastingFuture(long deadlineNanos) {
        HostFuture<T> future = new HostFuture<>(threads);
        deadlines.addLasting(future, deadlineNanos + graceNanos);
        return future;
    }

    /** As {@link #future}, for a timeout that begins now. This does not read the clock. */
    public <T> CompletableFuture<T> futureWithin(long timeoutNanos) {
        HostFuture<T> future = new HostFuture<>(threads);
        future.isRelative = true;
        deadlines.add(future, timeoutNanos + graceNanos);
        return future;
    }

    /** Returns a future for the user that has no deadline. */
    public <T> CompletableFuture<T> endlessFuture() {
        return new HostFuture<>(threads);
    }

    /** Returns the source of futures for the user that complete as one of the host's own does. */
    public <T> EndFutures<T> futuresOf(CompletableFuture<T> end) {
        return new EndFutures<>(end, threads);
    }

    /** Throws if no group may have this id. */
    public static long checkGroup(long group) {
        if (group == PeerHeartbeat.GROUP) {
            throw new IllegalArgumentException(
                    "the id " + group + " is reserved for the host: choose another one for the group");
        }
        return group;
    }

    /** Throws if no snapshot could hold an address. */
    public static void checkLength(String address) {
        if (requireNonNull(address, "address").length() > MAX_ADDRESS_CHARS) {
            throw new IllegalArgumentException(
                    "an address has " + address.length() + " characters, and the limit is " + MAX_ADDRESS_CHARS);
        }
    }

    /** Throws if the transport cannot use an address, or no snapshot could hold it. */
    public static String checkAddress(Transport transport, String address) {
        checkLength(address);
        // The empty address stands for the one that the group knows.
        if (!address.isEmpty()) {
            transport.checkAddress(address);
        }
        return address;
    }

    /** As {@link #checkAddress(Transport, String)}. */
    public String checkAddress(String address) {
        return checkAddress(transport, address);
    }

    /** Returns a copy of the addresses of members, after it has checked the copy. */
    public Map<Long, String> checkMembers(Map<Long, String> members) {
        return checkMembers(members, this::checkAddress);
    }

    /** As {@link #checkMembers(Map)}, with another check of the addresses. */
    public static Map<Long, String> checkMembers(Map<Long, String> members, Consumer<String> check) {
        requireNonNull(members, "members").forEach((member, address) -> {
            requireNonNull(member, "the id of a member");
            requireNonNull(address, () -> "the address of member " + member);
        });
        // An immutable map is not copied, so the groups share it.
        Map<Long, String> copy = Map.copyOf(members);
        new TreeMap<>(copy).forEach((member, address) -> {
            NodeId.check(member);
            check.accept(address);
        });
        return members instanceof NodeMembers ? members : copy;
    }
}
