package dev.keelraft.example.server;

import dev.keelraft.example.net.Endpoint;
import dev.keelraft.example.server.ServerFailure.Kind;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.ServerSocket;
import java.net.URI;
import java.net.UnknownHostException;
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
     * @throws ServerFailure if an IP address is malformed, or the thread is interrupted
     */
    static ListenAddresses of(String flag, List<URI> urls) throws ServerFailure {
        List<InetSocketAddress> addresses = new ArrayList<>();
        Set<InetSocketAddress> secure = new HashSet<>();
        for (URI url : urls) {
            Endpoint endpoint = Endpoint.of(url);
            InetSocketAddress address = new InetSocketAddress(await(flag, endpoint.host()), endpoint.port());
            addresses.add(address);
            if (endpoint.isSecure()) {
                secure.add(address);
            }
        }
        return new ListenAddresses(flag, addresses, secure);
    }

    private static InetAddress await(String flag, String host) throws ServerFailure {
        try {
            return OwnName.SYSTEM.await(flag, host);
        } catch (UnknownHostException e) {
            throw failure(flag + ": " + host + " is not an address of this machine. Use 0.0.0.0 for all of them.", e);
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
            throw new ServerFailure(Kind.OTHER, flag + ": the wait for the name " + host + " was interrupted", e);
        }
    }

    static void listenBriefly(InetAddress host, int port) throws IOException {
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
                return failure(
                        where + "this machine does not have that address (" + e.getMessage()
                                + "). Use one that it has, or 0.0.0.0 for all of them.",
                        thrown);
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
