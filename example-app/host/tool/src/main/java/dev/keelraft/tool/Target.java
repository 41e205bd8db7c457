package dev.keelraft.tool;

import dev.keelraft.host.internal.net.Address;
import dev.keelraft.host.internal.net.Names;
import java.io.IOException;
import java.net.InetAddress;
import java.util.List;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/**
 * An admin port that the tool tries.
 *
 * @param address as in {@code --at}; the member's certificate must name its host
 * @param ip one IP address of that host, or null before the lookup
 */
record Target(Address address, @Nullable InetAddress ip) {
    private static final long MAX_LOOKUP_MILLIS = 10_000;

    /** Returns a target for each IP address. */
    List<Target> resolve(Names names, long timeoutNanos) throws IOException {
        if (ip != null) {
            return List.of(this);
        }
        return names.find(address, Math.min(TimeUnit.NANOSECONDS.toMillis(timeoutNanos), MAX_LOOKUP_MILLIS)).stream()
                .map(each -> new Target(address, each.getAddress()))
                .toList();
    }

    @Override
    public String toString() {
        return ip != null && address.hasName() ? address + " (" + ip.getHostAddress() + ")" : address.toString();
    }
}
