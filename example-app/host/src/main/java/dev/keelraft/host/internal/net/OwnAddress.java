package dev.keelraft.host.internal.net;

import java.io.IOException;
import java.io.InterruptedIOException;
import java.lang.System.Logger.Level;
import java.net.BindException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.Socket;
import java.net.UnknownHostException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Comparator;
import java.util.List;
import java.util.function.LongSupplier;

/** Finds the IP address at which this process listens. A new pod's name is unknown or stale for some seconds. */
public final class OwnAddress {
    /** Twice as long as the DNS of Kubernetes keeps an answer. */
    private static final Duration TIMEOUT = Duration.ofMinutes(1);

    private static final Duration QUIET_TIME = Duration.ofSeconds(30);
    private static final long PAUSE_MILLIS = 250;
    private static final System.Logger LOG = System.getLogger(OwnAddress.class.getName());

    /** Waits between two lookups, or throws to end the search. */
    public interface Pause {
        void take(long millis) throws IOException, InterruptedException;
    }

    private final Lookup lookup;
    private final LongSupplier nanoTime;
    private final Pause pause;

    public OwnAddress(Lookup lookup, LongSupplier nanoTime, Pause pause) {
        this.lookup = lookup;
        this.nanoTime = nanoTime;
        this.pause = pause;
    }

    /** Returns where a port listens. Waits up to a minute until a name leads to this machine. */
    public static InetSocketAddress of(Address address) throws IOException {
        return new OwnAddress(InetAddress::getAllByName, System::nanoTime, Thread::sleep).await(address, TIMEOUT);
    }

    /** Waits until the name of an address leads to this machine. A wrong IP address fails at once. */
    public InetSocketAddress await(Address address, Duration timeout) throws IOException {
        long beginNanos = nanoTime.getAsLong();
        Level logged = Level.OFF;
        while (true) {
            try {
                return new InetSocketAddress(find(address), address.port());
            } catch (UnknownHostException | BindException e) {
                if (!address.hasName()) {
                    throw e;
                }
                Duration waited = Duration.ofNanos(nanoTime.getAsLong() - beginNanos);
                if (waited.compareTo(timeout) >= 0) {
                    throw new IOException(
                            "the name has not led to this machine for " + timeout.toSeconds()
                                    + " s; correct it, or listen at an IP address: " + e,
                            e);
                }
                Level level = waited.compareTo(QUIET_TIME) < 0 ? Level.INFO : Level.WARNING;
                if (level != logged) {
                    logged = level;
                    LOG.log(
                            level,
                            "Waiting to listen at " + address + ": " + e
                                    + "; if this name will not lead to this machine, correct it (for a node, see RaftNode.Builder.listen)");
                }
            }
            try {
                pause.take(PAUSE_MILLIS);
            } catch (InterruptedException e) {
                Thread.currentThread().interrupt();
                throw new InterruptedIOException("the wait for the name " + address.host() + " was interrupted");
            }
        }
    }

    /** Returns the first IP address of a host that belongs to this machine. */
    private InetAddress find(Address address) throws IOException {
        List<String> problems = new ArrayList<>();
        InetAddress[] all = lookup.addressesOf(address.host()).clone();
        Arrays.sort(all, Comparator.comparing(OwnAddress::isPlaceholder));
        for (InetAddress ip : all) {
            try (Socket trial = new Socket()) {
                trial.bind(new InetSocketAddress(ip, 0));
                if (isPlaceholder(ip) && address.hasName()) {
                    LOG.log(
                            Level.WARNING,
                            "No other machine can reach " + address + ", because that name leads to 127.0.1.1 here."
                                    + " Correct /etc/hosts, or listen at 0.0.0.0:" + address.port()
                                    + " (for a node, see RaftNode.Builder.listen)");
                }
                return ip;
            } catch (IOException e) {
                problems.add(e.getMessage() + " (" + ip.getHostAddress() + ")");
            }
        }
        throw new BindException(String.join(", ", problems));
    }

    /* Debian's /etc/hosts gives the name of a machine this address. To listen elsewhere unasked could expose the port. */
    private static boolean isPlaceholder(InetAddress ip) {
        return ip.getHostAddress().equals("127.0.1.1");
    }
}
