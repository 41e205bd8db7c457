package dev.keelraft.host.tcp;

import dev.keelraft.host.internal.net.Address;
import java.io.IOException;
import java.io.InterruptedIOException;
import java.net.BindException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.Socket;
import java.net.UnknownHostException;
import java.util.ArrayList;
import java.util.List;

/** Finds the IP address at which this process listens. A new pod's name is unknown or stale for some seconds. */
final class OwnAddress {
    private OwnAddress() {}

    /** Waits until the name of an address leads to this machine, and returns the address with that IP address. */
    static Address await(Address address, Names.Lookup lookup, Context context) throws IOException {
        if (!address.hasName()) {
            return address;
        }
        Outage outage = new Outage(System::nanoTime);
        for (int failures = 0; ; failures++) {
            try {
                return new Address(find(address, lookup).getHostAddress(), address.port());
            } catch (UnknownHostException | BindException e) {
                outage.report(
                                "Waiting to listen at " + address + ": " + e
                                        + "; if this name will not lead to this machine, correct it or set RaftNode.Builder.listen",
                                false)
                        .run();
            }
            try {
                if (context.awaitClose(context.pauseMillis(failures))) {
                    throw new IOException("the node is closed");
                }
            } catch (InterruptedException e) {
                Thread.currentThread().interrupt();
                throw new InterruptedIOException("the start of the node was interrupted");
            }
        }
    }

    /** Returns the first IP address of a host that belongs to this machine. */
    static InetAddress find(Address address, Names.Lookup lookup) throws IOException {
        List<String> problems = new ArrayList<>();
        for (InetAddress ip : lookup.addressesOf(address.host())) {
            try (Socket trial = new Socket()) {
                trial.bind(new InetSocketAddress(ip, 0));
                return ip;
            } catch (IOException e) {
                problems.add(e.getMessage() + " (" + ip.getHostAddress() + ")");
            }
        }
        throw new BindException(String.join(", ", problems));
    }
}
