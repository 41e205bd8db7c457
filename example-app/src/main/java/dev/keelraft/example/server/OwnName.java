package dev.keelraft.example.server;

import java.io.IOException;
import java.net.BindException;
import java.net.InetAddress;
import java.net.UnknownHostException;
import java.util.Arrays;
import java.util.regex.Pattern;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Finds the IP address at which a server listens. A new pod's name is unknown or stale for some seconds.
 *
 * @param attempt shows whether this machine has an address
 * @param pauseMillis the time between two lookups
 */
record OwnName(Lookup lookup, ListenAddresses.Attempt attempt, long pauseMillis) {
    static final OwnName SYSTEM = new OwnName(InetAddress::getAllByName, ListenAddresses::listenBriefly, 500);

    private static final Logger LOG = LoggerFactory.getLogger(OwnName.class);
    private static final Pattern IP_ADDRESS = Pattern.compile("[0-9.]+|.*:.*");
    private static final int QUIET_FAILURES = 60;

    /** Asks the name server. */
    interface Lookup {
        InetAddress[] addressesOf(String host) throws UnknownHostException;
    }

    /**
     * Waits until a name leads to this machine. Returns an IP address at once, even that of another machine.
     *
     * @throws UnknownHostException if the host is a malformed IP address
     */
    InetAddress await(String flag, String host) throws UnknownHostException, InterruptedException {
        if (IP_ADDRESS.matcher(host).matches()) {
            return lookup.addressesOf(host)[0];
        }
        for (long failures = 0; ; failures++) {
            try {
                return find(host);
            } catch (IOException e) {
                String text = flag + ": waits until the name " + host + " leads to this machine (" + e + ")";
                if (failures == 0) {
                    LOG.info("{}", text);
                } else if (failures == QUIET_FAILURES) {
                    LOG.warn("{}. Correct the name, or use 0.0.0.0 for all addresses of this machine.", text);
                }
            }
            Thread.sleep(pauseMillis);
        }
    }

    private InetAddress find(String host) throws IOException {
        InetAddress[] addresses = lookup.addressesOf(host);
        for (InetAddress address : addresses) {
            try {
                attempt.listen(address, 0);
                return address;
            } catch (IOException e) {
                // The next address may be of this machine.
            }
        }
        throw new BindException("cannot listen at " + Arrays.toString(addresses));
    }
}
