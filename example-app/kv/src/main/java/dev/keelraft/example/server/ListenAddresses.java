package dev.keelraft.example.server;

import dev.keelraft.example.net.Endpoint;
import dev.keelraft.example.server.ServerFailure.Kind;
import dev.keelraft.host.internal.net.Address;
import dev.keelraft.host.internal.net.OwnAddress;
import java.io.IOException;
import java.io.InterruptedIOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.ServerSocket;
import java.net.URI;
import java.time.temporal.ChronoUnit;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Set;

/**
 * The addresses where a server listens; also finds out why the server cannot listen there.
 *
 * @param flag the flag that sets the addresses, for error messages
 * @param addresses one address for each URL of the flag
 * @param secure those of URLs that begin with {@code https}
 */
record ListenAddresses(String flag, List<InetSocketAddress> addresses, Set<InetSocketAddress> secure) {
    /** On Unix, only privileged users may use ports below this one. */
    private static final int FIRST_FREE_PORT = 1024;

    ListenAddresses {
        addresses = List.copyOf(addresses);
        secure = Set.copyOf(secure);
    }

    ListenAddresses(String flag, List<InetSocketAddress> addresses) {
        this(flag, addresses, Set.of());
    }

    /**
     * Looks up the addresses, and waits until each name leads to this machine.
     *
     * @throws ServerFailure if an IP address is malformed or of another machine, or the thread is interrupted
     */
    static ListenAddresses of(String flag, List<URI> urls) throws ServerFailure {
        List<InetSocketAddress> addresses = new ArrayList<>();
        Set<InetSocketAddress> secure = new HashSet<>();
        for (URI url : urls) {
            Endpoint endpoint = Endpoint.of(url);
            InetSocketAddress address = await(flag, new Address(endpoint.host(), endpoint.port()));
            addresses.add(address);
            if (endpoint.isSecure()) {
                secure.add(address);
            }
        }
        return new ListenAddresses(flag, addresses, secure);
    }

    private static InetSocketAddress await(String flag, Address address) throws ServerFailure {
        try {
            return new OwnAddress(InetAddress::getAllByName, System::nanoTime, Thread::sleep)
                    .await(address, ChronoUnit.FOREVER.getDuration());
        } catch (InterruptedIOException e) {
            throw failure(flag + ": " + e.getMessage(), e);
        } catch (IOException e) {
            throw failure(flag + " " + address + ": " + notOfThisMachine(e), e);
        }
    }

    private static String notOfThisMachine(IOException cause) {
        return "this machine does not have that address (" + cause.getMessage()
                + "). Use one that it has, or 0.0.0.0 for all of them.";
    }

    private static void listenBriefly(InetAddress host, int port) throws IOException {
        new ServerSocket(port, 1, host).close();
    }

    /** Listens at an address for a moment, or throws. */
    interface Attempt {
        /** Listens for a moment, or throws. Port 0 selects any free port. */
        void listen(InetAddress host, int port) throws IOException;
    }

    /** Returns the reason why a server could not listen at one of the addresses, after it has tried them one by one. */
    ServerFailure failure(IOException thrown) {
        return failure(thrown, ListenAddresses::listenBriefly);
    }

    /* The operating system's message is in the user's language, so only new attempts can distinguish the causes. */
    ServerFailure failure(IOException thrown, Attempt attempt) {
        for (InetSocketAddress address : addresses) {
            InetAddress host = address.getAddress();
            String where = flag + " " + host.getHostAddress() + ":" + address.getPort() + ": ";
            try {
                attempt.listen(host, 0);
            } catch (IOException e) {
                return failure(where + notOfThisMachine(e), thrown);
            }
            try {
                attempt.listen(host, address.getPort());
            } catch (IOException e) {
                String privileged = address.getPort() < FIRST_FREE_PORT
                        ? ", or this user may not use ports below " + FIRST_FREE_PORT
                        : "";
                return failure(
                        where + "another process uses the port" + privileged + " (" + e.getMessage()
                                + "). Stop that process, or use another port.",
                        thrown);
            }
        }
        return failure(
                flag + " " + addresses + ": the server cannot listen there: "
                        + root(thrown).getMessage(),
                thrown);
    }

    private static ServerFailure failure(String text, IOException thrown) {
        return new ServerFailure(Kind.OTHER, text, thrown);
    }

    private static Throwable root(Throwable thrown) {
        return thrown.getCause() == null ? thrown : root(thrown.getCause());
    }
}
