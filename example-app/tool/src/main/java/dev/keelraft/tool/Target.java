package dev.keelraft.tool;

import dev.keelraft.host.internal.net.Address;
import dev.keelraft.host.internal.net.Lookup;
import java.net.InetAddress;
import java.util.List;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.FutureTask;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * An admin port that the tool tries.
 *
 * @param address as in {@code --at}; the member's certificate must name its host
 * @param ip one IP address of that host, or null before the lookup
 */
record Target(Address address, @Nullable InetAddress ip) {
    private static final long MAX_LOOKUP_NANOS = TimeUnit.SECONDS.toNanos(10);

    /** Returns a target for each IP address, or throws a {@link Failure}. */
    List<Target> resolve(Lookup lookup, long timeoutNanos) {
        if (ip != null) {
            return List.of(this);
        }
        // Nothing interrupts a lookup, so it runs on a thread that the tool can leave behind.
        FutureTask<InetAddress[]> task = new FutureTask<>(() -> lookup.addressesOf(address.host()));
        Thread thread = new Thread(task, "keel-lookup");
        thread.setDaemon(true);
        thread.start();
        try {
            return Stream.of(task.get(Math.min(timeoutNanos, MAX_LOOKUP_NANOS), TimeUnit.NANOSECONDS))
                    .map(each -> new Target(address, each))
                    .toList();
        } catch (ExecutionException e) {
            throw new Failure(Failure.UNREACHABLE, "the host name is unknown");
        } catch (TimeoutException e) {
            throw new Failure(Failure.UNREACHABLE, "the lookup of the host name has timed out");
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
            throw new Failure(Failure.UNREACHABLE, "the tool was interrupted");
        }
    }

    @Override
    public String toString() {
        return ip != null && address.hasName() ? address + " (" + ip.getHostAddress() + ")" : address.toString();
    }
}
